import Catalogue
import Claims
import Edge
public import Operations
public import Primitives
import Routing
import Storage
import Synchronization

extension Library {
    /// How long a file that was sent waits for its path.
    private static let stagingTime = Duration.seconds(86_400)
    /// About what the messages between nodes take for each posted file.
    private static let postingCost = ByteCount(2000)
    /// A tree that is this many times as large as its change is not counted again.
    private static let measuredFactor = 1000

    public func file(at name: StableName) async throws -> FileID {
        let stored = StableName(account: name.account, name: TreePath.composed([name.name]))
        let file = try await trees.files(at: stored).files.first?.file
        if file.map({ permit(for: $0, at: stored).access.refusal != nil }) ?? true,
            let held = records.holdingBack(name, at: now())
        {
            return held.file
        }
        if let file { return file }
        guard let file = try? await sources.paths(of: name.account).postedFile(at: stored.name) else {
            throw AdminError(.unknown, "No file has the path “\(name.description.excerpt)”.")
        }
        return file
    }

    /// Posts files for a later change. No path leads to them yet.
    public func stage(_ upload: TreeUpload, for name: String) async throws -> [FileID] {
        let (account, requests) = (try store.current.account(named: name), upload.requests)
        guard var together = requests.first else { return [] }
        together.length = requests.reduce(.zero) { $0 + $1.length }
        try await node.current().check(together, lengths: requests.map(\.length))
        trees.arriving.withLock { $0[name, default: .zero] += together.length }
        defer { trees.arriving.withLock { $0[name]? -= together.length } }
        try checkRoom(of: account, forRecords: requests.count, records, await node.recent())

        // The node sends about one copy to the members.
        let copies = together.replicas == 0 ? .zero : together.length
        var unused = copies + Self.postingCost * Int64(requests.count)
        guard allowances.take(unused, for: name, limit: account.limits.allowance) else {
            throw AdminError(
                .tooLarge,
                "Posting and copying this takes \(unused), and “\(name)” has less allowance left; ask for more.")
        }
        defer { allowances.giveBack(unused, to: name) }
        let ids = try await receive(upload) { files in
            let unpublished = (records.index.byAccount[name] ?? []).filter { !$0.isWithdrawn && $0.audience.isHidden }
            let hidden = Set(unpublished.map { privateLinks[$0.file]?.content ?? $0.file })
            let stems = Set(unpublished.map { $0.name.prefix { $0 != "." } })
            let arrivals = zip(files, requests).map { file, request in
                var claim = Claim(
                    on: file.digests.fileID, by: .account(name), .path, key: "", name: request.name,
                    mediaType: request.mediaType, terms: Terms(copies: request.replicas), since: now())
                // Its path may be refused, so members learn nothing yet of a file that the account may hold back.
                claim.isUnreleased = hidden.contains(claim.file) || stems.contains(request.name.prefix { $0 != "." })
                let isFleeting = reconciler.fleeting.expects(
                    file.digests.length, for: StableName(account: name, name: request.name), claim.terms, at: now())
                return Arrival(file: file, link: nil, claim: claim, isFleeting: isFleeting)
            }
            try await admit(arrivals) { try $0.stage(arrivals, for: name, until: $0.now + Self.stagingTime) }
            return arrivals.map(\.id)
        }
        allowances.prepay(copies, for: name)
        unused = .zero
        return ids
    }

    /// The account has to have sent each file, so an ID alone gives it nothing.
    public func apply(_ tree: TreeChange) async throws -> TreeView {
        let snapshot = try await node.current()
        let lost = Set(tree.files.values.filter { !snapshot.isWhole(here: $0) })
        let body: @Sendable (inout Transaction) throws -> TreeView = {
            try self.write(tree, lost: lost, snapshot, in: &$0)
        }
        let onlyWithdraws = tree.files.isEmpty && (!tree.deletes || tree.keeps == .zero)
        return try await onlyWithdraws ? withdrawing(changingPaths: true, body) : transact(changingPaths: true, body)
    }

