public import Allowance
public import Foundation
public import Operations
public import Primitives
import Synchronization
public import Workers

/// The settings of a running node, whose limits on sending can change.
public final class SendingLimits: Sendable {
    /// Reading a setting is slow, so this also keeps those that each download needs.
    private let values: Mutex<(all: Settings, sources: [String: Source], period: Period?)>

    public init(_ settings: Settings) { values = Mutex((settings, settings.sources, nil)) }

    public var current: Settings { values.withLock { $0.all } }
    public var sources: [String: Source] { values.withLock { $0.sources } }

    public func takeOver(_ new: Settings) {
        values.withLock {
            $0.all.takeOver(new)
            ($0.sources, $0.period) = ($0.all.sources, nil)
        }
    }

    public func period(containing now: WallTime) -> Period {
        values.withLock { values in
            if let period = values.period, period.starts <= now, now < period.ends { return period }
            let period = values.all.period(containing: now)
            values.period = period
            return period
        }
    }

    /// How long clients have to wait until this many bytes may be sent to them. If only the daily limit prevents
    /// sending, they wait until midnight, otherwise until more is granted.
    /// - Parameter isClockDoubted: a period or day that has begun by the calendar may then be about to begin in the ledger.
    public func pause(until size: ByteCount, _ usage: AllowanceSnapshot, at now: WallTime, isClockDoubted: Bool = false)
        -> Duration
    {
        guard !isClockDoubted else { return min(.seconds(180), pause(until: size, usage, at: now)) }
        let (values, used) = (current, usage.spent + usage.reserved)
        let isOfDay =
            (usage.limits.roomToday(for: .serving, beside: used) ?? .max) < size.withPackets + .kibibytes(4)
            && usage.limits.roomInPeriod(for: .serving, beside: used) >= size
        guard !isOfDay else { return values.day(containing: now).retryAdvice(at: now) }
        let period = values.period(containing: now)
        guard usage.limits.isBoundByBill(beside: used), let caps = usage.limits.bill.caps else {
            return period.retryAdvice(at: now)
        }
        if let grant = values.terms(for: period, at: now).grant(of: size - usage.remaining, after: now) {
            return max(grant - now, .seconds(1))
        }
        // What is kept for the machine's other programs is a forecast, and may be free soon.
        let isKept = values.interface != nil && used.sum + size < caps.answers
        return min(period.retryAdvice(at: now), isKept ? .seconds(3600) : .month * 2)
    }
}

extension Settings {
    public var limits: AllowanceLimits { AllowanceLimits(share: self.share, daily: self.daily, keep: self.keep) }

    /// When the node lends again; nil if it lends now.
    public func lendingPause(at now: WallTime) -> WallTime? { self.lend.flatMap { now < $0 ? $0 : nil } }

    /// The period that contains a moment.
    public func period(containing now: WallTime) -> Period {
        self.periodStarts?.period(containing: now, in: self.timeZone) ?? self.allowance.period.period(containing: now)
    }

    /// The end that the ledger's period needs after a change of `periodStarts` or `timeZone`; nil if it has it. An end that
    /// fits the calendar never moves, so a wrong clock cannot shorten a period.
    public func movedEnd(of recorded: Period, at now: WallTime) -> WallTime? {
        guard self.periodStarts != nil, now >= recorded.starts,
            period(containing: recorded.ends).starts != recorded.ends
        else { return nil }
        let current = period(containing: now)
        return current.starts < recorded.ends ? current.ends : nil
    }

    /// The provider's terms for the ledger's period, even if the clock is outside of that.
    public func terms(for recorded: Period, at now: WallTime) -> BillingTerms {
        BillingTerms(
            allowance: self.allowance.limit, share: self.share,
            period: period(containing: min(max(now, recorded.starts), recorded.ends + .milliseconds(-1))),
            counts: self.counts, accrues: self.accrues)
    }

    /// The time zone in which periods begin.
    public var periodZone: TimeZone { self.periodStarts == nil ? .gmt : self.timeZone }

    /// The day that contains a moment. In time zones with daylight saving time, it has 23 to 25 hours.
    public func day(containing now: WallTime) -> Period {
        var calendar = Calendar(identifier: .gregorian)
        calendar.timeZone = self.timeZone

        guard self.timeZone != .gmt, let day = calendar.dateInterval(of: .day, for: Date(now)) else {
            return PeriodKind.day.period(containing: now)
        }
        return Period(starts: WallTime(day.start), ends: WallTime(day.end))
    }

    /// The allowance that this node announces to others: usually the share that the network gets in each period. If
    /// the daily limit is smaller than the share, the node announces the daily limit as its share, for a period of
    /// one or more days. That period is the shortest for which the announced amounts add up to no more than the
    /// real share. For example, a node with 8 GB a month and 500 MB a day announces 500 MB every two days.
    public var offer: (share: ByteCount, period: Duration) {
        let share = self.share
        guard let daily = self.daily, daily < share else { return (share, self.allowance.period.length) }
        let length = self.allowance.period.length.wholeMilliseconds / PeriodKind.day.length.wholeMilliseconds
        // Subtracts 1e-9, so that a floating-point error does not round a whole number up to the next day.
        let days = (Double(length) * daily.fraction(of: share) - 1e-9).rounded(.up)
        // Other nodes would mistake a period of exactly seven days for a weekly allowance, so eight days are
        // announced instead.
        let isWeek = days == 7 && self.allowance.period != .week
        return (daily, PeriodKind.day.length * (isWeek ? 8 : Int(max(1, days))))
    }
}

extension Ledger {
    /// The allowance record that a node starts with. A new period or day begins only if it has certainly begun.
    /// - Parameter lead: how far `now` can be ahead of the true time. If that is not known, the stored period and day
    ///   continue until `TrustedClock` is certain of the time.
    public init(_ limits: Settings, _ stored: LedgerState?, at now: WallTime, lead: Duration? = SystemClock.lead()) {
        var stored = stored
        if let period = stored?.period, let ends = limits.movedEnd(of: period, at: now) {
            stored?.period = Period(starts: period.starts, ends: ends)
        }
        let certain = lead.map { now + (.zero - $0) }
        let period = stored.map { certain.map(limits.period(containing:)) ?? $0.period }
        self.init(
            limits: limits.limits, period: period ?? limits.period(containing: now), restored: stored,
            day: certain.map(limits.day(containing:)))
    }
}

extension WallTime {
    public init(_ date: Date) {
        self.init(milliseconds: Int64((date.timeIntervalSince1970 * 1000).rounded()))
    }
}
