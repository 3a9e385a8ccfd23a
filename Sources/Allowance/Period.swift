public import Primitives

/// The month or day that an allowance is for. This module does not know the calendar: the caller supplies the periods.
public struct Period: Hashable, Sendable {
    public let starts: WallTime
    public let ends: WallTime

    /// An empty period, or one that ends before it starts, is a programming error.
    public init(starts: WallTime, ends: WallTime) {
        precondition(starts < ends, "a period ends after it starts")
        self.starts = starts
        self.ends = ends
    }

    /// The time at which the next period begins, normally `ends`. If the operator has changed the allowance's calendar,
    /// `current` can overlap this period. The next period then begins when `current` ends. Returns nil if `current`
    /// ends before this period does: the result is unknown until the calendar reaches a later period.
    /// - Parameter current: the calendar's current period.
    public func end(beside current: Period) -> WallTime? {
        if current.starts >= ends { return current.starts }
        return current.ends >= ends ? current.ends : nil
    }

    /// How much of the period is still to come, from 1 to 0.
    public func partLeft(at now: WallTime) -> Double {
        let (starts, ends) = (Double(starts.milliseconds), Double(ends.milliseconds))
        return min(1, max(0, (ends - Double(now.milliseconds)) / (ends - starts)))
    }

    /// The time until there is an allowance again, for `Retry-After` when no node can afford a response. It is at least
    /// one second, so that clients do not ask in a busy loop.
    public func retryAdvice(at now: WallTime) -> Duration { max(ends - now, .seconds(1)) }
}

/// A calendar day, and the bytes that had been spent when it began.
public struct LedgerDay: Hashable, Sendable {
    public let period: Period
    /// The bytes that each class of traffic had spent in the allowance's period when the day began. The number may have
    /// been read shortly before, and is then slightly too low. To get the bytes sent today, subtract this value from
    /// the bytes spent in the period. If the period began in the middle of the day, the value can be negative. The
    /// bytes sent earlier that day then still count towards the day.
    public let before: ClassTotals

    public init(_ period: Period, before: ClassTotals) {
        self.period = period
        self.before = before
    }
}

/// The allowance record on disk. After a crash, all leased bytes count as spent: the kernel may have sent all of them.
public struct LedgerState: Hashable, Sendable {
    public var period: Period
    public var leased: ClassTotals
    /// Nil until the current day is known.
    public var day: LedgerDay?
    /// Set while the next period or day may have begun. Only so much of `leased` is certain to be from before; the rest counts in both.
    public var settled: ClassTotals?

    public init(period: Period, leased: ClassTotals, day: LedgerDay? = nil) {
        self.period = period
        self.leased = leased
        self.day = day
    }

    /// The record of the next period. Bytes sent today still count towards the day, unless the day and the next period
    /// begin together.
    func next(_ period: Period) -> LedgerState {
        let carried = (leased - (settled ?? leased)).max(.zero)
        let day = day.map { day in
            LedgerDay(day.period, before: day.period.starts >= period.starts ? .zero : day.before - leased + carried)
        }
        var next = LedgerState(period: period, leased: carried, day: day)
        next.settled = settled == nil ? nil : .zero
        return next
    }
}
