public import Allowance
public import Primitives

/// Whether the current period of the allowance is over, according to a reading of the clock. If each day has a limit
/// too, the end of a day counts like the end of a period.
public enum PeriodState: Equatable, Sendable {
    /// The period ends after this duration; bytes sent later belong to the next period. Nil if the start of the next
    /// period is not known yet. This happens if the operator has changed the length of the periods, and the calendar's
    /// current period ends before the recorded one does.
    case running(Duration?)
    /// The period is certainly over. Nothing is sent until the node has begun the next period.
    case over
    /// According to the clock, the next period has begun. But the clock may be ahead of the true time, so the node
    /// still waits. What it sends meanwhile counts in both periods.
    case uncertain

    /// - Parameter calendar: returns the period that contains a given time, and also the day if days have a limit.
    public init(
        of state: LedgerState, at reading: TrustedClock.Reading,
        by calendar: (WallTime) -> (period: Period, day: Period?)
    ) {
        /// When the period or the day ends, whichever is earlier. If one of them is already over at `time`, the result
        /// is not later than `time`.
        func end(at time: WallTime) -> WallTime? {
            let current = calendar(time)
            let end = state.period.end(beside: current.period)
            guard let dayEnd = current.day.flatMap({ state.day?.period.end(beside: $0) }) else { return end }
            return min(end ?? dayEnd, dayEnd)
        }
        func isOver(at time: WallTime) -> Bool { end(at: time).map { $0 <= time } ?? false }

        if let certain = reading.certain, isOver(at: certain) {
            self = .over
        } else if isOver(at: reading.time) {
            self = .uncertain
        } else {
            self = .running(end(at: reading.time).map { $0 - reading.time })
        }
    }

    /// Whether bytes that are sent from now on may belong to the next period or day; nil if that has certainly begun.
    public static func overlaps(
        _ state: LedgerState, at reading: TrustedClock.Reading,
        by calendar: (WallTime) -> (period: Period, day: Period?)
    ) -> Bool? {
        switch PeriodState(of: state, at: reading, by: calendar) {
        case .over: nil
        case .uncertain: true
        case .running(let remaining): reading.lag.map { lag in remaining.map { $0 < lag } == true } ?? true
        }
    }

    /// The time left for sending in this period; nil if it is not known.
    public var remaining: Duration? {
        switch self {
        case .running(let remaining): remaining
        case .over: .zero
        case .uncertain: nil
        }
    }
}
