import Catalogue
public import Operations
public import Primitives
import Storage
import Synchronization

extension Website: TreeAdministration {
    /// How long a file that was sent waits for its path.
    private static let stagingTime = Duration.seconds(86_400)
    /// About what the messages between nodes take for each posted file.
    private static let postingCost = ByteCount(2000)
    /// A tree that is this many times as large as its change is not counted again.
    private static let measuredFactor = 1000

    public func perform(_ change: TreeChange) async throws -> TreeView {
        if !change.files.isEmpty { try await addAccountIfMissing(change.folder.account) }
        return try await apply(change)
    }

    public func file(at name: StableName) async throws -> FileID {
        let stored = StableName(account: name.account, name: TreePath.composed([name.name]))
        guard let file = try await trees.files(at: stored).files.first else {
            throw AdminError(.unknown, "No file has the path “\(name.description.excerpt)”.")
        }
        return file.file
    }

    public func stage(_ upload: TreeUpload, for name: String) async throws -> [FileID] {
        let (account, requests) = (try store.current.account(named: name), upload.requests)
        guard var together = requests.first else { return [] }
        together.length = requests.reduce(.zero) { $0 + $1.length }
        try await node.current().check(together)
        trees.arriving.withLock { $0[name, default: .zero] += together.length }
        defer { trees.arriving.withLock { $0[name]? -= together.length } }
        try checkRoom(of: account, forRecords: requests.count, await node.recent())

        // The node sends about one copy to the members.
        let copies = together.replicas == 0 ? .zero : together.length
        var unused = copies + Self.postingCost * Int64(requests.count)
        guard allowances.take(unused, for: name, limit: account.limits.allowance) else {
            throw AdminError(
                .tooLarge,
                "Posting and copying this takes \(unused), and “\(name)” has less allowance left; ask for more.")
        }
        defer { allowances.giveBack(unused, to: name) }
        let postings = try await pathPostings.post {
            try await post(upload).map(\.value.posting)
        } record: { database, postings in
            try database.stage(
                postings.map { TreeFile(path: "", file: $0.file, length: $0.length) }, for: name,
                until: self.now() + Self.stagingTime)

        }
        allowances.prepay(copies, for: name)
        unused = .zero
        try await changeSummary(of: name) { [together] in
            $0.records += requests.count
            $0.stored += together.length
        }
        return postings.map(\.file)
    }

    private func post(_ upload: TreeUpload) async throws -> [Verified<Manifest>] {
        func keepingCopies(_ request: PostRequest) -> PostRequest {
            var kept = PostRequest(
                name: request.name, mediaType: request.mediaType, length: request.length, replicas: request.replicas)
            kept.keepsCopies = true
            return kept
        }
        switch upload {
        case .one(let request, let body):
            return [try await node.operations.publishing.post(keepingCopies(request), body: body)]
        case .many(let files):
            return try await node.operations.publishing.post(files.map { (keepingCopies($0.request), $0.content) })
        }
    }

    /// - Parameter mayNameAnyFile: otherwise the account has to have sent each file, so an ID alone gives it nothing.
    func apply(_ change: TreeChange, mayNameAnyFile: Bool = false) async throws -> TreeView {
        let view = try await postings.perform { try await self.write(change, mayNameAnyFile: mayNameAnyFile) }
        node.forgetSnapshot()
        return view
    }

