public import Allowance

/// Counts the bytes sent while it is uncertain whether the next period of the allowance has begun. The hosting provider
/// may count these bytes towards either period. To be safe, they count towards the old period, and again towards the
/// new one when that begins.
public struct BytesAtPeriodChange: Sendable {
    private enum Phase {
        case settled
        /// The bytes spent before the uncertainty began, and the number of the period that they belong to.
        case waiting(ClassTotals, periodNumber: UInt32)
        /// The bytes to add to the next period when it begins, and the number of the old period.
        case owing(ClassTotals, periodNumber: UInt32)
    }

    private var phase = Phase.settled

    public init() {}

    /// Call this after each reading of the clock. Once a new period has begun, returns the bytes to add to that period;
    /// otherwise nil.
    public mutating func update(_ status: PeriodState, _ usage: AllowanceSnapshot) -> ClassTotals? {
        if status == .uncertain {
            if case .settled = phase { phase = .waiting(usage.spent, periodNumber: usage.periodNumber) }
            return nil
        }
        if case .waiting(let before, let periodNumber) = phase {
            phase = status == .over ? .owing((usage.spent - before).max(.zero), periodNumber: periodNumber) : .settled
        }
        guard case .owing(let owed, let periodNumber) = phase, periodNumber != usage.periodNumber else { return nil }
        phase = .settled
        return owed
    }
}
