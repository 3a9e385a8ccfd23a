public import Primitives

/// A node that this node excludes from the network, and the ban that excludes it.
public struct BannedNode: Hashable, Sendable {
    public let node: NodeID
    /// The ban against the node itself, or against one of its inviters: the member that invited the node, the one that
    /// invited that member, and so on.
    public let ban: Ban

    public init(node: NodeID, ban: Ban) {
        self.node = node
        self.ban = ban
    }

    /// Whether the node is banned only because of one of its inviters.
    public var isBannedByDescent: Bool { ban.subject != node }
}

extension NetworkRules {
    /// The banned nodes, in ascending order: the subjects of bans, and the nodes in `members` that are banned because
    /// of an inviter.
    /// - Parameter certificate: returns the certificate of a member or a former one; nil if it is not known.
    public func bannedNodes(
        among members: [NodeID], certificate: (NodeID) -> MembershipCertificate?
    ) -> [BannedNode] {
        let bans = BansByNode(self)
        guard !bans.nodes.isEmpty else { return [] }
        let named = bans.nodes.filter { $0 != own }
        let others = members.filter { bans[$0].isEmpty }
        return (named + others).compactMap { bannedNode($0, bans, certificate) }.sorted { $0.node < $1.node }
    }

    /// The ban that makes other members exclude this node; nil if there is none.
    public func ownBan(certificate: (NodeID) -> MembershipCertificate?) -> BannedNode? {
        let rules = seenByOthers
        return rules.bannedNode(own, BansByNode(rules), certificate)
    }

    private func bannedNode(
        _ node: NodeID, _ bans: BansByNode, _ certificate: (NodeID) -> MembershipCertificate?
    ) -> BannedNode? {
        if let ban = bans[node].first { return BannedNode(node: node, ban: ban) }
        // The node, its inviter, and so on. A node's exemption from a ban also covers the nodes it invited.
        var descent = [node]
        // The time at which the last node in `descent` was admitted. The successor of a revoked key is still the same
        // member, so it must inherit that key's bans. An early time in the successor's certificate therefore has no
        // effect.
        var admittedAt = WallTime.latest
        while let invited = descent.last, descent.count <= limits.inviters, let admission = certificate(invited) {
            admittedAt = isSuccession(admission) ? max(admittedAt, admission.issuedAt) : admission.issuedAt
            let ban = bans[admission.issuer].first { ban in
                (ban.includesInvited || admittedAt > ban.at)
                    && !descent.contains { isExempt($0, from: ban) }
            }
            if let ban { return BannedNode(node: node, ban: ban) }
            descent.append(admission.issuer)
        }
        return nil
    }
}

/// The bans that apply here, for fast look-ups.
private struct BansByNode {
    /// The nodes that these bans name, in ascending order.
    let nodes: [NodeID]
    private var bans: [NodeID: [Ban]] = [:]

    init(_ rules: NetworkRules) {
        var nodes: [NodeID] = []
        for node in rules.bans.map(\.subject) where node != nodes.last {
            let bans = rules.bansThatApply(to: node)
            guard !bans.isEmpty else { continue }
            nodes.append(node)
            self.bans[node] = bans
        }
        self.nodes = nodes
    }

    subscript(node: NodeID) -> [Ban] { bans[node] ?? [] }
}
