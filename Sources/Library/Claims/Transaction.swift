import Claims
import Primitives
import Storage

/// A change of names together with their claims. The claims of publications follow their records by themselves.
struct Transaction {
    var records: Records
    let database: Database
    let now: WallTime
    /// The files whose claims have changed.
    private(set) var changedFiles: Set<FileID> = []
    /// Further files that the reconciler has to look at, even after a crash.
    var markedFiles: Set<FileID> = []
    /// Nil unless the node is waiting for newer records.
    var heldWithdrawals: [HeldWithdrawal]?
    /// Nil unless somebody is to be told of mirrors' copies.
    var exposure: PathExposure?

    init(_ records: Records, in database: Database, at now: WallTime) {
        (self.records, self.database, self.now) = (records, database, now)
    }

    var files: Set<FileID> { changedFiles.union(markedFiles) }

    func liveClaims(on file: FileID) throws -> [Claim] { try database.claims(on: file).filter { $0.isLive(at: now) } }

    mutating func save(_ claim: Claim) throws {
        try exposure?.note(database.claim(on: claim.file, by: claim.owner, claim.kind, key: claim.key), becoming: claim)
        try database.write(claim)
        changedFiles.insert(claim.file)
    }

    /// Changes the list and the expiry of a claim, which a publication has in its record.
    mutating func limit(_ claim: Claim, to terms: Terms) throws {
        guard terms != claim.terms else { return }
        var limited = claim
        limited.terms = terms
        guard claim.kind == .publication else { return try save(limited) }
        records.publications[claim.key]?.list = terms.list
        if terms.expires != claim.terms.expires { records.publications[claim.key]?.endsAt = terms.expires }
    }

    /// Unlike `withdraw`, leaves no trace.
    mutating func remove(_ claim: Claim) throws {
        try removeClaim(on: claim.file, by: claim.owner, claim.kind, key: claim.key)
    }

    mutating func removeClaim(on file: FileID, by owner: Claim.Owner, _ kind: Claim.Kind, key: String) throws {
        // A source's claim also goes when its file is only to be read again.
        if kind != .source { try exposure?.note(database.claim(on: file, by: owner, kind, key: key), becoming: nil) }
        if try database.removeClaim(on: file, by: owner, kind, key: key) { changedFiles.insert(file) }
    }

    /// Removes the claim of a path that is gone. An owner's last one on a shared file stays as withdrawn, so that its
    /// link and its counts are the same if the file comes back.
    mutating func release(_ file: FileID, by owner: Claim.Owner, _ kind: Claim.Kind, key: String) throws {
        guard let claim = try database.claim(on: file, by: owner, kind, key: key) else { return }
        try remove(claim)
        try noteEnd(of: claim)
        if try database.isClaimed(file, butNotBy: owner, kind) { try withdraw(claim) }
    }

    mutating func withdraw(_ claim: Claim) throws {
        if claim.kind == .publication { records.withdraw(claim.key) }
        var ended = claim
        ended.isWithdrawn = true
        try save(ended)
        try noteEnd(of: claim)
    }

    /// A path keeps the counts of its earlier files. Those of a stream's segments are counted together.
    private func noteEnd(of claim: Claim) throws {
        guard let path = claim.fullPath, claim.kind == .path || claim.terms.expires == nil else { return }
        try database.note(ended: CountedPath(path, of: claim), at: now)
    }

    /// Called once, at the end.
    mutating func writeRecords() throws {
        records.letCompanionsFollow()
        records.letCompanionsExpire(
            of: Set(records.publications.changes.compactMap { ($0.new ?? $0.old)?.account }), at: now)
        try endPathsWithTheirPublications()
        records.releaseImagesWithTheirEpisodes()
        for (old, new) in records.publications.changes where old?.claim != new?.claim {
            if let old { try remove(old.claim) }
            if let new { try save(new.claim) }
        }
        let rows = try records.takeChanges()
        try database.write(website: rows)
        if !rows.isEmpty || !changedFiles.isEmpty { records.version += 1 }
    }
}
