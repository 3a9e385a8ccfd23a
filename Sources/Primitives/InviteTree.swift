/// The tree that records which node invited which. The founder is its root.
///
/// A member can invite any number of identities of its own. So votes and quotas are counted by branch: a node together
/// with all nodes that it has invited, directly or through others.
public struct InviteTree: Equatable, Sendable {
    /// The longest chain of inviters between a node and the founder. A node with a longer chain belongs to no branch.
    public static let depthLimit = 256

    public let founder: NodeID
    /// Maps each node to its inviter, unless the inviter is the founder. In most networks the founder invites all
    /// nodes, so the map is empty. A node whose inviter is unknown is listed as its own inviter.
    private var inviters: [NodeID: NodeID] = [:]

    public init(founder: NodeID) { self.founder = founder }

    /// Whether the founder has invited all nodes, so that each node forms a branch by itself.
    public var isFlat: Bool { inviters.isEmpty }

    /// Whether the node's recorded inviter is unknown, or is not the founder.
    public func lists(_ node: NodeID) -> Bool { inviters[node] != nil }

    /// - Parameter inviter: nil if it is unknown. The node and those that it invited then belong to no branch.
    public mutating func note(inviter: NodeID?, of node: NodeID) {
        let entry = inviter == founder ? nil : inviter ?? node
        if node != founder, inviters[node] != entry { inviters[node] = entry }
    }

    /// Removes a node. The nodes that it invited then belong to no branch. Takes time linear in the size of the tree.
    public mutating func remove(_ node: NodeID) {
        inviters[node] = nil
        if inviters.values.contains(node) { note(inviter: nil, of: node) }
    }

    /// The node, its inviter, and so on, without the founder. Nil if these inviters do not lead to the founder.
    public func lineage(of node: NodeID) -> [NodeID]? {
        guard node != founder else { return [] }
        var (lineage, current) = ([node], node)
        while let inviter = inviters[current] {
            guard inviter != current, lineage.count <= Self.depthLimit else { return nil }
            lineage.append(inviter)
            current = inviter
        }
        return lineage
    }

    /// The root of the branch that `node` belongs to; nil if it belongs to none.
    ///
    /// The observer forms a branch by itself, and so does each node in its chain of inviters. Every other node that one
    /// of these nodes invited is the root of a branch. So nodes with the same inviter see each other as separate
    /// branches, while outsiders see them as one.
    public func branch(of node: NodeID, seenFrom observer: NodeID) -> NodeID? {
        guard inviters[node] != nil else { return node }
        let trusted = lineage(of: observer) ?? [observer]
        guard !trusted.contains(node) else { return node }
        var current = node
        for _ in 0...Self.depthLimit {
            guard let inviter = inviters[current], !trusted.contains(inviter) else { return current }
            guard inviter != current else { return nil }
            current = inviter
        }
        return nil
    }
}
