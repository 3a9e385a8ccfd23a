import Catalogue
import Membership
import Primitives

/// Tells the other parts of this node which nodes are banned from the network, and whether this node itself is.
extension OverlayNode {
    mutating func ban(_ nodes: [BannedNode], at now: Instant, into actions: inout [Action]) {
        actions.append(.ban(nodes))
        let revoked = nodes.filter { $0.ban.isRevocation && !$0.isBannedByDescent }
        catalogue.handle(.ban(nodes.map(\.node), revoked: revoked.map(\.node)), at: now, into: &catalogueActions)
    }

    /// Repeats this node's announcements when a ban against it ends, because the trackers refused them during the ban.
    mutating func noteOwnBan(at now: Instant) {
        let wasBanned = isBanned
        isBanned = membership.ownBan != nil
        if wasBanned, !isBanned { catalogue.handle(.readmitted, at: now, into: &catalogueActions) }
    }
}
