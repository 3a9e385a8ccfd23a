import Claims
public import Edge
public import Operations
public import Primitives
public import Routing
import Storage

/// Whether a reader may be given a file by some link or path now, and who pays.
public struct Permit: Sendable {
    public fileprivate(set) var access = LinkAccess()
    /// The account whose allowance pays; nil for the node's.
    public fileprivate(set) var payer: String?
    /// The parameter `by` under which the download is counted.
    public fileprivate(set) var ownerInLinks: String?
    /// The name that its owner has given the file; nil for that of the posting.
    public fileprivate(set) var name: String?
    fileprivate var publication: String?
    fileprivate var isUnreleased = false

    /// The ID of the publication whose title and image belong to the link. Whoever has the same bytes from elsewhere can
    /// work out the link, so those of a draft are for its owner alone.
    /// - Parameter reader: the account that has signed in.
    public func publication(for reader: String?) -> String? {
        isUnreleased && (reader == nil || reader != payer) ? nil : publication
    }
}

// The way out. Nothing here waits, except for finding a path.
extension Library {
    /// - Parameters:
    ///   - name: the file's name in the link; empty for its page.
    ///   - account: the link's parameter `by`.
    ///   - isClaimedByMember: whether a member has posted the file too. The plain link is then also the member's.
    public func permit(
        for file: FileID, of publisher: NodeID, linkedAs name: [UInt8], by account: String?, isClaimedByMember: Bool
    ) -> Permit {
        let permit = permit(for: file, isOwn: publisher == own) { claims, now in
            claims.count == 1 && !claims[0].namesOwner
                ? claims[0] : claims.claim(linkedAs: String(decoding: name, as: UTF8.self), by: account, at: now)
        }
        // The member's readers must neither see a draft nor cost its owner anything.
        let isMembers = permit.isUnreleased && isClaimedByMember && account == nil && permit.access.refusal == nil
        return isMembers ? Permit() : permit
    }

    /// The same for the file's bytes. A plain link that has ended here may be a member's too.
    public func permit(for file: RoutingFile, linkedAs name: [UInt8], by account: String?) -> Permit {
        let permit = permit(
            for: file.id, of: file.publisher, linkedAs: name, by: account, isClaimedByMember: file.isClaimedByMember)
        guard let refusal = permit.access.refusal, refusal != .blocked, account == nil, file.isClaimedByMember else {
            return permit
        }
        return Permit()
    }

    /// For a path of an account's tree. Unlike a link, it never leads to what only other nodes have posted.
    public func permit(for file: FileID, at name: StableName) -> Permit {
        var permit = permit(for: file, isOwn: true) { claims, now in
            // Readers see a new path a moment before its claim.
            claims.first { $0.kind == .path && $0.key == name.name && $0.owner.account == name.account }
                ?? claims.first { $0.owner.account == name.account && $0.isLive(at: now) }
        }
        if permit.payer != name.account { permit.access.refusal = permit.access.refusal ?? .withdrawn }
        return permit
    }

    private func permit(for file: FileID, isOwn: Bool, choosing choose: ([Claim], WallTime) -> Claim?) -> Permit {
        let isDenied = isDenied(file)
        var permit = Permit(access: LinkAccess(refusal: isDenied ? .blocked : nil))
        guard isOwn else { return permit }
        let (claims, account) = store.readIndex { ($0.detailed.isEmpty ? nil : $0.detailed[file], $0.accounts[file]) }
        permit.payer = account
        guard let claims else { return permit }
        let now = now()
        guard let claim = choose(claims, now) else {
            return Permit(access: LinkAccess(refusal: isDenied ? .blocked : .withdrawn))
        }
        permit.access.refusal = claim.refusal(at: now, isDenied: isDenied).map(GoneReason.init)
        permit.access.expires = claim.terms.expires
        if claims.contains(where: { $0.terms.budget != nil }), claims.soleOwner(at: now) == nil {
            permit.access.budgetID = file.id(for: claims.budgetOwner(of: claim, at: now))
        }
        (permit.payer, permit.ownerInLinks) = (claim.owner.account, claim.ownerInLinks)
        (permit.publication, permit.isUnreleased) = (claim.kind == .publication ? claim.key : nil, claim.isUnreleased)
        // The readers of another claim can work out the link to a draft of the same bytes.
        if claim.isUnreleased, claims.contains(where: { !$0.isUnreleased && $0.isLive(at: now) }) { return permit }
        permit.name = claim.name
        return permit
    }

    /// The episode to which the page of its replaced file leads, unless that is also the page of a link.
    public func successor(of file: FileID, account: String?) -> Publication? {
        let now = now()
        guard let next = read({ $0.successor(of: file, account: account, at: now) }), refusal(of: next) == nil else {
            return nil
        }
        let claims = store.readIndex { $0.detailed[file] } ?? []
        return claims.contains { $0.kind == .link && $0.ownerInLinks == account && $0.isLive(at: now) } ? nil : next
    }

