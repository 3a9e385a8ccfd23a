import Claims
import Primitives

/// What a site's logs say. Its memory is bounded, and nothing in it depends on the order of the lines.
public struct SiteTraffic {
    public enum Visitor: Comparable, Sendable { case person, robot, crawler }

    /// Sums are floating, so that none overflows. They are exact up to nine petabytes.
    struct Day {
        var seconds: ClosedRange<Int64>
        var bytes = 0.0
        var carried = 0.0
        /// Of large files that only some readers may have.
        var closed = 0.0
        var robots = 0.0
    }

    /// Beyond this many user agents, all are forgotten.
    private static let agentLimit = 100_000
    /// A shorter response without an ending is taken for a page.
    private static let leastWithoutEnding: Int64 = 5_000_000
    private static let siteEndings = digests(OldLink.siteEndings)
    /// With a query, these usually come from a program.
    private static let exportEndings = digests(["json", "csv", "xlsx", "ics"])
    /// Every site has some of these.
    private static let assetEndings = digests(["css", "js", "png", "jpg", "jpeg", "gif", "webp", "avif", "svg"])

    private static func digests(_ words: [String]) -> Set<UInt64> { Set(words.map { ArraySlice($0.utf8).digest }) }

    public private(set) var requests = 0
    public private(set) var unreadableLines = 0
    /// Only its place, since the line may have a reader's address.
    public private(set) var firstUnreadable: String?
    public private(set) var isOfCaddy = false
    private(set) var isOfBucket = false
    private(set) var hasAgents = false
    /// The requests that were answered with a page or a file; those without bytes among them, and those for static files.
    private(set) var answers = (all: 0, empty: 0, ofFiles: 0)
    private(set) var days: [Int64: Day] = [:]
    private(set) var downloads = Downloads()
    private let classify: (String) -> Visitor
    private var visitors: [UInt64: Visitor] = [:]

    /// - Parameter classify: takes a user agent.
    public init(classify: @escaping (String) -> Visitor) { self.classify = classify }

    mutating func noteUnreadable(line: Int, of name: String) {
        unreadableLines += 1
        firstUnreadable = firstUnreadable ?? "line \(line) of \(name)"
    }

    mutating func add(_ entry: LogEntry) {
        (requests, isOfCaddy, hasAgents) = (requests + 1, isOfCaddy || entry.isOfCaddy, hasAgents || entry.agent != nil)
        let (second, bytes, visitor) = (entry.second, Double(entry.bytes), visitor(entry.agent ?? []))
        var day = days[second / LogTime.day] ?? Day(seconds: second...second)
        day.seconds = min(day.seconds.lowerBound, second)...max(day.seconds.upperBound, second)
        day.bytes += bytes
        if visitor != .person { day.robots += bytes }
        let large = Self.carriedPath(of: entry)
        let isClosed =
            (large != nil || entry.status == 200 && entry.bytes >= OldLink.leastLength.bytes) && Self.isClosed(entry)
        if isClosed {
            day.closed += bytes
        } else if let large {
            day.carried += bytes
            downloads.add(entry, at: large, by: visitor)
        }
        days[second / LogTime.day] = day
        isOfBucket = isOfBucket || entry.isOfBucket
        guard entry.status == 200 || entry.status == 206, entry.method.equals("GET") else { return }
        answers.all += 1
        if entry.bytes == 0 { answers.empty += 1 }
        if large != nil || isClosed || entry.path.ending.map(Self.assetEndings.contains) == true {
            answers.ofFiles += 1
        }
    }

    private static func isClosed(_ entry: LogEntry) -> Bool {
        entry.hasUser
            || entry.target[entry.path.endIndex...].dropFirst().split(separator: UInt8(ascii: "&")).contains {
                parameter in
                let name = parameter.prefix { $0 != UInt8(ascii: "=") }.lowercased
                let isShort = name.count <= 4 && name.allSatisfy { $0.isDigit || (0x61...0x7A).contains($0) }
                return isShort && parameter.count - name.count > 16
                    || OldLink.tokenWords.contains { name.contains($0.utf8) }
            }
    }

    private mutating func visitor(_ agent: LogEntry.Text) -> Visitor {
        let digest = agent.digest
        if let known = visitors[digest] { return known }
        if visitors.count >= Self.agentLimit { visitors = [:] }
        let found = classify(String(decoding: agent, as: UTF8.self))
        visitors[digest] = found
        return found
    }

    /// Nil unless the lines for old links would hand the request over if its file is public. A log does not have the length of a range's file, but
    /// hardly anybody asks for ranges of small ones.
    private static func carriedPath(of entry: LogEntry) -> LogEntry.Text? {
        guard entry.status == 200 ? entry.bytes >= OldLink.leastLength.bytes : entry.status == 206 && entry.bytes > 0,
            entry.method.equals("GET"), entry.target.first == UInt8(ascii: "/")
        else { return nil }
        let path = entry.path
        let names = path.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        guard let name = names.last, !name.isEmpty,
            !names.contains(where: {
                $0.first == UInt8(ascii: ".") || $0.equals("cgi-bin") || $0.suffix(4).equals(".php")
            })
        else { return nil }
        guard let ending = name.ending else {
            return path.count == entry.target.count && entry.bytes >= leastWithoutEnding ? path : nil
        }
        return siteEndings.contains(ending) || path.count < entry.target.count && exportEndings.contains(ending)
            ? nil : path
    }
}

/// The time that logs cover, without long gaps. Those are missing files, or a clock that was wrong.
struct CoveredTime {
    private static let longestSilence = 7 * LogTime.day

    private(set) var seconds: Int64 = 0
    private var skipped: [Int64: Int64] = [:]

    init(_ days: [Int64: SiteTraffic.Day]) {
        var (end, gaps) = (Int64(0), Int64(0))
        for (number, day) in days.sorted(by: { $0.key < $1.key }) {
            if day.seconds.lowerBound - end > Self.longestSilence { gaps += day.seconds.lowerBound - end }
            (skipped[number], end) = (gaps, day.seconds.upperBound)
        }
        // An hour says little about the other hours of its day, so it stands for that day.
        seconds = max(end - gaps, LogTime.day)
    }

    func seconds(before second: Int64) -> Int64 { second - skipped[second / LogTime.day, default: second] }
}
