import Catalogue
import Library
import Membership
import Operations
import Overlay
import Primitives
import Storage
import Workers

/// Takes this node out of its network. If the node is restarted meanwhile, it continues to leave.
struct Leaver: Sendable {
    let inbox: Inbox
    let library: Library
    let writeQueue: DurableWriteQueue
    let leaving: LeavingGate
    let clock: SystemClock

    func leave(within limit: Duration) async throws -> HandoverProgress {
        try leaving.close()
        do {
            try await library.prepareToLeave()
            try await remember(SystemClock.wallTime + limit)
        } catch {
            leaving.open()
            throw error
        }
        let patience = await inbox.ask { $0.catalogue.catchUpPatience } ?? .zero
        try await leaving.wait(atMost: limit + patience) { inbox.post(.file(.leave(by: clock.now + limit))) }
        let handover = await inbox.ask { $0.catalogue.handover }
        return (handover ?? nil) ?? HandoverProgress(left: 0, of: 0)
    }

    /// Saves the deadline, so that the node continues to leave after a restart or a crash.
    private func remember(_ deadline: WallTime?) async throws {
        do {
            try await writeQueue.perform { try $0.set(deadline.map(LeavingGate.text), for: .leaving) }
        } catch {
            throw AdminError(.failed, "The node cannot leave now: \(error)")
        }
    }

    /// Continues to leave the network after a restart, in the time that remains until the deadline.
    /// - Throws: a sentence for the operator if the node does not leave after all.
    func goOnLeaving(until deadline: WallTime) async throws {
        // Members have to take over this node's files, so the node waits until at least one member counts as alive.
        await inbox.wait(atMost: .seconds(10)) { $0.membership.members.contains { $0.condition == .alive } }
        try Task.checkCancellation()
        let rest = min(max(deadline - SystemClock.wallTime, LeavingGate.leastTime), LeavingGate.mostTime)
        do {
            _ = try await leave(within: rest)
        } catch let error as AdminError where error.kind == .conflict {
            try await remember(nil)
            throw error
        }
    }
}
