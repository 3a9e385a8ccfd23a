import Allowance
import GRDB

/// A table whose rows contain a checksum of their other columns (`row_sum`).
struct ChecksummedTable {
    let name: String
    /// The columns that the checksum covers, in the order in which they are hashed: the primary key, then the others.
    let columns: [String]
    /// Inserts a row, or replaces the one with the same key. The arguments are the values of `columns`.
    let upsert: String

    private init(_ name: String, key: [String], _ others: [String]) {
        self.name = name
        columns = key + others
        let values = columns.indices.map { "?\($0 + 1)" }.joined(separator: ", ")
        let changes = (others + ["checksum"]).map { "\($0) = excluded.\($0)" }.joined(separator: ", ")
        upsert = """
            INSERT INTO \(name) (\(columns.joined(separator: ", ")), checksum)
            VALUES (\(values), row_sum('\(name)', \(values)))
            ON CONFLICT DO UPDATE SET \(changes)
            """
    }

    /// The SQL condition for rows that do not match their checksums.
    var isDamaged: String { "checksum <> row_sum('\(name)', \(columns.joined(separator: ", ")))" }

    static let news = ChecksummedTable("news", key: ["subject", "kind", "issuer"], ["statement"])
    static let certificates = ChecksummedTable("certificates", key: ["subject", "issuer"], ["statement"])
    static let networkStatements = ChecksummedTable(
        "network_statements", key: ["subject", "issuer"], ["statement"])
    static let invites = ChecksummedTable("invites", key: ["secret_hash"], ["expires", "uses_left"])
    static let holdings = ChecksummedTable("holdings", key: ["file"], ["manifest", "is_own"])
    static let progress = ChecksummedTable("progress", key: ["file"], ["pieces", "sha256"])
    static let withdrawals = ChecksummedTable(
        "withdrawals", key: ["file", "publisher"], ["statement", "is_effective", "audiences"])
    static let archivedWithdrawals = ChecksummedTable(
        "archived_withdrawals", key: ["file", "publisher"],
        ["statement", "is_effective", "audiences", "sequence", "is_own"])
    static let holderLists = ChecksummedTable("holder_lists", key: ["file"], ["list"])
    static let owedWithdrawals = ChecksummedTable("owed_withdrawals", key: ["file"], ["publisher", "statement"])
    static let privateLinks = ChecksummedTable("private_links", key: ["file"], ["content", "key"])
    static let denials = ChecksummedTable("denials", key: ["kind", "id"], ["is_legal"])
    static let misbehaviour = ChecksummedTable(
        "misbehaviour", key: ["member"], ["wrong_pieces", "false_digests", "false_lengths", "last_at"])
    static let websiteRecords = ChecksummedTable("website_records", key: ["kind", "key"], ["content"])
    static let treeFiles = ChecksummedTable(
        "tree_files", key: ["account", "path", "ended", "file"], ["began", "length", "modified", "kept_until"])
    static let claims = ChecksummedTable(
        "claims", key: ["file", "kind", "owner", "key"],
        [
            "name", "posted_name", "media_type", "copies", "list", "expires", "budget", "since", "names_owner",
            "is_unreleased", "is_withdrawn",
        ])
    static let sourceFiles = ChecksummedTable("source_files", key: ["name"], ["file", "details"])
    static let remoteFiles = ChecksummedTable("remote_files", key: ["file", "store"], ["object", "is_wanted"])
    static let ownVersion = ChecksummedTable("own_version", key: ["id"], ["version"])
    static let network = ChecksummedTable(
        "network", key: ["id"], ["founder", "key", "certificate", "card_version"])
    static let ledger = ChecksummedTable("account", key: ["id"], LedgerState.columns + ["number"])
    static let ledgerDay = ChecksummedTable("account_day", key: ["id"], LedgerState.columns)
}

extension GRDB.Database {
    func upsert(_ table: ChecksummedTable, _ values: StatementArguments) throws { try run(table.upsert, values) }

    func hasRows(in table: ChecksummedTable) throws -> Bool {
        try Bool.fetchOne(cachedStatement(sql: "SELECT EXISTS (SELECT 1 FROM \(table.name))")) == true
    }

    /// Returns the only row of a table, with the values of `columns`; nil if the table is empty. Throws if the row is
    /// damaged, since the node needs these values and must not guess them.
    /// - Parameter name: a description of the row for the error message.
    func onlyRow(of table: ChecksummedTable, _ name: String) throws -> Row? {
        let columns = (table.columns + [table.isDamaged]).joined(separator: ", ")
        guard let row = try Row.fetchOne(self, sql: "SELECT \(columns) FROM \(table.name)") else { return nil }
        if row[table.columns.count] { throw UnrecoverableRecord(name: name) }
        return row
    }
}

struct UnrecoverableRecord: Error, CustomStringConvertible {
    let name: String

    var description: String { "\(name) does not match its checksum" }
}
