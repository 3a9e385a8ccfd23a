import GRDB
import Glibc
import Primitives

/// The node's persistent data: the members, the files that it holds, its allowance record and its network. The data is
/// in one SQLite database with one writer.
///
/// A write is durable when it returns, and a transaction is stored completely or not at all, even after a crash
/// (write-ahead log, `synchronous = FULL`). Reading and writing block the calling thread, so use a separate queue for
/// them.
public struct Database: Sendable {
    let path: String
    let queue: DatabaseQueue
    let ledgerBackup: LedgerBackup
    public let reserve: LogReserve
    let patience = LockPatience()
    /// Whether the database has lost its last transactions. This is checked when the database is opened, and is true if
    /// `ledgerBackup` has a newer allowance record than the database. The node then uses the record from the backup.
    /// The other data of these transactions is lost.
    public let isBehind: Bool

    /// How long to wait for another program that has locked the database, such as a backup.
    static let patienceSeconds = 5.0

    /// Opens the database, creates it if it is missing, and migrates it to the current schema. A database that is
    /// damaged, or was written by a newer version, is refused and not changed.
    public init(at path: String) throws(StorageError) {
        self.path = path
        reserve = LogReserve(beside: path)
        try Self.makeFile(path)
        reserve.makeRoom()
        do {
            try Self.inspect(path)
            var configuration = Self.configuration
            configuration.busyMode = .callback { [patience] _ in patience.waits() }
            // GRDB's own setting for WAL is not used, since it lowers `synchronous` to NORMAL: a power failure could
            // then lose a transaction that was reported as durable.
            configuration.prepareDatabase { database in
                try database.execute(sql: "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL")
                database.add(function: RowChecksum.function)
            }
            queue = try DatabaseQueue(path: path, configuration: configuration)
            try Schema.migrator.migrate(queue)
            ledgerBackup = try LedgerBackup(at: path + "-account")
            let number = try queue.read { try $0.ledger()?.number ?? 0 }
            isBehind = try number < ledgerBackup.newest()?.number ?? 0
            try ledgerBackup.count(from: number)
            try? OpenFile(path + "-wal", O_RDWR).reserveAhead(Self.logLength)
        } catch {
            throw StorageError(error, path: path)
        }
    }

    /// Creates the database file, readable only by its owner. If SQLite created the file, other users could read it.
    /// SQLite gives the files beside the database the same permissions. An existing file is checked but not opened:
    /// closing the file would release the locks that this process's other connections hold on it (fcntl(2)).
    static func makeFile(_ path: String) throws(StorageError) {
        do {
            _ = try OpenFile(path, O_RDWR | O_CREAT | O_EXCL)
        } catch .system(_, EEXIST) {
            guard access(path, R_OK | W_OK) == 0 else { throw StorageError(code: errno, path: path) }
        }
    }

    /// The space to reserve for the write-ahead log, so that small changes can be written even if the disk is full.
    /// By default, SQLite starts the log again from the beginning after 1,000 pages (4 MiB). The other 2 MiB are for a
    /// large transaction.
    static let logLength = ByteCount.mebibytes(6)

    static var configuration: Configuration {
        var configuration = Configuration()
        configuration.label = "potluck.database"
        configuration.busyMode = .timeout(patienceSeconds)
        // When SQLite 3.37 adds a column with a constraint, it runs a statement of its own that has such a literal.
        configuration.acceptsDoubleQuotedStringLiterals = GRDB.Database.sqliteLibVersionNumber < 3_040_000
        return configuration
    }

    /// Throws if the database cannot be used. Opens it read-only, so that a refused database is not changed.
    private static func inspect(_ path: String) throws {
        do {
            try inspect(path, isReadOnly: true)
        } catch let error as DatabaseError where error.resultCode == .SQLITE_READONLY {
            // An earlier process was killed while it created the database. That process's transaction must be rolled
            // back before anything can be read, and that requires writing.
            try inspect(path, isReadOnly: false)
        }
    }

    private static func inspect(_ path: String, isReadOnly: Bool) throws {
        var configuration = configuration
        configuration.readonly = isReadOnly
        try DatabaseQueue(path: path, configuration: configuration).read { database in
            guard try !Schema.migrator.hasBeenSuperseded(database) else {
                throw StorageError.databaseNewer(path: path)
            }
            let result = try String.fetchOne(database, sql: "PRAGMA quick_check(1)")
            // If there are several lines, the last one describes the damage.
            if let detail = result?.split(separator: "\n").last, detail != "ok" {
                throw StorageError.databaseDamaged(path: path, detail: String(detail))
            }
        }
    }

