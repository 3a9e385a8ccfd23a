import Catalogue
import Crypto
import Foundation
import GRDB
public import Indexes
public import Primitives

/// Reads the records that belong into the vault, through a connection of its own. Calls wait for the disk.
///
/// An entry's key begins with a letter: `m` for the last migration, `t` for a table's name and columns, `r` for one of its
/// rows, and `f` for a file.
public struct VaultRecords: Sendable {
    private let database: Database

    public init(_ database: Database) { self.database = database }

    /// Adds the records as they are at one moment.
    /// - Parameter files: by their paths in the data directory.
    /// - Returns: a digest of what the owner and the accounts have done, which counts and the like do not change, and its lineage.
    public func write(of own: NodeID, files: [String: [UInt8]], at now: WallTime, into builder: inout IndexBuilder)
        throws -> (digest: Bytes32, steps: [Lineage.Step])
    {
        for (name, bytes) in files.sorted(by: { $0.key < $1.key }) {
            try builder.add(bytes, at: Array("f\(name)".utf8))
        }
        try builder.add(Array((Schema.migrator.migrations.last ?? "").utf8), at: Array("m".utf8))
        var (hasher, alone) = (SHA256(), WireWriter())
        alone.write(shortList: [PermittedHolders.named([own])])
        hasher.update(data: files["node.yaml"] ?? [])
        let steps = try database.readingConnection().read { database in
            hasher.update(data: try Data.fetchOne(database, sql: "SELECT founder FROM network") ?? Data())
            for table in VaultTable.all {
                let queries = try table.queries.map {
                    try database.makeStatement(
                        sql: $0.replacing(":today", with: "\(now.milliseconds / 86_400_000)").replacing(
                            ":own", with: own.bytes.data.sql
                        ).replacing(":alone", with: Data(alone.bytes).sql))
                }
                try builder.add(
                    Array(queries[0].columnNames.dropLast().joined(separator: ",").utf8),
                    at: Array("t\(table.name)".utf8))
                let keys = table.order.split(separator: ", ").compactMap { queries[0].index(ofColumn: String($0)) }
                for query in queries {
                    let cursor = try Row.fetchCursor(query)
                    while let row = try cursor.next() {
                        let (value, digest) = row.encoded(withKeys: keys)
                        try builder.add(value, at: [UInt8(ascii: "r")] + digest.wireBytes)
                        if row[row.count - 1] { hasher.update(data: value) }
                    }
                }
            }
            return try database.steps()
        }
        return (Bytes32(Array(hasher.finalize())) ?? .zero, steps)
    }
}

extension Database {
    /// Makes a new database of a vault's records.
    /// - Returns: the vault's files, by their paths in the data directory.
    public static func make(at path: String, from vault: IndexReader) throws -> [String: [UInt8]] {
        try makeFile(path)
        var configuration = configuration
        configuration.prepareDatabase { $0.add(function: RowChecksum.function) }
        let queue = try DatabaseQueue(path: path, configuration: configuration)
        var (files, migration) = ([String: [UInt8]](), "")
        try vault.scan { key, value in
            guard key.first == UInt8(ascii: "f") else {
                migration = String(decoding: value, as: UTF8.self)
                return .stop
            }
            files[String(decoding: key.dropFirst(), as: UTF8.self)] = value
            return .next
        }
        guard Schema.migrator.migrations.contains(migration) else { throw StorageError.databaseNewer(path: path) }
        try Schema.migrator.migrate(queue, upTo: migration)
        try queue.write { database in
            var insertion: GRDB.Statement?
            try vault.scan { key, value in
                if key.first == UInt8(ascii: "t") {
                    let columns = value.split(separator: UInt8(ascii: ",")).map(\.identifier)
                    insertion = try database.makeStatement(
                        sql: """
                            INSERT INTO \(key.dropFirst().identifier) (\(columns.joined(separator: ", ")))
                            VALUES (\(databaseQuestionMarks(count: columns.count)))
                            """)
                } else if key.first == UInt8(ascii: "r") {
                    try insertion?.execute(arguments: StatementArguments(Row.decode(value)))
                }
                return .next
            }
        }
        try queue.write { try $0.addMissingProgress() }
        try queue.close()
        // This runs the later migrations.
        try Database(at: path).checkpoint()
        return files
    }

