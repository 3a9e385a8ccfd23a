/// Pauses that double while something keeps failing, or stays as it is.
public struct Backoff: Equatable, Sendable {
    private let first: Duration
    /// Zero until the first failure.
    public private(set) var pause = Duration.zero
    /// When the pause ends that `begin` has begun.
    private var end: Instant?

    public init(from first: Duration = .seconds(1)) { self.first = first }

    /// Returns the next pause.
    @discardableResult
    public mutating func next(upTo longest: Duration) -> Duration {
        pause = min(max(pause * 2, first), longest)
        return pause
    }

    /// Begins the next pause.
    public mutating func begin(upTo longest: Duration, at now: Instant) { end = now + next(upTo: longest) }

    public func isOver(at now: Instant) -> Bool { end.map { $0 <= now } ?? true }

    /// Whether the pause is over. If so, the next one begins.
    public mutating func takeTurn(atLeastEvery longest: Duration, at now: Instant) -> Bool {
        guard isOver(at: now) else { return false }
        begin(upTo: longest, at: now)
        return true
    }

    public mutating func reset() { self = Backoff(from: first) }
}
