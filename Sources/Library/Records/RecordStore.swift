import Claims
import Operations
import Primitives
public import Storage
import Synchronization

/// Runs work with the node's database, one piece of work at a time, without blocking the caller's thread.
public protocol DatabaseAccess: Sendable {
    func perform<Value: Sendable>(_ work: @escaping @Sendable (Database) throws -> Value) async throws -> Value
}

/// Writes records and claims, and keeps in memory what readers need of them, so that they never wait for the disk. A
/// change becomes visible only when it is durable. Changes run one after the other.
final class RecordStore: Sendable {
    /// The files that the database marks as unreconciled.
    private struct Marks {
        /// With the number of their last change.
        var open: [FileID: Int] = [:]
        /// Their marks are removed with the next transaction, which saves a wait for the disk.
        var done: Set<FileID> = []
        var changeCount = 0
    }

    let database: any DatabaseAccess
    let gate = CatchUpGate()
    private let trees: Trees
    private let now: @Sendable () -> WallTime
    private let records: Mutex<Records>
    private let index: Mutex<ClaimIndex>
    private let marks: Mutex<Marks>

    init(
        reading stored: Database, through database: any DatabaseAccess, trees: Trees,
        now: @escaping @Sendable () -> WallTime
    )
        throws
    {
        (self.database, self.trees, self.now) = (database, trees, now)
        let unreconciled = try stored.unreconciledFiles()
        let (records, index) = try (Records(stored.websiteRecords()), ClaimIndex(stored, unreconciled: unreconciled))
        self.records = Mutex(records)
        self.index = Mutex(index)
        marks = Mutex(Marks(open: Dictionary(uniqueKeysWithValues: unreconciled.map { ($0, 0) })))
    }

    var current: Records { records.withLock { $0 } }

    func read<Value: Sendable>(_ body: (borrowing Records) -> Value) -> Value { records.withLock { body($0) } }
    func readIndex<Value: Sendable>(_ body: (borrowing ClaimIndex) -> Value) -> Value { index.withLock { body($0) } }

    /// Ends the pages that were made from the present records.
    func raiseVersion() async throws { try await database.perform { _ in self.records.withLock { $0.version += 1 } } }

    /// Does not touch the database unless `body` changes something.
    /// - Returns: also the files whose claims have changed.
    @discardableResult
    func change<Value: Sendable>(_ body: @escaping @Sendable (inout Records) throws -> Value) async throws -> (
        value: Value, files: Set<FileID>
    ) {
        try await gate.pass()
        return try await database.perform { database in
            var changed = self.current
            let value = try body(&changed)
            return (value, changed.hasChanges ? try self.commit(in: database) { $0.records = changed }.files : [])
        }
    }

    /// - Parameter isHeld: whether this is a withdrawal that is made although the gate is closed.
    @discardableResult
    func transact<Value: Sendable>(
        changingPaths: Bool = false, isHeld: Bool = false,
        _ body: @escaping @Sendable (inout Transaction) throws -> Value
    ) async throws -> (value: Value, files: Set<FileID>) {
        if !isHeld { try await gate.pass() }
        return try await database.perform { database in
            try changingPaths
                ? self.trees.change { try self.commit(in: database, isHeld: isHeld, body) }
                : self.commit(in: database, isHeld: isHeld, body)
        }
    }

    private func commit<Value>(in database: Database, isHeld: Bool = false, _ body: (inout Transaction) throws -> Value)
        throws -> (value: Value, files: Set<FileID>)
    {
        var transaction = Transaction(current, in: database, at: now())
        transaction.heldWithdrawals = isHeld ? [] : nil
        transaction.exposure = CopiesAtMirrors.current == nil ? nil : PathExposure()
        let done = marks.withLock { $0.done }
        let (value, entries) = try database.atomically {
            let value = try body(&transaction)
            try transaction.writeRecords()
            try database.add(transaction.heldWithdrawals ?? [])
            try database.mark(done, asReconciled: true)
            try database.mark(transaction.files, asReconciled: false)
            return (
                value,
                try transaction.changedFiles.map {
                    try ClaimIndex.Entry($0, in: database)
                }
            )
        }
        CopiesAtMirrors.current?.note(ended: transaction.exposure?.narrowedPaths(at: transaction.now) ?? [])
        let files = transaction.files
        marks.withLock { marks in
            marks.changeCount += 1
            marks.done = marks.done.subtracting(done).subtracting(files)
            for file in files { marks.open[file] = marks.changeCount }
        }
        for entry in entries { index.withLock { $0.update(entry) } }
        records.withLock { [changed = transaction.records] in $0 = changed }
        return (value, files)
    }

    // MARK: For the reconciler

    var unreconciled: Set<FileID> { marks.withLock { Set($0.open.keys) } }
    var hasSpareMarks: Bool { marks.withLock { !$0.done.isEmpty } }

    func isUnreconciled(_ file: FileID) -> Bool { marks.withLock { $0.open[file] != nil } }

    /// Whether it is unreconciled because of a change in this run. A mark from before may only have been left over.
    func hasChangedSinceStart(_ file: FileID) -> Bool { marks.withLock { $0.open[file] ?? 0 > 0 } }

    /// For files that `reconciling` has put off. Those that are not `done` are unreconciled again.
    func resume(_ files: [FileID], done: Set<FileID>) {
        marks.withLock { marks in
            marks.changeCount += 1
            for file in files where marks.open[file] != nil || !done.contains(file) {
                marks.open[file] = marks.changeCount
            }
            marks.done.formUnion(done.filter { marks.open[$0] == nil })
        }
    }

    /// Passes the claims on each file to `body`. The files then count as reconciled, unless they have changed again.
    /// - Parameter body: returns the files that it puts off until `resume`, or until the next start.
    func reconciling(_ files: [FileID], _ body: ([[Claim]]) async throws -> Set<FileID>) async throws {
        let (claims, seen) = try await database.perform { database in
            (try database.claims(onEach: files), self.marks.withLock { $0.changeCount })
        }
        let putOff = try await body(claims)
        marks.withLock { marks in
            for file in files where marks.open[file] ?? .max <= seen {
                marks.open[file] = nil
                if !putOff.contains(file) { marks.done.insert(file) }
                index.withLock { $0.noteReconciled(file) }
            }
            // A large folder would otherwise leave its memory behind.
            if marks.open.isEmpty { marks.open = [:] }
        }
    }
}
