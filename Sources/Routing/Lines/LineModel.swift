import Primitives

/// What is running on a holder's line now: its last report, with the readers that this node has sent there since, less
/// what the line has carried meanwhile. By reports alone, all readers would go to the holder that was idlest at the last
/// one (Mitzenmacher, "How useful is old information?", 2000).
///
/// Sizes are bytes, and rates are bytes a second.
struct LineModel: Sendable {
    struct Load: Sendable {
        var downloads = 0.0
        var backlog = 0.0
        /// How fast these downloads are sent together.
        var rate = 0.0

        /// - Parameter line: the most that can be sent.
        func after(_ seconds: Double, on line: Double) -> Load {
            let rest = backlog - min(rate, line) * seconds
            guard rest > 0 else { return Load() }
            // Downloads share the line, so their number falls more slowly than their bytes.
            return Load(downloads: downloads * (rest / backlog).squareRoot(), backlog: rest, rate: rate)
        }

        func scaled(by factor: Double) -> Load {
            Load(downloads: downloads * factor, backlog: backlog * factor, rate: rate * factor)
        }

        static func += (load: inout Load, more: Load) {
            load.downloads += more.downloads
            load.backlog += more.backlog
            load.rate += more.rate
        }
    }

    private(set) var speed: Double
    private var all: Load
    private var own: Load
    private var updatedAt: Instant
    /// The last readers that were sent to the holder, whom a report may not include yet.
    private var underWay = (load: Load(), since: Instant.zero)
    /// What all readers who were sent to the holder since its report have asked for, whether or not they arrive.
    private var requested: (bytes: Double, since: Instant)
    private var turnout = Turnout()

    /// How long a redirected reader takes to appear in a report.
    private static let wayNanoseconds: Int64 = 700_000_000
    /// If this many downloads want more than they get, a line that was never measured is probably full.
    private static let crowd = 4
    /// Nothing that was reported counts for longer than this many seconds: readers leave, and players pause.
    private static let memory = 120.0

    init(_ line: KnownLine, after older: LineModel?) {
        let report = line.report
        let isCrowded = !report.speed.isMeasured && report.load.downloads >= Self.crowd && report.used > .zero
        speed = (isCrowded ? max(report.speed.rate, LineSpeed.slowest) : report.speed.expected).bytesPerSecond
        switch line.doubt {
        case .mayBeFaster: speed *= 1.5
        case .mayBeSlow: speed = max(report.speed.rate, .megabits(8)).bytesPerSecond
        case nil: break
        }
        let rate = report.used > .zero ? report.used.bytesPerSecond : speed
        all = Load(downloads: Double(report.load.downloads), backlog: Double(report.load.backlog.bytes), rate: rate)
        own = Load(
            downloads: Double(report.ownLoad.downloads), backlog: Double(report.ownLoad.backlog.bytes), rate: rate)
        updatedAt = line.reportedAt
        requested = (0, line.reportedAt)
        guard let older, Double(updatedAt.nanoseconds - older.updatedAt.nanoseconds) / 1e9 < Self.memory else { return }
        turnout = older.turnout
        let seconds = max(1, Double(updatedAt.nanoseconds - older.requested.since.nanoseconds) / 1e9)
        let expected = older.load(isOwn: false, at: updatedAt)
        turnout.compare(all, with: expected, requested: older.requested.bytes / seconds)
        if updatedAt.nanoseconds - older.underWay.since.nanoseconds < Self.wayNanoseconds {
            // Those that the report shows already must not count twice.
            let unseen = min(1, max(0, expected.backlog - all.backlog) / max(1, older.underWay.load.backlog))
            all += older.underWay.load.scaled(by: unseen * min(1, turnout.weight / older.turnout.weight))
        }
    }

    /// The same downloads on a line whose speed is now known better.
    mutating func adopt(speedOf line: KnownLine) { speed = LineModel(line, after: nil).speed }

    /// The downloads that a new one competes with.
    /// - Parameter isOwn: whether the holder is the file's publisher.
    func load(isOwn: Bool, at now: Instant) -> Load {
        guard all.backlog > 0 else { return Load() }
        let seconds = Double(max(0, now.nanoseconds - updatedAt.nanoseconds)) / 1e9
        return seconds < Self.memory ? (isOwn ? own : all).after(seconds, on: speed) : Load()
    }

    mutating func add(_ download: DownloadEstimate, isOwn: Bool, isRedirected: Bool, at now: Instant) {
        (all, own) = (load(isOwn: false, at: now), load(isOwn: true, at: now))
        updatedAt = max(updatedAt, now)
        let whole = Load(downloads: 1, backlog: download.size, rate: download.readerRate)
        let more = isRedirected ? whole.scaled(by: turnout.weight) : whole
        all += more
        if isOwn { own += more }
        guard isRedirected else { return }
        requested.bytes += download.size
        if now.nanoseconds - underWay.since.nanoseconds >= Self.wayNanoseconds { underWay = (Load(), now) }
        underWay.load += more
    }
}
