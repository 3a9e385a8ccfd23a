import GRDB

extension Database {
    /// The value that was stored under a key.
    public func setting(_ key: StoredValue) throws(StorageError) -> String? {
        try read { database in try database.setting(key) }
    }

    /// Stores a text under a key, or deletes the key if the text is nil.
    public func set(_ value: String?, for key: StoredValue) throws(StorageError) {
        try transaction { database in try database.set(value, for: key) }
    }
}

extension GRDB.Database {
    func setting(_ key: StoredValue) throws -> String? {
        try String.fetchOne(self, sql: "SELECT value FROM settings WHERE key = ?", arguments: [key.rawValue])
    }

    func set(_ value: String?, for key: StoredValue) throws {
        if let value {
            try run(
                "INSERT INTO settings (key, value) VALUES (?, ?) ON CONFLICT DO UPDATE SET value = excluded.value",
                [key.rawValue, value])
        } else {
            try run("DELETE FROM settings WHERE key = ?", [key.rawValue])
        }
    }
}