    /// Takes over the records of a database that `make` has made, and calls `finish` in the same transaction.
    public func catchUp(with newer: String, finish: () throws -> Void) throws {
        try queue.writeWithoutTransaction { try $0.execute(sql: "ATTACH ? AS newer", arguments: [newer]) }
        defer { try? queue.writeWithoutTransaction { try $0.execute(sql: "DETACH newer") } }
        try transaction { database in
            // A file without a claim in either has been returned by a member, and is newer than both.
            let ended = """
                SELECT file FROM main.holdings WHERE is_own AND file IN (SELECT file FROM main.claims)
                    AND file NOT IN (SELECT file FROM newer.holdings)
                """
            let needless = Set(
                try database.fileIDs(
                    """
                    SELECT file FROM newer.withdrawals UNION SELECT file FROM newer.archived_withdrawals
                    UNION SELECT file FROM main.holdings row WHERE \(VaultTable.isOnlyAtSources)
                    """))
            for file in try database.fileIDs(ended) {
                let isNeedless = try needless.contains(file) || database.isFleeting(file)
                try database.write(.removed(file))
                // Bytes that the newer records know nothing of are set aside, and not deleted.
                if !isNeedless {
                    try database.run("DELETE FROM main.leftovers WHERE file = ?", [file.bytes.data])
                }
            }
            // After a move, what is known of the earlier network would keep out the cards and certificates of the new one.
            let hasMoved = "(SELECT founder FROM main.network) <> (SELECT founder FROM newer.network)"
            for table in ["news", "network_statements", "certificates", "holder_lists"] {
                try database.execute(sql: "DELETE FROM main.\(table) WHERE \(hasMoved)")
            }
            for table in VaultTable.all {
                let isFree =
                    table.heldAs.map { "\($0) NOT IN (SELECT name FROM main.held_rows WHERE source = '\(table.name)')" }
                    ?? "1"
                if table.merging == .replaced {
                    try database.execute(sql: "DELETE FROM main.\(table.name) AS row WHERE \(table.rows) AND \(isFree)")
                }
                // Replacing a holding would delete its progress.
                let isUpdated = table.name == "holdings"
                try database.execute(
                    sql: """
                        INSERT \(isUpdated ? "" : table.merging == .kept ? "OR IGNORE" : "OR REPLACE") INTO main.\(table.name)
                        SELECT * FROM newer.\(table.name) row WHERE \(isFree)
                        \(isUpdated ? "ON CONFLICT DO UPDATE SET manifest = excluded.manifest, is_own = 1, checksum = excluded.checksum" : "")
                        """)
            }
            try database.execute(sql: "DELETE FROM main.leftovers WHERE file IN (SELECT file FROM main.holdings)")
            try database.addMissingProgress()
            try database.set(nil, for: .census)
            try finish()
        }
    }
}

extension GRDB.Database {
    /// Whether members were not told of a file only because it was about to be replaced. No vault has its withdrawal.
    fileprivate func isFleeting(_ file: FileID) throws -> Bool {
        let sql = """
            SELECT manifest FROM main.holdings h
            WHERE file = ? AND NOT EXISTS (SELECT 1 FROM main.claims WHERE file = h.file AND list NOT NULL)
            """
        let manifest: Manifest? = try Row.fetchOne(cachedStatement(sql: sql), arguments: [file.bytes.data]).flatMap {
            try? $0.value(at: 0)
        }
        return manifest?.posting.staysAtPublisher == true
    }

    /// Records that no piece of a file is here yet. A holding without such a record counts as damaged.
    fileprivate func addMissingProgress() throws {
        try execute(
            sql: """
                INSERT OR IGNORE INTO main.progress (file, pieces, checksum)
                SELECT file, x'', row_sum('progress', file, x'', NULL) FROM main.holdings
                """)
    }
}

extension ArraySlice<UInt8> {
    fileprivate var identifier: String { String(decoding: self, as: UTF8.self).quotedDatabaseIdentifier }
}

extension Data {
    fileprivate var sql: String { "x'\(map { String(format: "%02x", $0) }.joined())'" }
}

extension Row {
    private enum Tag: UInt8 { case null, integer, text, blob }

    /// All columns but the last.
    /// - Returns: also a digest of some columns.
    fileprivate func encoded(withKeys keys: [Int]) -> (value: [UInt8], digest: UInt32) {
        var (writer, digest) = (WireWriter(capacity: 256), UInt32(0))
        for column in 0..<count - 1 {
            let start = writer.count
            switch (self[column] as DatabaseValue).storage {
            case .null, .double: writer.write(Tag.null.rawValue)
            case .int64(let number):
                writer.write(Tag.integer.rawValue)
                writer.write(short: UInt64(bitPattern: number))
            case .string(let text):
                writer.write(Tag.text.rawValue)
                writer.write(short: UInt64(text.utf8.count))
                writer.write(raw: text.utf8)
            case .blob(let data):
                writer.write(Tag.blob.rawValue)
                writer.write(short: UInt64(data.count))
                data.withUnsafeBytes { writer.write(raw: $0) }
            }
            if keys.contains(column) {
                digest = writer.bytes[start...].reduce(digest) { ($0 ^ UInt32($1)) &* 0x100_0193 }
            }
        }
        return (writer.bytes, digest)
    }

    fileprivate static func decode(_ bytes: [UInt8]) throws(WireError) -> [DatabaseValue] {
        var (reader, values) = (WireReader(bytes), [DatabaseValue]())
        while reader.remaining > 0 {
            switch Tag(rawValue: try reader.uint8()) {
            case .null: values.append(.null)
            case .integer: values.append(Int64(bitPattern: try reader.shortUInt64()).databaseValue)
            case .text:
                let text = try reader.raw(count: Int(clamping: reader.shortUInt64()))
                values.append(String(decoding: text, as: UTF8.self).databaseValue)
            case .blob: values.append(Data(try reader.raw(count: Int(clamping: reader.shortUInt64()))).databaseValue)
            case nil: throw .malformed("an unknown kind of value")
            }
        }
        return values
    }
}
