import Edge
import Operations
import Primitives
import Synchronization

/// The website's access to its running node. The public server starts before the rest of the node, so the node is
/// attached later.
final class NodeConnection: Sendable {
    /// Pages share a snapshot for this long, so that a crowd of visitors does not keep the node busy.
    static let longestAge = Duration.seconds(1)

    private struct State {
        var node: NodeOperations?
        var recent: (snapshot: Task<NodeSnapshot, Never>, at: ContinuousClock.Instant)?
    }

    private let state = Mutex(State())

    func attach(_ node: NodeOperations?) { state.withLock { $0 = State(node: node) } }

    var operations: NodeOperations {
        get throws(HTTPError) {
            guard let node = state.withLock(\.node) else {
                throw .starting
            }
            return node
        }
    }

    func current() async throws(HTTPError) -> NodeSnapshot { try await operations.reading() }

    func recent() async throws(HTTPError) -> NodeSnapshot {
        let node = try operations
        return await state.withLock { state in
            if let recent = state.recent, .now - recent.at < Self.longestAge { return recent.snapshot }
            let snapshot = Task { await node.reading() }
            state.recent = (snapshot, .now)
            return snapshot
        }.value
    }

    /// Call this after a change, so that the next page shows it.
    func forgetSnapshot() { state.withLock { $0.recent = nil } }
}

extension NodeSnapshot {
    /// The URL that the links to pages, feeds and stable names begin with. Only this node knows them, so the network's
    /// name cannot be used.
    var siteURL: String { facts.secureURL ?? facts.url }

    /// The URL at which people can sign in.
    var signInURL: String {
        guard !siteURL.hasPrefix("https:"), let listen = Endpoint(facts.listen) else { return siteURL }
        let isOtherLoopback = listen.address.isLoopback && !["127.0.0.1", "::1"].contains("\(listen.address)")
        return isOtherLoopback ? "http://\(listen)" : "http://localhost:\(listen.port)"
    }
}
