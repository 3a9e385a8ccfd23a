import Primitives

/// How fast the transfers that yield may send together. They get the whole line while nobody else wants it, and give way
/// when a queue forms, as LEDBAT (RFC 6817) does for a single connection.
struct LentRate {
    /// What is happening on the line.
    struct Conditions {
        var speed: LineSpeed
        /// The number of transfers that yield.
        var yielding: Int
        /// Whether transfers of the node's own files are running.
        var hasOwn = false
        /// Nil if the node cannot see the connections to its readers.
        var isQueueing: Bool?
        /// Whether transfers are waiting for their turn.
        var isBinding = true
        /// How fast the node is sending.
        var used = BitRate.fastest
    }

    /// The limit, and when a queue was last seen. Nil while the transfers need not give way.
    private var last: (rate: BitRate, queuedAt: Instant?)?
    private var updatedAt = Instant.zero
    private var queues = ReaderQueues()

    /// So few connections press on the line no harder than any other program.
    private static let fewConnections = 2
    // The following are parts of the line's speed.
    /// Few connections are limited only so that they do not fill a web server's buffers, which nothing can slow down.
    private static let forFew = 1.25
    /// Up to here, the limit rises quickly. Then it creeps to `most`, which finds a line that has become faster.
    private static let usual = 0.9
    private static let most = 1.1
    private static let quickRise = 0.6
    private static let slowRise = 0.04
    /// What is left beside the owner's other programs, and beside the node's own readers.
    private static let least = 0.25
    private static let leastBesideOwn = 0.08
    /// The fixed limit where a queue cannot be seen.
    private static let unobserved = 0.6
    /// The limit is multiplied by this at each look that finds a queue, and does not rise for `rest` afterwards.
    private static let cut = 0.7
    private static let rest = Duration.milliseconds(350)

    /// Has to be called about ten times a second. Returns nil for no limit.
    mutating func limit(under conditions: Conditions, at now: Instant) -> BitRate? {
        let seconds = min(1, (now - exchange(&updatedAt, with: now)).inSeconds)
        let (line, isMeasured) = (conditions.speed.expected, conditions.speed.isMeasured)
        guard conditions.yielding > (conditions.hasOwn ? 0 : Self.fewConnections) else {
            last = nil
            return isMeasured ? line * Self.forFew : nil
        }
        guard var isQueueing = conditions.isQueueing else { return isMeasured ? line * Self.unobserved : nil }
        if queues.explain(isQueueing, using: conditions.used.bytesPerSecond / line.bytesPerSecond, at: now),
            !conditions.hasOwn
        {
            (isQueueing, last) = (false, (line * Self.most, nil))
        }
        var (part, queuedAt) = (Self.usual, Instant?.none)
        if let (rate, moment) = last {
            (part, queuedAt) = (rate.bytesPerSecond / line.bytesPerSecond, moment)
        }
        // Readers who take less than the lowest limit have nothing to give up, and the next one may be fast.
        if isQueueing, conditions.isBinding || conditions.hasOwn || conditions.used > line * Self.least {
            (part, queuedAt) = (min(1, part) * Self.cut, now)
        } else if part < Self.usual {
            if queuedAt.map({ now - $0 >= Self.rest }) ?? true { part += Self.quickRise * seconds }
        } else if !isMeasured {
            last = nil
            return nil
        } else if conditions.isBinding {
            part += Self.slowRise * seconds
        }
        let rate = line * min(max(part, conditions.hasOwn ? Self.leastBesideOwn : Self.least), Self.most)
        last = (rate, queuedAt)
        return rate
    }
}
