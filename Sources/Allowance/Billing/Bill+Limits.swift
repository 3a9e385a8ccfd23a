public import Primitives

/// What the bill leaves of the share.
public struct BillLimits: Hashable, Sendable {
    public var counts = BilledDirections.out
    /// For each class, the sum of all classes at which it stops; nil if only the share counts.
    public var caps: ClassTotals?
    /// The caps with which the next period begins.
    var nextCaps: ClassTotals?
    /// The bytes of copies and uploads that may still arrive; nil unless they have a limit of their own.
    public var receivable: ByteCount?

    /// The sum of all classes at which the node stops lending, so that the machine's other programs have what they will
    /// probably need. Readers of the node's own files may take more.
    public var lendingCap: ByteCount?
    /// Set while the owner has paused lending: when the pause ends, or `WallTime.latest`.
    public var lendsAgainAt: WallTime?

    public init() {}

    /// What is spent beyond `settled` may belong to the next period, and has to fit its caps too.
    public mutating func respectNextPeriod(after settled: ByteCount) {
        guard var both = nextCaps else { return }
        for kind in TrafficClass.allCases { both[kind] = min(both[kind] + settled, caps?[kind] ?? .max) }
        caps = both
    }
}

extension Bill {
    /// One in this many bytes of the allowance is left for what happens between two readings of the interface.
    private static let unreadPart: Int64 = 100
    /// If the larger direction counts, the rest is for requests and acknowledgements.
    private static let receivablePercent: Int64 = 85
    /// A forecast for other programs reaches this many times as far as they were observed, and once more for each hour of
    /// that. So a single transfer in a node's first minutes is not taken for the pace of a month.
    private static let reach = 8
    /// Readers of the node's own files have to leave what the other programs need in this time.
    private static let marginTime = Duration.seconds(86_400)
    /// That margin is at most this part of what the other programs have left.
    private static let largestMarginPercent: Int64 = 67

    public func limits(_ terms: BillingTerms, at now: WallTime) -> BillLimits {
        var limits = BillLimits()
        limits.counts = terms.counts
        limits.caps = caps(terms, at: now)
        limits.lendingCap = lendingCap(terms, at: now)
        var next = self
        next.turn(to: terms.period.ends)
        limits.nextCaps = next.caps(terms, at: terms.period.starts)
        guard terms.counts == .larger else { return limits }
        let (share, allowance) = (terms.granted(terms.share, at: now), terms.granted(terms.allowance, at: now))
        let ofMachine =
            allowance.percent(Self.receivablePercent) - counted.received
            - min(shown?.total ?? declared ?? machine.before.received, allowance)
        limits.receivable = max(.zero, min(share.percent(Self.receivablePercent) - received, ofMachine))
        return limits
    }

    /// When readers will have taken what is left for them; nil if it lasts until about the end of the period.
    public func usedUpAt(_ usage: AllowanceSnapshot, _ terms: BillingTerms, at now: WallTime) -> WallTime? {
        let left = usage.limits.roomInPeriod(for: .serving, beside: usage.spent + usage.reserved)
        guard left > .zero else { return nil }
        let daily = usage.limits.ofDay?.ceiling(.serving)
        let (ceiling, rest) = (usage.limits.ceiling(.serving), terms.period.ends - now)
        let time = forecast(terms).time(within: rest - rest / 20) { time in
            let available = left + terms.granted(ceiling, at: now + time) - terms.granted(ceiling, at: now)
            let days = time.components.seconds / 86_400 + 1
            return daily.map { $0 < available / days } == true ? .max : available
        }
        return time.map { now + $0 }
    }

    /// What readers will want from this node.
    public func forecast(_ terms: BillingTerms) -> TrafficForecast {
        TrafficForecast(readers, shortest: Self.learningTime(terms))
    }

    /// Whether the node has seen too little to say that the share lasts.
    public func isTooEarly(_ terms: BillingTerms) -> Bool { readers.age < Self.learningTime(terms) }

    private static func learningTime(_ terms: BillingTerms) -> Duration {
        (terms.period.ends - terms.period.starts) / 30
    }

