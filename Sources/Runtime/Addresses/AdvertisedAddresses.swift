import Dispatch
import Foundation
import Geography
import Glibc
import Membership
import NodeSettings
import Primitives

/// The URL and endpoints at which other nodes reach this node. They are derived from the node's settings and the
/// machine's addresses.
struct AdvertisedAddresses: Equatable {
    let url: String
    /// Where this node receives datagrams: at most one IPv4 and one IPv6 endpoint.
    let endpoints: [Endpoint]
    /// If the addresses are not known yet, a sentence that says what the node waits for. In that case, `url` and
    /// `endpoints` are the last known ones, or placeholders.
    let waitingReason: String?

    /// - Parameters:
    ///   - joinsAtStart: whether this node is about to join a network. If so, a private address is accepted for now.
    ///     After a member has admitted this node, `AdvertisedAddressSnapshot` compares this address with the source
    ///     address that the member saw.
    ///   - last: this node's latest contact card. If the host has several addresses, those on the card are preferred.
    /// - Throws: a sentence for the operator, if there is a problem that does not go away by waiting.
    init(_ settings: Settings, joinsAtStart: Bool = false, last: ContactCard? = nil) throws(SettingsError) {
        let advertise: HostAndPort
        if let given = settings.advertise {
            advertise = given
        } else {
            let addresses = Self.interfaceAddresses().preferring(last)
            guard let address = addresses.first(where: { !$0.isPrivate }) ?? addresses.first else {
                self.init(
                    settings, last,
                    awaiting:
                        "This machine has no address yet that others could use, and the node waits for one; connect "
                        + "the machine to a network, or set this node's public URL "
                        + "\(settings.whereToSet(Settings.Key.url, joinsAtStart: joinsAtStart)).")
                return
            }
            guard settings.isPrivate || joinsAtStart || !address.isPrivate else {
                throw SettingsError(
                    sentence:
                        "This machine has only private addresses, such as \(address): "
                        + settings.adviceOnPrivateAddresses(otherwise: Settings.Key.url, "this node's public URL") + "."
                )
            }
            advertise = HostAndPort(Endpoint(address: address, port: settings.listen.port))
        }
        func refusal(_ reason: String) -> SettingsError {
            SettingsError(
                sentence:
                    "The host \(advertise.host) \(reason); set this node's public address for datagrams "
                    + "\(settings.whereToSet(Settings.Key.advertise, joinsAtStart: joinsAtStart)).")
        }
        guard let addresses = Self.addresses(of: advertise.host, preferring: last) else {
            self.init(
                settings, last,
                awaiting:
                    "The name \(advertise.host) cannot be looked up yet, and the node keeps trying, because others "
                    + "reach it by this name; check that this machine has a network and a name server that answers.")
            return
        }
        guard !addresses.isEmpty else { throw refusal("has no address in the DNS") }
        let endpoints = addresses.map { Endpoint(address: $0, port: advertise.port) }
        if let useless = endpoints.first(where: { !$0.isUnicast }) {
            throw refusal("resolves to \(useless.address) here, which cannot be the address of a machine")
        }
        self.init(url: settings.url ?? "http://\(advertise)", endpoints: endpoints, waitingReason: nil)
        guard !joinsAtStart, !settings.isPrivate, let address = endpoints.lazy.map(\.address).first(where: \.isPrivate)
        else {
            return
        }
        throw SettingsError(
            sentence:
                "The host \(advertise.host) resolves to \(address) here, a private address that nodes elsewhere cannot "
                + "use: "
                + settings.adviceOnPrivateAddresses(
                    otherwise: Settings.Key.advertise, "this node's public address for datagrams") + ".")
    }

    private init(_ settings: Settings, _ last: ContactCard?, awaiting sentence: String) {
        let placeholder = Endpoint(address: .v4(0x7F00_0001), port: settings.listen.port)
        self.init(
            url: settings.url ?? last?.url ?? "http://\(placeholder)", endpoints: last?.endpoints ?? [placeholder],
            waitingReason: sentence)
    }

    private init(url: String, endpoints: [Endpoint], waitingReason: String?) {
        self.url = url
        self.endpoints = endpoints
        self.waitingReason = waitingReason
    }

    /// Whether a look-up of this host fails now because no name server answers.
    static func isUnanswered(_ host: String) async -> Bool {
        await onOtherThread { addresses(of: host) == nil } ?? false
    }

