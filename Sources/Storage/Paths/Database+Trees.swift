import GRDB
public import Primitives

/// A file at a path of an account's tree.
public struct TreeFile: Equatable, Sendable {
    /// Without the account, and without slashes at its ends.
    public let path: String
    public let file: FileID
    public let length: ByteCount
    /// The versions of the tree in which the path leads to this file.
    public internal(set) var versions = 0..<Int.max
    /// In seconds since 1970. The first file at a path has its own date. Each later one has the time of its arrival, which grows
    /// even within a second.
    public internal(set) var modified: Int64
    public internal(set) var keptUntil = WallTime.latest

    public init(path: String, file: FileID, length: ByteCount, modified: Int64 = 0) {
        (self.path, self.file, self.length, self.modified) = (path, file, length, modified)
    }

    init(_ row: Row) throws {
        self.init(path: row[0], file: FileID(try row.bytes32(at: 1)), length: ByteCount(row[2] as Int64))
        let (began, ended): (Int, Int) = (row[3], row[4])
        versions = began..<(ended == 0 ? .max : max(began, ended))
        (modified, keptUntil) = (row[5], WallTime(milliseconds: row[6]))
    }

    public var isCurrent: Bool { versions.upperBound == .max }
}

extension Database {
    /// Notes files that an account has sent for a later version of its tree.
    public func stage(_ files: [TreeFile], for account: String, until end: WallTime) throws(StorageError) {
        try transaction { database in
            for file in files {
                var staged = TreeFile(path: "", file: file.file, length: file.length)
                (staged.versions, staged.keptUntil) = (1..<1, end)
                try database.write(staged, of: account)
            }
        }
    }

    /// Removes and returns those of these files that wait for a path.
    public func takeStaged(among files: Set<FileID>, of account: String) throws(StorageError) -> [FileID] {
        try transaction { database in
            let rows = "account = ? AND path = '' AND ended = 1"
            let staged = try database.treeFiles(rows, [account]).map(\.file).filter(files.contains)
            for file in staged {
                try database.run("DELETE FROM tree_files WHERE \(rows) AND file = ?", [account, file.bytes.data])
            }
            return staged
        }
    }

    public func treeFile(of account: String, at path: String) throws(StorageError) -> TreeFile? {
        try read { try $0.treeFiles("account = ? AND path = ? AND ended = 0", [account, path]).first }
    }

    /// All that are kept for a path, the latest first.
    public func treeFiles(of account: String, at path: String) throws(StorageError) -> [TreeFile] {
        try read { try $0.treeFiles("account = ? AND path = ? ORDER BY began DESC", [account, path]) }
    }

    /// The current files in a folder and below it, and the file whose path it is.
    public func treeFiles(of account: String, in folder: String) throws(StorageError) -> [TreeFile] {
        try read { database in
            let (first, end) = pathBounds(below: folder)
            return try database.treeFiles("account = ? AND path = ? AND ended = 0", [account, folder])
                + database.treeFiles("account = ? AND path >= ? AND path < ? AND ended = 0", [account, first, end])
        }
    }

    /// The current files whose paths go on with a dot after this text.
    public func treeFiles(of account: String, withEndingsAfter start: String) throws(StorageError) -> [TreeFile] {
        try read {
            try $0.treeFiles(
                "account = ? AND path > ? AND path < ? AND ended = 0", [account, start + ".", start + "/"])
        }
    }

    /// Makes the next version of a tree, in one transaction.
    /// - Parameters:
    ///   - new: those without a date get the present time.
    ///   - old: current files that are deleted or replaced.
    public func changeTree(
        of account: String, adding new: [TreeFile], ending old: [TreeFile], keptUntil: WallTime, at now: WallTime
    ) throws(StorageError) {
        try transaction { database in
            let version = try database.treeVersion(of: account) + 1
            try database.run("INSERT OR REPLACE INTO trees VALUES (?, ?)", [account, version])
            let latest = try database.cachedStatement(
                sql: """
                    SELECT max(modified) FROM (SELECT modified FROM tree_files WHERE account = ?1 AND path = ?2
                        UNION ALL SELECT ended / 1000 FROM ended_paths WHERE path = ?1 || '/' || ?2)
                    """)
            let earlier = try new.map { try Int64.fetchOne(latest, arguments: [account, $0.path]) }
            for file in old {
                // An older file must not outlast this one, or the path would lead to it again.
                try database.shortenKeeping(to: keptUntil, of: account, where: "path = ?", [file.path])
                try database.run(
                    "DELETE FROM tree_files WHERE account = ? AND path = ? AND ended = 0", [account, file.path])
            }
            for (var file, earlier) in zip(new, earlier) {
                let second = now.milliseconds / 1000
                file.versions = version..<Int.max
                file.modified =
                    earlier.map { max(second, $0 + 1) } ?? (file.modified > 0 ? min(file.modified, second) : second)
                try database.write(file, of: account)
            }
            // These come last, so that `VaultTable.urgent` can tell a deleted path from a replaced one.
            for var file in old {
                (file.versions, file.keptUntil) = (min(file.versions.lowerBound, version)..<version, keptUntil)
                try database.write(file, of: account)
            }
        }
    }

    /// Ends the replaced and deleted files in a folder. Returns them.
    public func endKeptFiles(of account: String, in folder: String, at now: WallTime) throws(StorageError) -> [TreeFile]
    {
        try transaction { database in
            let (first, end) = pathBounds(below: folder)
            return try database.shortenKeeping(
                to: now, of: account, where: "(path = ? AND path <> '' OR path >= ? AND path < ?)",
                [folder, first, end])
        }
    }

