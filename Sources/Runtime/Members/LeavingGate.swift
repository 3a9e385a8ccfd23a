import Operations
import Primitives
import Synchronization
import Workers

/// Prevents posts and joins while the node leaves its network, and lets callers wait until it has left. The overlay
/// reports when the node has left.
final class LeavingGate: Sendable {
    private enum Key: Hashable {
        case left
    }

    private let waiting = PendingReplies<Key, Void>()
    private let isDone = Atomic(false)
    /// The node begins to leave only when no post or join is running. While it leaves, no post or join can begin.
    private let gate = Mutex((leaves: 0, inside: 0, isJoining: false))
    /// This stream ends when the node has left.
    let left: AsyncStream<Void>
    private let end: AsyncStream<Void>.Continuation

    /// The minimum and maximum time that a restarted node gets to finish leaving. The minimum is enough to hand over
    /// some files. The maximum is the longest time that an operator may ask for.
    static let leastTime = Duration.seconds(60)
    static let mostTime = Duration.seconds(LeaveRequest.longestSeconds)

    static func text(_ deadline: WallTime) -> String { String(deadline.milliseconds) }

    /// Parses the saved deadline of a node that was stopped while it was leaving.
    static func deadline(_ text: String?) -> WallTime? {
        text.flatMap { Int64($0) }.map { WallTime(milliseconds: $0) }
    }

    /// How long to wait beyond the deadline for leaving. The overlay leaves by the deadline, so the node takes longer
    /// only if the driver hangs.
    static let shutdownDeadline = Duration.seconds(15)

    init() {
        (left, end) = AsyncStream.makeStream()
    }

    /// Whether the node has left its network. If so, it deletes the network's records once all services have stopped.
    var isOver: Bool { isDone.load(ordering: .acquiring) }

    /// Call this before a post or a join, so that the node does not begin to leave meanwhile. Call `exit` afterwards.
    func enter() throws(AdminError) {
        try gate.withLock { gate throws(AdminError) in
            guard gate.leaves == 0 else {
                throw AdminError(
                    .conflict,
                    "This node is leaving its network; try again when it has left and runs again."
                )
            }
            gate.inside += 1
        }
    }

    func exit() {
        gate.withLock { $0.inside -= 1 }
    }

    /// Like `enter`, for joining another network. Only one join may run at a time: two at once would both find that the
    /// node is free to join. Call `exitJoining` afterwards.
    func enterJoining() throws(AdminError) {
        try enter()
        let isFirst = gate.withLock { gate in
            defer { gate.isJoining = true }
            return !gate.isJoining
        }
        guard !isFirst else { return }
        exit()
        throw AdminError(
            .conflict, "This node is joining a network already; wait until it has joined, then see `\(program) status`."
        )
    }

    func exitJoining() {
        gate.withLock { $0.isJoining = false }
        exit()
    }

    /// From now on, `enter` fails.
    func close() throws(AdminError) {
        try gate.withLock { gate throws(AdminError) in
            guard gate.inside == 0 else {
                throw AdminError(
                    .conflict, "A file is being posted, or this node is joining a network; leave when that is done.")
            }
            gate.leaves += 1
        }
    }

    /// Undoes one call of `close`. Posts and joins are allowed again once every attempt to leave has been given up.
    func open() {
        gate.withLock { $0.leaves -= 1 }
    }

    /// Call this once the overlay has told the members that this node leaves.
    func finish() {
        isDone.store(true, ordering: .releasing)
        waiting.fulfil(.left, with: ())
        end.finish()
    }

    /// Waits until the node has left. Throws on a timeout, but the node continues to leave, and `enter` still fails.
    func wait(atMost limit: Duration, shutdownDeadline: Duration = LeavingGate.shutdownDeadline, start: () -> Void)
        async throws(AdminError)
    {
        guard await waiting.value(for: .left, within: limit + shutdownDeadline, start: start) == nil else { return }
        throw AdminError(
            .failed,
            "The node has not left its network in time. It keeps trying until it has; wait for that, or stop "
                + "it and run `\(program) leave --now`.")
    }
}
