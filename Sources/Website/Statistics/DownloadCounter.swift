import Edge
import Library
import Primitives
import Routing
import Serving
import Storage

/// Turns responses into downloads, following the IAB's Podcast Measurement Technical Guidelines, version 2.2.
///
/// All requests of one address and user agent for a file on one day are one download. It is partial once a minute of
/// audio was sent, and complete once every byte was. Robots and short probes do not count. Readers are told apart by a
/// hash whose key is random and only in memory.
struct DownloadCounter {
    /// A minute of audio at 128 kbit/s.
    static let leastBytes: Int64 = 960_000
    /// The most downloads that are remembered. Two dictionaries of 1.5 MB just hold them. Beyond this, a reader who returns on the same day
    /// may count twice.
    static let readerLimit = 98_000
    /// The most separate ranges that are remembered for a download. Beyond this, the shortest is forgotten.
    private static let rangeLimit = 16
    /// The most rows that wait to be saved. Further downloads are not counted until then.
    private static let pendingLimit = 50_000
    /// Anybody can write an account or a path's mark into a link. Further ones of each kind on a day count as the plain link.
    private static let linkLimit = 1000

    private enum Stage { case begun, partial, complete }

    private struct Progress {
        var stage = Stage.begun
        var ranges: [Range<Int64>] = []
    }

    private struct Row: Hashable {
        let file: FileID
        let publisher: NodeID
        let day: Int
        let country: String
        let mirror: NodeID?
    }

    private var day = 0
    private var links = (accounts: Set<FileID>(), paths: Set<FileID>())
    /// The downloads by their hash. When `recent` is half of the limit, it replaces `older`.
    private var recent: [Int: Progress] = [:]
    private var older: [Int: Progress] = [:]
    private var pending: [Row: DownloadTotals] = [:]
    private var speeds: [Row: ReaderSpeeds] = [:]

    /// - Parameter sent: how many of the requested bytes were sent.
    mutating func add(
        _ download: ReaderDownload, sent: Int64, speed: BitRate? = nil, from country: String, on today: Int
    ) {
        if today != day { (day, recent, older, links) = (today, [:], [:], ([], [])) }
        let row = Row(
            file: id(of: download), publisher: download.file.publisher, day: today, country: country,
            mirror: download.mirror)
        guard sent > 0, !download.isLikeCheck, pending.count < Self.pendingLimit || pending[row] != nil else { return }

        var totals = DownloadTotals(complete: 0, partial: 0, bytes: ByteCount(sent))
        if !download.traits.contains(.isNoPerson) {
            let (before, after) = advance(download, sent: sent)
            totals.complete = before != .complete && after == .complete ? 1 : 0
            totals.partial = (after == .partial ? 1 : 0) - (before == .partial ? 1 : 0)
            // A reader who repeats a download does not move the median.
            if let speed, totals.complete > 0 { speeds[row, default: ReaderSpeeds()].add(speed) }
        }
        pending[row] = (pending[row] ?? .zero) + totals
    }

    /// The changes since the last call. A partial download that has become complete is a negative change.
    mutating func take() -> [(count: DownloadCount, publisher: NodeID)] {
        defer { (pending, speeds) = ([:], [:]) }
        return pending.map { row, totals in
            var count = DownloadCount(file: row.file, day: row.day, country: row.country, totals: totals)
            count.mirror = row.mirror
            if let timed = speeds[row] { count.speeds = timed }
            return (count, row.publisher)
        }
    }

    private mutating func id(of download: ReaderDownload) -> FileID {
        func admits(_ id: FileID, to known: inout Set<FileID>) -> Bool {
            if known.count < Self.linkLimit { known.insert(id) }
            return known.contains(id)
        }
        let file = download.file.id
        guard !download.file.isSegment else { return FileID(segmentsOf: download.file.publisher) }
        if let mark = download.pathMark, case let id = file.statisticsID(atPathMarked: mark.value),
            mark.isSure || admits(id, to: &links.paths)
        {
            return id
        }
        let id = file.statisticsID(for: download.account)
        return id == file || admits(id, to: &links.accounts) ? id : file
    }

    private mutating func advance(_ download: ReaderDownload, sent: Int64) -> (before: Stage, after: Stage) {
        var hasher = Hasher()
        hasher.combine(download.file.id)
        hasher.combine(download.account)
        hasher.combine(download.pathMark?.value)
        hasher.combine(download.household)
        hasher.combine(download.userAgent)
        let key = hasher.finalize()
        var progress = recent[key] ?? older.removeValue(forKey: key) ?? Progress()
        let before = progress.stage
        if before != .complete {
            let start = download.bytes.lowerBound
            progress.ranges = Self.merging(start..<start + sent, into: progress.ranges)
            let received = progress.ranges.reduce(0) { $0 + $1.upperBound - $1.lowerBound }
            if received >= Self.leastBytes, download.extent == .unknown { progress.stage = .partial }
            if received >= download.file.length.bytes || download.extent == .lastPart && received >= Self.leastBytes {
                progress = Progress(stage: .complete)
            }
        }
        if recent.count >= Self.readerLimit / 2 { (recent, older) = ([:], recent) }
        recent[key] = progress
        return (before, progress.stage)
    }

    private static func merging(_ new: Range<Int64>, into ranges: [Range<Int64>]) -> [Range<Int64>] {
        var merged = new
        var others: [Range<Int64>] = []
        for range in ranges {
            if range.upperBound < merged.lowerBound || range.lowerBound > merged.upperBound {
                others.append(range)
            } else {
                merged = min(range.lowerBound, merged.lowerBound)..<max(range.upperBound, merged.upperBound)
            }
        }
        return Array((others + [merged]).sorted { $0.count > $1.count }.prefix(rangeLimit))
    }

}

extension WallTime {

    /// The beginning of a day.
    init(day: Int) { self.init(milliseconds: Int64(day) * 86_400_000) }
}