    /// How many paths a tree has now; and the records and bytes that it takes, with all files that are only kept.
    public func size(ofTreeOf account: String) throws(StorageError) -> (paths: Int, records: Int, stored: ByteCount) {
        try read { database in
            let sql = """
                SELECT total(paths), total(records), total(length) FROM (
                    SELECT sum(ended = 0) AS paths, count(*) AS records, length FROM tree_files WHERE account = ? GROUP BY +file)
                """
            return try Row.fetchOne(database, sql: sql, arguments: [account]).map {
                ($0[0], $0[1], $0.byteTotal(at: 2))
            } ?? (0, 0, .zero)
        }
    }

    /// Deletes the files that need not be kept any longer.
    /// - Parameter place: nil for all trees.
    /// - Returns: for each, whether another version of its path has the same file.
    public func expireTreeFiles(at now: WallTime, in place: (account: String, folder: String)?) throws(StorageError)
        -> [(TreeEntry, isStillThere: Bool)]
    {
        try transaction { database in
            let (first, end) = pathBounds(below: place?.folder ?? "")
            let expired = try Row.fetchAll(
                database,
                sql: """
                    DELETE FROM tree_files WHERE ended <> 0 AND kept_until <= ?1
                        AND (?2 IS NULL OR account = ?2 AND (path IN ('', ?3) OR path >= ?4 AND path < ?5))
                    RETURNING account, path, file
                    """,
                arguments: [now.milliseconds, place?.account, place?.folder, first, end])
            return try expired.map(TreeEntry.init).map { entry in
                let arguments: StatementArguments = [entry.account, entry.path, entry.file.bytes.data]
                let isStillThere =
                    try !entry.path.isEmpty
                    && !database.treeFiles("account = ? AND path = ? AND +file = ? LIMIT 1", arguments).isEmpty
                return (entry, isStillThere)
            }
        }
    }

    public func removeTree(of account: String) throws(StorageError) {
        try transaction { database in
            let (first, end) = pathBounds(below: account)
            for table in ["tree_files", "spellings"] {
                try database.run("DELETE FROM \(table) WHERE account = ?", [account])
            }
            try database.run("DELETE FROM ended_paths WHERE path >= ? AND path < ?", [first, end])
        }
    }

    /// - Parameter names: by the paths of files and folders, their last segments as they were posted.
    public func set(spellings names: [String: String], of account: String) throws(StorageError) {
        try transaction { database in
            for (path, name) in names {
                if path.utf8.reversed().starts(with: name.utf8.reversed()) {
                    try database.run("DELETE FROM spellings WHERE account = ? AND path = ?", [account, path])
                } else {
                    try database.run("INSERT OR REPLACE INTO spellings VALUES (?, ?, ?)", [account, path, name])
                }
            }
        }
    }

    /// Forgets the spellings of files and folders that are gone.
    public func forgetUnusedSpellings() throws(StorageError) {
        try transaction {
            try $0.run(
                """
                DELETE FROM spellings AS s WHERE NOT EXISTS (
                    SELECT 1 FROM tree_files WHERE account = s.account AND path >= s.path AND path < s.path || '0')
                """)
        }
    }

    /// All paths of all trees, also those that are only kept.
    public func treeEntries() throws(StorageError) -> [TreeEntry] {
        try read {
            try Array(
                Row.fetchCursor($0, sql: "SELECT DISTINCT account, path, file FROM tree_files").map(TreeEntry.init))
        }
    }
}

/// A file at a path, in any version of an account's tree.
public struct TreeEntry: Sendable {
    public let account: String
    public let path: String
    public let file: FileID

    fileprivate init(_ row: Row) throws { (account, path, file) = (row[0], row[1], FileID(try row.bytes32(at: 2))) }
}

/// The paths below a folder lie between these texts, since "0" follows the slash.
func pathBounds(below folder: String) -> (first: String, end: String) {
    folder.isEmpty ? ("\u{1}", String(repeating: "\u{10FFFF}", count: 64)) : (folder + "/", folder + "0")
}

extension GRDB.Database {
    func treeVersion(of account: String) throws -> Int {
        try Int.fetchOne(cachedStatement(sql: "SELECT version FROM trees WHERE account = ?"), arguments: [account]) ?? 0
    }

    /// - Parameter clauses: the query after `WHERE`.
    func treeFiles(_ clauses: String, _ arguments: StatementArguments) throws -> [TreeFile] {
        let sql = "SELECT path, file, length, began, ended, modified, kept_until FROM tree_files WHERE \(clauses)"
        return try Array(Row.fetchCursor(cachedStatement(sql: sql), arguments: arguments).map(TreeFile.init))
    }

    @discardableResult
    fileprivate func shortenKeeping(
        to end: WallTime, of account: String, where paths: String, _ arguments: StatementArguments
    ) throws -> [TreeFile] {
        let files = try treeFiles(
            "\(paths) AND account = ? AND +ended <> 0 AND kept_until > ?", arguments + [account, end.milliseconds])
        for var file in files {
            file.keptUntil = end
            try write(file, of: account)
        }
        return files
    }

    fileprivate func write(_ file: TreeFile, of account: String) throws {
        let ended = file.isCurrent ? 0 : file.versions.upperBound
        try upsert(
            .treeFiles,
            [
                account, file.path, ended, file.file.bytes.data, file.versions.lowerBound, file.length.bytes,
                file.modified, file.keptUntil.milliseconds,
            ])
    }
}
