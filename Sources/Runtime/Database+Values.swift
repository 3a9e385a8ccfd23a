import Foundation
import Storage

// Values that are kept as JSON among the settings in the database.
extension Database {
    /// Nil if there is none, or if it cannot be decoded.
    func setting<Value: Decodable>(decoding key: StoredValue) throws -> Value? {
        try setting(key).flatMap { try? JSONDecoder().decode(Value.self, from: Data($0.utf8)) }
    }

    func set(encoding value: (some Encodable)?, for key: StoredValue) throws {
        guard let value else { return try set(nil, for: key) }
        try set(Self.text(of: value), for: key)
    }

    static func text(of value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return String(decoding: try encoder.encode(value), as: UTF8.self)
    }
}
