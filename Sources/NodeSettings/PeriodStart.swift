public import Allowance
public import Foundation
public import Primitives

/// The day on which a provider's period begins.
public enum PeriodStart: Equatable, Sendable, CustomStringConvertible {
    /// From 1 to 31. A shorter month takes its last day.
    case dayOfMonth(Int)
    /// From 1 for Sunday to 7 for Saturday.
    case weekday(Int)

    private static let weekdays = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"]

    /// Reads `"17"`, `"17th"`, `"17."`, `"last"`, `"Friday"` or `"fri"`.
    init?(_ text: String) {
        let text = text.lowercased() == "last" ? "31" : text.lowercased()
        if let day = text.wholeMatch(of: #/([0-9]{1,2})(?:st|nd|rd|th|\.)?/#).flatMap({ Int($0.1) }),
            (1...31).contains(day)
        {
            self = .dayOfMonth(day)
        } else if text.count >= 3, let index = Self.weekdays.firstIndex(where: { $0.lowercased().hasPrefix(text) }) {
            self = .weekday(index + 1)
        } else {
            return nil
        }
    }

    public var description: String {
        switch self {
        case .dayOfMonth(let day): "\(day)"
        case .weekday(let day): Self.weekdays[day - 1]
        }
    }

    public var kind: PeriodKind { if case .weekday = self { .week } else { .month } }

    /// The period that contains a moment. It begins with the first moment of its day, which is not always midnight.
    public func period(containing now: WallTime, in zone: TimeZone) -> Period {
        var calendar = Calendar(identifier: .gregorian)
        calendar.timeZone = zone
        let today = calendar.dateComponents([.year, .month, .day, .weekday], from: Date(now))
        func start(_ offset: Int) -> WallTime {
            func noon(months: Int, day: Int) -> Date {
                let parts = DateComponents(year: today.year, month: (today.month ?? 1) + months, day: day, hour: 12)
                guard let date = calendar.date(from: parts) else { preconditionFailure("days and months carry over") }
                return date
            }
            let day =
                switch self {
                case .dayOfMonth(let day): min(noon(months: offset, day: day), noon(months: offset + 1, day: 0))
                case .weekday(let day): noon(months: 0, day: (today.day ?? 1) + day - (today.weekday ?? 1) + 7 * offset)
                }
            return WallTime(calendar.startOfDay(for: day))
        }
        let near = start(0)
        return near <= now ? Period(starts: near, ends: start(1)) : Period(starts: start(-1), ends: near)
    }
}

extension Date {
    public init(_ time: WallTime) { self.init(timeIntervalSince1970: Double(time.milliseconds) / 1000) }
}
