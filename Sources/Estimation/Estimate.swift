import Allowance
public import Primitives
import Simulation

/// What Potluck would do for a site. The names of its properties are keys of `--json`.
public struct Estimate: Encodable {
    public struct Amounts: Encodable, Equatable {
        public let bytes: Int64
        /// Of large static files.
        public let carriedBytes: Int64
        /// Nil if the log has no user agents.
        public let robotBytes: Int64?
    }

    public struct Item: Encodable, Equatable {
        public let name: String
        public let bytes: Int64
    }

    public struct Network: Encodable, Equatable {
        public let friends: Int
        /// Downloads by people in the month.
        public let readers: Int
        /// With friends who need as much for themselves as this site does on ordinary days.
        public let served: Int
        public let servedWithIdleFriends: Int
        /// The part of all the site's bytes that idle friends take off its machine, less the cost of copies.
        public let saving: Double
    }

    public enum Verdict: String, Encodable {
        case helps, fewLargeFiles, privateFiles, littleTraffic, ampleAllowance, noAllowanceLeft
        /// The log does not show whether Potluck helps.
        case unreadableLog, logWithoutBytes, logWithoutFiles
    }

    /// With less, a node may run out of gossip.
    private static let leastShare = ByteCount.megabytes(30)

    public let requests: Int
    public let unreadableLines: Int
    public let firstUnreadable: String?
    public let coveredDays: Double
    public let total: Amounts
    /// Of large files that were sent with a user's name or a signed link. They do not count as carried.
    public let privateBytes: Int64
    public let isOfBucket: Bool
    /// For 30 days like the covered ones.
    public let month: Amounts
    public let busiestMonth: Amounts
    public let days: [Item]
    /// The same days, with only the large static files.
    public let carriedDays: [Item]
    public let busiestDay: Item
    /// Of the large static files, with their bytes in the whole log.
    public let files: [Item]
    public let folders: [Item]
    /// The virtual hosts. The name is empty for lines without one.
    public let sites: [Item]
    public let allowanceBytes: Int64?
    public let shareBytes: Int64?
    /// What a friend like this site has to spare.
    public let spareBytes: Int64?
    public let verdict: Verdict
    public private(set) var networks: [Network] = []
    public private(set) var assumptions: [String] = []
    public private(set) var commands: [String] = []

    /// Nil if the logs have no request.
    /// - Parameters:
    ///   - allowance: what the machine may send in a month.
    ///   - server: the name of the web server, for the commands.
    public init?(_ traffic: SiteTraffic, allowance: ByteCount?, server: String) {
        let (time, all) = (CoveredTime(traffic.days), traffic.days.sorted { $0.key < $1.key })
        func amounts(_ days: some Collection<SiteTraffic.Day>, times factor: Double) -> Amounts {
            func sum(_ part: (SiteTraffic.Day) -> Double) -> Int64 {
                ByteCount(clamping: days.map(part).reduce(0, +) * factor).bytes
            }
            return Amounts(
                bytes: sum(\.bytes), carriedBytes: sum(\.carried), robotBytes: traffic.hasAgents ? sum(\.robots) : nil)
        }
        days = all.map { Item(LogTime.text(ofDay: $0.key), $0.value.bytes) }
        carriedDays = all.map { Item(LogTime.text(ofDay: $0.key), $0.value.carried) }
        guard let busiest = days.max(by: { $0.bytes < $1.bytes }) else { return nil }
        (requests, unreadableLines, firstUnreadable) = (
            traffic.requests, traffic.unreadableLines, traffic.firstUnreadable
        )
        (busiestDay, coveredDays) = (busiest, Double(time.seconds) / Double(LogTime.day))
        total = amounts(all.map(\.value), times: 1)
        (privateBytes, isOfBucket) = (
            ByteCount(clamping: all.map(\.value.closed).reduce(0, +)).bytes, traffic.isOfBucket
        )
        month = amounts(all.map(\.value), times: 30 / coveredDays)
        let peak = coveredDays > 30 ? amounts(Self.busiestMonth(of: traffic, time), times: 1) : month
        busiestMonth = peak

        let paths = traffic.downloads.bytesByPath
        sites = Item.heaviest(of: paths) { $0.prefix { $0 != "/" } }
        files = Item.heaviest(of: paths) { $0[...] }
        folders = Item.heaviest(of: paths) { $0[...($0.lastIndex(of: "/") ?? $0.startIndex)] }

        // What stays with the site comes out of the same allowance.
        let share = allowance.map { max(0, min($0.percent(80).bytes, $0.bytes - (peak.bytes - peak.carriedBytes))) }
        let carried = all.map(\.value.carried) + repeatElement(0, count: max(0, Int(coveredDays) - all.count))
        let ordinary = min(month.carriedBytes, ByteCount(clamping: carried.sorted()[carried.count / 2] * 30).bytes)
        (allowanceBytes, shareBytes, spareBytes) = (allowance?.bytes, share, share.map { max(0, $0 - ordinary) })
        let found: Verdict =
            if let allowance, peak.bytes < allowance.bytes / 2 {
                .ampleAllowance
            } else if peak.carriedBytes <= peak.bytes / 5 {
                privateBytes > total.bytes / 5 ? .privateFiles : .fewLargeFiles
            } else if let share {
                share < Self.leastShare.bytes ? .noAllowanceLeft : .helps
            } else {
                peak.carriedBytes < ByteCount.gigabytes(1).bytes ? .littleTraffic : .helps
            }
        verdict = found == .helps ? found : Self.gap(in: traffic) ?? found
        if verdict == .helps, !isOfBucket { commands = commands(for: paths, server: server) }
    }

