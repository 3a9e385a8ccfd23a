import Claims
import GRDB

// A checksum cannot show that its row is gone. But only the owner removes accounts, tokens, or all names of files, and that adds a step to
// the lineage.
extension Database {
    /// Notes how many such records there are at the latest step.
    public func saveCensus() throws(StorageError) {
        let text = try census().map { "\($0)" }.joined(separator: " ")
        if try setting(.census) != text { try set(text, for: .census) }
    }

    /// Whether there are fewer now, although no step has followed.
    public func lacksCountedRecords() throws(StorageError) -> Bool {
        let (saved, now) = try (setting(.census)?.split(separator: " ").compactMap { Int64($0) } ?? [], census())
        guard try setting(.heldWithdrawals) == nil else { return false }
        return saved.first ?? -1 >= now[0] && zip(saved, now).contains { $0 > $1 }

    }

    private func census() throws(StorageError) -> [Int64] {
        let queries = [
            "SELECT max(number) FROM lineage",
            "SELECT count(*) FROM website_records WHERE kind IN ('account', 'token')",
            "SELECT EXISTS (SELECT 1 FROM claims WHERE kind <> \(Claim.Kind.source.rawValue))",
        ]
        return try read { database in try queries.map { try Int64.fetchOne(database, sql: $0) ?? 0 } }
    }
}
