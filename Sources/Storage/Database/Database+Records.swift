public import Allowance
public import Catalogue
import Foundation
import GRDB
import Membership
public import Overlay
@_spi(Verification) public import Primitives

extension Database {
    /// Writes the records in order. Either all or none are stored, and they are durable on return.
    /// - Parameter limit: how long to wait for another program's lock, if less than usual.
    public func write(_ records: [StoredChange], waitingAtMost limit: Duration? = nil) throws(StorageError) {
        guard !records.isEmpty else { return }
        var newest: LedgerBackup.Entry?
        try transaction(waitingAtMost: limit) { database in
            for record in records {
                switch record {
                case .member(let record): try database.write(record)
                case .holding(let record): try database.write(record)
                case .ownDemand(let demand): try database.write(demand)
                case .debts(let debts): try database.write(debts)
                case .speeds(let speeds): try database.write(speeds)
                case .ledger(let state):
                    let entry = ledgerBackup.entry(for: state)
                    try database.write(entry)
                    newest = entry
                }
            }
        }
        // A failure to write the backup is ignored: the database has the new state, and the backup keeps an older one.
        if let newest { try? ledgerBackup.note(newest) }
    }

    /// Writes the allowance record durably to the backup file beside the database. Call this when the database cannot
    /// be written. The caller must write the record to the database once the database works again.
    public func writeAside(_ state: LedgerState) throws(StorageError) {
        try ledgerBackup.keep(ledgerBackup.entry(for: state))
    }

    /// Loads everything that was written. Statements were verified before they were written, and are not verified
    /// again.
    /// - Parameter withHoldings: false if the caller reads them with `visitHoldings`.
    public func load(withHoldings: Bool = true) throws(StorageError) -> RestoredState {
        let aside = try ledgerBackup.newest()
        return try read { database in
            let entry = try database.ledger()
            let news: [MemberNews] = try database.values("SELECT statement FROM news ORDER BY subject, kind, issuer")
            return RestoredState(
                news: news.map { Verified(checked: $0) }, statements: try database.networkStatements(),
                lastVersion: UInt64(try Int64.fetchOne(database, sql: "SELECT version FROM own_version") ?? 0),
                holdings: withHoldings ? try Array(database.holdings()) : [], withdrawals: try database.withdrawals(),
                owed: try database.values("SELECT statement FROM owed_withdrawals ORDER BY file"),
                denials: try database.denials(), misbehaviour: try database.misbehaviour(),
                ledger: (entry?.number ?? -1) < (aside?.number ?? -1) ? aside?.state : entry?.state,
                ownDemand: try database.ownDemand(), debts: try database.debts(), speeds: try database.speeds(),
                hasHolderLists: try database.hasRows(in: .holderLists))
        }
    }

    /// The next page of lists in ascending order of their files, without damaged ones.
    public func holderLists(after last: FileID?) throws(StorageError) -> [Verified<HolderList>] {
        let sql =
            "SELECT list FROM holder_lists WHERE file > ? AND NOT \(ChecksummedTable.holderLists.isDamaged) "
            + "ORDER BY file LIMIT \(HolderList.pageSize)"
        return try read { try $0.values(sql, [last?.bytes.data ?? Data([0])]).map { Verified(checked: $0) } }
    }

    /// Reads one holding after the other, until `body` returns false. `body` must not use the database.
    public func visitHoldings(_ body: (Holding) throws(StorageError) -> Bool) throws(StorageError) {
        try read { database in
            let holdings = try database.holdings()
            while let holding = try holdings.next(), try body(holding) {}
        }
    }
}

extension GRDB.Database {
    func write(_ record: StoredMemberChange) throws {
        switch record {
        case .news(let news):
            let subject = Int64(bitPattern: news.value.subject.word)
            let (kind, issuer) = Self.key(of: news.value)
            try upsert(.news, [subject, kind, issuer, news.value.wireData])
        case .forget(let member):
            try keepCertificate(of: member)
            try run("DELETE FROM news WHERE subject = ?", [Int64(bitPattern: member.short.word)])
        case .statement(let statement):
            let key = statement.value.key
            try upsert(
                .networkStatements, [key.subject.bytes.data, key.issuer.bytes.data, statement.value.wireData])
        case .statementForgotten(let key):
            try run(
                "DELETE FROM network_statements WHERE subject = ? AND issuer = ?",
                [key.subject.bytes.data, key.issuer.bytes.data])
        case .ownVersion(let version):
            // Keeps the highest version, even if a lower one is written later.
            let sql = ChecksummedTable.ownVersion.upsert + " WHERE excluded.version > version"
            try run(sql, [1, Int64(clamping: version)])
        }
    }

