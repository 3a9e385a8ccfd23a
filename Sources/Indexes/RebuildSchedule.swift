public import Primitives

/// Decides when an index is made again. That reads all its records, so it waits for a burst of changes to end, and rests
/// after it has taken long.
///
/// Sending versions has a budget. While that is overdrawn, changes that can wait are gathered until they pause. Each version that
/// this lets through doubles the pause, so a job that never ends gets only the budget, and a person who has finished is soon safe.
public struct RebuildSchedule: Sendable {
    /// While a large folder is posted, each version would replace most blocks. So after a large change, the next version waits
    /// for a longer pause.
    private static let afterLargeChange = (pause: Duration.seconds(10), longestWait: Duration.seconds(900))

    /// The part of the share that versions may take, and how much of it at once.
    private static let budget = (percent: 1 as Int64, burst: ByteCount.kibibytes(200))
    /// The first pause that ends the gathering, and the longest time for which changes are gathered.
    private static let gatherings = Duration.seconds(2)...Duration.seconds(86_400)

    public var wasLarge = false
    private var overdrawnUntil: Instant?
    private var gathering = Self.gatherings.lowerBound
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

    /// - Parameters:
    ///   - changes: differs after each change.
    ///   - canWait: whether all changes since the last version can wait for the budget.
    ///   - expectsMore: whether a job is known to be at work, so that no pause counts.
    public mutating func isDue(after changes: Int, canWait: Bool = false, expectsMore: Bool = false, at now: Instant)
        -> Bool
    {
        let isQuiet = exchange(&seen, with: changes) == changes
        if !isQuiet { seenAt = now }
        guard built != changes else { return false }
        let since = waitsSince ?? now
        waitsSince = since
        if canWait, built != nil, isOverdrawn(at: now), expectsMore || now - seenAt < gathering { return false }
        let (pause, longest) = wasLarge ? Self.afterLargeChange : (.zero, longestWait)
        return restsUntil <= now && (isQuiet && now - seenAt >= pause || built == nil || now - since >= longest)
    }

    /// Counts what a version costs to send. Call this before `note(built:from:until:)`.
    public mutating func charge(_ cost: ByteCount, of monthlyShare: ByteCount, couldWait: Bool, at now: Instant) {
        if !isOverdrawn(at: waitsSince ?? now) {
            gathering = Self.gatherings.lowerBound
        } else if couldWait, isOverdrawn(at: now) {
            gathering = min(gathering * 2, Self.gatherings.upperBound)
        }
        let monthly = max(monthlyShare.percent(Self.budget.percent), .megabytes(1))
        let (burst, owed) = (Self.budget.burst.fraction(of: monthly), min(1, cost.fraction(of: monthly)))
        let earliest = now - Duration.month * burst
        overdrawnUntil = min(
            max(overdrawnUntil ?? earliest, earliest) + Duration.month * owed, now + Self.gatherings.upperBound)
    }

    public func isOverdrawn(at now: Instant) -> Bool { overdrawnUntil.map { now < $0 } ?? false }

    public mutating func force() { built = nil }

    /// - Parameter changes: nil after a failure.
    public mutating func note(built changes: Int?, from start: Instant, until now: Instant) {
        let rest = changes == nil ? .seconds(10) : min(max((now - start) * 10, rests.lowerBound), rests.upperBound)
        (built, waitsSince, restsUntil) = (changes, nil, now + rest)
    }
}
