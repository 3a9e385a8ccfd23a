internal import Primitives

/// Counts the bytes of one file that this node sent to readers. Also remembers what this node last reported to the
/// file's tracker.
struct ServedBytes: Sendable {
    private(set) var taken: RecentBytes
    /// Includes readers who were turned away.
    var reads = ReadCount()
    /// The regions whose readers took the most bytes, sorted by region. The byte counts decay like `taken`.
    private var regions: [(region: ReaderRegion, bytes: Double)] = []
    /// The value of `taken` in the last report.
    private(set) var reported: RecentBytes
    private(set) var reportedRemaining = ByteCount.max
    /// When a reader was last told to come back later. `nil` once the tracker has been told that readers wait.
    private var turnedAwayAt: Instant?
    private var refusalCountedAt: Instant?
    /// When this node last reported that readers are waiting.
    private var waitingReportedAt: Instant?
    /// When this node last asked the trackers for other holders of the file, and how long it waits before it asks
    /// again.
    private var news: (askedAt: Instant, pause: Duration)?

    init(at now: Instant) {
        taken = RecentBytes(at: now)
        reported = taken
    }

    mutating func add(_ traffic: ReaderTraffic, at now: Instant) {
        let fading = RecentBytes.fading(from: taken.at, to: now)
        let bytes = Double(max(0, traffic.size.bytes))
        taken.add(bytes, at: now)
        for index in regions.indices { regions[index].bytes *= fading }
        guard let region = traffic.region else { return }
        let place = regions.partitioningIndex { $0.region >= region }
        if place < regions.count, regions[place].region == region {
            regions[place].bytes += bytes
        } else {
            regions.insert((region, bytes), at: place)
            guard regions.count > DemandReport.partLimit,
                let least = regions.indices.min(by: { regions[$0].bytes < regions[$1].bytes })
            else { return }
            regions.remove(at: least)
        }
    }

    /// Notes that a reader was told to come back later, because no holder had enough allowance left to send the file.
    mutating func turnAway(at now: Instant) {
        // A reader who is told to come back in a moment asks several times.
        if refusalCountedAt.map({ now - $0 >= .seconds(120) }) ?? true {
            refusalCountedAt = now
            reads.add(1, at: now)
        }
        turnedAwayAt = now
    }

    /// Whether to ask the trackers now for holders that this node does not know. A node that has used up its allowance
    /// for answering requests also refuses the trackers' messages about new holders. So that node has to ask for the
    /// holders itself. The first question is due at once, and further ones follow after growing pauses.
    mutating func shouldAskForHolders(at now: Instant) -> Bool {
        guard let (askedAt, pause) = news, now - askedAt < Self.longestNewsPause * 2 else {
            news = (now, Self.waitingPause)
            return true
        }
        guard now - askedAt >= pause else { return false }
        news = (now, min(pause * 2, Self.longestNewsPause))
        return true
    }

    private static let longestNewsPause = Duration.seconds(3600)

    /// Whether to report that readers are waiting for a copy. Making a copy takes some seconds, so the tracker is told
    /// at most once in `waitingPause`.
    private func areReadersWaiting(at now: Instant) -> Bool {
        guard let turnedAwayAt, now - turnedAwayAt < Self.waitingPause else { return false }
        return waitingReportedAt.map { now - $0 >= Self.waitingPause } ?? true
    }

    private static let waitingPause = Duration.seconds(10)

    /// Whether to send the tracker a new report. Another copy may be needed if, since the last report, readers have
    /// downloaded many bytes or this node's remaining allowance has halved. The number of readers does not matter: each
    /// doubling of demand causes only a few reports.
    func isWorthReporting(length: ByteCount, remaining: ByteCount, at now: Instant) -> Bool {
        if areReadersWaiting(at: now) { return true }
        let (taken, reported) = (taken.amount(at: now), reported.amount(at: now))
        let step = max(Double(max(length.bytes, Self.smallestStep)), reported / 4)
        return taken - reported >= step || remaining < reportedRemaining / 2 && taken > 0
    }

    /// Readers must download at least this many more bytes before a new report is worthwhile. The report itself takes
    /// about 1 kB.
    private static let smallestStep: Int64 = 1_000_000

    mutating func report(of file: FileID, remaining: ByteCount, at now: Instant) -> DemandReport {
        let areReadersWaiting = areReadersWaiting(at: now)
        if areReadersWaiting { (turnedAwayAt, waitingReportedAt) = (nil, now) }
        reported = RecentBytes(taken.amount(at: now), at: now)
        reportedRemaining = remaining
        let sum = regions.reduce(0) { $0 + $1.bytes }
        let parts = regions.compactMap { entry -> DemandReport.Part? in
            let weight = sum > 0 ? (entry.bytes / sum * 255).rounded() : 0
            return weight > 0 ? DemandReport.Part(region: entry.region, weight: UInt8(min(255, weight))) : nil
        }
        return DemandReport(
            file: file, taken: ByteCount(Int64(min(reported.amount, 1e18))), remaining: remaining, parts: parts,
            areReadersWaiting: areReadersWaiting)
    }

    /// Notes that the last report did not arrive, so that the next change is reported at once.
    mutating func forgetReport(at now: Instant) {
        reported = RecentBytes(at: now)
        reportedRemaining = .max
    }
}
