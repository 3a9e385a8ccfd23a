import Allowance
import Catalogue
import Dispatch
import Operations
import Overlay
import Primitives
import Storage
import Transport
import Website

/// Signs and stores the files that are posted here, and withdraws them.
struct FilePublisher: PublishingOperations {
    /// Who keeps the bytes of a post.
    enum Keeper: Sendable {
        /// On its disk, or in its store.
        case node
        /// With the object, if the source is a bucket.
        case source(SourceObject?)
    }

    let inbox: Inbox
    let commands: DurableCommands
    let identity: Identity
    let statementVerifier: StatementVerifier
    let readers: ReadersFirst
    let folder: PieceFolder
    let fileStore: FileStore
    let buckets: BucketService
    let writeQueue: DurableWriteQueue
    let alerts: ActiveAlerts
    let leaving: LeavingGate
    let withdrawnNames: FileNameHistory
    let postedFileNames: FileNameHistory
    let privateLinks: PrivateLinks
    let budgets: FileBudgetService
    let replicas: @Sendable () -> Int
    private let order = PostingLocks()
    private let disk = DispatchQueue(label: "potluck.posting")

    private static let stopping = AdminError(.failed, "The node is stopping; post the file again when it runs.")

    func post(
        _ request: PostRequest, body: any AsyncSequence<[UInt8], any Error> & Sendable
    ) async throws -> Verified<Manifest> {
        try await post([request]) {
            let ingest = try folder.ingest(expecting: request.length)
            for try await chunk in body { try await ingest.write(chunk) }
            return [try await ingest.finish()]
        }[0]
    }

    func post(_ files: [(request: PostRequest, content: [UInt8])]) async throws -> [Verified<Manifest>] {
        try await readers.giveWay(afterPosting: files.count) {
            try await post(files.map(\.request)) {
                try await disk.perform { [folder] in try folder.ingest(files.map(\.content)) }
            }
        }
    }

    func post(_ requests: [PostRequest], keptBy keeper: Keeper = .node, ingest: () async throws -> [IngestedFile])
        async throws -> [Verified<
            Manifest
        >]
    {
        if let alert = alerts.diskAlert ?? (writeQueue.isRefused ? alerts.databaseAlert : nil) {
            throw AdminError(.failed, "The file was not posted: \(alert.sentence)")
        }
        try leaving.enter()
        defer { leaving.exit() }
        do {
            let files = try await ingest()
            return try await order.perform(for: Set(files.map(\.digests.fileID))) {
                try await post(files, requests, keeper)
            }
        } catch let error as StorageError {
            alerts.raise(error)
            throw AdminError(.failed, "The file was not posted: \(error)")
        }
    }

    func open(_ file: FileID) async throws -> BlockingReader { try await disk.perform { try buckets.open(file) } }

    func withdraw(_ file: FileID) async throws {
        let name = await inbox.ask { $0.catalogue.posting(here: file)?.name } ?? nil
        try await commands.perform(.withdraw(file), "withdrawn")
        if let name { await save(withdrawnNames.set(name, of: file), as: FileNameHistory.withdrawn) }
    }