    /// The columns that, together with the subject, form the key of a `news` row. A statement replaces the earlier one
    /// of the same kind about the same member. But a failure vote replaces only an earlier vote by the same issuer.
    private static func key(of news: MemberNews) -> (kind: Int64, issuer: Int64) {
        switch news {
        case .card: (1, 0)
        case .status: (2, 0)
        case .vote(let vote): (3, Int64(bitPattern: vote.issuer.word))
        case .departure: (4, 0)
        }
    }

    /// Copies the certificate from the member's card to the table `certificates`, since the card is about to be
    /// deleted. The copy is needed to verify the member's postings, and the certificates that the member issued.
    private func keepCertificate(of member: NodeID) throws {
        let news: [MemberNews] = try values(
            "SELECT statement FROM news WHERE subject = ?", [Int64(bitPattern: member.short.word)])
        for case .card(let card) in news where card.nodeID == member {
            if let certificate = card.certificate { try keep(certificate) }
        }
    }

    /// Skips statements that cannot be decoded because a later version of Potluck wrote them.
    fileprivate func networkStatements() throws -> [Verified<NetworkStatement>] {
        let rows = try Row.fetchAll(self, sql: "SELECT statement FROM network_statements ORDER BY subject, issuer")
        return rows.compactMap { row in
            guard let statement: NetworkStatement = try? row.value(at: 0) else { return nil }
            return Verified(checked: statement)
        }
    }

    func write(_ record: StoredCatalogueChange) throws {
        switch record {
        case .holding(let holding):
            let file = holding.file.bytes.data
            try upsert(.holdings, [file, holding.manifest.value.wireData, holding.isOwn])
            try upsert(.progress, [file, holding.pieces.wireData, holding.sha256?.data])
            try run("DELETE FROM leftovers WHERE file = ?", [file])
        case .posting(let posting, let isOwn):
            // A damaged row stays as it is, so that it gets no valid checksum.
            guard case .intact(let pieces) = try pieceHashes(of: posting.value.file) else { return }
            let manifest = Manifest(posting: posting.value, pieces: pieces)
            try upsert(.holdings, [manifest.file.bytes.data, manifest.wireData, isOwn])
        case .pieces(let file, let pieces):
            // Does nothing if the file has been removed since its pieces were fetched.
            try run(
                """
                INSERT INTO progress (file, pieces, checksum)
                SELECT file, ?1, row_sum('progress', file, ?1, NULL) FROM holdings WHERE file = ?2
                ON CONFLICT DO UPDATE SET pieces = excluded.pieces,
                    checksum = row_sum('progress', file, excluded.pieces, sha256)
                """,
                [pieces.wireData, file.bytes.data])
        case .complete(let file, let sha256):
            try run(
                "UPDATE progress SET sha256 = ?1, checksum = row_sum('progress', file, pieces, ?1) WHERE file = ?2",
                [sha256.data, file.bytes.data])
        case .removed(let file):
            try run("DELETE FROM holdings WHERE file = ?", [file.bytes.data])
            // The caller removes the file's bytes once this record is durable. If the node is killed before that, the
            // next start removes them.
            try noteLeftover(file)
            try write(.holders(file, nil))
        case .withdrawal(let withdrawal):
            try upsert(.withdrawals, withdrawal.columns)
            try write(.holders(withdrawal.file, nil))
        case .withdrawalArchived(let withdrawal, let isOwn):
            try archive(withdrawal, isOwn: isOwn)
        case .holders(let file, let list?):
            try upsert(.holderLists, [file.bytes.data, list.value.wireData])
        case .holders(let file, nil):
            try run("DELETE FROM holder_lists WHERE file = ?", [file.bytes.data])
        case .withdrawalForgotten(let file, let publisher):
            try run(
                "DELETE FROM withdrawals WHERE file = ? AND publisher = ?", [file.bytes.data, publisher.bytes.data])
        case .withdrawalToSign(let withdrawal):
            try upsert(
                .owedWithdrawals, [withdrawal.file.bytes.data, withdrawal.publisher.bytes.data, withdrawal.wireData])
        case .withdrawalToSignRemoved(let file):
            try run("DELETE FROM owed_withdrawals WHERE file = ?", [file.bytes.data])
        case .denial(let denial, let reason):
            let (kind, id) = Self.columns(of: denial)
            let isLegal = reason == .legal
            try upsert(.denials, [kind, id.data, isLegal])
        case .denialLifted(let denial):
            let (kind, id) = Self.columns(of: denial)
            try run("DELETE FROM denials WHERE kind = ? AND id = ?", [kind, id.data])
        case .misbehaviour(let member, let counts?):
            let (id, last) = (member.bytes.data, counts.last.milliseconds)
            try upsert(.misbehaviour, [id, counts.wrongPieces, counts.falseDigests, counts.falseLengths, last])
        case .misbehaviour(let member, nil):
            try run("DELETE FROM misbehaviour WHERE member = ?", [member.bytes.data])
        }
    }

