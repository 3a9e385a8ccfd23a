import GRDB

/// A record of the website. The database does not interpret its content.
public struct WebsiteRecord: Equatable, Sendable {
    public var kind: String
    public var key: String
    /// JSON; nil to delete the record.
    public var content: String?

    public init(kind: String, key: String, content: String?) {
        self.kind = kind
        self.key = key
        self.content = content
    }
}

extension Database {
    public func websiteRecords() throws(StorageError) -> [WebsiteRecord] {
        try read { database in
            try Row.fetchAll(database, sql: "SELECT kind, key, content FROM website_records").map {
                WebsiteRecord(kind: $0[0], key: $0[1], content: $0[2])
            }
        }
    }

    /// Stores or deletes records, all in one transaction.
    public func write(website records: [WebsiteRecord]) throws(StorageError) {
        try transaction { database in
            for record in records {
                if let content = record.content {
                    try database.upsert(.websiteRecords, [record.kind, record.key, content])
                } else {
                    try database.run(
                        "DELETE FROM website_records WHERE kind = ? AND key = ?", [record.kind, record.key])
                }
            }
        }
    }
}
