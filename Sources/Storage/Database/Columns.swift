import Foundation
import GRDB
import Primitives

// Conversions between columns and values. GRDB uses `Data` for SQLite's blobs.

extension WireCodable {
    var wireData: Data { Data(wireBytes) }
}

extension Bytes32 {
    var data: Data { Data(array) }
}

extension Row {
    /// Decodes a value from its wire format.
    func value<Value: WireCodable>(at index: Int) throws -> Value {
        try withUnsafeData(atIndex: index) { data in
            guard let data else { throw WireError.truncated }
            return try Value(wireBytes: data.withUnsafeBytes { [UInt8]($0) })
        }
    }

    func bytes32(at index: Int) throws -> Bytes32 {
        try withUnsafeData(atIndex: index) { data in
            guard let bytes = data.flatMap({ Bytes32($0) }) else { throw WireError.truncated }
            return bytes
        }
    }
}

extension GRDB.Database {
    /// The values in the first column of a query's result. Skips undecodable values, which come from another version of
    /// Potluck.
    func values<Value: WireCodable>(_ sql: String, _ arguments: StatementArguments = []) throws -> [Value] {
        try Array(Row.fetchCursor(self, sql: sql, arguments: arguments).compactMap { try? $0.value(at: 0) })
    }

    func fileIDs(_ sql: String) throws -> [FileID] {
        try Row.fetchAll(self, sql: sql).map { FileID(try $0.bytes32(at: 0)) }
    }

    /// Runs a statement. SQLite compiles it for the first call, and later calls reuse it.
    func run(_ sql: String, _ arguments: StatementArguments = []) throws {
        try cachedStatement(sql: sql).execute(arguments: arguments)
    }
}
