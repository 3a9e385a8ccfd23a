public import Edge
public import Operations
public import Primitives
import Synchronization

/// The library's access to its running node. The public server starts before the rest of the node, so the node is
/// attached later.
public final class NodeConnection: Sendable {
    /// Pages share a snapshot for this long, so that a crowd of visitors does not keep the node busy.
    public static let longestAge = Duration.seconds(1)

    private struct State {
        var node: NodeOperations?
        var host: (any PostingHost)?
        var recent: (snapshot: Task<NodeSnapshot, Never>, at: ContinuousClock.Instant)?
    }

    private let state = Mutex(State())

    public func attach(_ node: NodeOperations, _ host: any PostingHost) {
        state.withLock { $0 = State(node: node, host: host) }
    }

    public func detach() { state.withLock { $0 = State() } }

    var host: any PostingHost {
        get throws(HTTPError) {
            guard let host = state.withLock({ $0.host }) else { throw .starting }
            return host
        }
    }

    public var operations: NodeOperations {
        get throws(HTTPError) {
            guard let node = state.withLock(\.node) else {
                throw .starting
            }
            return node
        }
    }

    public func current() async throws(HTTPError) -> NodeSnapshot { try await operations.reading() }

    public func recent() async throws(HTTPError) -> NodeSnapshot {
        let node = try operations
        return await state.withLock { state in
            if let recent = state.recent, .now - recent.at < Self.longestAge { return recent.snapshot }
            let snapshot = Task { await node.reading() }
            state.recent = (snapshot, .now)
            return snapshot
        }.value
    }

    /// Call this after a change, so that the next page shows it.
    public func forgetSnapshot() { state.withLock { $0.recent = nil } }
}

extension NodeSnapshot {
    /// The URL of the pages that only this node has.
    public var siteURL: String { facts.secureURL ?? facts.url }

    /// The URL that the links to the pages, feeds and paths of an account or a source begin with. It has the network's name
    /// if all nodes there answer for them.
    public func siteURL(of name: String) -> String {
        guard let names = facts.names, names.notAnswering.isEmpty, !facts.namesOfMembers.contains(name) else {
            return siteURL
        }
        return facts.networkURL ?? siteURL
    }

    /// Nil unless another publisher has this account or source at the network's name.
    public func remark(onName name: String) -> String? {
        guard facts.namesOfMembers.contains(name) else { return nil }
        return "Another publisher has “\(name)” at the network's name, so this link works only while this node runs; "
            + "publish under another name to avoid that."
    }

    /// The URL at which people can sign in.
    public var signInURL: String {
        guard !siteURL.hasPrefix("https:"), let listen = Endpoint(facts.listen) else { return siteURL }
        return listen.localURL
    }
}

extension Endpoint {
    /// Where a browser on this machine reaches a node that listens here.
    public var localURL: String {
        let isOtherLoopback = address.isLoopback && !["127.0.0.1", "::1"].contains("\(address)")
        return isOtherLoopback ? "http://\(self)" : "http://localhost:\(port)"
    }
}

extension HTTPError {
    public static let starting = HTTPError(.unavailable, "This node is starting or stopping.", pause: .seconds(2))
    public static let notFound = HTTPError(.notFound, "There is nothing at this address.")
}
