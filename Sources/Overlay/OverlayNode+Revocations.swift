import Membership
import Primitives

/// Tells members that keys were revoked.
extension OverlayNode {
    /// Passes the revocation of this node's previous key on to the neighbours. This is done after each start, because
    /// the node does not know whether any member has received the revocation. The revocation is sent when the node's
    /// first periodic comparison of bans and charters is due. By then, the holders of its files have the postings
    /// signed with the new key, and so keep their copies.
    mutating func spreadOwnRevocation(at now: Instant, into actions: inout [Action]) {
        let revocations = membership.rules.revocations(naming: membership.own.id)
        spread(revocations.map(NetworkStatement.revocation), at: now, into: &actions)
    }

    /// Tells the node with a revoked key that it is excluded, since it has no neighbours that would tell it. If the key
    /// was revoked more than once, with different successors, those successors are excluded and told too. The successor
    /// sends these messages. The founder sends them too, because a successor that stole the key might not tell the real
    /// owner.
    mutating func tellRevoked(_ statements: [NetworkStatement], at now: Instant, into actions: inout [Action]) {
        let (own, rules) = (membership.own.id, membership.rules)
        for case .revocation(let new) in statements where own == new.successor || own == rules.founder {
            let all = rules.revocations(of: new.node)
            let excluded = [new.node] + (all.count > 1 ? all.map(\.successor) : [])
            for node in excluded where node != own && membership[node] != nil {
                request(.exchange(all.map(NetworkStatement.revocation)), from: node, at: now, into: &actions)
            }
        }
    }
}