    /// Lets a path take the place of a link.
    func place(
        _ link: Claim, at name: StableName, replacingTerms: Bool, _ snapshot: NodeSnapshot, in change: inout Transaction
    ) throws {
        guard snapshot.isWhole(here: link.file) else {
            throw AdminError(.conflict, "This file is not complete here; post it again.")
        }
        let tree = try TreeChange(name, leadingTo: link.file)
        var claim = link.at(path: tree.folder.path, of: name.account)
        if let same = try change.liveClaim(on: link.file, at: claim.key, of: name.account) {
            claim = claim.sentAgain(after: same, replacingTerms: replacingTerms)
        }
        try change.save(claim)
        // A path leaves no trace when it ends, but its link was given out and must not pass to somebody else.
        if link.kind == .link, !reconciler.fleeting.contains(link.file) { try change.withdraw(link) }
        _ = try write(tree, lost: [], snapshot, in: &change)
    }

    /// - Parameter lost: the files that are not complete here.
    private func write(_ tree: TreeChange, lost: Set<FileID>, _ snapshot: NodeSnapshot, in change: inout Transaction)
        throws -> TreeView
    {
        let (name, now, database) = (tree.folder.account, change.now, change.database)
        let account = tree.isDry ? nil : try change.records.account(named: name)
        let before = try database.treeFiles(of: name, in: tree.folder.path)
        let same = Set(
            before.filter {
                tree.files[$0.path] == $0.file
                    && permit(for: $0.file, at: StableName(account: name, name: $0.path)).access.refusal ?? .blocked
                        == .blocked
            }.map(\.path))
        let wanted = tree.files.filter { !same.contains($0.key) }
        let (replaced, unlisted) = (
            before.filter { wanted[$0.path] != nil }, before.filter { tree.lacks($0.path) }
        )
        try change.paths(of: name).check(
            adding: Set(wanted.keys), keeping: before.filter { !tree.deletes || !tree.lacks($0.path) },
            ending: tree.deletes ? Set(unlisted.map(\.path)) : [])
        let published = try publications(repeatedBy: wanted, of: name, change.records, at: now)
        var view = TreeView(link: "\(snapshot.siteURL(of: name))/\(TreePath.encoded("\(tree.folder)"))/")
        view.remark = snapshot.remark(onName: name)
        view.isHeld = change.heldWithdrawals == nil ? nil : true
        var sent: [FileID: Claim] = [:]
        for file in Set(wanted.values).subtracting(lost) {
            sent[file] = try change.liveClaims(on: file).first { $0.kind == .path && $0.owner.account == name }
        }
        view.missing = lost.union(wanted.values.filter { sent[$0] == nil }).sorted()
        guard view.missing.isEmpty || tree.isDry else { return view }

        func named(_ paths: some Sequence<String>) -> [String] { paths.map { "\(name)/\($0)" }.sorted() }
        (view.added, view.changed, view.unchanged) = (wanted.count - replaced.count, replaced.count, same.count)
        (view.deleted, view.others) = tree.deletes ? (unlisted.count, 0) : (0, unlisted.count)
        view.addedPaths = named(Set(wanted.keys).subtracting(replaced.map(\.path)))
        (view.changedPaths, view.deletedPaths) = (
            named(replaced.map(\.path)), named(tree.deletes ? unlisted.map(\.path) : [])
        )
        guard let account else { return view }

        let new = wanted.map {
            TreeFile(
                path: $0, file: $1, length: snapshot.posting(here: $1)?.length ?? .zero, modified: tree.dates[$0] ?? 0)
        }
        try database.set(spellings: tree.spellings, of: name)
        var summary = change.records.trees[name] ?? TreeSummary(account: name)
        summary.paths += view.added - view.deleted
        guard summary.paths <= TreeChange.fileLimit else { throw TreeChange.tooLarge }
        // A path takes the record of a file that was just sent.
        let more = try new.count - change.endStaging(of: Set(tree.files.values), by: name)
        if !new.isEmpty { try checkRoom(of: account, forRecords: more, change.records, snapshot) }
        summary.records += more
        summary.note(ended: (replaced + (tree.deletes ? unlisted : [])).map(\.length))
        change.records.trees.save(summary)
        let isTakedown = tree.deletes && tree.keeps == .zero
        let ended = isTakedown ? try unlisted + database.endKeptFiles(of: name, in: tree.folder.path, at: now) : []
        if new.count + view.deleted > 0 {
            try database.changeTree(
                of: name, adding: new, ending: replaced + (tree.deletes ? unlisted : []),
                keptUntil: tree.keeps == .zero ? now : max(now, checkedTimes().latest) + tree.keeps,
                at: now)
            try change.claim(new, of: name, like: sent, after: published)
            change.records.trees[name]?.changes += 1
            reconciler.fleeting.note(new, replacing: replaced, of: name, at: now)
            // A replaced file that has stayed here may be back.
            change.markedFiles.formUnion(new.map(\.file))
            // Their claims stay for as long as their files are kept.
            if tree.deletes { CopiesAtMirrors.current?.note(ended: unlisted.map { "\(name)/\($0.path)" }) }
        }
        if account.limits.disk != nil || summary.records <= Self.measuredFactor * (1 + new.count + view.deleted) {
            try change.measureTree(of: name)
        }
        if isTakedown {
            for old in change.heldWithdrawals == nil ? [] : unlisted {
                guard let claim = try change.liveClaim(on: old.file, at: old.path, of: name) else { continue }
                change.heldWithdrawals?.append(HeldWithdrawal(of: claim, at: now))
            }
            let paths = Set(ended.map(\.path).filter(tree.lacks))
            (view.deleted, view.deletedPaths) = (paths.count, named(paths))
        }
        if tree.keeps == .zero { try change.expireTreeFiles(at: now, in: (name, tree.folder.path)) }
        let staying = try Set(tree.files.isEmpty ? ended.map(\.file) : []).sorted().flatMap(change.liveClaims)
        view.staying = staying.isEmpty ? nil : staying.map { ClaimView($0, change.records, snapshot) }
        for publication in change.records.index.byAccount[name] ?? [] where tree.files[publication.name] != nil {
            change.records.publications[publication.id]?.hasLostName = true
        }
        return view
    }

