import GRDB
public import Indexes

// Which of the owner's changes the database has. `ChangeCounts` adds the steps of a running node.
extension Database {
    public static func newRun() -> UInt32 { .random(in: Lineage.runBeforeLineages + 1 ... .max) }

    public func steps() throws(StorageError) -> [Lineage.Step] { try read { try $0.steps() } }

    /// For a change that no trigger sees.
    public func addStep(of run: UInt32 = newRun()) throws(StorageError) {
        try transaction { try $0.execute(sql: Self.addingStep(of: "?"), arguments: [run]) }
    }

    /// Makes the records here descend from those that have these steps. Also forgets the steps beyond the limit.
    public func merge(_ steps: [Lineage.Step]) throws(StorageError) {
        try transaction { database in
            for step in steps {
                try database.run(
                    "INSERT INTO main.lineage VALUES (?, ?) ON CONFLICT DO UPDATE SET number = max(number, excluded.number)",
                    [step.run, step.number])
            }
            try database.run(
                "DELETE FROM main.lineage WHERE run IN (SELECT run FROM main.lineage ORDER BY number DESC LIMIT -1 OFFSET ?)",
                [Lineage.stepLimit])
        }
    }

    /// For a value that the owner changes while the node is stopped. Catching up leaves it alone.
    public func hold(_ value: StoredValue) throws(StorageError) {
        try transaction { try $0.run("INSERT OR IGNORE INTO held_rows VALUES ('settings', ?)", [value.rawValue]) }
    }

    /// Makes a step of what the owner has changed while the node was waiting for newer records.
    public func releaseHeldChanges(in run: UInt32) throws(StorageError) {
        try transaction { database in
            try database.run("DELETE FROM held_rows WHERE 1")
            guard try database.changesCount > 0 || setting(.heldWithdrawals) != nil else { return }
            try set(nil, for: .heldWithdrawals)
            try addStep(of: run)
        }
    }

    /// - Parameter run: SQL.
    static func addingStep(of run: String) -> String {
        """
        INSERT INTO lineage VALUES (\(run), ifnull((SELECT max(number) FROM lineage), 0) + 1)
            ON CONFLICT DO UPDATE SET number = excluded.number
        """
    }
}

extension GRDB.Database {
    func steps() throws -> [Lineage.Step] {
        try Row.fetchAll(self, sql: "SELECT run, number FROM main.lineage").map {
            Lineage.Step(run: UInt32(truncatingIfNeeded: $0[0] as Int64), number: UInt64(clamping: $0[1] as Int64))
        }
    }
}