    /// Another connection, which never waits for a write.
    func readingConnection() throws(StorageError) -> DatabaseQueue {
        var configuration = Self.configuration
        configuration.prepareDatabase { database in
            try database.execute(sql: "PRAGMA query_only = ON; PRAGMA cache_size = 64; PRAGMA temp_store = MEMORY")
            database.add(function: RowChecksum.function)
        }
        do {
            return try DatabaseQueue(path: path, configuration: configuration)
        } catch {
            throw StorageError(error, path: path)
        }
    }

    /// Performs `body` as one transaction: all of its changes are stored or none. They are durable on return.
    /// - Parameter limit: how long to wait for another program's lock, if not for `patienceSeconds`.
    func transaction<Value>(waitingAtMost limit: Duration? = nil, _ body: (GRDB.Database) throws -> Value)
        throws(StorageError) -> Value
    {
        do {
            return try perform(.immediate, waitingAtMost: limit, body)
        } catch {
            throw StorageError(error, path: path)
        }
    }

    func read<Value>(_ body: (GRDB.Database) throws -> Value) throws(StorageError) -> Value {
        do {
            return try perform(.deferred, body)
        } catch {
            throw StorageError(error, path: path)
        }
    }

    /// Makes one transaction of all that `body` reads and writes. If `body` throws, nothing changes.
    public func atomically<Value>(_ body: () throws -> Value) throws -> Value {
        do {
            return try perform(.immediate) { _ in try body() }
        } catch let error as DatabaseError {
            throw StorageError(error, path: path)
        }
    }

    /// Begins a transaction, or joins the one that the caller is in.
    private func perform<Value>(
        _ kind: GRDB.Database.TransactionKind, waitingAtMost limit: Duration? = nil,
        _ body: (GRDB.Database) throws -> Value
    ) throws
        -> Value
    {
        try queue.unsafeReentrantWrite { database in
            guard !database.isInsideTransaction else { return try body(database) }
            var value: Value?
            func run() throws {
                try database.inTransaction(kind) {
                    value = try body(database)
                    return .commit
                }
            }
            if kind == .deferred { try run() } else { try patience.perform(waitingAtMost: limit, run) }
            guard let value else { preconditionFailure("a committed transaction has run") }
            return value
        }
    }
}

extension StorageError {
    /// Describes a failure of the database at `path`.
    init(_ error: any Error, path: String) {
        switch error {
        case let error as StorageError: self = error
        case let error as DatabaseError: self.init(error, path: path)
        default: self = .databaseDamaged(path: path, detail: "\(error)")
        }
    }

    private init(_ error: DatabaseError, path: String) {
        switch error.resultCode {
        case .SQLITE_FULL: self = .full(path: path)
        case .SQLITE_READONLY: self = .readOnly(path: path)
        case .SQLITE_BUSY, .SQLITE_LOCKED: self = .databaseBusy(path: path)
        case .SQLITE_CANTOPEN: self.init(unopened: path)
        case .SQLITE_PERM, .SQLITE_AUTH: self = .noPermission(path: path)
        case .SQLITE_IOERR: self = Self.refusal(beside: path) ?? .system(path: path, code: EIO)
        default: self = .databaseDamaged(path: path, detail: error.message ?? error.resultCode.description)
        }
    }
}

extension StorageError {
    /// Finds out why SQLite could not open the database at `path` or a file beside it, since SQLite does not report the
    /// reason. If these files are accessible and a new file can be created, the cause must be the limit of open files.
    /// The check does not open any of these files, because closing one would release the locks that SQLite holds on it
    /// (fcntl(2)).
    private init(unopened path: String) {
        for file in ["", "-wal", "-shm"].map({ path + $0 }) where access(file, R_OK | W_OK) != 0 && errno != ENOENT {
            self.init(code: errno, path: file)
            return
        }
        self =
            isDirectory(path)
            ? .system(path: path, code: EISDIR) : Self.refusal(beside: path) ?? .tooManyOpenFiles(path: path)
    }

    /// Finds the cause of an input/output error of SQLite. SQLite also reports this error if a quota is used up, or if
    /// there is no space for shared memory. So this function writes a test file beside the database at `path`, and
    /// returns the system's error. Nil if writing works.
    private static func refusal(beside path: String) -> StorageError? {
        let probe = path + "-probe"
        defer { unlink(probe) }
        do throws(StorageError) {
            let file = try OpenFile(probe, O_WRONLY | O_CREAT)
            try file.write([UInt8](repeating: 1, count: probeLength), at: 0)
            try file.synchronize()
            return nil
        } catch {
            return error.at(path)
        }
    }

    /// How many bytes to write as a test: twice as many as SQLite adds to its shared memory at a time.
    private static let probeLength = 64 << 10
}
