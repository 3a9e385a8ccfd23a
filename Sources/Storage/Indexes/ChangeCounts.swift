import GRDB
import Synchronization

/// Counts the changes that this node's indexes have to follow, and adds a step to the lineage in the same transaction as each of
/// the owner's. The database reports them, so no writer can forget to. A count grows before its transaction ends: read it where
/// the database is written.
public final class ChangeCounts: Sendable {
    private let state = Mutex(
        (published: 0, urgent: 0, sources: 0, run: Database.newRun(), holdsRows: false, isStepping: false))

    /// What the owner and the accounts have done, and the node's housekeeping of that.
    public var published: Int { state.withLock(\.published) }
    /// Those of these changes that cannot wait; see `VaultTable.urgent`.
    public var urgent: Int { state.withLock(\.urgent) }
    /// What readers have caused.
    public var sources: Int { state.withLock(\.sources) }
    /// See `Lineage.Step`.
    public var run: UInt32 { state.withLock(\.run) }

    /// - Parameter isByOwner: is called by the writer, and says whether that acts for the owner or an account.
    public init(in database: Database, isByOwner: @escaping @Sendable () -> Bool) throws(StorageError) {
        let functions = [
            DatabaseFunction("note_reading", argumentCount: 0) { [weak self] _ in
                self?.state.withLock { $0.sources += 1 }
                return nil
            },
            DatabaseFunction("note_change", argumentCount: 1) { [weak self] values in
                let isUrgent = Bool.fromDatabaseValue(values[0]) == true
                self?.state.withLock { ($0.published, $0.urgent) = ($0.published + 1, $0.urgent + (isUrgent ? 1 : 0)) }
                return nil
            },
            // Says whether a trigger is adding a step, and returns what was said before.
            DatabaseFunction("stepping", argumentCount: 1) { [weak self] values in
                self?.state.withLock { exchange(&$0.isStepping, with: Bool.fromDatabaseValue(values[0]) == true) }
            },
            DatabaseFunction("by_owner", argumentCount: 0) { _ in isByOwner() },
            DatabaseFunction("this_run", argumentCount: 0) { [weak self] _ in self?.run ?? Database.newRun() },
            DatabaseFunction("holds_rows", argumentCount: 0) { [weak self] _ in
                self?.state.withLock(\.holdsRows) == true
            },
        ]
        try database.read { database in
            for function in functions { database.add(function: function) }
            try database.addTriggers("watched", on: "source_files", when: "1", "SELECT note_reading()")
            // A step that no trigger has added stands for a change of unknown urgency.
            try database.addTriggers("watched", on: "lineage", when: "1", "SELECT note_change(NOT stepping(0))")
            for table in VaultTable.all where table.watched != "0" {
                try database.addTriggers(
                    "watched", on: table.name, when: table.watched, "SELECT note_change(\(table.urgent))")
                let isHeld = table.heldAs == nil ? "0" : "holds_rows()"
                try database.addTriggers(
                    "decided", on: table.name, when: "\(table.decided) AND NOT \(isHeld)",
                    "SELECT stepping(1); " + Database.addingStep(of: "this_run()"))
                guard let key = table.heldAs else { continue }
                try database.addTriggers(
                    "held", on: table.name, when: "\(table.decided) AND \(isHeld)",
                    "INSERT INTO held_rows VALUES ('\(table.name)', \(key)) ON CONFLICT DO NOTHING")
            }
        }
    }

    /// Call this with true while the node may be about to take newer records: see `VaultTable.heldAs`.
    public func set(holdsRows: Bool) { state.withLock { $0.holdsRows = holdsRows } }

    /// For a process whose memory may be that of a snapshot.
    public func beginNewRun() { state.withLock { $0.run = Database.newRun() } }
}

extension GRDB.Database {
    fileprivate func addTriggers(_ name: String, on table: String, when condition: String, _ statement: String) throws {
        for (event, row) in [("INSERT", "NEW"), ("UPDATE", "NEW"), ("DELETE", "OLD")] {
            let sql =
                "CREATE TEMP TRIGGER \(name)_\(table)_\(event) AFTER \(event) ON main.\(table) WHEN \(condition) BEGIN \(statement); END"
            try execute(
                sql: sql.replacing("row.", with: row + ".").replacing(":event", with: "'\(event)'"))
        }
    }
}
