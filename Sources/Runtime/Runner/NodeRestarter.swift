import Membership
import Operations
import Overlay
import Transport
import Workers

/// Refuses a restart or a new identity that would fail, and requests the others.
struct NodeRestarter: LifecycleOperations {
    let inbox: Inbox
    let identity: Identity
    let writeQueue: DurableWriteQueue
    let liveSettings: LiveSettings
    let replacement: ProcessReplacement
    let pendingRenewal: PendingIdentityRenewal

    func restart() throws {
        try liveSettings.check()
        try replacement.request()
    }

    func renewIdentity() async throws -> IdentityRenewalView {
        let renewal = IdentityRenewal(old: identity)
        let view = try await writeQueue.perform { try renewal.preview(in: $0) }
        guard await inbox.ask({ $0.membership.hasRoom(toRevoke: identity.nodeID) }) != false else {
            throw AdminError(
                .conflict,
                "The members have no room for another revoked key; ask the founder's operator to ban this node, and "
                    + "join with a new data directory.")
        }
        try pendingRenewal.request(renewal)
        return view
    }
}
