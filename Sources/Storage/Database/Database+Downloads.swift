import Foundation
import GRDB
public import Primitives

/// A number of downloads, and the bytes that were sent for them and for requests that do not count as downloads.
public struct DownloadTotals: Hashable, Sendable {
    public var complete: Int
    public var partial: Int
    public var bytes: ByteCount

    public static let zero = DownloadTotals(complete: 0, partial: 0, bytes: .zero)

    public init(complete: Int, partial: Int, bytes: ByteCount) {
        self.complete = complete
        self.partial = partial
        self.bytes = bytes
    }

    /// Complete and partial downloads together.
    public var count: Int { complete + partial }

    /// The bytes stop at an exbibyte, since members can report any number.
    public static func + (left: Self, right: Self) -> Self {
        Self(
            complete: left.complete + right.complete, partial: left.partial + right.partial,
            bytes: min(left.bytes + right.bytes, ByteCount(1 << 60 as Int64)))
    }
}

/// The downloads of a file on one day from one country.
public struct DownloadCount: Hashable, Sendable {
    public var file: FileID
    /// Days since 1970, in UTC.
    public var day: Int
    /// A two-letter code; empty if the country is unknown.
    public var country: String
    public var totals: DownloadTotals
    /// The speeds of those downloads that were timed. Sums over several servers leave them out.
    public var speeds: ReaderSpeeds
    /// For a new count: the mirror to which this node has sent these readers.
    public var mirror: NodeID?

    public init(file: FileID, day: Int, country: String, totals: DownloadTotals, speeds: ReaderSpeeds = .init()) {
        self.file = file
        self.day = day
        self.country = country
        self.totals = totals
        self.speeds = speeds
    }
}

extension Database {
    /// Adds downloads that this node has served. The publisher is nil for this node's own files.
    public func add(downloads: [(count: DownloadCount, publisher: NodeID?)]) throws(StorageError) {
        try transaction { database in
            for (count, publisher) in downloads {
                try database.run(
                    """
                    INSERT INTO downloads VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, NULL) ON CONFLICT DO UPDATE SET
                        complete = complete + excluded.complete, partial = max(0, partial + excluded.partial),
                        bytes = bytes + excluded.bytes, publisher = excluded.publisher,
                        is_unreported = excluded.is_unreported
                    """,
                    count.key + [count.mirror?.bytes.data ?? Data(), publisher?.bytes.data ?? Data()] + count.numbers
                        + [publisher != nil])
                guard !count.speeds.isEmpty else { continue }
                var speeds = try database.readerSpeeds(DownloadCount.servedHere, count.key)
                speeds.merge(count.speeds)
                try database.run(
                    "UPDATE downloads SET speeds = ? WHERE \(DownloadCount.servedHere)", speeds.column + count.key)
            }
        }
    }

    /// Stores a member's counts for this node's files, in place of its earlier counts for the same days and countries.
    public func replace(downloads: [DownloadCount], servedBy member: NodeID) throws(StorageError) {
        try transaction { database in
            for count in downloads {
                try database.run(
                    "INSERT OR REPLACE INTO downloads VALUES (?, ?, ?, ?, x'', ?, ?, ?, 0, ?)",
                    count.key + [member.bytes.data] + count.numbers + count.speeds.column)
            }
        }
    }

    /// The downloads of one of this node's files, summed over all servers, ordered by day and country.
    public func downloads(of file: FileID) throws(StorageError) -> [DownloadCount] {
        try read { database in
            try database.downloadCounts("file = ? GROUP BY day, country ORDER BY day, country", [file.bytes.data])
        }
    }

    /// All downloads of each of these files.
    public func downloadTotals(of files: [FileID]) throws(StorageError) -> [FileID: DownloadTotals] {
        try read { database in
            try files.reduce(into: [:]) { totals, file in
                totals[file] = try database.downloadCounts("file = ? GROUP BY file", [file.bytes.data]).first?.totals
            }
        }
    }

    /// How fast all servers have sent these files.
    public func readerSpeeds(of files: [FileID], since day: Int) throws(StorageError) -> ReaderSpeeds {
        try read { database in
            try files.reduce(into: ReaderSpeeds()) { speeds, file in
                speeds.merge(try database.readerSpeeds("file = ? AND day >= ?", [file.bytes.data, day]))
            }
        }
    }

