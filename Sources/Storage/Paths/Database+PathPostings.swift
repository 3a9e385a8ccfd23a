import GRDB
public import Primitives

// Postings that were made only for trees and sources. They are known by their date too, since the operator may withdraw
// one and post the same content again.
extension Database {
    private static let inTree = "EXISTS (SELECT 1 FROM tree_files WHERE tree_files.file = path_postings.file)"
    private static let inSource = "EXISTS (SELECT 1 FROM source_files WHERE source_files.file = path_postings.file)"

    public func add(pathPostings: [(file: FileID, postedAt: WallTime)]) throws(StorageError) {
        try transaction { database in
            for (file, time) in pathPostings {
                try database.run(
                    "INSERT OR REPLACE INTO path_postings VALUES (?, ?)", [file.bytes.data, time.milliseconds])
            }
        }
    }

    public func remove(pathPostings files: [FileID]) throws(StorageError) {
        try transaction { database in
            for file in files { try database.run("DELETE FROM path_postings WHERE file = ?", [file.bytes.data]) }
        }
    }

    /// Those to which no path leads.
    /// - Parameter files: nil for all.
    public func unusedPathPostings(among files: [FileID]?) throws(StorageError) -> [(file: FileID, postedAt: WallTime)]
    {
        try read { database in
            let sql = "SELECT file, posted_at FROM path_postings WHERE NOT \(Self.inTree) AND NOT \(Self.inSource)"
            let one = try database.cachedStatement(sql: sql + " AND file = ?")
            let rows =
                try files?.flatMap { try Row.fetchAll(one, arguments: [$0.bytes.data]) }
                ?? Row.fetchAll(database, sql: sql)
            return try rows.map { (FileID(try $0.bytes32(at: 0)), WallTime(milliseconds: $0[1])) }
        }
    }

    /// Those that no tree and no publication needs. Sources have their bytes, so backups leave them out.
    public func dispensablePostings() throws(StorageError) -> [FileID: WallTime] {
        try read { database in
            let published = try String?.fetchSet(
                database,
                sql:
                    "SELECT json_extract(content, '$.file') FROM website_records WHERE kind = 'publication' AND json_valid(content)"
            )
            return try Row.fetchCursor(
                database, sql: "SELECT file, posted_at FROM path_postings WHERE NOT \(Self.inTree)"
            )
            .reduce(into: [:]) { postings, row in
                let file = FileID(try row.bytes32(at: 0))
                if !published.contains(file.description) { postings[file] = WallTime(milliseconds: row[1]) }
            }
        }
    }

    // MARK: Files of sources

    public func isPostedOnlyForSources(_ file: FileID) throws(StorageError) -> Bool {
        let sql = "SELECT 1 FROM path_postings WHERE file = ? AND \(Self.inSource) AND NOT \(Self.inTree)"
        return try read { try Bool.fetchOne($0, sql: sql, arguments: [file.bytes.data]) != nil }
    }

    /// The details of each, by its name.
    public func sourceFiles() throws(StorageError) -> [(name: String, details: String)] {
        try read { try Row.fetchAll($0, sql: "SELECT name, details FROM source_files").map { ($0[0], $0[1]) } }
    }

    /// - Parameter files: nil deletes a name.
    public func write(sourceFiles files: [String: (file: FileID, details: String)?]) throws(StorageError) {
        try transaction { database in
            for (name, value) in files {
                if let value {
                    try database.upsert(.sourceFiles, [name, value.file.bytes.data, value.details])
                } else {
                    try database.run("DELETE FROM source_files WHERE name = ?", [name])
                }
            }
        }
    }
}
