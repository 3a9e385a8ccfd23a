public import Claims
import Foundation
import GRDB
public import Primitives

/// A file that a path of a tree or a source leads to, or has led to.
public struct CountedPath: Sendable {
    /// Decoded and composed, with the account or the source.
    public let path: String
    public let file: FileID
    /// These two are those of its claim.
    public let namesOwner: Bool
    public let since: WallTime

    public init(_ path: String, of claim: Claim) { self.init(path, claim.file, claim.namesOwner, claim.since) }

    fileprivate init(_ path: String, _ file: FileID, _ namesOwner: Bool, _ since: WallTime) {
        (self.path, self.file, self.namesOwner, self.since) = (path, file, namesOwner, since)
    }
}

extension FileID {
    /// The ID under which nodes count the downloads by one path. It begins like the file's, so a range of IDs has all of them.
    /// - Parameter mark: see `TreePath.mark`.
    public func statisticsID(atPathMarked mark: UInt64) -> FileID {
        FileID(Bytes32(bytes.words.0, bytes.words.1, bytes.words.2, mark))
    }
}

extension Database {
    /// Whether the file of a `row` has counts, for a path or for its plain link.
    static let isCounted = """
        EXISTS (SELECT 1 FROM downloads d WHERE d.file >= substr(row.file, 1, 24)
            AND d.file <= CAST(substr(row.file, 1, 24) || x'ffffffffffffffff' AS BLOB))
        """

    public func note(ended path: CountedPath, at now: WallTime) throws(StorageError) {
        try transaction {
            try $0.run(
                "INSERT INTO ended_paths VALUES (?, ?, ?, ?, ?) ON CONFLICT DO UPDATE SET ended = excluded.ended",
                [path.path, path.file.bytes.data, path.namesOwner, path.since.milliseconds, now.milliseconds])
        }
    }

    /// - Parameter owner: nil for all accounts and sources.
    public func endedPaths(of owner: String?) throws(StorageError) -> [CountedPath] {
        let (first, end) = pathBounds(below: owner ?? "")
        return try read { database in
            try Row.fetchAll(
                database, sql: "SELECT * FROM ended_paths WHERE path >= ? AND path < ?", arguments: [first, end]
            ).map { CountedPath($0[0], FileID(try $0.bytes32(at: 1)), $0[2], WallTime(milliseconds: $0[3])) }
        }
    }

    /// Forgets the files that have ended before this time, and have no counts.
    public func forgetEndedPaths(before time: WallTime) throws(StorageError) {
        try transaction {
            try $0.run("DELETE FROM ended_paths AS row WHERE ended < ? AND NOT \(Self.isCounted)", [time.milliseconds])
        }
    }

    /// The file to which an ID of `statisticsID(atPathMarked:)` belongs, if this node holds it, or has had it at a path.
    public func file(countedAtPathAs id: FileID, mustBeOwn: Bool) throws(StorageError) -> FileID? {
        let sql = """
            SELECT file FROM holdings WHERE file BETWEEN ?1 AND ?2 AND is_own >= ?3
            UNION ALL SELECT file FROM ended_paths WHERE file BETWEEN ?1 AND ?2 LIMIT 1
            """
        let (first, last) = (id.statisticsID(atPathMarked: 0), id.statisticsID(atPathMarked: .max))
        return try read {
            try Row.fetchOne($0.cachedStatement(sql: sql), arguments: [first.bytes.data, last.bytes.data, mustBeOwn])
                .map { FileID(try $0.bytes32(at: 0)) }
        }
    }
}
