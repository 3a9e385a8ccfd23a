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
    /// In seconds since 1970. It grows with each new file at the path, even within a second.
    public internal(set) var modified: Int64 = 0
    public internal(set) var keptUntil = WallTime.latest

    public init(path: String, file: FileID, length: ByteCount) {
        (self.path, self.file, self.length) = (path, file, length)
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

    /// Those of the files that the account has sent, and that are still kept for it.
    public func files(among files: [FileID], sentBy account: String) throws(StorageError) -> Set<FileID> {
        try read { database in
            let query = try database.cachedStatement(
                sql: "SELECT 1 FROM tree_files INDEXED BY tree_files_by_file WHERE file = ? AND account = ? LIMIT 1")
            return try Set(files.filter { try Bool.fetchOne(query, arguments: [$0.bytes.data, account]) != nil })
        }
    }

    /// The current files in a folder and below it, and the file whose path it is.
    public func treeFiles(of account: String, in folder: String) throws(StorageError) -> [TreeFile] {
        try read { database in
            let (first, end) = pathBounds(below: folder)
            return try database.treeFiles("account = ? AND path = ? AND ended = 0", [account, folder])
                + database.treeFiles("account = ? AND path >= ? AND path < ? AND ended = 0", [account, first, end])
        }
    }

    /// Makes the next version of a tree, in one transaction.
    /// - Parameter old: current files that are deleted or replaced.
    public func changeTree(
        of account: String, adding new: [TreeFile], ending old: [TreeFile], keptUntil: WallTime, at now: WallTime
    ) throws(StorageError) {
        try transaction { database in
            let version = try database.treeVersion(of: account) + 1
            try database.run("INSERT OR REPLACE INTO trees VALUES (?, ?)", [account, version])
            for var file in old {
                // An older file must not outlast this one, or the path would lead to it again.
                try database.shortenKeeping(to: keptUntil, of: account, where: "path = ?", [file.path])
                try database.run(
                    "DELETE FROM tree_files WHERE account = ? AND path = ? AND ended = 0", [account, file.path])
                (file.versions, file.keptUntil) = (min(file.versions.lowerBound, version)..<version, keptUntil)
                try database.write(file, of: account)
            }
            let latest = try database.cachedStatement(
                sql: "SELECT max(modified) FROM tree_files WHERE account = ? AND path = ?")
            for var file in new {
                let earlier = try Int64.fetchOne(latest, arguments: [account, file.path]) ?? 0
                (file.versions, file.modified) = (version..<Int.max, max(now.milliseconds / 1000, earlier + 1))
                try database.write(file, of: account)
                try database.run(
                    "DELETE FROM tree_files WHERE account = ? AND path = '' AND ended = 1 AND file = ?",
                    [account, file.file.bytes.data])
            }
        }
    }

    /// Ends the replaced and deleted files in a folder. Returns their paths.
    public func endKeptFiles(of account: String, in folder: String, at now: WallTime) throws(StorageError) -> [String] {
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

    /// Deletes and returns the files that need not be kept any longer.
    public func expireTreeFiles(at now: WallTime) throws(StorageError) -> [(account: String, file: FileID)] {
        try transaction { database in
            let rows = "FROM tree_files WHERE ended <> 0 AND kept_until <= \(now.milliseconds)"
            let expired = try Row.fetchAll(database, sql: "SELECT account, file \(rows)").map {
                (account: $0[0] as String, file: FileID(try $0.bytes32(at: 1)))
            }
            if !expired.isEmpty { try database.execute(sql: "DELETE \(rows)") }
            return expired
        }
    }

    /// Removes all paths of an account. Their files stay posted.
    public func removeTree(of account: String) throws(StorageError) {
        try transaction { database in
            try database.run(
                "DELETE FROM path_postings WHERE file IN (SELECT file FROM tree_files WHERE account = ? AND ended = 0)",
                [account])
            try database.run("DELETE FROM tree_files WHERE account = ?", [account])
        }
    }

    private static let payers =
        "SELECT file, account FROM tree_files JOIN path_postings USING (file) WHERE file NOT IN (SELECT file FROM source_files)"

    /// For each file that is posted only for trees, one account that has it.
    public func treeAccounts() throws(StorageError) -> FileTable<String> {
        try read { database in
            try Row.fetchCursor(database, sql: Self.payers + " ORDER BY file").reduce(
                into: FileTable()
            ) {
                $0[FileID(try $1.bytes32(at: 0))] = $1[1] as String
            }
        }
    }

    public func treeAccount(of file: FileID) throws(StorageError) -> String? {
        try read {
            try Row.fetchOne($0.cachedStatement(sql: Self.payers + " AND file = ?"), arguments: [file.bytes.data])?[1]
        }
    }

    public func isInTree(_ file: FileID) throws(StorageError) -> Bool {
        try read { try !$0.treeFiles("file = ? LIMIT 1", [file.bytes.data]).isEmpty }
    }
}

/// The paths below a folder lie between these texts, since "0" follows the slash.
func pathBounds(below folder: String) -> (first: String, end: String) {
    folder.isEmpty ? ("\u{1}", String(repeating: "\u{10FFFF}", count: 64)) : (folder + "/", folder + "0")
}

extension GRDB::Database {
    func treeVersion(of account: String) throws -> Int {
        try Int.fetchOne(cachedStatement(sql: "SELECT version FROM trees WHERE account = ?"), arguments: [account]) ?? 0
    }

    /// - Parameter clauses: the query after `WHERE`.
    func treeFiles(_ clauses: String, _ arguments: StatementArguments) throws -> [TreeFile] {
        let sql = "SELECT path, file, length, began, ended, modified, kept_until FROM tree_files WHERE \(clauses)"
        return try Array(
            Row.fetchCursor(cachedStatement(sql: sql), arguments: arguments).map { row in
                var file = TreeFile(
                    path: row[0], file: FileID(try row.bytes32(at: 1)), length: ByteCount(row[2] as Int64))
                let (began, ended): (Int, Int) = (row[3], row[4])
                file.versions = began..<(ended == 0 ? .max : Swift.max(began, ended))
                (file.modified, file.keptUntil) = (row[5], WallTime(milliseconds: row[6]))
                return file
            })
    }

    @discardableResult
    fileprivate func shortenKeeping(
        to end: WallTime, of account: String, where paths: String, _ arguments: StatementArguments
    ) throws -> [String] {
        let files = try treeFiles(
            "\(paths) AND account = ? AND +ended <> 0 AND kept_until > ?", arguments + [account, end.milliseconds])
        for var file in files {
            file.keptUntil = end
            try write(file, of: account)
        }
        return files.map(\.path)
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
