/// The parameters of a token bucket.
public struct TokenRate: Equatable, Sendable {
    /// The most tokens that can be spent at once.
    public var burst: Int
    /// The interval at which tokens are added, one at a time.
    public var every: Duration

    public init(burst: Int, every: Duration) {
        self.burst = burst
        self.every = every
    }

    /// A rate of `count` tokens a month, but at least two. Half of a month's tokens can be spent at once.
    public init(monthly count: Int64) {
        let count = Int(max(2, count))
        self.init(burst: count / 2, every: Duration.month.divided(by: count))
    }
}

/// A token bucket. It stores only the time at which it will be full.
public struct TokenBucket: Equatable, Weighted {
    private var fullAt = Instant.zero

    public init() {}

    /// The emptier of two buckets with one rate is the heavier.
    public var weight: Int64 { fullAt.nanoseconds }

    /// Spends `count` tokens and returns true. If fewer are left, spends none and returns false.
    public mutating func spend(_ rate: TokenRate, count: Int = 1, at now: Instant) -> Bool {
        let full = max(fullAt, now) + rate.every.times(count)
        guard full - now <= rate.every.times(rate.burst) else { return false }
        fullAt = full
        return true
    }

    /// Puts back tokens that were spent but not needed.
    public mutating func giveBack(_ rate: TokenRate, count: Int = 1) { fullAt = fullAt - rate.every.times(count) }

    /// The time until the next token can be spent.
    public func untilNext(of rate: TokenRate, at now: Instant) -> Duration {
        max(.zero, fullAt - now + rate.every - rate.every.times(rate.burst))
    }

    /// The number of tokens that can be spent now.
    public func left(of rate: TokenRate, at now: Instant) -> Int {
        rate.burst - Int(((max(fullAt, now) - now) / rate.every).rounded(.up))
    }

    /// Whether more than half of the burst is spent.
    public func isLow(_ rate: TokenRate, at now: Instant) -> Bool { (fullAt - now) * 2 > rate.every.times(rate.burst) }

    /// Whether all tokens are available.
    public func isFull(at now: Instant) -> Bool { fullAt <= now }
}
