import Catalogue
import Claims
import Operations
import Primitives
import Storage

// A path has a claim on each file that is kept for it, in any version of its tree.
extension Transaction {
    mutating func stage(_ arrivals: [Arrival], for account: String, until end: WallTime) throws {
        _ = try records.account(named: account)
        let files = arrivals.map { TreeFile(path: "", file: $0.id, length: $0.file.digests.length) }
        try database.stage(files, for: account, until: end)
        // Of equal files, the first gives its name.
        for var claim in arrivals.reversed().map(\.claim) {
            claim.namesOwner = try database.claims(on: claim.file).linksMustName(claim.owner)
            try save(claim)
        }
        var summary = records.trees[account] ?? TreeSummary(account: account)
        summary.records += files.count
        summary.stored = files.reduce(summary.stored) { $0 + $1.length }
        records.trees.save(summary)
    }

    func paths(of account: String) -> PathCheck { PathCheck(of: account, records, in: database, at: now) }

    func liveClaim(on file: FileID, at path: String, of account: String) throws -> Claim? {
        try database.claim(on: file, by: .account(account), .path, key: path).flatMap { $0.isLive(at: now) ? $0 : nil }
    }

    /// Gives new paths their claims.
    /// - Parameters:
    ///   - sent: for each file, a claim that the account has already.
    ///   - earlier: by path, the publications that have the same name and content.
    mutating func claim(
        _ paths: [TreeFile], of account: String, like sent: [FileID: Claim], after earlier: [String: Claim]
    ) throws {
        for new in paths where try liveClaim(on: new.file, at: new.path, of: account) == nil {
            guard var claim = sent[new.file]?.at(path: new.path, of: account) else { continue }
            (claim.terms, claim.isUnreleased) = (Terms(copies: claim.terms.copies), false)
            // The path whose name the file came with goes on naming the posting.
            if claim.postedName != claim.name {
                (claim.postedName, claim.mediaType, claim.since) = (claim.name, MediaType.of(name: claim.name), now)
            }
            try save(earlier[new.path].map { claim.sentAgain(after: $0) } ?? claim)
        }
    }

    /// One name has one audience. So a publication that is hidden or withdrawn takes with it the path that has its name
    /// and one of its files, and the paths of the documents that accompany no other public episode. A withdrawal also ends
    /// the tree's files from which it has taken the name.
    /// - Returns: the claims that have ended.
    @discardableResult
    mutating func endPathsWithTheirPublications() throws -> [Claim] {
        var hidden: [String: [Publication]] = [:]
        for case (let old?, let new?) in records.publications.changes
        where old.isListed && !old.isWithdrawn && (!new.isListed || new.isWithdrawn)
            && records.trees[old.account] != nil
        {
            hidden[old.account, default: []].append(old)
        }
        guard !hidden.isEmpty else { return [] }
        let all = Dictionary(grouping: records.publications.all, by: \.account)
        let ended = try hidden.flatMap { try paths(endingWith: $1, among: all[$0] ?? []) }
        for claim in ended { try withdraw(claim) }
        return ended
    }

    /// - Parameter own: all publications of the account that has the `hidden` ones.
    private mutating func paths(endingWith hidden: [Publication], among own: [Publication]) throws -> [Claim] {
        let others = own.filter { $0.isListed && !$0.hasEnded(at: now) }
        let names = Dictionary(grouping: others, by: \.file).mapValues { Set($0.map { $0.firstName ?? $0.name }) }
        let (replaced, companions) = (Dictionary(grouping: own, by: \.replacedIn), Companions(among: others))
        let offered = Set(names.values.joined())
        var ended: [Claim] = []
        for old in hidden {
            let name = old.firstName ?? old.name
            var files = Set(([old] + replaced[old.id, default: []]).map(\.file))
            if old.hasLostName != true, records.publications[old.id]?.isWithdrawn == true, !offered.contains(name) {
                files.formUnion(try database.treeFiles(of: old.account, at: name).map(\.file))
            }
            for file in files.sorted() where names[file]?.contains(name) != true {
                guard let claim = try liveClaim(on: file, at: name, of: old.account) else { continue }
                records.publications[old.id]?.hasLostName = nil
                ended.append(claim)
            }
            let start = (old.originalName ?? old.name).withoutExtension
            for path in old.isEpisode ? try database.treeFiles(of: old.account, withEndingsAfter: start) : [] {
                let document = Publication(at: StableName(account: old.account, name: path.path), path.file, since: now)
                guard Companions(among: [old]).episode(of: document) != nil, companions.episode(of: document) == nil,
                    let claim = try liveClaim(on: path.file, at: path.path, of: old.account)
                else { continue }
                ended.append(claim)
            }
        }
        return ended
    }

    /// The claims on the files that this one has replaced at its path; none unless it is the latest there.
    func claims(replacedBy claim: Claim) throws -> [Claim] {
        guard claim.kind == .path, !claim.key.isEmpty, let account = claim.owner.account,
            case let files = try database.treeFiles(of: account, at: claim.key).map(\.file), files.first == claim.file
        else { return [] }
        return try Set(files).subtracting([claim.file]).sorted().compactMap {
            try liveClaim(on: $0, at: claim.key, of: account)
        }
    }

    /// Ends the wait of files that have their paths now. Returns how many have waited.
    mutating func endStaging(of files: Set<FileID>, by account: String) throws -> Int {
        let staged = try database.takeStaged(among: files, of: account)
        for file in staged { try removeClaim(on: file, by: .account(account), .path, key: "") }
        return staged.count
    }

    mutating func expireTreeFiles(at time: WallTime, in place: (account: String, folder: String)? = nil) throws {
        let expired = try database.expireTreeFiles(at: time, in: place)
        for (entry, isStillThere) in expired where !isStillThere {
            try release(entry.file, by: .account(entry.account), .path, key: entry.path)
        }
        for account in Set(expired.map(\.0.account)) { try measureTree(of: account) }
    }

    mutating func measureTree(of account: String) throws {
        guard var summary = records.trees[account] else { return }
        (summary.paths, summary.records, summary.stored) = try database.size(ofTreeOf: account)
        records.trees.save(summary)
    }
}

extension Claim {
    /// Decoded and composed, with the account or the source; nil unless it is a path's.
    var fullPath: String? {
        guard let name = owner.name, [.path, .source].contains(kind), !key.isEmpty else { return nil }
        return kind == .path ? "\(name)/\(key)" : TreePath.composed([name] + SourcePaths.segments(of: "\(name)/\(key)"))
    }

    /// The same claim for a path.
    func at(path: String, of account: String) -> Claim {
        var claim = self
        (claim.owner, claim.kind, claim.key) = (.account(account), .path, path)
        claim.name = TreePath.segments(of: path).last ?? name
        return claim
    }
}

extension Publication {
    /// What the file at a path would be if it had been sent alone.
    init(at path: StableName, _ file: FileID, since time: WallTime) {
        self.init(
            id: "", account: path.account, file: file, name: path.name, mediaType: MediaType.of(name: path.name),
            length: .zero, postedAt: time)
    }
}
