import Edge
import Foundation
import Operations
import Primitives
import Synchronization
import Transport

/// The existing site that hands a source's files over. See Sources/Design/Sources.md#old-links.
struct SourceSite: Codable, Hashable, Sendable {
    /// See `SiteRequest`.
    let host: String
    let name: String
    let folder: String
    let server: String

    /// The printed lines wait three seconds for the node.
    private static let patience = Duration.seconds(2)
    /// A reader's fields that are about its connection, or about the part that it lacks.
    private static let ownFields = ["host", "connection", "keep-alive", "te", "upgrade", "expect", "range", "via"]
    /// No rule for this machine and no rate limit knows these addresses.
    private static let loopback: ClosedRange<UInt32> = 0x7F10_0000...0x7FEF_FFFF

    init(_ request: SiteRequest) {
        (host, name, folder) = (request.host, request.name, request.folder)
        server = if let address = request.server, case .v4 = address { "\(address)" } else { "127.0.0.1" }
    }

    /// Stands for one that hands files over, but at which the node cannot find the lines.
    static let hidden = SourceSite(SiteRequest())

    /// - Parameter key: begins with the source's name.
    func target(of key: String) -> String { folder + key.drop { $0 != "/" } }

    /// Nil if the site has no name that is safe to send readers to. One that a reader has chosen has to belong to the node's.
    /// - Parameter own: the node's host name.
    func link(to key: String, beside own: String) -> String? {
        guard self != .hidden, var url = URLComponents(string: host) else { return nil }
        let parent = own.drop { $0 != "." }.dropFirst()
        let name = name.isEmpty && [String(parent), "www." + parent].contains(url.host) ? url.host ?? "" : name
        guard name.wholeMatch(of: #/[a-z0-9-]+(\.[a-z0-9-]+)+/#) != nil else { return nil }
        (url.host, url.port) = (name, [80, 443].contains(url.port) ? nil : url.port)
        return url.string.map { $0 + target(of: key) }
    }

    /// The fields with which a reader's request may get another answer than a stranger's.
    static func telling(_ fields: [HeaderField]) -> [HeaderField] {
        fields.filter {
            !ownFields.contains($0.name) && !["if-", "potluck-", "x-forwarded-"].contains(where: $0.name.hasPrefix)
        }
    }

    /// - Parameter fields: nil for those of a stranger.
    func ask(for target: String, with fields: [HeaderField]? = nil, by host: any OriginHost) async -> AnswerHead? {
        var request = request(for: target, from: .v4(.random(in: Self.loopback)))
        if let fields { request.fields = fields + [HeaderField(name: "CDN-Loop", value: WebClient.loopMark)] }
        return await host.firstByte(of: request)
    }

    /// Whether the site refuses another address of this machine. Many rules let all loopback addresses in, and Apache's `Require local`
    /// also a request that comes from the address to which it goes.
    func refusesOutsider(_ target: String, by host: any OriginHost) async -> Bool {
        guard let address = host.ownAddress else { return false }
        var request = request(for: target, from: address)
        request.address = IPAddress("127.0.0.1")
        var head = await host.firstByte(of: request)
        // The site may listen only on its own address.
        if ![200, 206, 401, 403].contains(head?.status), IPAddress(server) != request.address {
            head = await host.firstByte(of: self.request(for: target, from: address))
        }
        return head.map { (300..<429).contains($0.status) } ?? false
    }

    /// Asks what the printed lines answer themselves. Caddy shows a reload by closing the connection, so that is kept.
    /// - Returns: nil without an answer; `worker` is nil if that is not from these lines.
    func askLines(by host: any OriginHost) async -> (status: Int, worker: String?)? {
        var request = request(for: "/.potluck", from: .v4(Self.loopback.lowerBound))
        request.opensConnection = false
        return await host.firstByte(of: request).map { ($0.status, $0.fields.value(of: "potluck-worker")) }
    }

    private func request(for target: String, from address: IPAddress) -> HTTPClientRequest {
        var request = WebClient.request("GET", host + target)
        (request.address, request.localAddress) = (IPAddress(server), address)
        (request.opensConnection, request.checksCertificate, request.timeLimit) = (true, false, Self.patience)
        return request
    }
}

extension OriginHost {
    /// The head of the answer to a request for one byte. Sites have other rules for `HEAD`.
    func firstByte(of request: HTTPClientRequest) async -> AnswerHead? {
        var request = request
        request.range = 0..<1
        let answer = Mutex<AnswerHead?>(nil)
        let response = try? await download(request) { head in
            answer.withLock { $0 = head }
            return true
        } into: { _ in
            false
        }
        return response?.head ?? answer.withLock(\.self)
    }
}
