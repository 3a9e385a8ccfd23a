import Claims
import GRDB
import Synchronization

/// Counts the changes that this node's indexes have to follow. The database reports them, so no writer can forget to.
/// A count grows before its transaction ends: read it where the database is written.
public final class ChangeCounts: Sendable {
    /// With the rows that count. The others change all the time, and are saved along with these.
    static let watched: KeyValuePairs = [
        "website_records": "row.kind NOT IN ('traffic', 'account-usage', 'upload')",
        "claims": "row.kind <> \(Claim.Kind.source.rawValue)",
        "holdings":
            "row.is_own AND EXISTS (SELECT 1 FROM claims WHERE file = row.file AND kind <> \(Claim.Kind.source.rawValue))",
        "tree_files": "1", "private_links": "1", "denials": "1", "invites": "1", "remote_files": "row.store <> ''",
        "settings": "row.key IN ('store', 'spent', 'providerShows') OR row.key LIKE 'owner.%'",
    ]

    private let counts = Mutex((published: 0, sources: 0))

    /// What the owner and the accounts have done.
    public var published: Int { counts.withLock(\.published) }
    /// What readers have caused.
    public var sources: Int { counts.withLock(\.sources) }

    public init(in database: Database) throws(StorageError) {
        let note = DatabaseFunction("note_change", argumentCount: 1) { [weak self] values in
            self?.counts.withLock {
                if Bool.fromDatabaseValue(values[0]) == true { $0.sources += 1 } else { $0.published += 1 }
            }
            return nil
        }
        try database.read { database in
            database.add(function: note)
            for (table, rows) in Array(Self.watched) + [("source_files", "1")] {
                for (event, row) in [("INSERT", "NEW"), ("UPDATE", "NEW"), ("DELETE", "OLD")] {
                    try database.execute(
                        sql: """
                            CREATE TEMP TRIGGER \(table)_\(event) AFTER \(event) ON main.\(table)
                            WHEN \(rows.replacing("row.", with: row + ".")) BEGIN SELECT note_change(\(table == "source_files")); END
                            """)
                }
            }
        }
    }
}
