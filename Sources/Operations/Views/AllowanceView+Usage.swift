public import Allowance
public import Primitives

extension AllowanceView {
    /// - Parameters:
    ///   - allowance: how much the machine may send in `period`.
    ///   - dayEnds: when the daily limit is next reset; nil if there is no daily limit.
    ///   - lengths: the lengths of the files that are complete here.
    public init(
        _ usage: AllowanceSnapshot, allowance: ByteCount, period: Period, dayEnds: WallTime?, lengths: [ByteCount],
        rate: BitRate?, at now: WallTime
    ) {
        self.init(
            allowance: allowance, share: usage.limits.share, periodStarts: period.starts, periodEnds: period.ends,
            now: now, spent: usage.spent.sum, reserved: usage.reserved.sum, remaining: usage.remaining,
            classes: TrafficClass.allCases.map { kind in
                TrafficClassView(
                    name: kind.word, spent: usage.spent[kind], reserved: usage.reserved[kind],
                    leased: usage.durable[kind], guaranteed: usage.limits.guaranteed(kind),
                    ceiling: usage.limits.ceiling(kind))
            }, outlook: AllowanceOutlook(usage, allowance: allowance, period: period, lengths: lengths, at: now),
            today: DailyLimitView(usage, ends: dayEnds ?? period.ends), rateBitsPerSecond: rate?.bitsPerSecond)
    }
}

extension DailyLimitView {
    /// Returns nil if there is no daily limit.
    init?(_ usage: AllowanceSnapshot, ends: WallTime) {
        let (limits, used) = (usage.limits, usage.spent + usage.reserved)
        guard let daily = limits.daily, let remaining = limits.roomToday(for: .serving, beside: used) else {
            return nil
        }
        self.init(
            limit: daily, used: (limits.usedToday(of: used) ?? used).sum, remaining: remaining, ends: ends,
            isBinding: usage.isBoundToday(.serving), leastToAnswer: limits.leastDailyToAnswer(beside: used))
    }
}

extension AllowanceOutlook {
    init(_ usage: AllowanceSnapshot, allowance: ByteCount, period: Period, lengths: [ByteCount], at now: WallTime) {
        self.init(
            allowance: allowance, periodStarts: period.starts, files: lengths.count,
            unaffordable: lengths.count { $0 > usage.remaining }, usedUpAt: Self.usedUpAt(usage, period, now),
            leastToAnswer: usage.limits.leastShareToAnswer(beside: usage.spent + usage.reserved))
    }

    /// There is no forecast during the first twentieth of a period, which is too short for an average. If the allowance
    /// would run out only in the last twentieth, the forecast says that it lasts for the whole period.
    private static let margin = 20

    private static func usedUpAt(_ usage: AllowanceSnapshot, _ period: Period, _ now: WallTime) -> WallTime? {
        let (starts, ends) = (period.starts, period.ends)
        let margin = (ends - starts) / Self.margin
        let served = usage.spent[.serving]
        let remaining = usage.limits.roomInPeriod(for: .serving, beside: usage.spent + usage.reserved)
        guard now - starts >= margin, ends > now, served > .zero, remaining > .zero else { return nil }
        let seconds = Double((now - starts).wholeMilliseconds) / 1000 * remaining.fraction(of: served)
        guard seconds < Double((ends - now - margin).wholeMilliseconds) / 1000 else { return nil }
        return now + .milliseconds(Int64((seconds * 1000).rounded()))
    }
}

extension AllowanceSnapshot {
    /// Whether the daily limit restricts this class of traffic more than the limits of the whole period do.
    func isBoundToday(_ kind: TrafficClass) -> Bool {
        let used = spent + reserved
        return limits.roomToday(for: kind, beside: used).map { $0 < limits.roomInPeriod(for: kind, beside: used) }
            ?? false
    }
}
