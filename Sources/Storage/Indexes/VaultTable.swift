import Claims

/// A table as far as a node's vault has it. Conditions are SQL about `row`, in which `:own` is the node, and `:today` the day.
struct VaultTable {
    /// What becomes of the rows of an older database that catches up.
    enum Merging { case replaced, overwritten, kept }

    let name: String
    /// The columns by which the rows are ordered.
    let order: String
    var rows = "1"
    var merging = Merging.replaced
    /// The rows whose changes make a new version. The others change all the time, and are saved along with these.
    var watched = "0"
    /// The rows whose changes are the owner's, and so add a step to the lineage. `by_owner()` says whether a command is writing.
    var decided = "0"
    /// Names a row that the owner may change while the node waits for newer records. Catching up leaves such a row alone.
    var heldAs: String?

    /// The most rows of download counts. Those of the latest days are kept.
    private static let countLimit = 100_000
    private static let source = Claim.Kind.source.rawValue

    /// Among these withdrawals are those of the node's earlier keys, without which their postings could never end.
    private static let ofOwnFiles = """
        EXISTS (SELECT 1 FROM holdings h WHERE h.file = row.file AND h.is_own)
            OR EXISTS (SELECT 1 FROM withdrawals w WHERE w.file = row.file AND w.publisher = :own)
        """

    static let all = [
        VaultTable(name: "network", order: "id"), VaultTable(name: "own_version", order: "id", merging: .kept),
        VaultTable(name: "lineage", order: "run", merging: .kept),
        VaultTable(name: "certificates", order: "subject, issuer", merging: .kept),
        // Enough cards to find the network again.
        VaultTable(
            name: "news", order: "subject",
            rows: "kind = 1 AND subject IN (SELECT subject FROM news WHERE kind = 1 LIMIT 100)", merging: .kept),
        VaultTable(name: "network_statements", order: "subject, issuer", merging: .kept),
        VaultTable(
            name: "invites", order: "secret_hash", watched: "1", decided: "by_owner()", heldAs: "hex(row.secret_hash)"),
        VaultTable(name: "redemptions", order: "secret_hash, node"),
        // The driver writes these, so no command can be told from it.
        VaultTable(name: "denials", order: "kind, id", watched: "1", decided: "1", heldAs: "row.kind || hex(row.id)"),
        VaultTable(name: "private_links", order: "file", watched: "1", decided: "by_owner()"),
        VaultTable(
            name: "website_records", order: "kind, key", rows: "kind <> 'upload'",
            watched: "row.kind NOT IN ('traffic', 'account-usage', 'upload')",
            // Signing in to look at the node is no change.
            decided: "by_owner() AND row.kind NOT IN ('traffic', 'account-usage', 'upload', 'session')"),
        VaultTable(name: "trees", order: "account"),
        VaultTable(name: "tree_files", order: "account, path, ended, file", watched: "1", decided: "by_owner()"),
        VaultTable(name: "source_files", order: "name"),
        VaultTable(
            name: "claims", order: "file, kind, owner, key", watched: "row.kind <> \(source)",
            decided: "by_owner() AND row.kind <> \(source)"),
        VaultTable(name: "unreconciled_files", order: "file", merging: .kept),
        VaultTable(
            name: "holdings", order: "file", rows: "is_own", merging: .overwritten,
            watched: "row.is_own AND EXISTS (SELECT 1 FROM claims WHERE file = row.file AND kind <> \(source))"),
        VaultTable(name: "remote_files", order: "file, store", watched: "row.store <> ''"),
        VaultTable(
            name: "withdrawals", order: "file, publisher", rows: "publisher = :own OR \(ofOwnFiles)",
            merging: .overwritten),
        VaultTable(name: "archived_withdrawals", order: "number", rows: "is_own OR \(ofOwnFiles)", merging: .kept),
        VaultTable(name: "owed_withdrawals", order: "file", merging: .overwritten),
        VaultTable(
            name: "downloads", order: "day, file, country, server",
            rows: """
                publisher = x'' AND day < :today AND day > ifnull((
                    SELECT day FROM downloads WHERE publisher = x'' AND day < :today
                    ORDER BY day DESC LIMIT 1 OFFSET \(countLimit)), 0)
                """, merging: .kept),
        VaultTable(
            name: "settings", order: "key", rows: "key NOT IN \(StoredValue.keys(of: .disk))",
            watched: "row.key IN \(StoredValue.keys(of: .owner))",
            decided: "by_owner() AND row.key NOT IN \(StoredValue.keys(of: .disk))", heldAs: "row.key"),
    ]
}
