import Catalogue
public import Claims
import GRDB
public import Primitives

/// What the claims on a file come to, without reading each of them.
public enum ClaimSummary: Equatable, Sendable {
    /// There is none that is not withdrawn.
    case unclaimed
    /// All have this owner, and ask for nothing that the posting does not say.
    case plain(Claim.Owner)
    case detailed
}

extension Database {
    private static let selection = "SELECT \(ChecksummedTable.claims.columns.joined(separator: ", ")) FROM claims"
    private static let identity = "file = ? AND kind = ? AND owner = ? AND key = ?"
    /// The operator's links to a file all expire together.
    private static let summary = """
        SELECT file, max(kind), min(owner), min(is_withdrawn), min(owner) <> max(owner) OR max(
            is_withdrawn OR names_owner OR kind = \(Claim.Kind.publication.rawValue) OR owner <> '' AND expires NOT NULL)
        FROM claims
        """

    /// Includes those that have ended.
    public func claims(on file: FileID) throws(StorageError) -> [Claim] {
        try claims(where: "file = ?", [file.bytes.data])
    }

    public func claims(onEach files: [FileID]) throws(StorageError) -> [[Claim]] {
        try read { _ in try files.map { try claims(on: $0) } }
    }

    public func claim(on file: FileID, by owner: Claim.Owner, _ kind: Claim.Kind, key: String) throws(StorageError)
        -> Claim?
    {
        try claims(where: Self.identity, [file.bytes.data, kind.rawValue, owner.name ?? "", key]).first
    }

    /// - Complexity: reads the whole table.
    public func claims(of owner: Claim.Owner) throws(StorageError) -> [Claim] {
        try claims(where: "owner = ?", [owner.name ?? ""]).filter { $0.owner == owner }
    }

    /// The claims of paths whose files may have download counts.
    /// - Parameter owner: nil for all accounts and sources.
    /// - Complexity: reads the whole table.
    public func countedClaims(ofPathsOf owner: String?) throws(StorageError) -> [Claim] {
        let condition = """
            kind IN (\(Claim.Kind.path.rawValue), \(Claim.Kind.source.rawValue)) AND key <> '' AND owner = ifnull(?, owner)
                AND (names_owner OR \(Self.isCounted.replacing("row.", with: "claims.")))
            """
        return try claims(where: condition, [owner])
    }

    /// The operator's live links that have the text in their names, the newest first.
    /// - Complexity: reads the whole table.
    public func operatorsLinks(containing text: String, limit: Int, at now: WallTime) throws(StorageError) -> [Claim] {
        let condition = """
            kind = ? AND owner = '' AND NOT is_withdrawn AND (expires IS NULL OR expires > ?) AND instr(lower(name), lower(?))
            ORDER BY since DESC LIMIT ?
            """
        return try claims(where: condition, [Claim.Kind.link.rawValue, now.milliseconds, text, limit])
    }

    private func claims(where condition: String, _ arguments: StatementArguments) throws(StorageError) -> [Claim] {
        try read { database in
            let query = try database.cachedStatement(sql: "\(Self.selection) WHERE \(condition)")
            return try Array(Row.fetchCursor(query, arguments: arguments).map(Claim.init))
        }
    }

    public func write(_ claim: Claim) throws(StorageError) {
        let terms = claim.terms
        let values: [(any DatabaseValueConvertible)?] = [
            claim.file.bytes.data, claim.kind.rawValue, claim.owner.name ?? "", claim.key, claim.name,
            claim.postedName == claim.name ? nil : claim.postedName, claim.mediaType, terms.copies,
            terms.list.map { PermittedHolders.named(Set($0).sorted()).wireData }, terms.expires?.milliseconds,
            terms.budget?.bytes, claim.since.milliseconds, claim.namesOwner, claim.isUnreleased, claim.isWithdrawn,
        ]
        try transaction { try $0.upsert(.claims, StatementArguments(values)) }
    }

    /// Returns whether there was such a claim.
    public func removeClaim(on file: FileID, by owner: Claim.Owner, _ kind: Claim.Kind, key: String)
        throws(StorageError) -> Bool
    {
        try transaction { database in
            try database.run(
                "DELETE FROM claims WHERE \(Self.identity)", [file.bytes.data, kind.rawValue, owner.name ?? "", key])
            return database.changesCount > 0
        }
    }

    /// Whether a file has claims, but none of this owner and kind.
    public func isClaimed(_ file: FileID, butNotBy owner: Claim.Owner, _ kind: Claim.Kind) throws(StorageError) -> Bool
    {
        guard try !claims(where: "file = ? LIMIT 1", [file.bytes.data]).isEmpty else { return false }
        return try claims(
            where: "file = ? AND kind = ? AND owner = ? LIMIT 1", [file.bytes.data, kind.rawValue, owner.name ?? ""]
        ).isEmpty
    }

