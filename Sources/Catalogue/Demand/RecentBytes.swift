public import Primitives

/// A sum of bytes that decays exponentially, by half in each `halfLife`.
public struct RecentBytes: Sendable {
    private(set) var amount: Double
    private(set) var at: Instant

    /// Six hours, because a peak of demand lasts for about an evening.
    static let halfLife = Duration.seconds(6 * 3600)
    private static let rate = 0.693_147_180_559_945_3 / Double(halfLife.wholeNanoseconds)

    public init(_ amount: Double = 0, at now: Instant) {
        self.amount = amount
        at = now
    }

    public func amount(at now: Instant) -> Double { amount * Self.fading(from: at, to: now) }

    public mutating func add(_ bytes: Double, at now: Instant) {
        amount = amount(at: now) + bytes
        at = max(at, now)
    }

    /// The fraction of a sum that is left at `now` if nothing was added since `earlier`, from 0 to 1.
    static func fading(from earlier: Instant, to now: Instant) -> Double {
        guard now > earlier else { return 1 }
        return DeterministicMath.exp(-rate * Double(now.nanoseconds - earlier.nanoseconds))
    }
}
