public import Primitives

/// Estimates whether an allowance lasts until it is renewed. If not, it is *scarce*, and the limits on readers are
/// strict. The estimate depends on the bytes spent recently, the bytes left, and the time until the renewal.
public struct AllowanceForecast: Sendable {
    /// The time over which spending is averaged: a day, since one busy evening says little about a month.
    public static let memory = Duration.seconds(86_400)
    /// If less than 1/`littlePart` of the limit for clients is left, the allowance is scarce, however slowly it is
    /// spent. The day's limit and the period's limit are checked separately.
    public static let littlePart: Int64 = 5

    /// Bytes served within about the last `memory`. Older bytes count less and less.
    private var recent = 0.0
    private var last: (spent: ByteCount, periodNumber: UInt32, at: Instant)?

    public init() {}

    /// How long the allowance stays scarce if nothing more is sent; nil if it is not scarce. If less than
    /// 1/`littlePart` is left, the scarcity lasts until the renewal. If the allowance is scarce only because much was
    /// spent recently, the scarcity ends earlier, since older spending counts less and less.
    /// - Parameter end: the time until there is a new allowance.
    public mutating func scarcity(_ usage: AllowanceSnapshot, until end: Duration, at now: Instant) -> Duration? {
        learn(usage, at: now)
        let end = max(.zero, end)
        guard !Self.isLittleOfPeriod(usage), !Self.isLittleOfDay(usage) else { return end }
        let remaining = Double(usage.remaining.bytes)
        let (memory, rest) = (Double(Self.memory.wholeMilliseconds), Double(end.wholeMilliseconds))
        guard remaining * memory < recent * rest else { return nil }
        return .milliseconds(Int64(((recent * rest - remaining * memory) / (recent + remaining)).rounded(.up)))
    }

    /// Whether less than 1/`littlePart` of the period's limit is left. The day's limit is ignored.
    public static func isLittleOfPeriod(_ usage: AllowanceSnapshot) -> Bool {
        let rest = usage.limits.roomInPeriod(for: .serving, beside: usage.spent + usage.reserved)
        return rest < usage.limits.ceiling(.serving) / littlePart
    }

    private static func isLittleOfDay(_ usage: AllowanceSnapshot) -> Bool {
        let (limits, used) = (usage.limits, usage.spent + usage.reserved)
        guard let rest = limits.roomToday(for: .serving, beside: used), let day = limits.ofDay else { return false }
        return rest < day.ceiling(.serving) / littlePart
    }

    private mutating func learn(_ usage: AllowanceSnapshot, at now: Instant) {
        let spent = usage.spent[.serving]
        if let last {
            let elapsed = Double(max(.zero, now - last.at).wholeMilliseconds)
            recent /= 1 + elapsed / Double(Self.memory.wholeMilliseconds)
            // In a new period, `spent` starts at zero, so all of it is new.
            let before = last.periodNumber != usage.periodNumber && spent < last.spent ? .zero : last.spent
            recent += Double(max(.zero, spent - before).bytes)
        }
        last = (spent, usage.periodNumber, now)
    }
}
