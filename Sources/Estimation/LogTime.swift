/// The times in access logs, as seconds since the beginning of 1970.
enum LogTime {
    static let day: Int64 = 86_400
    static let month = 30 * day
    /// From 1990 to 2099, in which every fourth year is a leap year.
    static let plausible = (days(1990, 1) * day)..<(days(2100, 1) * day)

    private static let months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(separator: " ").map {
        ArraySlice($0.utf8).digest
    }
    private static let daysBeforeMonth: [Int64] = [0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334]

    /// Reads the beginning of `17/May/2015:10:05:03 +0200` or of `2015-05-17T10:05:03.123+02:00`.
    static func second(in text: ArraySlice<UInt8>) -> Int64? {
        var rest = text
        func next(in range: ClosedRange<Int64>) -> Int64? {
            rest = rest.dropFirst()
            return rest.takeNumber().flatMap { range.contains($0) ? $0 : nil }
        }
        guard let first = rest.takeNumber(), first < 10_000 else { return nil }
        let named = months.firstIndex(of: rest.dropFirst().prefix(3).digest)
        if named != nil { rest = rest.dropFirst(4) }
        guard let month = named.map({ Int64($0 + 1) }) ?? next(in: 1...12), let last = next(in: 1...9999),
            let hour = next(in: 0...23), let minute = next(in: 0...59), let second = next(in: 0...60),
            case let (year, date) = named == nil ? (first, last) : (last, first), (1...31).contains(date)
        else { return nil }
        if rest.skip(".") { _ = rest.takeNumber() }
        _ = rest.skip(" ")
        let sign: Int64 = rest.first == UInt8(ascii: "-") ? -1 : rest.first == UInt8(ascii: "+") ? 1 : 0
        var zone = next(in: 0...2400) ?? 0
        if rest.first == UInt8(ascii: ":") { zone = zone * 100 + (next(in: 0...59) ?? 0) }
        let minutes: Int64 = hour * 60 + minute - sign * (zone / 100 * 60 + zone % 100)
        return (days(year, month) + date - 1) * day + minutes * 60 + second
    }

    /// `2015-05-17`
    static func text(ofDay number: Int64) -> String {
        let year = (1990...2099).last { days($0, 1) <= number } ?? 1990
        let month = (1...12).last { days(year, $0) <= number } ?? 1
        return [year, month, number - days(year, month) + 1].map { $0 < 10 ? "0\($0)" : "\($0)" }.joined(separator: "-")
    }

    private static func days(_ year: Int64, _ month: Int64) -> Int64 {
        let leapDays = (year - (month > 2 ? 1968 : 1969)) / 4
        return (year - 1970) * 365 + leapDays + daysBeforeMonth[Int(month - 1)]
    }
}