    /// Why a publication's stable name must not lead to its file now.
    public func refusal(of publication: Publication) -> GoneReason? {
        publication.claim.refusal(at: now(), isDenied: isDenied(publication.file)).map(GoneReason.init)
    }

    /// The file at a path below an account. Of a publication and a tree's file with the same name, the later has it.
    /// Nil if there is none, or if the answer is a redirect to a publication's link.
    func file(inTreeAt request: PathRequest) async throws -> PathFile? {
        let account = request.segments[0]
        let name = StableName(account: account, name: TreePath.composed(request.segments.dropFirst()))
        if let publication = read({ $0.index.byName[name] }) {
            guard PathFile.isBound(name.name), refusal(of: publication) == nil else { return nil }
            var file = PathFile(
                .posted(publication.file), modified: publication.postedAt.milliseconds / 1000, account: account)
            (file.mayLeavePath, file.ownerInLinks) = (read { $0.trees[account] == nil }, publication.accountInLinks)
            return file
        }
        guard let found = try await trees.file(for: request, at: now()) else { return nil }
        let permit = permit(for: found.file, at: name)
        if let reason = permit.access.refusal { throw HTTPError(reason) }
        var file = PathFile(.posted(found.file), modified: found.modified, account: account)
        (file.ownerInLinks, file.tag, file.mark) = (permit.ownerInLinks, found.file, TreePath.mark(of: "\(name)"))
        if found.length <= PathFile.smallLimit {
            file.note = { [self] in
                guard case .refused = $0 else { return }
                reconciler.fleeting.noteRefusedReader(at: now())
                // If this fails, `maintain` tries again.
                if reconciler.fleeting.hasten(found.file) { Task { try? await hastenCopies(of: found.file) } }
            }
        }
        return file
    }

    /// Pays for bytes that a member fetches; see `DownloadObserver.beginCopy`. Copies go on a little longer than
    /// downloads, since they let other nodes serve the readers.
    public func payForCopy(of file: FileID, size: ByteCount) -> (@Sendable (Int64) -> Void)? {
        guard !isDenied(file) else { return nil }
        let (claims, account) = store.readIndex { ($0.detailed[file], $0.accounts[file]) }
        let payers = claims?.payersOfCopies(at: now()).map(\.account) ?? [account]
        for payer in payers.isEmpty ? [nil] : payers {
            guard let payer else { return { _ in } }
            let limit = read { $0.accounts[payer]?.limits.allowance?.percent(98) }
            if let end = allowances.takeCopy(size, for: payer, limit: limit) { return end }
        }
        return nil
    }

    // MARK: Counting

    /// The parameter `by` for the paths that an account or a source has to a file.
    public func ownerInLinks(to file: FileID, of name: String) -> String? {
        store.readIndex { $0.detailed[file] }?.first {
            $0.owner.name == name && ($0.kind == .path || $0.kind == .source)
        }?.ownerInLinks
    }

    /// For the files whose plain links are withdrawn, a value of `by` that works.
    public var ownersOfRemainingLinks: [FileID: String] { store.readIndex { $0.remainingOwners } }

    /// For the paths that may have downloads, the IDs under which these are counted, also for their earlier files. What has come by
    /// a file's link counts for its publication, or else for its first path.
    /// - Parameter owner: nil for all accounts and sources.
    public func statisticsIDs(ofPathsOf owner: String?) async throws -> [String: Set<FileID>] {
        let (claims, ended) = try await database.perform {
            try ($0.countedClaims(ofPathsOf: owner), $0.endedPaths(of: owner))
        }
        let all = claims.compactMap { claim in claim.fullPath.map { CountedPath($0, of: claim) } } + ended
        var (ids, taken) = ([String: Set<FileID>](), read { Set($0.index.statisticsIDs) })
        for each in all.sorted(by: { ($0.since, $0.path) < ($1.since, $1.path) }) {
            let plain = each.file.statisticsID(for: each.namesOwner ? TreePath.segments(of: each.path).first : nil)
            ids[each.path, default: []].insert(each.file.statisticsID(atPathMarked: TreePath.mark(of: each.path)))
            if taken.insert(plain).inserted { ids[each.path]?.insert(plain) }
        }
        return ids
    }

    /// The file whose downloads or budget are counted under this ID.
    public func file(countedAs id: FileID) -> FileID { store.readIndex { $0.filesOfOwnerIDs[id] } ?? id }
}

extension GoneReason {
    fileprivate init(_ refusal: Claim.Refusal) {
        switch refusal {
        case .withdrawn: self = .withdrawn
        case .expired: self = .expired
        case .denied: self = .blocked
        }
    }
}
