import Claims

/// A table as far as a node's vault has it. Conditions are SQL about `row`, in which `:own` is the node, `:today` the day,
/// and `:alone` the audiences of a withdrawal that no other node knows of.
struct VaultTable {
    /// What becomes of the rows of an older database that catches up.
    enum Merging { case replaced, overwritten, kept }

    let name: String
    /// How rows follow each other in the vault. Those that change at about the same time should share a block.
    enum Arrangement {
        case byKey
        case by(String)
        /// In the order in which their files have come. Rows of files that are not here follow, in this order.
        case likeHoldings(others: String)
    }

    /// The columns that tell the rows apart.
    let order: String
    var arrangement = Arrangement.byKey
    var rows = "1"
    /// Those of the rows that are saved. The node can do without the others.
    var saved = "1"
    var merging = Merging.replaced
    /// The rows whose changes make a new version. The others change all the time, and are saved along with these.
    var watched = "0"
    /// The watched rows whose changes cannot wait for the vault's budget, as that of anything that ends an offer or a permission.
    /// `:event` is `INSERT`, `UPDATE` or `DELETE`.
    var urgent = "1"
    /// The rows whose changes are the owner's, and so add a step to the lineage. `by_owner()` says whether a command is writing.
    var decided = "0"
    /// Names a row that the owner may change while the node waits for newer records. Catching up leaves such a row alone.
    var heldAs: String?

    /// The most rows of download counts. Those of the latest days are kept.
    private static let countLimit = 100_000
    private static let source = Claim.Kind.source.rawValue

    /// Whether only sources have a file, without copies or for a few minutes. Its next reader brings it back.
    static let isOnlyAtSources =
        "(SELECT min(c.kind = \(source) AND (c.copies IS 0 OR c.expires NOT NULL) AND NOT c.is_withdrawn) FROM main.claims c WHERE c.file = row.file) IS 1"

    /// The time in a withdrawal's wire format.
    private static let timeOfWithdrawal = "substr(statement, 73, 8)"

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
        VaultTable(
            name: "private_links", order: "file", arrangement: .likeHoldings(others: "file"), watched: "1", urgent: "0",
            decided: "by_owner()"),
        VaultTable(
            name: "website_records", order: "kind, key", rows: "kind <> 'upload'",
            watched: "row.kind NOT IN ('traffic', 'account-usage', 'upload')",
            urgent: "row.kind <> 'tree' AND NOT (:event = 'INSERT' AND row.kind = 'publication')",
            // Signing in to look at the node is no change.
            decided: "by_owner() AND row.kind NOT IN ('traffic', 'account-usage', 'upload', 'session')"),
        VaultTable(name: "trees", order: "account"),
        VaultTable(
            name: "tree_files", order: "account, path, ended, file", watched: "1",
            // A path has ended, and has no next file.
            urgent: """
                :event = 'INSERT' AND row.ended <> 0 AND row.path <> ''
                    AND NOT EXISTS (SELECT 1 FROM tree_files WHERE account = row.account AND path = row.path AND ended = 0)
                """, decided: "by_owner()"),
        VaultTable(name: "spellings", order: "account, path"),
        VaultTable(name: "ended_paths", order: "path, file", arrangement: .by("ended, path"), merging: .kept),
        VaultTable(name: "source_files", order: "name", saved: "NOT \(isOnlyAtSources)"),
        VaultTable(
            name: "claims", order: "file, kind, owner, key", arrangement: .likeHoldings(others: "since, file"),
            saved: "row.kind <> \(source) OR NOT \(isOnlyAtSources)", watched: "row.kind <> \(source)",
            // A link goes when its file gets a name, and so does the claim without a key with which a file waits for its path.
            urgent: """
                by_owner() AND :event <> 'INSERT' AND NOT (:event = 'DELETE' AND row.kind = \(Claim.Kind.link.rawValue))
                    AND NOT (row.kind = \(Claim.Kind.path.rawValue) AND row.key = '')
                """,
            decided: "by_owner() AND row.kind <> \(source)"),
        VaultTable(name: "unreconciled_files", order: "file", merging: .kept),
        VaultTable(
            name: "holdings", order: "file", arrangement: .by("rowid"), rows: "is_own", saved: "NOT \(isOnlyAtSources)",
            merging: .overwritten,
            watched: "row.is_own AND EXISTS (SELECT 1 FROM claims WHERE file = row.file AND kind <> \(source))",
            urgent: "0"),
        VaultTable(
            name: "remote_files", order: "file, store", arrangement: .likeHoldings(others: "file"),
            saved: "row.store <> '' OR NOT \(isOnlyAtSources)", watched: "row.store <> ''",
            urgent: "0"),
        VaultTable(
            name: "withdrawals", order: "file, publisher", arrangement: .by(timeOfWithdrawal + ", file"),
            rows: "publisher = :own OR \(ofOwnFiles)", saved: "audiences IS NOT :alone",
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

    /// Together, these give all rows, each followed by whether it is watched. The rows of the files that are here need no sorting.
    var queries: [String] {
        let (selection, table) = ("SELECT row.*, \(watched) FROM", "\(name) row")
        let rows = "(\(self.rows)) AND (\(saved))"
        return switch arrangement {
        case .byKey: ["\(selection) \(table) WHERE \(rows) ORDER BY \(order)"]
        case .by(let terms): ["\(selection) \(table) WHERE \(rows) ORDER BY \(terms)"]
        case .likeHoldings(let others):
            [
                "\(selection) holdings h CROSS JOIN \(table) ON row.file = h.file WHERE \(rows) ORDER BY h.rowid",
                "\(selection) \(table) WHERE \(rows) AND row.file NOT IN (SELECT file FROM holdings) ORDER BY \(others)",
            ]
        }
    }
}
