public import Primitives

/// Decides when an index is made again. That reads all its records, so it waits for a burst of changes to end, and rests
/// after it has taken long.
public struct RebuildSchedule: Sendable {
    /// While a large folder is posted, each version would replace most blocks. So after a large change, the next version waits
    /// for a longer pause.
    private static let afterLargeChange = (pause: Duration.seconds(10), longestWait: Duration.seconds(900))

    public var wasLarge = false
    private let longestWait: Duration
    private let rests: ClosedRange<Duration>
    private var seen = 0
    private var seenAt = Instant.zero
    private var built: Int?
    private var restsUntil = Instant.zero
    private var waitsSince: Instant?

    public init(waitingAtMost longestWait: Duration, resting rests: ClosedRange<Duration>) {
        (self.longestWait, self.rests) = (longestWait, rests)
    }

    /// - Parameter changes: differs after each change.
    public mutating func isDue(after changes: Int, at now: Instant) -> Bool {
        let isQuiet = exchange(&seen, with: changes) == changes
        if !isQuiet { seenAt = now }
        guard built != changes else { return false }
        let since = waitsSince ?? now
        waitsSince = since
        let (pause, longest) = wasLarge ? Self.afterLargeChange : (.zero, longestWait)
        return restsUntil <= now && (isQuiet && now - seenAt >= pause || built == nil || now - since >= longest)
    }

    public mutating func force() { built = nil }

    /// - Parameter changes: nil after a failure.
    public mutating func note(built changes: Int?, from start: Instant, until now: Instant) {
        let rest = changes == nil ? .seconds(10) : min(max((now - start) * 10, rests.lowerBound), rests.upperBound)
        (built, waitsSince, restsUntil) = (changes, nil, now + rest)
    }
}
