import Crypto
import Foundation
import GRDB
import Primitives

/// The SQL function `row_sum(…)` returns the first eight bytes of the SHA-256 of its arguments: a table's name and the
/// values of a row. Rows with important values store this checksum. SQLite checks the structure of its pages, but not
/// their content, so a flipped bit on the disk would otherwise go unnoticed.
enum RowChecksum {
    static let function = DatabaseFunction("row_sum", pure: true) { values in
        var content = WireWriter(capacity: 512)
        for value in values { write(value, to: &content) }
        return SHA256.hash(data: content.bytes).withUnsafeBytes { Int64(bigEndian: $0.loadUnaligned(as: Int64.self)) }
    }

    /// Writes a type tag, the value's length and then the value, so that the boundaries between values are unambiguous.
    private static func write(_ value: DatabaseValue, to content: inout WireWriter) {
        func bytes(of number: some FixedWidthInteger) -> [UInt8] { withUnsafeBytes(of: number.bigEndian) { Array($0) } }
        let (kind, bytes): (UInt8, [UInt8]) =
            switch value.storage {
            case .null: (0, [])
            case .int64(let number): (1, bytes(of: number))
            case .double(let number): (1, bytes(of: number.bitPattern))
            case .string(let text): (2, Array(text.utf8))
            case .blob(let data): (3, Array(data))
            }
        content.write(kind)
        content.write(UInt64(bytes.count))
        content.write(raw: bytes)
    }
}
