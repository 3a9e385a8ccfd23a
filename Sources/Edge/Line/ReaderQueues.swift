import Primitives

/// Tells the queues at readers' own lines from one at this node's line. Both make round trips longer. But if the line was not
/// full, and the queue ends as soon as the node gives way, then nobody else wants the line.
struct ReaderQueues {
    private enum Phase {
        case clear
        case givingWay(since: Instant)
        /// The node does not give way, while it sends about as much as it has at most.
        case harmless(until: Instant, most: Double)
    }

    private var phase = Phase.clear
    /// The part of the line that the node has used in about the last half second, and the most of that before it gave way.
    private var used = 0.0
    private var peak = 0.0

    private static let full = 0.87
    /// If the node's traffic falls to this part, somebody else may have taken the rest.
    private static let drop = 0.7
    private static let drainTime = Duration.milliseconds(1500)
    private static let trustTime = Duration.seconds(10)

    /// Has to be called about ten times a second. Returns whether any queue is the readers' own.
    mutating func explain(_ isQueueing: Bool, using part: Double, at now: Instant) -> Bool {
        used += (min(part, 1.2) - used) / 5
        peak = max(used, peak * 0.998)
        switch phase {
        case .clear: if isQueueing { phase = .givingWay(since: now) }
        case .givingWay(let since):
            guard !isQueueing else { break }
            phase =
                now - since <= Self.drainTime && peak < Self.full
                ? .harmless(until: now + Self.trustTime, most: 0) : .clear
        case .harmless(let until, let most):
            let holds = now < until && used < Self.full && used >= most * Self.drop
            phase = holds ? .harmless(until: until, most: max(most, used)) : .clear
        }
        return if case .harmless = phase { true } else { false }
    }
}
