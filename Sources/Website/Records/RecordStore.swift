public import Storage
import Synchronization

/// Runs work with the node's database, one piece of work at a time, without blocking the caller's thread.
public protocol DatabaseAccess: Sendable {
    func perform<Value: Sendable>(_ work: @escaping @Sendable (Database) throws -> Value) async throws -> Value
}

/// Keeps the website's records in memory, so that pages never wait for the disk. A change becomes visible only when it
/// is durable.
final class RecordStore: Sendable {
    let database: any DatabaseAccess
    private let records: Mutex<Records>

    init(_ stored: [WebsiteRecord], database: any DatabaseAccess) {
        self.database = database
        records = Mutex(Records(stored))
    }

    var current: Records { records.withLock { $0 } }

    /// Reads a part of the records, without copying the rest.
    func read<Value: Sendable>(_ body: (borrowing Records) -> Value) -> Value { records.withLock { body($0) } }

    /// Changes the records as one transaction. Changes run one after the other. If `body` throws, nothing changes.
    @discardableResult
    func change<Value: Sendable>(_ body: @escaping @Sendable (inout Records) throws -> Value) async throws -> Value {
        try await database.perform { database in
            var changed = self.current
            let value = try body(&changed)
            let rows = try changed.takeChanges()
            guard !rows.isEmpty else { return value }
            try database.write(website: rows)
            self.records.withLock { [changed] in $0 = changed }
            return value
        }
    }
}