    /// By path, the claims of the publications with the same name and content. A path is public, so it is refused where a
    /// single file would be held back.
    private func publications(
        repeatedBy files: [String: FileID], of account: String, _ records: Records, at now: WallTime
    )
        throws -> [String: Claim]
    {
        let own = records.index.byAccount[account] ?? []
        let names = Set(own.flatMap { [$0.firstName ?? $0.name, $0.name] })
        let companions = Companions(among: own.filter { !$0.hasEnded(at: now) })
        var claims: [String: Claim] = [:]
        for path in own.isEmpty ? [] : files.keys.sorted() {
            guard let file = files[path], case let name = StableName(account: account, name: path), !name.isPath
            else { continue }
            var earlier: Publication?
            if names.contains(path) {
                earlier = try records.publication(of: contents.files(withContentOf: file), named: name, at: now)
            }
            let deciding =
                earlier ?? (names.contains(path) ? records.holdingBack(name, at: now) : nil)
                ?? companions.episode(of: Publication(at: name, file, since: now))
            if let deciding, deciding.audience.isHidden {
                throw AdminError(
                    .conflict,
                    "“\(account)/\(deciding.name.excerpt)” is not public, and this folder would show “\(path.excerpt)” "
                        + "to all; publish it on its page, or take “\(path.excerpt)” out of the folder.")
            }
            claims[path] = earlier?.claim
        }
        return claims
    }

    private func checkRoom(of account: Account, forRecords count: Int, _ records: Records, _ snapshot: NodeSnapshot)
        throws(AdminError)
    {
        let most = TreeSummary.recordLimit(for: account)
        let advice = "delete some, or wait until the replaced ones have ended"
        guard (records.trees[account.name]?.records ?? 0) + count <= most else {
            throw AdminError(.tooLarge, "The folders of “\(account.name)” can have \(most) files; \(advice).")
        }
        guard let limit = account.limits.disk,
            case let needed = records.stored(by: account.name, snapshot)
                + trees.arriving.withLock({ $0[account.name] ?? .zero }),
            needed > limit
        else { return }
        throw AdminError(
            .tooLarge, "The files of “\(account.name)” would take \(needed), and its limit is \(limit); \(advice).")
    }

    /// Ends the files that are kept no longer than this.
    func expireTreeFiles(at time: WallTime) async throws {
        guard read({ !$0.trees.all.isEmpty }) else { return }
        try await transact { try $0.expireTreeFiles(at: time) }
    }
}
