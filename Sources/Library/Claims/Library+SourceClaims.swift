import Claims
import Operations
public import Primitives
import Storage
import Synchronization

/// What a source remembers of one of its files.
struct SourceRow: Sendable {
    /// The percent-encoded path, with the source's name.
    let key: String
    let file: FileID
    let terms: Terms
    let details: String
}

// The claims of sources. Their keys are those of `SourceRow`.
extension Library {
    /// Posts a source's file, in place of its path's earlier one.
    /// - Parameter storesBytes: false if the node has the same content already.
    func post(_ file: IngestedFile, as row: SourceRow, mediaType: String, storesBytes: Bool) async throws {
        let claim = Claim(on: row.file, atSource: row.key, mediaType: mediaType, terms: row.terms, since: now())
        let others = try await reconciler.admit(
            [Arrival(file: file, link: nil, claim: claim)], storesBytes: storesBytes
        ) {
            change in
            try change.write(row, atSource: row.key)
            let claims = try change.database.claims(on: row.file)
            if var known = claims.first(where: { $0.owner == claim.owner && $0.key == claim.key && !$0.isWithdrawn }) {
                known.terms.expires = claim.terms.expires
                if claim.terms.copies == nil { known.terms.copies = nil }
                return claims.contains(known) ? () : try change.save(known)
            }
            var claim = claim
            claim.namesOwner = claims.linksMustName(claim.owner)
            try change.save(claim)
        }
        try await reconciler.reconcile(others)
    }

    /// Saves the details of files that are still at their paths, and ends the claims on those that are not.
    func update(sourceFiles rows: [SourceRow], ending ended: [(key: String, file: FileID)]) async throws {
        try await transact { change in
            for (key, file) in ended where try change.database.sourceFile(named: key) == file {
                try change.write(nil, atSource: key)
            }
            for row in rows where try change.database.sourceFile(named: row.key) ?? row.file == row.file {
                try change.write(row, atSource: row.key)
            }
        }
    }

    /// Whether only others keep the file posted: the operator has ended this claim, or had denied the file when it was read.
    func lacksClaim(on file: FileID, atSource key: String) -> Bool {
        guard let claims = store.readIndex({ $0.detailed[file] }) else { return false }
        let (owner, path) = Claim.ownerAndPath(inSourceKey: key)
        return !claims.contains { !$0.isWithdrawn && $0.owner == owner && $0.key == path }
    }

    /// Gives a source's file the usual number of copies.
    func askForCopies(of file: FileID, atSource key: String) async throws {
        try await transact { change in
            let (owner, path) = Claim.ownerAndPath(inSourceKey: key)
            guard var claim = try change.database.claim(on: file, by: owner, .source, key: path) else { return }
            claim.terms.copies = nil
            try change.save(claim)
        }
    }

    /// Call this when a file in a source's folder or bucket no longer has the posted bytes.
    public func noteChangedAtSource(_ file: FileID) {
        guard changedAtSources.withLock({ $0.insert(file).inserted }) else { return }
        Task { await endChangedSourceFiles() }
    }

    func endChangedSourceFiles() async {
        await background.attempt("withdraw files that have changed at their sources") {
            let files = changedAtSources.withLock { $0 }
            guard !files.isEmpty else { return }
            let host = try node.host
            try await transact { change in
                // All claims depend on these bytes, unless the file has been posted anew meanwhile.
                for claim in try files.filter(host.isKeptBySource).flatMap(change.liveClaims) {
                    try change.withdraw(claim)
                }
                change.markedFiles = files
            }
            changedAtSources.withLock { $0.subtract(files) }
        }
    }
}

extension Transaction {
    fileprivate mutating func write(_ row: SourceRow?, atSource key: String) throws {
        if let old = try database.sourceFile(named: key), old != row?.file {
            let (owner, path) = Claim.ownerAndPath(inSourceKey: key)
            try release(old, by: owner, .source, key: path)
        }
        try database.write(sourceFiles: [key: row.map { ($0.file, $0.details) }])
    }
}

extension Claim {
    init(on file: FileID, atSource key: String, mediaType: String, terms: Terms = Terms(copies: 0), since: WallTime) {
        let (owner, path) = Self.ownerAndPath(inSourceKey: key)
        let name =
            TreePath.segments(of: String(path.prefix { $0 != "?" })).last.flatMap { PercentEncoding.decode($0) } ?? path
        self.init(
            on: file, by: owner, .source, key: path, name: name, mediaType: mediaType, terms: terms,
            since: since)
    }

    fileprivate static func ownerAndPath(inSourceKey key: String) -> (Owner, String) {
        (.source(String(key.prefix { $0 != "/" })), String(key.drop { $0 != "/" }.dropFirst()))
    }
}
