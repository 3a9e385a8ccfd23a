import Foundation
import Operations
import Primitives

extension WallTime {
    /// In hours. RFC 822 has the American ones.
    private static let zones = [
        "z": 0, "ut": 0, "utc": 0, "gmt": 0, "est": -5, "edt": -4, "cst": -6, "cdt": -5, "mst": -7, "mdt": -6,
        "pst": -8, "pdt": -7,
        "ast": -4, "adt": -3, "bst": 1, "cet": 1, "cest": 2, "eet": 2, "eest": 3, "jst": 9, "aest": 10, "aedt": 11,
        "nzst": 12, "nzdt": 13, "msk": 3, "hst": -10, "mez": 1, "mesz": 2,
    ]

    /// The beginnings of their names in English, German and Spanish.
    private static let months = [
        "jan jän ene", "feb", "mar mär mae mrz", "apr abr", "may mai", "jun", "jul", "aug ago", "sep set", "oct okt",
        "nov",
        "dec dez dic",
    ].map { $0.split(separator: " ") }

    /// Reads the dates of forms (ISO 8601) and of feeds (RFC 822, with the usual mistakes, also in German and Spanish).
    /// - Parameter zone: for a text without one.
    init?(written: String, zone: TimeZone = .gmt) {
        guard written.utf8.count <= 80, let (day, rest) = Self.day(in: written.lowercased()),
            let time = rest.wholeMatch(
                of:
                    #/[t,\s]*(?:um |a las? )?(?:(\d\d?):(\d\d?)(?::(\d\d?)(?:\.\d+)?)?)?\s*(?:uhr\b)?([ap]m)?\s*([a-z]*)\s*(?:([+-])(\d\d??):?(\d\d)?)?(?:\s+\(?[a-z]+\)?)?/#
            )
        else { return nil }
        func number(_ text: Substring?) -> Int { text.flatMap { Int($0) } ?? 0 }
        var parts = day
        (parts.hour, parts.minute, parts.second) = (
            time.4.map { number(time.1) % 12 + ($0 == "pm" ? 12 : 0) } ?? number(time.1), number(time.2), number(time.3)
        )
        let offset =
            time.6.map { ($0 == "-" ? -60 : 60) * (number(time.7) * 60 + number(time.8)) }
            ?? Self.zones[String(time.5)].map { $0 * 3600 }
        var calendar = Calendar(identifier: .gregorian)
        calendar.timeZone = offset == nil ? zone : .gmt
        guard day.isValidDate(in: calendar), number(time.1) <= 24, number(time.2) < 60,
            let date = calendar.date(from: parts)
        else { return nil }
        self.init(milliseconds: (Int64(date.timeIntervalSince1970) - Int64(offset ?? 0)) * 1000)
        guard milliseconds >= 0, day.year ?? 0 < 9000 else { return nil }
    }

    /// `"2027-01-31T18:00"`
    func fieldText(in zone: TimeZone) -> String {
        String(
            (self + .seconds(zone.secondsFromGMT(for: Date(timeIntervalSince1970: Double(milliseconds / 1000)))))
                .iso8601.prefix(16))
    }

    private static func day(in text: String) -> (DateComponents, rest: Substring)? {
        if let iso = text.prefixMatch(of: #/([0-9]{4})-([0-9]{1,2})-([0-9]{1,2})/#) {
            return (DateComponents(year: Int(iso.1), month: Int(iso.2), day: Int(iso.3)), text[iso.range.upperBound...])
        }
        if let dotted = text.firstMatch(of: #/\b([0-9]{1,2})\.([0-9]{1,2})\.([0-9]{4})/#) {
            return (
                DateComponents(year: Int(dotted.3), month: Int(dotted.2), day: Int(dotted.1)),
                text[dotted.range.upperBound...]
            )
        }
        let text = text.replacing(#/ del? /#, with: " ")
        guard
            let found = text.firstMatch(
                of: #/(?:(\d\d?)[.\s-]+([a-zä]{3})[a-z.]*|([a-zä]{3})[a-z.]*\s+(\d\d?))[,\s-]+(\d{4}|\d\d)/#),
            let month = months.firstIndex(where: { $0.contains(found.2 ?? found.3 ?? "") }),
            let year = Int(found.5), let day = Int(found.1 ?? found.4 ?? "")
        else { return nil }
        return (
            DateComponents(year: year + (year < 69 ? 2000 : year < 100 ? 1900 : 0), month: month + 1, day: day),
            text[found.range.upperBound...]
        )
    }
}