    private static func columns(of denial: DenyRule) -> (kind: Int64, id: Bytes32) {
        switch denial {
        case .file(let file): (1, file.bytes)
        case .publisher(let publisher): (2, publisher.bytes)
        }
    }

    fileprivate func write(_ entry: LedgerBackup.Entry) throws {
        try upsert(.ledger, StatementArguments([1] + entry.state.ledgerNumbers + [entry.number]))
        try set(entry.state.settledNumbers?.map(\.description).joined(separator: " "), for: .settledSpending)
        if let day = entry.state.dayNumbers {
            try upsert(.ledgerDay, StatementArguments([1] + day))
        } else {
            try run("DELETE FROM account_day")
        }
    }

    func ledger() throws -> LedgerBackup.Entry? {
        let name = "the allowance record"
        guard let ledger = try onlyRow(of: .ledger, name) else { return nil }
        let day = try onlyRow(of: .ledgerDay, name)
        // The first column is the ID.
        func numbers(_ row: Row) -> [Int64] { (1...LedgerState.columns.count).map { row[$0] } }
        guard var state = LedgerState(ledger: numbers(ledger), day: day.map(numbers)) else {
            throw UnrecoverableRecord(name: name)
        }
        state.settledNumbers = try setting(.settledSpending)?.split(separator: " ").compactMap { Int64($0) }
        return LedgerBackup.Entry(number: ledger["number"], state: state)
    }

    fileprivate func denials() throws -> [DenyRule: DenialReason] {
        var denials: [DenyRule: DenialReason] = [:]
        for row in try Row.fetchAll(self, sql: "SELECT kind, id, is_legal FROM denials") {
            let id = try row.bytes32(at: 1)
            let denial: DenyRule = row[0] as Int64 == 1 ? .file(FileID(id)) : .publisher(NodeID(id))
            denials[denial] = (row[2] as Bool) ? .legal : .unwanted
        }
        return denials
    }

    fileprivate func misbehaviour() throws -> [NodeID: MisbehaviourCounts] {
        var members: [NodeID: MisbehaviourCounts] = [:]
        let sql = "SELECT member, wrong_pieces, false_digests, false_lengths, last_at FROM misbehaviour"
        for row in try Row.fetchAll(self, sql: sql) {
            members[NodeID(try row.bytes32(at: 0))] = MisbehaviourCounts(
                wrongPieces: row[1], falseDigests: row[2], falseLengths: row[3], last: WallTime(milliseconds: row[4]))
        }
        return members
    }

    /// Skips manifests that cannot be decoded because another version of Potluck wrote them. The bytes of these files
    /// are moved to `PieceFolder.orphansPath`.
    fileprivate func holdings() throws -> AnyCursor<Holding> {
        let rows = try Row.fetchCursor(
            self,
            sql: "SELECT manifest, is_own, pieces, sha256 FROM holdings LEFT JOIN progress USING (file) ORDER BY file")
        return AnyCursor(
            rows.compactMap { row in
                guard let manifest: Manifest = try? row.value(at: 0) else { return nil }
                // If the list of pieces is missing or invalid, no piece counts as present until the file's bytes are
                // read again.
                let pieces = (try? row.value(at: 2) as Bitfield).flatMap {
                    $0.count == manifest.pieces.count ? $0 : nil
                }
                return Holding(
                    manifest: Verified(checked: manifest), pieces: pieces ?? Bitfield(count: manifest.pieces.count),
                    sha256: row.hasNull(atIndex: 3) ? nil : try row.bytes32(at: 3), isOwn: row[1])
            })
    }
}
