import Claims
import GRDB
public import Primitives

/// A line of a folder's index.
public struct FolderEntry: Equatable, Sendable {
    public let name: String
    /// Nil for a folder.
    public let length: ByteCount?
    /// Only for the files of trees.
    public var file: FileID?
    /// In seconds since 1970; nil for a folder.
    public let modified: Int64?
    /// `OriginFile.tag`, for the files of sources.
    public let tag: String?

    public init(name: String, length: ByteCount?, file: FileID? = nil, modified: Int64? = nil, tag: String? = nil) {
        (self.name, self.length, self.file, self.modified, self.tag) = (name, length, file, modified, tag)
    }
}

/// What other nodes need to know of a path's claim.
public struct PathClaim: Sendable {
    public let isWithdrawn: Bool
    public let expires: WallTime?
    public let namesOwner: Bool
    /// Whether only some nodes may learn of the file.
    public let isRestricted: Bool

    fileprivate init(_ row: Row) {
        (isWithdrawn, expires) = (row[7], (row[8] as Int64?).map(WallTime.init(milliseconds:)))
        (namesOwner, isRestricted) = (row[9] ?? false, row[10] ?? false)
    }
}

/// Finds the files of trees. It has a connection of its own, so readers never wait for a write. Calls wait for the disk.
public struct TreeReader: Sendable {
    /// Programs that copy a folder ask for its paths one after the other.
    private static let filesAhead = 24

    private let path: String
    private let queue: DatabaseQueue

    public init(_ database: Database) throws(StorageError) {
        path = database.path
        queue = try database.readingConnection()
    }

    /// The files that are kept for a path and for some of the next paths, the latest first, and the tree's version at the same moment.
    /// - Parameter limit: the most files of the first path.
    public func files(from path: String, of account: String, limit: Int) throws(StorageError) -> (
        paths: [String: [TreeFile]], version: Int
    ) {
        try read {
            var files = try $0.treeFiles(
                "account = ? AND path >= ? ORDER BY path LIMIT ?", [account, path, Self.filesAhead])
            if files.count == Self.filesAhead, let cut = files.last?.path { files.removeAll { $0.path == cut } }
            if files.isEmpty {
                files = try $0.treeFiles(
                    "account = ? AND path = ? ORDER BY began DESC LIMIT ?", [account, path, limit])
            }
            files.sort { $0.versions.lowerBound > $1.versions.lowerBound }
            var paths = Dictionary(grouping: files, by: \.path)
            paths[path] = paths[path] ?? []
            return (paths, try $0.treeVersion(of: account))
        }
    }

    /// The files that later versions of a tree have brought and that are still kept, the earliest first, and the tree's
    /// version at the same moment.
    public func files(of account: String, addedAfter version: Int) throws(StorageError) -> (
        files: [TreeFile], version: Int
    ) {
        try read {
            let now = try $0.treeVersion(of: account)
            let clauses = "account = ? AND path <> '' AND began > ? ORDER BY began"
            return (now == version ? [] : try $0.treeFiles(clauses, [account, version]), now)
        }
    }

    /// Paths whose claims have ended are left out, and so are folders that have only such paths.
    /// - Complexity: grows with the result and with these paths, and not with what else lies in the folders.
    public func entries(in folder: String, of account: String, limit: Int, at now: WallTime) throws(StorageError)
        -> [FolderEntry]
    {
        try read { database in
            var (next, end) = pathBounds(below: folder)
            let prefix = folder.isEmpty ? "" : folder + "/"
            let clauses = """
                account = ? AND path >= ? AND path < ? AND ended = 0 AND EXISTS (
                    SELECT 1 FROM claims WHERE claims.file = tree_files.file AND kind = \(Claim.Kind.path.rawValue)
                        AND owner = account AND key = path AND NOT is_withdrawn AND (expires IS NULL OR expires > ?))
                ORDER BY path LIMIT 1
                """
            let spellings = try database.cachedStatement(
                sql: "SELECT name FROM spellings WHERE account = ? AND path = ?")
            var entries: [FolderEntry] = []
            while entries.count < limit,
                let file = try database.treeFiles(clauses, [account, next, end, now.milliseconds]).first
            {
                let rest = file.path.utf8.dropFirst(prefix.utf8.count)
                let name = String(decoding: rest.prefix { $0 != UInt8(ascii: "/") }, as: UTF8.self)
                let isFile = name.utf8.count == rest.count
                let spelling =
                    name.utf8.allSatisfy { $0 < 0x80 }
                    ? name : try String.fetchOne(spellings, arguments: [account, prefix + name]) ?? name
                entries.append(
                    isFile
                        ? FolderEntry(name: spelling, length: file.length, file: file.file, modified: file.modified)
                        : FolderEntry(name: spelling, length: nil))
                next = isFile ? file.path + "\u{1}" : pathBounds(below: prefix + name).end
            }
            return entries
        }
    }

    /// Visits the paths of a tree as they are at one moment, in the order of their bytes.
    /// - Parameter visit: gets the files that are kept for one path, the latest first, each with the path's claim on it.
    /// - Returns: the tree's version.
    public func visitPaths(of account: String, _ visit: ([(file: TreeFile, claim: PathClaim)]) throws -> Void) throws
        -> Int
    {
        let sql = """
            SELECT path, t.file, length, began, ended, modified, kept_until, ifnull(is_withdrawn, 1), expires, names_owner,
                list NOT NULL OR is_unreleased
            FROM tree_files t LEFT JOIN claims c
                ON c.file = t.file AND kind = \(Claim.Kind.path.rawValue) AND owner = account AND key = path
            WHERE account = ? AND path <> '' ORDER BY path
            """
        return try queue.read { database in
            var same: [(file: TreeFile, claim: PathClaim)] = []
            func endPath() throws {
                guard !same.isEmpty else { return }
                try visit(
                    exchange(&same, with: []).sorted { $0.file.versions.lowerBound > $1.file.versions.lowerBound })
            }
            let rows = try Row.fetchCursor(database.cachedStatement(sql: sql), arguments: [account])
            while let row = try rows.next() {
                let file = try TreeFile(row)
                if same.first?.file.path.utf8.elementsEqual(file.path.utf8) == false { try endPath() }
                same.append((file, PathClaim(row)))
            }
            try endPath()
            return try database.treeVersion(of: account)
        }
    }

    private func read<Value>(_ body: (GRDB.Database) throws -> Value) throws(StorageError) -> Value {
        do {
            // The connection cannot write anyway, and `read` would have all statements prepared anew.
            return try queue.inDatabase { database in
                try database.run("BEGIN", [])
                defer { try? database.run("COMMIT", []) }
                return try body(database)
            }
        } catch { throw StorageError(error, path: path) }
    }
}