    private func write(_ change: TreeChange, mayNameAnyFile: Bool) async throws -> TreeView {
        let (name, snapshot, now) = (change.folder.account, try await node.current(), now())
        let account = try store.current.account(named: name)
        let before = try await store.database.perform { try $0.treeFiles(of: name, in: change.folder.path) }
        let (same, unlisted) = (
            Set(before.filter { change.files[$0.path] == $0.file }.map(\.path)),
            before.filter { change.files[$0.path] == nil }
        )
        let wanted = change.files.filter { !same.contains($0.key) }
        let sent = try await store.database.perform { try $0.files(among: Array(wanted.values), sentBy: name) }
        var view = TreeView(link: "\(snapshot.siteURL)/\(TreePath.encoded("\(change.folder)"))/")
        let missing = change.files.filter {
            !snapshot.isWhole(here: $1) || wanted[$0] != nil && !mayNameAnyFile && !sent.contains($1)
        }
        view.missing = Set(missing.values).sorted()
        guard missing.isEmpty else { return view }

        let new = wanted.map { TreeFile(path: $0, file: $1, length: snapshot.posting(here: $1)?.length ?? .zero) }
        let replaced = before.filter { wanted[$0.path] != nil }
        (view.added, view.changed, view.unchanged) = (new.count - replaced.count, replaced.count, same.count)
        (view.deleted, view.others) = change.deletes ? (unlisted.count, 0) : (0, unlisted.count)
        guard (store.current.trees[name]?.paths ?? 0) + view.added - view.deleted <= TreeChange.fileLimit else {
            throw TreeChange.tooLarge
        }
        // A path takes the record of a file that was just sent.
        let more = new.count - sent.subtracting(before.map(\.file)).count
        if !new.isEmpty { try checkRoom(of: account, forRecords: more, snapshot) }
        if new.count + view.deleted > 0 {
            try await store.database.perform { database in
                try self.trees.change {
                    try database.changeTree(
                        of: name, adding: new, ending: replaced + (change.deletes ? unlisted : []),
                        keptUntil: now + change.keeps, at: now)
                }
            }
        }
        if account.limits.disk == nil,
            store.current.trees[name]?.records ?? 0 > Self.measuredFactor * (1 + new.count + view.deleted)
        {
            try await changeSummary(of: name) { [view] in
                ($0.paths, $0.records) = ($0.paths + view.added - view.deleted, $0.records + more)
            }
        } else {
            try await measureTree(of: name)
        }
        if change.deletes, change.keeps == .zero {
            let ended = try await store.database.perform { database in
                try self.trees.change { try database.endKeptFiles(of: name, in: change.folder.path, at: now) }
            }
            view.deleted += Set(ended).count { change.files[$0] == nil }
        }
        try await store.change { records in
            for publication in records.index.byAccount[name] ?? [] where change.files[publication.name] != nil {
                records.publications[publication.id]?.hasLostName = true
            }
        }
        return view
    }

    private func checkRoom(of account: Account, forRecords count: Int, _ snapshot: NodeSnapshot) throws(AdminError) {
        let (records, most) = (store.current, TreeSummary.recordLimit(for: account))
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

    /// Ends the files that have been kept long enough.
    func expireTreeFiles() async throws {
        guard store.read({ !$0.trees.all.isEmpty }) else { return }
        let expired = try await store.database.perform { database in
            let expired = try database.expireTreeFiles(at: self.now())
            try self.pathPostings.readPayers(of: expired.map(\.file), from: database)
            return expired
        }
        for account in Set(expired.map(\.account)) { try await measureTree(of: account) }
        if !expired.isEmpty { try await pathPostings.withdrawUnused(among: expired.map(\.file)) }
    }

    func removeTree(of account: String) async throws {
        try await store.database.perform { database in
            try self.trees.change { try database.removeTree(of: account) }
            try self.pathPostings.readPayers(of: nil, from: database)
        }
    }

    private func measureTree(of account: String) async throws {
        let size = try await store.database.perform { try $0.size(ofTreeOf: account) }
        try await changeSummary(of: account) { ($0.paths, $0.records, $0.stored) = size }
    }

    private func changeSummary(of account: String, _ change: @escaping @Sendable (inout TreeSummary) -> Void)
        async throws
    {
        try await store.change { records in
            var summary = records.trees[account] ?? TreeSummary(account: account)
            change(&summary)
            summary.changes += 1
            records.trees[account] = records.accounts[account] == nil ? nil : summary
        }
    }
}
