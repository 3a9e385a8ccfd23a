public import Allowance
import Glibc
public import Primitives

/// How long an allowance lasts before it is granted anew.
public enum PeriodKind: String, CaseIterable, Sendable {
    case month, week, day, hour
}

extension PeriodKind {
    /// The length of one period.
    var length: Duration {
        switch self {
        case .month: .month
        case .week: .seconds(7 * 86_400)
        case .day: .seconds(86_400)
        case .hour: .seconds(3_600)
        }
    }

    /// The period that contains a moment, in UTC: months begin on their first day, weeks on Monday.
    public func period(containing now: WallTime) -> Period {
        guard self != .month else { return month(containing: now) }
        // 1 January 1970 was a Thursday, so the first week began four days later, on a Monday.
        let offset: Int64 = self == .week ? 4 * 86_400_000 : 0
        let length = length.wholeMilliseconds
        let start = (now.milliseconds - offset).floored(to: length) + offset
        return Period(starts: WallTime(milliseconds: start), ends: WallTime(milliseconds: start + length))
    }

    private func month(containing now: WallTime) -> Period {
        var seconds = time_t(now.milliseconds.floored(to: 1000) / 1000)
        var date = tm()
        gmtime_r(&seconds, &date)
        var first = tm()
        (first.tm_year, first.tm_mon, first.tm_mday) = (date.tm_year, date.tm_mon, 1)
        // `timegm` turns month 13 of a year into the first month of the next.
        var next = first
        next.tm_mon += 1
        return Period(
            starts: WallTime(milliseconds: Int64(timegm(&first)) * 1000),
            ends: WallTime(milliseconds: Int64(timegm(&next)) * 1000))
    }
}

extension Int64 {
    /// This number, rounded down to a multiple of a positive number.
    fileprivate func floored(to multiple: Int64) -> Int64 {
        let remainder = self % multiple
        return self - (remainder < 0 ? remainder + multiple : remainder)
    }
}