    /// How much more than the allowance the machine will use if the other programs keep their pace. Zero until they have
    /// been observed for long enough.
    public func expectedExcess(_ terms: BillingTerms, at now: WallTime) -> ByteCount {
        guard isMetering, others.age >= Self.learningTime(terms) else { return .zero }
        let expected = TrafficForecast(others, shortest: .seconds(1)).bytes(within: terms.period.ends - now)
        return max(.zero, total(terms.counts) + expected - terms.allowance)
    }

    /// The sums of the node's spending at which it has to stop altogether, and with files, by what was counted. The
    /// second is more than the first if the share is what stops it.
    private func stops(_ terms: BillingTerms, at now: WallTime) -> (all: ByteCount, files: ByteCount) {
        let (share, granted) = (terms.granted(terms.share, at: now), terms.granted(terms.allowance, at: now))
        let machine = granted - (isMetering ? granted / Self.unreadPart : .zero) - total(terms.counts) + spent
        // Without an interface, the node cannot know how much of the rest the owner needs, so that rest stays whole.
        return (min(share, machine), isMetering ? machine - unsent : share - earlierOfOthers(terms.counts))
    }

    private func caps(_ terms: BillingTerms, at now: WallTime) -> ClassTotals? {
        let (all, counted) = stops(terms, at: now)
        return Self.caps(all: all, files: min(all, counted - margin(terms, at: now)), terms)
    }

    private static func caps(all: ByteCount, files: ByteCount, _ terms: BillingTerms) -> ClassTotals? {
        guard files < terms.share else { return nil }
        let (small, copies) = (ClassBudgets(all).guarantees, ClassBudgets(files).guarantees.replication / 4)
        let replication = files - small.overlay - small.answers / 2
        return ClassTotals(
            serving: replication - copies, replication: replication, overlay: all, answers: all - small.overlay
        ).max(.zero)
    }

    private func margin(_ terms: BillingTerms, at now: WallTime) -> ByteCount {
        let left = max(.zero, terms.granted(terms.allowance, at: now) - usedByOthers(terms.counts))
        return min(neededByOthers(within: Self.marginTime, terms, at: now), left.percent(Self.largestMarginPercent))
    }

    private func lendingCap(_ terms: BillingTerms, at now: WallTime) -> ByteCount? {
        guard isMetering else { return nil }
        let (all, counted) = stops(terms, at: now)
        // A short history may have seen only the night.
        let earlier = others.age < Self.learningTime(terms) ? earlierOfOthers(terms.counts) : .zero
        let needed = neededByOthers(within: terms.period.ends - now, after: earlier, terms, at: now)
        // Whole steps, so that the value does not change with every reading.
        let step = max(1, terms.share.bytes / 1024)
        return Self.caps(all: all, files: min(all, counted - needed), terms).map { $0.serving / step * step }
    }

    /// What the machine's other programs will probably need of the allowance that is granted now.
    /// - Parameter earlier: what they have used in the period, if that is to tell their least pace.
    private func neededByOthers(
        within horizon: Duration, after earlier: ByteCount = .zero, _ terms: BillingTerms, at now: WallTime
    ) -> ByteCount {
        guard isMetering else { return .zero }
        let forecast = TrafficForecast(others, shortest: .seconds(1))
        let rest = max(.zero, min(horizon, terms.period.ends - now))
        let elapsed = max(now - terms.period.starts, Self.learningTime(terms))
        let reach = others.age * (Self.reach + Int(others.age / .seconds(3600)))
        return [min(rest, .seconds(3600)), min(rest, .seconds(86_400)), rest].reduce(.zero) { kept, time in
            let expected = max(
                forecast.cautiousBytes(within: min(time, reach)), Double(earlier.bytes) * (time / elapsed))
            let coming =
                terms.granted(terms.allowance, at: now + (time - .seconds(3600)))
                - terms.granted(terms.allowance, at: now)
            return max(kept, ByteCount(clamping: Self.margin * expected) - max(.zero, coming))
        }
    }
}
