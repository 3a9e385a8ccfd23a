public import Primitives

/// The proxies in front of this node. This node believes the client addresses that they send.
public struct TrustedProxies: Sendable {
    public let blocks: [AddressRange]
    /// True if the operator has listed no proxy. Any host on this machine or a private network is then accepted as a
    /// proxy. The client addresses that such a host states are used to locate clients and to count them separately. But
    /// such a host must not be able to harm anybody by stating a false address, for example by using up the limits of
    /// that address.
    public let isAssumed: Bool

    /// Where a proxy in another container, or at the end of a tunnel, may be.
    static let localNetworks = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7"]
        .compactMap { AddressRange($0) }

    public init(_ blocks: [AddressRange] = []) {
        self.blocks = blocks
        isAssumed = false
    }

    /// For nodes whose operator has listed no proxy.
    /// - Parameter own: addresses of this machine. A proxy on this machine may connect from any of them, even a public
    ///   one.
    public init(assumedBeside own: [IPAddress]) {
        blocks = own.compactMap { AddressRange("\($0)") }
        isAssumed = true
    }

    public func contains(_ address: IPAddress) -> Bool {
        isAssumed && address.isPrivate || blocks.contains { $0.contains(address) }
    }

    /// The address of the client that sent this request, when `peer` is at the other end of the connection. This is the
    /// last address in `X-Forwarded-For` or `Forwarded` (RFC 7239) that is not a trusted proxy's. If both fields are
    /// present and disagree, the proxy wrote one field and a stranger the other, so neither field is believed.
    /// `X-Real-IP` counts only if both fields are absent.
    public func client(of head: HTTPRequestHead, from peer: IPAddress) -> IPAddress {
        guard contains(peer) else { return peer }
        let listed = walk("x-forwarded-for", of: head, from: peer) { head.address(in: $0) }
        let forwarded = walk("forwarded", of: head, from: peer) { head.address(inForwarded: $0) }
        let client =
            switch (listed, forwarded) {
            case (let client?, nil), (nil, let client?): client
            case (let one?, let other?): one == other ? one : peer
            case (nil, nil): head.realAddress ?? peer
            }
        // A web server may have replaced the fields of a trusted CDN, which also has one of its own.
        return !isAssumed && client != peer && contains(client) ? head.addressFromCDN ?? client : client
    }

    /// The address prefix under which a client's requests are counted. Nil if a proxy sends no client address, or sends
    /// the address of another proxy: such a request may come from anywhere. A local address is taken for a proxy's.
    func sitePrefix(of client: IPAddress, from peer: IPAddress) -> AddressRange? {
        guard !contains(client), client == peer || !Self.isLocal(client) else { return nil }
        return isAssumed && client != peer ? client.sitePrefix.named(by: peer) : client.sitePrefix
    }

    public static func isLocal(_ address: IPAddress) -> Bool {
        address.isPrivate && localNetworks.contains { $0.contains(address) }
    }

    /// Searches the entries of a field from last to first for the client's address; nil if the field is absent. An
    /// entry that is not an address ends the search, because no trusted proxy wrote the entries before it.
    private func walk(
        _ field: StaticString, of head: HTTPRequestHead, from peer: IPAddress, address: (Range<Int>) -> IPAddress?
    ) -> IPAddress? {
        guard head.has(field) else { return nil }
        var client = peer
        _ = head.lastItem(of: field) { item in
            guard let entry = address(item) else { return true }
            client = entry
            return !contains(client)
        }
        return client
    }
}

extension HTTPRequestHead {
    /// Whether a proxy has added the address of the client that sent the request.
    var namesClient: Bool {
        has("x-forwarded-for") || has("forwarded") || realAddress != nil
    }

    /// Whether the request says that this client only passes it on.
    func namesReader(behind client: IPAddress) -> Bool {
        (addressFromCDN ?? forwardedFor?.first ?? forwarded?.first ?? nil).map { $0 != client } == true
            || addressFromCDN == nil && list("cdn-loop") != nil && (forwardedFor?.count ?? 0) < 2
    }

    /// Nil if the fields of several CDNs disagree: a stranger has then written one of them.
    var addressFromCDN: IPAddress? {
        let names: [StaticString] = ["cf-connecting-ip", "true-client-ip", "fastly-client-ip"]
        let addresses = Set(names.flatMap { list($0) ?? [] }.map { address(in: $0) })
        return addresses.count == 1 ? addresses.first ?? nil : nil
    }

    /// Whether the client uses HTTPS according to a proxy; nil if the proxy does not say.
    var namesHTTPS: Bool? {
        if let scheme = lastItem(of: "x-forwarded-proto") { return matches(scheme, "https") }
        guard let pairs = lastItem(of: "forwarded").map({ text($0).split(separator: ";") }) else { return nil }
        return pairs.lazy.map { $0.trimmingBlanks.lowercased().filter { $0 != "\"" } }
            .first { $0.hasPrefix("proto=") }.map { $0 == "proto=https" }
    }

    /// The address in `X-Real-IP`. Many configurations of nginx send the client's address only in this field.
    fileprivate var realAddress: IPAddress? { only("x-real-ip").flatMap { address(in: $0) } }

    /// The addresses of `X-Forwarded-For`, in order.
    fileprivate var forwardedFor: [IPAddress?]? { list("x-forwarded-for")?.map { address(in: $0) } }

    /// The `for` parameters of `Forwarded`, in order.
    fileprivate var forwarded: [IPAddress?]? {
        list("forwarded")?.map(address(inForwarded:))
    }

    fileprivate func address(inForwarded element: Range<Int>) -> IPAddress? {
        for pair in text(element).split(separator: ";") {
            let parts = pair.split(separator: "=", maxSplits: 1)
            guard parts.count == 2, parts[0].trimmingBlanks.lowercased() == "for" else { continue }
            var node = parts[1].trimmingBlanks
            if node.count >= 2, node.hasPrefix("\""), node.hasSuffix("\"") {
                node = String(node.dropFirst().dropLast())
            }
            return Self.address(node)
        }
        return nil
    }

    fileprivate func address(in item: Range<Int>) -> IPAddress? {
        bytes.withUnsafeBufferPointer { IPAddress(utf8: $0[item]) } ?? Self.address(text(item))
    }

    /// Parses an address, which may have brackets and a port.
    private static func address(_ text: String) -> IPAddress? {
        if let address = IPAddress(text) { return address }
        if let endpoint = Endpoint(text) { return endpoint.address }
        guard text.hasPrefix("["), text.hasSuffix("]") else { return nil }
        return IPAddress(String(text.dropFirst().dropLast()))
    }
}

extension Substring {
    fileprivate var trimmingBlanks: String {
        String(drop { $0 == " " || $0 == "\t" }.reversed().drop { $0 == " " || $0 == "\t" }.reversed())
    }
}