    /// How fast all servers have sent this node's files.
    public func ownReaderSpeeds(since day: Int) throws(StorageError) -> ReaderSpeeds {
        try read { database in try database.readerSpeeds("day >= ? AND publisher = x''", [day]) }
    }

    // MARK: Reporting to publishers

    /// The publishers that have not received this node's latest counts.
    public func publishersToReportTo() throws(StorageError) -> [NodeID] {
        try read { database in
            try Row.fetchAll(database, sql: "SELECT DISTINCT publisher FROM downloads WHERE is_unreported")
                .map { NodeID(try $0.bytes32(at: 0)) }
        }
    }

    public func unreportedDownloads(of publisher: NodeID, limit: Int) throws(StorageError) -> [DownloadCount] {
        try read { database in
            try database.downloadCounts(
                "is_unreported AND publisher = ? GROUP BY file, day, country ORDER BY day LIMIT ?",
                [publisher.bytes.data, limit]
            ).map { count -> DownloadCount in
                var timed = count
                timed.speeds = try database.readerSpeeds(DownloadCount.servedHere, count.key)
                return timed
            }
        }
    }

    /// Notes that a publisher has received these counts. Counts that have grown since then stay unreported.
    public func markReported(_ downloads: [DownloadCount]) throws(StorageError) {
        try transaction { database in
            for count in downloads {
                try database.run(
                    "UPDATE downloads SET is_unreported = 0 WHERE \(DownloadCount.servedHere) AND bytes = ?",
                    count.key + [count.totals.bytes.bytes])
            }
        }
    }

    /// Deletes the counts for other nodes' files before one day, and those for this node's own files before another.
    public func deleteDownloads(ofOthersBefore othersDay: Int, ownBefore ownDay: Int) throws(StorageError) {
        try transaction { database in
            try database.run("DELETE FROM downloads WHERE day < ? AND publisher <> x''", [othersDay])
            try database.run("DELETE FROM downloads WHERE day < ?", [ownDay])
        }
    }
}

extension ReaderSpeeds {
    fileprivate var column: StatementArguments {
        let data: Data? = isEmpty ? nil : Data(wireBytes)
        return [data]
    }
}

extension DownloadCount {
    /// Selects this node's own row for a `key`.
    fileprivate static let servedHere = "file = ? AND day = ? AND country = ? AND server = x''"

    fileprivate var key: StatementArguments { [file.bytes.data, day, country] }
    fileprivate var numbers: StatementArguments { [totals.complete, totals.partial, totals.bytes.bytes] }
}

extension Row {
    /// Reads a result of `total()`, which is a floating-point number and so cannot overflow.
    func byteTotal(at index: Int) -> ByteCount { ByteCount(Int64(Swift.min(self[index] as Double, 1e15))) }
}

extension GRDB.Database {
    /// Leaves out histograms that are damaged.
    fileprivate func readerSpeeds(_ condition: String, _ arguments: StatementArguments) throws -> ReaderSpeeds {
        let sql = "SELECT speeds FROM downloads WHERE speeds IS NOT NULL AND \(condition)"
        let cursor = try Data.fetchCursor(cachedStatement(sql: sql), arguments: arguments)
        var sum = ReaderSpeeds()
        while let data = try cursor.next() {
            if let speeds = try? ReaderSpeeds(wireBytes: data) { sum.merge(speeds) }
        }
        return sum
    }

    /// - Parameter clauses: the query after `WHERE`. It has to group the rows.
    fileprivate func downloadCounts(_ clauses: String, _ arguments: StatementArguments) throws -> [DownloadCount] {
        let sql = "SELECT file, day, country, sum(complete), sum(partial), total(bytes) FROM downloads WHERE \(clauses)"
        return try Row.fetchAll(cachedStatement(sql: sql), arguments: arguments).map { row in
            DownloadCount(
                file: FileID(try row.bytes32(at: 0)), day: row[1], country: row[2],
                totals: DownloadTotals(complete: row[3], partial: row[4], bytes: row.byteTotal(at: 5)))
        }
    }
}
