import Allowance
import Catalogue
import Operations
import Overlay
import Primitives
import Storage
import Transport

/// Signs and stores the files that are posted here, and withdraws them.
struct FilePublisher: PublishingOperations {
    let inbox: Inbox
    let commands: DurableCommands
    let identity: Identity
    let statementVerifier: StatementVerifier
    let folder: PieceFolder
    let fileStore: FileStore
    let writeQueue: DurableWriteQueue
    let alerts: ActiveAlerts
    let leaving: LeavingGate
    let withdrawnNames: FileNameHistory
    let postedFileNames: FileNameHistory
    let privateLinks: PrivateLinks
    let budgets: FileBudgetService
    let replicas: @Sendable () -> Int
    private let order = PostingLocks()

    private static let stopping = AdminError(.failed, "The node is stopping; post the file again when it runs.")

    func post(
        _ request: PostRequest, body: any AsyncSequence<[UInt8], any Error> & Sendable
    ) async throws -> Verified<Manifest> {
        if let alert = alerts.diskAlert ?? (writeQueue.isRefused ? alerts.databaseAlert : nil) {
            throw AdminError(.failed, "The file was not posted: \(alert.sentence)")
        }
        try leaving.enter()
        defer { leaving.exit() }
        do {
            let ingest = try folder.ingest(expecting: request.length)
            for try await chunk in body { try await ingest.write(chunk) }
            let file = try await ingest.finish()
            return try await order.perform(for: file.digests.fileID) { try await post(file, request) }
        } catch let error as StorageError {
            alerts.raise(error)
            throw AdminError(.failed, "The file was not posted: \(error)")
        }
    }

    func withdraw(_ file: FileID) async throws {
        let name = await inbox.ask { $0.catalogue.posting(here: file)?.name } ?? nil
        try await commands.perform(.withdraw(file), "withdrawn")
        if let name { await save(withdrawnNames.set(name, of: file), as: FileNameHistory.withdrawn) }
    }

    private func post(_ file: IngestedFile, _ request: PostRequest) async throws -> Verified<Manifest> {
        guard let (catalogue, period) = await inbox.ask({ ($0.catalogue, $0.ledger.state.period) }) else {
            throw Self.stopping
        }
        let content = file.digests.fileID
        try refuseBlocked(content, catalogue)
        let id = try await request.isPrivate ? privateLink(to: content, request, catalogue).file : content
        try refuseBlocked(id, catalogue)
        await noteLink(request.name, to: id, catalogue)
        let (manifest, wasPosted) = (try manifest(of: file, as: id, request, catalogue), catalogue.isPosted(here: id))
        // A file that is posted again keeps its budget, unless the request has one or replaces the posting.
        if request.budget != nil || request.isReplacing || !wasPosted {
            try await budgets.set(request.budget, for: id, in: period)
        }
        try await store(file, as: manifest, wasPosted: wasPosted)
        await noteEnd(of: manifest.value.posting)
        return manifest
    }

    /// Returns once the file is in the catalogue and its record is on disk. Its link must not be given out earlier.
    private func store(_ file: IngestedFile, as manifest: Verified<Manifest>, wasPosted: Bool) async throws {
        let id = manifest.value.file
        try await writeQueue.perform { try $0.noteLeftover(id) }
        do {
            try await fileStore.store(file, as: manifest)
        } catch {
            fileStore.release(id, isHeld: await inbox.ask { $0.catalogue.holds(id) } ?? true)
            throw error
        }
        if let isHeld = await inbox.perform(.post(manifest), within: DurableCommands.diskPatience) {
            return fileStore.release(id, isHeld: isHeld)
        }
        // No member knows of a new posting that is not saved. Its file is deleted once the disk accepts writes again.
        if !wasPosted {
            inbox.post(.file(.withdraw(id)))
            await inbox.wait(atMost: .seconds(10)) { !$0.catalogue.isPosted(here: id) }
        }
        let isHeld = await inbox.ask { $0.catalogue.holds(id) }
        fileStore.release(id, isHeld: isHeld ?? true)
        throw isHeld == nil ? Self.stopping : AdminError(.failed, "The file was not posted: \(commands.slowDisk)")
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
        of file: IngestedFile, as id: FileID, _ request: PostRequest, _ catalogue: FileCatalogue
    ) throws -> Verified<Manifest> {
        let digests = file.digests
        let now = SystemClock.wallTime
        let sequence = catalogue.nextSequence(for: id, at: now)
        let before = request.isReplacing ? nil : catalogue.posting(here: id)
        let request = before.map { request.keeping($0) } ?? request
        let audience = request.audience ?? .network
        let replicas = audience.limit(request.replicas ?? self.replicas(), beside: identity.nodeID)
        let draft = Posting(
            file: id, publisher: identity.nodeID, length: digests.length, name: request.name,
            mediaType: request.mediaType, sha256: file.sha256, audience: audience,
            keyHash: privateLinks.all[id]?.key.sha256, replicas: UInt8(clamping: replicas),
            postedAt: before?.postedAt ?? now, expires: request.expires, sequence: sequence)
        guard let draft else {
            throw AdminError(
                .unusable, "This name or media type cannot be posted; give others with --name and --type.")
        }
        let posting = identity.sign(draft)
        return try statementVerifier.verify(Manifest(posting: posting.value, pieces: digests.pieces))
    }

    /// Records the earlier name of a file that is posted under a new name, so that links with the earlier name still
    /// work. Call this before giving out a link to the file.
    private func noteLink(_ name: String, to file: FileID, _ catalogue: FileCatalogue) async {
        let posted = catalogue.posting(here: file)?.name
        guard let earlier = posted ?? withdrawnNames.all[file]?.last, earlier != name else { return }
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