    func withdraw(_ files: [FileID]) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for file in files { group.addTask { try await commands.perform(.withdraw(file), "withdrawn") } }
        }
    }

    /// Gives a source's file the usual number of copies.
    func askForCopies(of file: FileID) async throws {
        try await order.perform(for: [file]) {
            guard let stored = await fileStore.readingManifests({ fileStore.manifest(of: file) }),
                let catalogue = await inbox.ask({ $0.catalogue }), let earlier = catalogue.posting(here: file),
                earlier.replicas == 0, replicas() > 0, try await isOnlyForSources(file)
            else { return }
            let request = PostRequest(
                name: earlier.name, mediaType: earlier.mediaType, length: earlier.length, replicas: replicas(),
                expires: earlier.expires)
            let content = (length: earlier.length, pieces: stored.pieces, sha256: earlier.sha256)
            try await commands.perform(.post([manifest(of: content, as: file, request, after: earlier, catalogue)]))
        }
    }

    private func post(_ files: [IngestedFile], _ requests: [PostRequest], _ keeper: Keeper) async throws -> [Verified<
        Manifest
    >] {
        guard let (catalogue, period) = await inbox.ask({ ($0.catalogue, $0.ledger.state.period) }) else {
            throw Self.stopping
        }
        var (manifests, latest, new) = ([Verified<Manifest>](), [FileID: Posting](), [FileID]())
        for (file, var request) in zip(files, requests) {
            let content = file.digests.fileID
            try refuseBlocked(content, catalogue)
            let id = try await request.isPrivate ? privateLink(to: content, request, catalogue).file : content
            try refuseBlocked(id, catalogue)
            let earlier = latest[id] ?? catalogue.posting(here: id)
            if earlier == nil {
                try Self.refuseBeyondLimit(posted: catalogue.postedCount + new.count, catalogue.limits)
                new.append(id)
            }
            // A source has not chosen to do without copies.
            if request.replicas == nil, earlier?.replicas == 0, try await isOnlyForSources(id) {
                request.replicas = replicas()
            }
            await noteLink(request.name, to: id, after: earlier)
            let manifest = try manifest(
                of: (file.digests.length, file.digests.pieces, file.sha256), as: id, request, after: earlier, catalogue)
            // A file that is posted again keeps its budget, unless the request has one or replaces the posting.
            if request.budget != nil || request.isReplacing || earlier == nil {
                try await budgets.set(request.budget, for: id, in: period)
            }
            manifests.append(manifest)
            latest[id] = manifest.value.posting
        }
        let commit: @Sendable () async throws -> Void = { [manifests, new] in
            try await store(files, as: manifests, new: new)
        }
        switch keeper {
        case .node: try await buckets.store.post(zip(files, manifests).map { ($0, $1.value) }, commit: commit)
        case .source(nil): try await commit()
        case .source(let object?):
            let file = manifests[0].value.file
            // The operator may have just posted the same content, which must not come to depend on the source.
            guard !new.isEmpty || fileStore.isKeptBySource(file) else {
                throw AdminError(.conflict, "The same content is posted here.")
            }
            try await buckets.store.post(file, in: object, commit: commit)
        }
        for manifest in manifests { await noteEnd(of: manifest.value.posting) }
        return manifests
    }

    /// Returns once the files are in the catalogue and their records are on disk. No link must be given out earlier.
    /// - Parameter new: the files that were not posted before.
    private func store(_ files: [IngestedFile], as manifests: [Verified<Manifest>], new: [FileID]) async throws {
        let ids = manifests.map(\.value.file)
        try await writeQueue.perform { try $0.noteLeftovers(ids) }
        do {
            try await fileStore.store(zip(files, manifests).map { ($0, $1) })
        } catch {
            await release(ids)
            throw error
        }
        guard await inbox.perform(.post(manifests), within: DurableCommands.diskPatience) == nil else {
            await release(ids)
            return
        }
        // No member knows of a new posting that is not saved. Its file is deleted once the disk accepts writes again.
        for id in new { inbox.post(.file(.withdraw(id))) }
        await inbox.wait(atMost: .seconds(10)) { overlay in
            let catalogue = overlay.catalogue
            return !new.contains(where: catalogue.isPosted)
        }
        throw await release(ids) ? AdminError(.failed, "The file was not posted: \(commands.slowDisk)") : Self.stopping
    }

    private func isOnlyForSources(_ file: FileID) async throws -> Bool {
        try await writeQueue.perform { try $0.isPostedOnlyForSources(file) }
    }

    /// Returns false if the node is stopping.
    @discardableResult
    private func release(_ ids: [FileID]) async -> Bool {
        let entries = await inbox.ask { $0.catalogue.entries }
        for id in ids { fileStore.release(id, isHeld: entries?.isStored(id) ?? true) }
        return entries != nil
    }

    static func refuseBeyondLimit(posted: Int, _ limits: FileCatalogue.Limits) throws(AdminError) {
        guard posted >= limits.files else { return }
        throw AdminError(
            .noRoom,
            "The file was not posted: a node can offer at most \(limits.files) files; withdraw some with "
                + "`\(program) unpost`, or put small ones into an archive.")
    }

    /// Refuses a file that is denied for legal reasons: its link would not work.
    private func refuseBlocked(_ file: FileID, _ catalogue: FileCatalogue) throws {
        guard catalogue.reason(for: .file(file)) == .legal else { return }
        throw AdminError(
            .conflict,
            "The file was not posted: it is denied here for legal reasons; `\(program) deny --undo \(file)` allows it again."
        )
    }

    /// The link to a private file. If the same content is already posted privately, the existing link is reused, unless
    /// the request replaces that posting.
    private func privateLink(to content: FileID, _ request: PostRequest, _ catalogue: FileCatalogue) async throws
        -> PrivateLink
    {
        let known = privateLinks.all.values.filter { $0.content == content && catalogue.isPosted(here: $0.file) }
        if !request.isReplacing, let link = known.min(by: { $0.file < $1.file }) { return link }
        var generator = SystemRandomNumberGenerator()
        let link = PrivateLink(content: content, key: LinkKey(using: &generator))
        try await writeQueue.perform { try $0.write(link) }
        privateLinks.add(link)
        return link
    }

    /// - Parameter id: the ID by which the nodes will know the file.
    private func manifest(
        of file: (length: ByteCount, pieces: [Bytes32], sha256: Bytes32), as id: FileID, _ request: PostRequest,
        after earlier: Posting?,
        _ catalogue: FileCatalogue
    ) throws -> Verified<Manifest> {
        let now = SystemClock.wallTime
        let sequence = max(catalogue.nextSequence(for: id, at: now), earlier.map { $0.sequence &+ 1 } ?? 0)
        let before = request.isReplacing ? nil : earlier
        let request = before.map { request.keeping($0) } ?? request
        let audience = request.audience ?? .network
        let replicas = audience.limit(request.replicas ?? self.replicas(), beside: identity.nodeID)
        let draft = Posting(
            file: id, publisher: identity.nodeID, length: file.length, name: request.name,
            mediaType: request.mediaType, sha256: file.sha256, audience: audience,
            keyHash: privateLinks.all[id]?.key.sha256, replicas: UInt8(clamping: replicas),
            postedAt: before?.postedAt ?? now, expires: request.expires, sequence: sequence)
        guard let draft else {
            throw AdminError(
                .unusable, "This name or media type cannot be posted; give others with --name and --type.")
        }
        let posting = identity.sign(draft)
        statementVerifier.noteSigned(posting)
        return posting.part { Manifest(posting: $0, pieces: file.pieces) }
    }

    /// Records the earlier name of a file that is posted under a new name, so that links with the earlier name still
    /// work. Call this before giving out a link to the file.
    private func noteLink(_ name: String, to file: FileID, after posting: Posting?) async {
        guard let earlier = posting?.name ?? withdrawnNames.names(of: file).last, earlier != name else { return }
        await save(postedFileNames.add([earlier, name], of: file), as: FileNameHistory.posted)
    }

    /// Saves the time at which a posting expires, if an earlier posting of the same file was withdrawn. Without this
    /// time, the expired file would be listed as withdrawn after a restart.
    private func noteEnd(of posting: Posting) async {
        let file = posting.file
        guard let expires = posting.expires, await inbox.ask({ $0.catalogue.hasWithdrawn(file) }) == true else {
            return
        }
        await save(withdrawnNames.set(posting.name, of: file, until: expires), as: FileNameHistory.withdrawn)
    }

    /// Saves the names of files in the database. If this fails, the only loss is that files lack some names after a
    /// restart.
    private func save(_ names: String?, as key: String) async {
        guard let names else { return }
        try? await writeQueue.perform { try $0.set(names, for: key) }
    }
}