    /// Forgets old claims that have ended, on files that are no longer here. Those of publications go with their records.
    public func removeEndedClaims(madeBefore time: WallTime) throws(StorageError) {
        try transaction {
            try $0.run(
                "DELETE FROM claims WHERE kind <> ?1 AND since < ?2 AND (is_withdrawn OR expires < ?2) "
                    + "AND file NOT IN (SELECT file FROM holdings)",
                [Claim.Kind.publication.rawValue, time.milliseconds])
        }
    }

    public func summaryOfClaims(on file: FileID) throws(StorageError) -> ClaimSummary {
        try read { database in
            let query = try database.cachedStatement(sql: Self.summary + " WHERE file = ? GROUP BY file")
            return try Row.fetchOne(query, arguments: [file.bytes.data]).map(ClaimSummary.init) ?? .unclaimed
        }
    }

    /// Visits the files in ascending order, except for those that have only plain links of the operator.
    public func visitClaimSummaries(_ body: (FileID, ClaimSummary) throws -> Void) throws(StorageError) {
        try read { database in
            let sql = " WHERE file IN (SELECT file FROM claims WHERE owner <> '' OR is_withdrawn) GROUP BY file"
            let rows = try Row.fetchCursor(database, sql: Self.summary + sql)
            while let row = try rows.next() { try body(FileID(row.bytes32(at: 0)), ClaimSummary(row)) }
        }
    }

    /// Visits the names in the claims that are not withdrawn, some of them several times.
    /// - Parameter file: nil for all files.
    public func visitClaimedNames(of file: FileID?, _ body: (FileID, String) -> Void) throws(StorageError) {
        let sql = "SELECT file, name, posted_name FROM claims WHERE NOT is_withdrawn"
        try read { database in
            let query = try database.cachedStatement(sql: file == nil ? sql : sql + " AND file = ?")
            let rows = try Row.fetchCursor(query, arguments: file.map { [$0.bytes.data] })
            while let row = try rows.next() {
                let file = try FileID(row.bytes32(at: 0))
                body(file, row[1])
                if let posted = row[2] as String? { body(file, posted) }
            }
        }
    }

    /// The files that only sources claim. The sources have their bytes, so backups and the store leave them out.
    public func filesOfSourcesAlone() throws(StorageError) -> Set<FileID> {
        let sql =
            "SELECT file FROM claims WHERE NOT is_withdrawn GROUP BY file HAVING min(kind = \(Claim.Kind.source.rawValue))"
        return try read { try Set($0.fileIDs(sql)) }
    }

    // MARK: Reconciling

    public func unreconciledFiles() throws(StorageError) -> [FileID] {
        try read { try $0.fileIDs("SELECT file FROM unreconciled_files") }
    }

    public func mark(_ files: some Sequence<FileID>, asReconciled isReconciled: Bool) throws(StorageError) {
        let sql =
            isReconciled
            ? "DELETE FROM unreconciled_files WHERE file = ?" : "INSERT OR IGNORE INTO unreconciled_files VALUES (?)"
        try transaction { for file in files { try $0.run(sql, [file.bytes.data]) } }
    }

    /// Removes and returns the dates of the postings that version 0.3 has made only for trees and sources.
    public func takePostingsForPaths() throws(StorageError) -> [FileID: WallTime] {
        try transaction { database in
            try Row.fetchCursor(database, sql: "DELETE FROM path_postings RETURNING file, posted_at").reduce(into: [:])
            {
                $0[FileID(try $1.bytes32(at: 0))] = WallTime(milliseconds: $1[1])
            }
        }
    }
}

extension Claim.Owner {
    /// Reads the second and third column: the kind and the owner.
    fileprivate init(_ row: Row) {
        let name: String = row[2]
        self =
            name.isEmpty ? .nodeOperator : row[1] as Int == Claim.Kind.source.rawValue ? .source(name) : .account(name)
    }
}

extension ClaimSummary {
    fileprivate init(_ row: Row) {
        self = row[3] as Bool ? .unclaimed : row[4] as Bool ? .detailed : .plain(Claim.Owner(row))
    }
}

extension Claim {
    fileprivate init(_ row: Row) throws {
        guard let kind = Kind(rawValue: row[1]) else { throw WireError.malformed("a claim of an unknown kind") }
        let terms = Terms(
            copies: row[7], list: row.hasNull(atIndex: 8) ? nil : (try row.value(at: 8) as PermittedHolders).list,
            expires: (row[9] as Int64?).map { WallTime(milliseconds: $0) },
            budget: (row[10] as Int64?).map { ByteCount($0) })
        self.init(
            on: FileID(try row.bytes32(at: 0)), by: Owner(row), kind, key: row[3], name: row[4], mediaType: row[6],
            terms: terms, since: WallTime(milliseconds: row[11]))
        postedName = row[5] ?? name
        (namesOwner, isUnreleased, isWithdrawn) = (row[12], row[13], row[14])
    }
}
