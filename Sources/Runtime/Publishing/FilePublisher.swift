import Catalogue
import Dispatch
import Edge
import Library
import Operations
import Overlay
import Primitives
import Storage
import Transport
import Workers

/// Stores, signs, posts and withdraws files as the library decides.
struct FilePublisher: PostingHost {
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
    let budgets: FileBudgetService
    let replicas: @Sendable () -> Int
    private let disk = DispatchQueue(label: "potluck.opening")

    private static let stopping = AdminError(.failed, "The node is stopping; try again when it runs.")

    var usualCopies: Int { replicas() }

    func catalogue() async throws -> FileCatalogue {
        guard let catalogue = await inbox.ask({ $0.catalogue }) else { throw Self.stopping }
        return catalogue
    }

    // MARK: Bytes

    func accepting<Value: Sendable>(batch: Int?, _ post: (PieceFolder) async throws -> Value) async throws -> Value {
        if let batch { return try await readers.giveWay(afterPosting: batch) { try await accepting(batch: nil, post) } }
        if let alert = alerts.diskAlert ?? (writeQueue.isRefused ? alerts.databaseAlert : nil) {
            throw AdminError(.failed, "The file was not posted: \(alert.sentence)")
        }
        try leaving.enter()
        defer { leaving.exit() }
        do {
            return try await post(folder)
        } catch let error as StorageError {
            alerts.raise(error)
            throw AdminError(.failed, "The file was not posted: \(error)")
        }
    }

    func keep(_ files: [(file: IngestedFile, manifest: Manifest)], commit: @escaping @Sendable () async throws -> Void)
        async throws
    {
        try await buckets.store.post(files, commit: commit)
    }

    func store(_ files: [(file: IngestedFile, manifest: Verified<Manifest>)], post: () async throws -> Void)
        async throws
    {
        func release() async {
            let entries = await inbox.ask { $0.catalogue.entries }
            for id in files.map(\.manifest.value.file) { fileStore.release(id, isHeld: entries?.isStored(id) ?? true) }
        }
        do {
            try await fileStore.store(files)
            try await post()
        } catch {
            await release()
            throw error
        }
        await release()
    }

    func open(_ file: FileID) async throws -> BlockingReader { try await disk.perform { try buckets.open(file) } }

    func isIntact(_ file: FileID) async throws -> Bool { try await fileStore.isIntact(own: file) }

    func isKeptBySource(_ file: FileID) -> Bool { fileStore.isKeptBySource(file) }

    // MARK: Postings

    func sign(_ draft: Posting) -> Verified<Posting> {
        let posting = identity.sign(draft)
        statementVerifier.noteSigned(posting)
        return posting
    }

    func pieces(of file: FileID) async throws -> [Bytes32] {
        guard let manifest = await fileStore.readingManifests({ fileStore.manifest(of: file) }) else {
            throw AdminError(.failed, "The record of the file \(file) cannot be read; post the file again.")
        }
        return manifest.pieces
    }

    func hastenCopies(of files: [FileID]) { inbox.post(.file(.copiesWanted(files))) }

    func post(_ manifests: [Verified<Manifest>]) async throws {
        let isSaved = await inbox.perform(.post(manifests), within: DurableCommands.diskPatience) != nil
        for manifest in manifests { fileStore.notePosted(manifest.value) }
        guard isSaved else {
            _ = try await catalogue()
            throw AdminError(.failed, "The file was not posted: \(commands.slowDisk)")
        }
        // Without this time, a file that was withdrawn before would be listed as withdrawn once it has expired.
        let expiring = manifests.map(\.value.posting).filter { $0.expires != nil }
        guard !expiring.isEmpty else { return }
        let catalogue = try await catalogue()
        let again = expiring.filter { catalogue.hasWithdrawn($0.file) }
        for posting in again { withdrawnNames.set(posting.name, of: posting.file, until: posting.expires) }
        if !again.isEmpty { try await save(withdrawnNames, as: .withdrawnNames) }
    }

    func withdraw(_ files: [FileID], names: [FileID: String]) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for file in files { group.addTask { try await commands.perform(.withdraw(file), "withdrawn") } }
        }
        if !files.isEmpty { await fetchAnew(try await files.filter(catalogue().holds)) }
        for (file, name) in names { withdrawnNames.set(name, of: file) }
        if !names.isEmpty { try await save(withdrawnNames, as: .withdrawnNames) }
    }

    /// These files stay as copies for members, which must not depend on a source's folder.
    private func fetchAnew(_ copies: [FileID]) async {
        for file in await disk.perform({ copies.filter { folder.target(of: $0) != nil } }) {
            inbox.post(.file(.damaged(file)))
        }
    }

    func note(names: [FileID: [String]]) async throws {
        if postedFileNames.set(names) { try await save(postedFileNames, as: .postedNames) }
    }

    private func save(_ names: FileNameHistory, as key: StoredValue) async throws {
        try await writeQueue.perform { try $0.set(names.text, for: key) }
    }

    // MARK: Budgets

    func checkRoom(forBudgetsOf files: Set<FileID>) throws {
        guard !files.isEmpty, !budgets.budgets.hasRoom(for: files) else { return }
        throw FileBudgetService.tooMany
    }

    func set(_ plans: [BudgetPlan]) async throws { try await budgets.set(plans) }
}
