import Edge
import NodeSettings
import Primitives
import Transport

/// Requests this node's front page through the proxy in front of the node. The request is made only if the proxy runs
/// on the same machine. The answer does not show whether other machines can reach the node. But when the answer
/// changes, the node should ask members whether they still reach it.
struct LocalProxyCheck: Sendable {
    enum Answer: Equatable, Sendable {
        case thisNode, someoneElse, nobody
    }

    let httpClient: HTTPClient
    let node: NodeID
    let advertised: @Sendable () -> AdvertisedAddressSnapshot
    let mark: OwnRequestToken

    /// Nil if the URL leads to another machine or directly to this node, or if the request could not be made.
    func ask() async -> Answer? {
        guard let request = advertised().requestThroughProxy(for: "/", mark) else { return nil }
        do throws(HTTPClientError) {
            let answer = try await httpClient.send(request)
            return String(decoding: answer.body, as: UTF8.self).contains("\(node)") ? .thisNode : .someoneElse
        } catch {
            switch error {
            case .cancelled, .busy, .stopped, .unaffordable: return nil
            case .badRequest, .unresolved, .unreachable, .confined, .timedOut, .stalled, .connectionLost,
                .requestUnread, .truncated, .answerTooLarge, .tooManyRedirects, .notHTTP, .untrusted, .declined,
                .unreadable, .sourceTooShort, .other:
                return .nobody
            }
        }
    }
}

extension AdvertisedAddressSnapshot {
    /// A request of this node to itself; nil if there is no proxy on this machine.
    func requestThroughProxy(for path: String, _ mark: OwnRequestToken) -> HTTPClientRequest? {
        guard let address = proxyHere else { return nil }
        var request = HTTPClientRequest(
            "GET", url + path, fields: [HeaderField(name: OwnRequestToken.field, value: mark.value)])
        request.address = address
        request.authority = settings.tlsAuthority
        request.opensConnection = true
        request.timeLimit = .seconds(5)
        request.answerLimit = .kibibytes(64)
        return request
    }

    /// The address of this machine at which a proxy should answer requests to the node's URL.
    var proxyHere: IPAddress? {
        guard let authority = NodeURL(url)?.authority else { return nil }
        // A host name in the URL is not looked up here, since it usually resolves to the advertised IP addresses.
        let named = authority.address.map { [$0] } ?? endpoints.map(\.address)
        guard let address = named.first(where: { $0.isLoopback || interfaces.contains($0) }) else { return nil }
        let listen = settings.listen
        let isListening = [.v4(0), .v6(high: 0, low: 0), address].contains(listen.address)
        return isListening && authority.port == listen.port ? nil : address
    }
}

/// Decides when a reachability check runs earlier than scheduled. There are two reasons for an early check: the answer
/// at this node's own URL has changed, or no node copies a file that was posted here.
struct EarlyReachabilityChecks {
    /// How many early checks are allowed: 12 at once, and one more every two hours. A check costs about 3 kB, so a
    /// flapping proxy costs 1 MB a month.
    static let rate = TokenRate(burst: 12, every: .seconds(7200))

    private var budget = TokenBucket()
    private var last: LocalProxyCheck.Answer?

    /// True until the first answer is recorded.
    var isNew: Bool { last == nil }

    /// Uses up one early check. Returns false if none is left for now.
    mutating func spend(at now: Instant) -> Bool { budget.spend(Self.rate, at: now) }

    /// Whether the answer differs from the last one. The difference may be temporary, for example while a proxy
    /// restarts.
    func isNews(_ answer: LocalProxyCheck.Answer) -> Bool { last.map { $0 != answer } ?? false }

    /// Records an answer.
    /// - Returns: true if this node should now ask members whether they reach it.
    mutating func note(_ answer: LocalProxyCheck.Answer, at now: Instant) -> Bool {
        guard isNews(answer) else {
            last = answer
            return false
        }
        // If no early check is left, the answer is not recorded. So it still counts as new at the next attempt.
        guard spend(at: now) else { return false }
        last = answer
        return true
    }
}
