public import Primitives
import Storage

/// A holder's download counts for the files of one publisher. They are totals and not changes, so a report that arrives
/// twice does no harm.
public struct DownloadReport: Equatable, Sendable {
    /// The most counts in a report. They take 25 kB, and about two bytes more for each step of their speeds.
    static let limit = 500
    /// Counts are reported for this many days. If the publisher is away for longer, they are lost.
    static let days = 62
    private static let plainVersion: UInt8 = 1
    /// Used only if a count has speeds.
    private static let timedVersion: UInt8 = 2
    /// Limits for a day, a country and a holder, so that no sum of counts can overflow.
    private static let mostDownloads: UInt64 = 1 << 31
    private static let mostBytes: UInt64 = 1 << 50

    var counts: [DownloadCount]

    private var hasSpeeds: Bool { counts.contains { !$0.speeds.isEmpty } }
}

extension DownloadReport: WireCodable {
    public func encode(into writer: inout WireWriter) {
        let isTimed = hasSpeeds
        writer.write(isTimed ? Self.timedVersion : Self.plainVersion)
        writer.write(short: UInt64(counts.count))
        for count in counts {
            writer.write(count.file)
            writer.write(UInt16(clamping: count.day))
            writer.write(count.country)
            writer.write(short: UInt64(clamping: count.totals.complete))
            writer.write(short: UInt64(clamping: count.totals.partial))
            writer.write(short: UInt64(clamping: count.totals.bytes.bytes))
            if isTimed { writer.write(count.speeds) }
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let version = try reader.uint8()
        let isTimed = version == Self.timedVersion
        guard isTimed || version == Self.plainVersion else { throw .unknownVersion(version) }
        let length = try reader.shortUInt64()
        guard length <= Self.limit else { throw .malformed("too many download counts") }
        counts = []
        for _ in 0..<length {
            let (file, day) = (try reader.fileID(), try reader.uint16())
            let country = try reader.text(limit: 2, what: "a country")
            let (complete, partial) = (try reader.shortUInt64(), try reader.shortUInt64())
            let bytes = try reader.shortUInt64()
            guard max(complete, partial) <= Self.mostDownloads, bytes <= Self.mostBytes else {
                throw .malformed("an impossible download count")
            }
            let totals = DownloadTotals(complete: Int(complete), partial: Int(partial), bytes: ByteCount(Int64(bytes)))
            var count = DownloadCount(file: file, day: Int(day), country: country, totals: totals)
            if isTimed { count.speeds = try ReaderSpeeds(from: &reader) }
            counts.append(count)
        }
        guard isTimed == hasSpeeds else { throw .malformed("a report that lacks its speeds") }
    }
}

/// Decides when each publisher gets its next report. The first one follows a download soon. While downloads go on, the
/// pause doubles, so that a popular file does not cost its publisher much allowance.
struct ReportSchedule {
    static let longestPause = Duration.seconds(3 * 3600)
    /// The longest pause for a publisher that does not take reports. It may be away.
    static let longestPauseAfterFailure = Duration.seconds(86_400)

    private let shortestPause: Duration
    private var pauses: [NodeID: (length: Duration, ends: Instant)] = [:]

    init(shortestPause: Duration) { self.shortestPause = shortestPause }

    /// The publishers that may get a report now.
    mutating func due(among waiting: [NodeID], at now: Instant) -> [NodeID] {
        pauses = pauses.filter { now < $0.value.ends + Self.longestPause }
        return waiting.filter { pauses[$0]?.ends ?? now <= now }
    }

    mutating func reported(to publisher: NodeID, isDelivered: Bool, at now: Instant) {
        let longest = isDelivered ? Self.longestPause : Self.longestPauseAfterFailure
        let length = min(longest, pauses[publisher].map { $0.length * 2 } ?? shortestPause)
        pauses[publisher] = (length, now + length)
    }
}