    /// Why the site may send much more than its log says.
    private static func gap(in traffic: SiteTraffic) -> Verdict? {
        if traffic.unreadableLines > traffic.requests { return .unreadableLog }
        if traffic.answers.empty > traffic.answers.all / 2 { return .logWithoutBytes }
        return traffic.answers.ofFiles <= traffic.answers.all / 100 ? .logWithoutFiles : nil
    }

    /// Replays the busiest month alone, and with each number of friends. Does nothing without an allowance.
    /// - Parameter watch: called with the part of the work that is done.
    public mutating func simulate(_ traffic: SiteTraffic, friends counts: [Int], watch: (Double) -> Void) {
        guard let share = shareBytes.map({ ByteCount($0) }), let spare = spareBytes.map({ ByteCount($0) }),
            share >= Self.leastShare, busiestMonth.carriedBytes > 0
        else { return }
        guard traffic.downloads.tellsReadersApart else { return assumptions = [Self.lackOfAddresses] }
        let time = CoveredTime(traffic.days)
        let first = Self.busiestMonth(of: traffic, time).first.map { time.seconds(before: $0.seconds.lowerBound) }
        let replay = Replay(traffic.downloads, in: time, from: first ?? 0)
        var done = 0
        let work = Double(counts.reduce(1) { $0 + 2 * ($1 + 1) })
        func run(_ count: Int, with each: ByteCount) -> Replay.Outcome? {
            defer { done += count + 1 }
            guard each >= Self.leastShare else { return nil }
            return replay.run(share: share, friends: Array(repeating: each, count: count)) {
                watch((Double(done) + $0 * Double(count + 1)) / work)
            }
        }
        guard let alone = run(0, with: share) else { return }
        for count in [0] + counts {
            let (alike, idle) =
                count == 0 ? (alone, alone) : (run(count, with: spare) ?? alone, run(count, with: share) ?? alone)
            networks.append(
                Network(
                    friends: count, readers: Int(alone.readers.rounded()), served: Int(alike.served.rounded()),
                    servedWithIdleFriends: Int(idle.served.rounded()),
                    saving: count == 0 ? 0 : (1000 * idle.saved / Double(busiestMonth.bytes)).rounded() / 1000))
        }
        assumptions = assumptions(share: share, spare: spare)
    }

    private static func busiestMonth(of traffic: SiteTraffic, _ time: CoveredTime) -> ArraySlice<SiteTraffic.Day> {
        let days = traffic.days.sorted { $0.key < $1.key }.map(\.value)
        let starts = days.map { time.seconds(before: $0.seconds.lowerBound) }
        guard time.seconds > LogTime.month else { return days[...] }
        let months = days.indices.map { first in
            days[days[first...].prefix(30).indices.prefix { starts[$0] - starts[first] < LogTime.month }]
        }
        return months.max { $0.reduce(0) { $0 + $1.bytes } < $1.reduce(0) { $0 + $1.bytes } } ?? []
    }
}

extension Estimate.Item {
    init(_ name: String, _ bytes: Double) { (self.name, self.bytes) = (name, ByteCount(clamping: bytes).bytes) }

    /// The ten groups of paths with the most bytes.
    static func heaviest(of paths: [String: Double], by group: (String) -> Substring) -> [Self] {
        Dictionary(paths.map { (group($0), $1) }, uniquingKeysWith: +)
            .sorted { ($1.value, $0.key) < ($0.value, $1.key) }.prefix(10).map { Self(String($0), $1) }
    }
}