    /// Whether a name server knows a host. Returns false after `seconds`, so that a user who mistyped a command does
    /// not wait long.
    static func isFound(_ host: String, within seconds: Double) async -> Bool {
        await onOtherThread(within: seconds) { addresses(of: host)?.isEmpty == false } ?? false
    }

    /// Runs work on another thread, since it may have to wait long for a name server.
    /// - Returns: the result of the work. Nil if the work takes longer than `seconds`, or if the task is cancelled
    ///   before the work is done.
    static func onOtherThread<Value: Sendable>(
        within seconds: Double? = nil, _ work: @escaping @Sendable () -> Value
    ) async -> Value? {
        let (values, value) = AsyncStream.makeStream(of: Value.self)
        DispatchQueue.global().async {
            value.yield(work())
            value.finish()
        }
        if let seconds { DispatchQueue.global().asyncAfter(deadline: .now() + seconds) { value.finish() } }
        for await value in values { return value }
        return nil
    }

    /// The first IPv4 address and the first IPv6 address of a host; empty if the host has none. Nil if no name server
    /// answered: a later look-up may still find addresses.
    private static func addresses(of host: String, preferring last: ContactCard? = nil) -> [IPAddress]? {
        let all = all(of: host)?.preferring(last)
        return all.map { all in [all.first { $0.isIPv4 }, all.first { !$0.isIPv4 }].compactMap(\.self) }
    }

    /// All addresses of a host, each once. Nil if no name server answered.
    static func all(of host: String) -> [IPAddress]? {
        if let address = IPAddress(host) { return [address] }
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_DGRAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        let outcome = getaddrinfo(host, nil, &hints, &list)
        guard outcome == 0 else {
            // `EAI_FAIL` counts as no answer, although it means a permanent failure: `getaddrinfo` also returns it if a
            // name server refuses requests because it is just starting.
            return [EAI_AGAIN, EAI_FAIL, EAI_SYSTEM, EAI_MEMORY].contains(outcome) ? nil : []
        }
        defer { freeaddrinfo(list) }
        let all = sequence(first: list, next: { $0?.pointee.ai_next }).prefix { $0 != nil }
            .compactMap { $0?.pointee.ai_addr }.compactMap { IPAddress($0) }
        return all.reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
    }

    /// The machine's addresses without loopback and link-local ones: first all IPv4 addresses, then all IPv6 addresses,
    /// each in the order of the interfaces.
    static func interfaceAddresses() -> [IPAddress] {
        var list: UnsafeMutablePointer<ifaddrs>?
        guard getifaddrs(&list) == 0 else { return [] }
        defer { freeifaddrs(list) }
        let all = sequence(first: list, next: { $0?.pointee.ifa_next }).prefix { $0 != nil }
            .compactMap { $0?.pointee.ifa_addr }.compactMap { IPAddress($0) }
            .filter { !$0.isLoopback && !$0.isLinkLocal }
        return all.filter(\.isIPv4) + all.filter { !$0.isIPv4 }
    }
}

extension AddressLocator {
    /// The place of the first endpoint whose address has a known place.
    func place(of addresses: AdvertisedAddresses) -> Place? {
        addresses.endpoints.lazy.compactMap { self.place(of: $0.address) }.first
    }
}

extension [IPAddress] {
    /// Moves the addresses that are already on the card to the front. Name servers return addresses in a different
    /// order each time. Without this, the node would often choose another address, and send a new card to all members.
    fileprivate func preferring(_ card: ContactCard?) -> [IPAddress] {
        let known = card?.endpoints.map(\.address) ?? []
        return filter(known.contains) + filter { !known.contains($0) }
    }
}

extension IPAddress {
    /// Nil if the address is neither IPv4 nor IPv6, or if it is a link-local IPv6 address.
    fileprivate init?(_ address: UnsafeMutablePointer<sockaddr>) {
        var text = [CChar](repeating: 0, count: Int(NI_MAXHOST))
        let length = socklen_t(MemoryLayout<sockaddr_in6>.size)
        guard getnameinfo(address, length, &text, socklen_t(text.count), nil, 0, NI_NUMERICHOST) == 0 else {
            return nil
        }
        self.init(String(decoding: text.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self))
    }

    var isLinkLocal: Bool {
        switch self {
        case .v4(let word): word >> 16 == 0xA9FE
        case .v6(let high, _): high >> 54 == 0xFE80 >> 6
        }
    }

    var isIPv4: Bool {
        if case .v4 = self { true } else { false }
    }
}
