public import Primitives

/// Limits what the node spends on answers to *strangers*: nodes that are not members, and whose requests it refuses.
/// Anybody can send such requests. So all these answers together get only a small part of the class `answers`, and
/// nothing of the class `overlay`. The part is renewed with each period, and with each day if there is a daily limit.
///
/// The part is 1/`divisor` of what the class had left when the node started. So strangers cannot use up the class,
/// however often the node restarts.
struct StrangerBudget: Sendable {
    static let divisor: Int64 = 8

    /// The bytes of `answers` that were spent before the node started, in this period and today.
    private var spentBeforeRun: (inPeriod: ByteCount, today: ByteCount)
    /// The bytes that strangers have used in this period since the node started.
    private var used = ByteCount.zero
    private var usedBeforeToday = ByteCount.zero

    private struct Part {
        let size: ByteCount
        let used: ByteCount

        init(of guarantee: ByteCount, after spent: ByteCount, used: ByteCount) {
            size = max(.zero, guarantee - spent) / StrangerBudget.divisor
            self.used = used
        }

        var left: ByteCount { max(.zero, size - used) }
        var isUsedUp: Bool { used > .zero && left == .zero }
    }

    /// - Parameter spent: the bytes that count as spent when the period begins or the node starts.
    init(_ limits: AllowanceLimits, spent: ClassTotals) {
        spentBeforeRun = (spent.answers, (limits.usedToday(of: spent) ?? spent).answers)
    }

    /// Uses this many bytes for one answer. Returns false if they do not fit. Then strangers get no other answer
    /// either, not even a shorter one, until their part is renewed.
    mutating func use(_ size: ByteCount, within limits: AllowanceLimits) -> Bool {
        let left = min(ofPeriod(limits).left, ofDay(limits)?.left ?? .max)
        used += min(size, left)
        return size <= left
    }

    /// Begins a new day. Called only if there is a daily limit.
    mutating func beginDay() {
        spentBeforeRun.today = .zero
        usedBeforeToday = used
    }

    /// Nil while strangers get answers.
    func shortage(within limits: AllowanceLimits) -> StrangerShortage? {
        let period = ofPeriod(limits)
        if period.isUsedUp { return StrangerShortage(part: period.size, endsWithDay: false) }
        guard let day = ofDay(limits), day.isUsedUp else { return nil }
        return StrangerShortage(part: day.size, endsWithDay: true)
    }

    private func ofPeriod(_ limits: AllowanceLimits) -> Part {
        Part(of: limits.guaranteed(.answers), after: spentBeforeRun.inPeriod, used: used)
    }

    private func ofDay(_ limits: AllowanceLimits) -> Part? {
        limits.ofDay.map {
            Part(of: $0.guarantees.answers, after: spentBeforeRun.today, used: used - usedBeforeToday)
        }
    }
}

/// Strangers have used up their part of the allowance, and get no answers (`StrangerBudget`).
public struct StrangerShortage: Hashable, Sendable {
    /// The size of the part.
    public let part: ByteCount
    /// True if the part is renewed when the next day begins; false if it is renewed only in the next period.
    public let endsWithDay: Bool
}
