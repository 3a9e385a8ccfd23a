import GRDB
public import Primitives

/// A summary of the damaged rows that were moved out of their tables. The database can be used without these rows.
public struct DamageReport: Equatable, Sendable {
    /// Statements about members; gossip delivers them again.
    public var news = 0
    public var certificates = 0
    public var invites = 0
    /// Files whose records are lost; their bytes are still on the disk.
    public var holdings: [FileID] = []
    /// Files for which the list of stored pieces is lost. The node has to read their bytes again to restore the list.
    public var progress: [FileID] = []
    /// Withdrawals by publishers; trackers deliver them again.
    public var withdrawals = 0
    /// The operator's rules that block files and publishers.
    public var denials = 0
    /// Links to private files; no other node knows them.
    public var privateLinks = 0
    /// Accounts, descriptions of files and other records of the website.
    public var websiteRecords = 0
    /// Those of `holdings` that have claims, and the records of files in a store.
    public var ownFiles = 0
    /// Other rows, whose loss does not matter.
    public var others = 0

    public init() {}

    public var isNone: Bool { self == DamageReport() }
    /// Whether records are lost that only this node and its vault had.
    public var hasLostOwnRecords: Bool { ownFiles + invites + denials + privateLinks + websiteRecords > 0 }
}

extension Database {
    /// Moves all rows that do not match their checksums into the table `damaged`. Takes as long as reading the whole
    /// database.
    /// - Parameter finish: is called in the same transaction, if there was damage.
    public func setDamagedAside(finish: (DamageReport) throws -> Void = { _ in }) throws(StorageError) -> DamageReport {
        guard try read({ database in try database.isDamaged }) else { return DamageReport() }
        return try transaction { database in
            let damage = try database.setDamagedAside()
            try finish(damage)
            return damage
        }
    }
}

extension GRDB.Database {
    fileprivate var isDamaged: Bool {
        get throws {
            // These tables can be used without their damaged rows. In other tables a damaged row is an error
            // (`onlyRow`).
            let tables: [ChecksummedTable] = [
                .news, .certificates, .invites, .holdings, .progress, .withdrawals, .owedWithdrawals, .denials,
                .privateLinks, .ownVersion, .networkStatements, .misbehaviour, .websiteRecords, .treeFiles,
                .sourceFiles, .remoteFiles, .claims,
            ]
            let queries = tables.map { "SELECT * FROM \($0.name) WHERE \($0.isDamaged)" } + [Self.filesWithoutProgress]
            return try queries.contains { try Bool.fetchOne(self, sql: "SELECT EXISTS (\($0))") == true }
        }
    }

    private static let filesWithoutProgress =
        "SELECT file FROM holdings WHERE file NOT IN (SELECT file FROM progress)"

    fileprivate func setDamagedAside() throws -> DamageReport {
        var damage = DamageReport()
        damage.news = try setAside(.news)
        damage.certificates = try setAside(.certificates)
        damage.invites = try setAside(.invites)
        damage.holdings = try fileIDs("SELECT file FROM holdings WHERE \(ChecksummedTable.holdings.isDamaged)")
        damage.ownFiles = try fileIDs(
            "SELECT file FROM holdings WHERE \(ChecksummedTable.holdings.isDamaged) AND file IN (SELECT file FROM claims)"
        ).count
        try setAside(.holdings)
        try setAside(.progress)
        damage.withdrawals = try setAside(.withdrawals)
        damage.others = try setAside(.owedWithdrawals)
        damage.denials = try setAside(.denials)
        damage.privateLinks = try setAside(.privateLinks)
        damage.websiteRecords = try setAside(.websiteRecords)
        let claims = try setAside(.claims)
        if claims > 0 { try set("", for: .incompleteClaims) }
        damage.websiteRecords += claims
        damage.websiteRecords += try setAside(.treeFiles)
        damage.others += try setAside(.sourceFiles)
        let remoteFiles = try setAside(.remoteFiles)
        (damage.others, damage.ownFiles) = (damage.others + remoteFiles, damage.ownFiles + remoteFiles)
        damage.others += try setAside(.ownVersion)
        damage.others += try setAside(.misbehaviour)
        // Other members have these statements too.
        damage.others += try setAside(.networkStatements)
        // These files still have their manifests, so their pieces can be found again by reading their bytes.
        damage.progress = try fileIDs(Self.filesWithoutProgress)
        return damage
    }

    /// Moves the damaged rows of a table into the table `damaged`. Returns how many there were.
    @discardableResult
    private func setAside(_ table: ChecksummedTable) throws -> Int {
        let content = table.columns.map { "quote(\($0))" }.joined(separator: " || ', ' || ")
        try execute(
            sql: """
                INSERT INTO damaged (source, content)
                SELECT '\(table.name)', \(content) FROM \(table.name) WHERE \(table.isDamaged)
                """)
        let count = changesCount
        try execute(sql: "DELETE FROM \(table.name) WHERE \(table.isDamaged)")
        return count
    }
}
