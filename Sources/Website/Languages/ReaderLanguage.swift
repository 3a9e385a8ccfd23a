import Edge
import Foundation
import Library
import Primitives
import Routing

/// The texts of the pages for readers in one language. To add a language, write a file like `German.swift`, and add it
/// to `languages`.
protocol ReaderLanguage: Sendable {
    /// The language's tag (BCP 47).
    var tag: String { get }

    func size(_ size: ByteCount) -> String
    func date(_ date: CalendarDate) -> String

    func word(_ word: ReaderWord) -> String
    func files(_ count: Int) -> String
    func copies(_ count: Int) -> String
    func explanation(of problem: ReaderProblem) -> (headline: String, advice: String)
    /// Says when to try again.
    func retry(in count: Int, _ unit: TimeUnit) -> String
}

enum ReaderWord: CaseIterable {
    case introduction, publishers, signIn, register, contact, legalNotice, node, network, version
    case download, size, publisher, published, expires, copies, privateLink
    case checkHeading, checkAdvice, checkFolderAdvice, placeholder, checkCommandAdvice, fileID
    case feed, noFiles, newer, older, pages, frontPage, details
    case season, episode, subscribe, subscribeAdvice, feedAddress, feedSource, allEpisodes, copy, copied
    case otherWays, torrentPrivacy, magnetAdvice, torrentOffer, fetching, waiting, verified, wrongPiece, plainDownload
    case play, subtitles, embed, wholeFolder, wholeFolderAdvice, checkListAdvice
    case pickHolder, noHolders, mirrors, mirrorServing, mirrorStale, mirrorBehindSince, mirrorUnused
    case helpHeading, helpAdvice, helpTerms, helpThanks
}

enum TimeUnit { case seconds, minutes, hours, days }

/// The kinds of errors that are explained to readers.
enum ReaderProblem: CaseIterable {
    case unknown, withdrawn, expired, denied, blocked, tooManyRequests, unavailable, forbidden, unusable, failed

    init(_ error: HTTPError) {
        self =
            switch (error.goneReason, error.status.rawValue) {
            case (.withdrawn, _), (nil, 410): .withdrawn
            case (.expired, _): .expired
            case (.denied, _): .denied
            case (.blocked, _): .blocked
            case (nil, 404): .unknown
            case (nil, 429): .tooManyRequests
            case (nil, 503): .unavailable
            case (nil, 401), (nil, 403): .forbidden
            case (nil, 500...): .failed
            case (nil, _): .unusable
            }
    }
}

/// The first is for readers who name none of them.
let languages: [any ReaderLanguage] = [English(), German()]

/// The language that a browser likes best, according to the value of `Accept-Language`.
func preferredLanguage(in field: String?) -> any ReaderLanguage {
    var best: (language: any ReaderLanguage, weight: Double) = (languages[0], 0)
    for item in (field ?? "").lowercased().filter({ $0 != " " }).split(separator: ",").prefix(30) {
        let tag = item.prefix { $0 != "-" && $0 != ";" }
        let weight = item.firstRange(of: ";q=").map { Double(item[$0.upperBound...]) ?? 0 } ?? 1
        if weight > best.weight, let language = languages.first(where: { $0.tag == tag }) { best = (language, weight) }
    }
    return best.language
}

extension ReaderLanguage {
    func date(_ time: WallTime) -> String { date(CalendarDate(time)) }

    /// `"Season 2 · Episode 5 · 3 May 2026 · 41:10"`
    func facts(of publication: Publication) -> String {
        [
            publication.episode?.season.map { "\(word(.season)) \($0)" },
            publication.episode?.number.map { "\(word(.episode)) \($0)" },
            date(publication.shownDate), publication.duration.map(PlayerKind.clock) ?? size(publication.length),
        ].compactMap(\.self).joined(separator: " · ")
    }

    func retry(after pause: Duration) -> String {
        let seconds = Int(max(1, pause.components.seconds))
        let units: [(unit: TimeUnit, length: Int)] = [(.days, 86_400), (.hours, 3600), (.minutes, 60)]
        let (unit, length) = units.first { seconds > 2 * $0.length } ?? (.seconds, 1)
        return retry(in: max(2, (seconds + length - 1) / length), unit)
    }
}

/// A day in UTC.
struct CalendarDate {
    let year: Int
    /// From 1 to 12.
    let month: Int
    let day: Int
    /// 0 for Sunday.
    let weekday: Int

    init(_ time: WallTime) {
        var (seconds, parts) = (time_t(time.milliseconds / 1000), tm())
        gmtime_r(&seconds, &parts)
        (year, month, day) = (Int(parts.tm_year) + 1900, Int(parts.tm_mon) + 1, Int(parts.tm_mday))
        weekday = Int(parts.tm_wday)
    }
}
