import Allowance
import Buckets
import Catalogue
import Dispatch
import Edge
import Library
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Routing
import Storage
import Synchronization
import Transport
import Workers

/// Moves files to where the setting `store` wants them, and replaces objects that a bucket has lost.
final class StoreMover: Sendable {
    /// A turn ends after this many failures that have cost traffic.
    private static let failureLimit = 4
    /// The disk that stays free for files that do not fit, and are read through the cache.
    private static let leastCache = ByteCount.megabytes(64)

    private let store: OwnStore
    private let context: BucketContext
    private let state = Mutex<(files: Int, bytes: ByteCount, failures: Int, problem: String?)>((0, .zero, 0, nil))

    /// The URL of the bucket to which `state` refers; empty for the disk.
    private let countedFor = Mutex<String?>(nil)
    /// The length of the files that are on their way.
    private let moving = Mutex(ByteCount.zero)
    private let wasted = Mutex<(since: ContinuousClock.Instant, bytes: ByteCount, causes: [FileID: String])>(
        (.now, .zero, [:]))

    init(_ store: OwnStore) { (self.store, context) = (store, store.context) }

    var problem: String? { state.withLock(\.problem) }

    /// - Parameter posted: how many files are posted here.
    func view(posted: Int) -> StoreView? {
        var view = StoreView()
        (view.bucket, view.files, view.cached) = (
            context.settings.current.store?.url, context.remote.storedCount, store.cache.size
        )
        (view.filesToMove, view.bytesToMove) = state.withLock { ($0.files, $0.bytes) }
        // Until the files have been counted for this bucket, nobody must take the move for finished.
        if countedFor.withLock({ $0 != view.bucket ?? "" }) {
            view.filesToMove = view.bucket.map { max(0, posted - context.remote.count(in: $0)) } ?? view.files
        }
        if let url = view.bucket { view.files = context.remote.count(in: url) }
        return view.bucket == nil && view.files == 0 ? nil : view
    }

    /// Returns whether all files are where they belong.
    func moveAll() async -> Bool {
        let settings = context.settings.current.store
        let failure = Mutex<String?>(nil)
        guard let files = try? await misplaced() else { return false }
        state.withLock { $0 = (files.count, files.reduce(.zero) { $0 + $1.length }, 0, $0.problem) }
        countedFor.withLock { $0 = settings?.url ?? "" }
        await rescueCached()
        // In another order each time, so that a file that cannot be moved holds up no other.
        try? await files.shuffled().forEach(atOnce: OwnStore.filesAtOnce) { [self] file, length in
            guard settings == context.settings.current.store, !Task.isCancelled, !context.isReplaced(),
                state.withLock(\.failures) < Self.failureLimit
            else { throw CancellationError() }
            do {
                try await store.locks.perform(for: [file]) { try await self.move(file) }
                state.withLock { ($0.files, $0.bytes) = ($0.files - 1, $0.bytes - length) }
            } catch {
                if !(error is AdminError) { state.withLock { $0.failures += 1 } }
                if !store.faulty.contains(file) { failure.withLock { $0 = Self.sentence(about: error) } }
            }
        }
        let goal = settings == nil ? "back to the disk, and are served from the bucket" : "to the bucket yet"
        return state.withLock {
            $0.problem = failure.withLock(\.self).map { "Some files cannot be moved \(goal). \($0)" }
            return $0.files == 0
        }
    }

    /// Finds objects that are missing or have a wrong length, and removes unfinished uploads.
    func inspect(_ bucket: BucketStore, keeper: StoreKeeper) async throws {
        let expected = context.remote.files(in: bucket.bucket.settings.url)
        let found = try await bucket.files()
        await store.noteFaulty(
            expected.filter { file in
                context.remote[file] == bucket.location
                    && context.fileStore.manifests.length(of: file).map { found[file] != $0 } == true
            })
        guard try await keeper.check(bucket) != nil else { return }
        for (file, upload) in try await bucket.unfinishedUploads() {
            try await store.locks.perform(for: [file]) { try await bucket.abort(upload, of: file) }
        }
    }

    /// The cache may have the last copy of a lost object, and could evict it.
    private func rescueCached() async {
        for file in store.faulty {
            try? await store.locks.perform(for: [file]) { [store, context] in
                guard let url = context.remote[file]?.store,
                    let manifest = await context.fileStore.readingManifests({ context.fileStore.manifest(of: file) }),
                    case let cached = store.file(file, in: url, length: manifest.geometry.length), cached.isWhollyCached
                else { return }
                try await context.folder.copy(manifest, from: [cached.reader])
                if !context.fileStore.manifests.contains(file) { context.fileStore.discard(file) }
            }
        }
    }

    private static func sentence(about error: any Error) -> String? {
        error is CancellationError ? nil : error is DamagedPiece ? "One of them is damaged; post it again." : "\(error)"
    }

    private func misplaced() async throws -> [(file: FileID, length: ByteCount)] {
        let (target, faulty) = (try await store.target()?.location, Set(store.faulty))
        guard target != nil || context.remote.storedCount > 0 else { return [] }
        let ofSources = try await context.writeQueue.perform { try $0.filesOfSourcesAlone() }
        guard let catalogue = await context.inbox.ask({ $0.catalogue }) else { throw CancellationError() }
        return await DispatchQueue.global().perform { [self] in
            catalogue.entries.stored.compactMap { file in
                guard let posting = catalogue.entries.posting(of: file), posting.length > .zero else { return nil }
                let wanted = catalogue.isPosted(here: file) ? target : nil
                let isMisplaced =
                    switch context.remote[file] {
                    case .source: false
                    case .store(let url): wanted != .store(url) || !isSettled(file, faulty: faulty)
                    case nil:
                        wanted != nil && !ofSources.contains(file) && context.folder.target(of: file) == nil
                    }
                return isMisplaced ? (file, posting.length) : nil
            }
        }
    }

    /// Whether a file's object is sound, and has no second copy on the disk.
    private func isSettled(_ file: FileID, faulty: Set<FileID>) -> Bool {
        !faulty.contains(file) && (try? context.folder.length(of: file)) == nil
    }

    private func move(_ file: FileID) async throws {
        if case .source = context.remote[file] { return }
        guard
            let manifest = try await DispatchQueue.global().perform({
                try self.context.fileStore.manifestIfStored(file)
            }),
            let (isOwn, route) = await context.inbox.ask({
                ($0.catalogue.isPosted(here: file), $0.catalogue.route(of: file))
            })
        else { return }
        let (target, name) = (isOwn ? try await store.located(store.target()) : nil, manifest.posting.name.excerpt)
        // A post that was under way when the files were listed has put it there. Reading it again would cost allowance.
        guard context.remote[file] != target?.location || target != nil && !isSettled(file, faulty: store.lost) else {
            return
        }
        guard route?.own ?? .complete == .complete else {
            // A backup may be older than the file's move.
            guard let target, try await target.holds(manifest) else {
                throw AdminError(.conflict, "“\(name)” is not complete here; post it again.")
            }
            try await store.settle([manifest], at: target.location)
            context.fileStore.stored(manifest.pieces.indices, of: file)
            return context.inbox.post(.file(.checked(file, manifest.pieces.indices, isSound: true)))
        }
        let length = manifest.geometry.length
        // In a copy of the bucket, an object is trusted like the original: each piece is verified when it is read.
        if let target, let url = context.remote[file]?.store, target.location != .store(url),
            store.stores[url]?.folder == target.folder, try await target.length(of: file) == length
        {
            return try await store.settle([manifest], at: target.location)
        }
        try moving.withLock {
            try checkRoom(for: manifest, in: target, beside: $0)
            $0 += length
        }
        defer { moving.withLock { $0 -= length } }
        try await copy(manifest, to: target)
        try await store.settle([manifest], at: target?.location)
    }

    private func checkRoom(for manifest: Manifest, in target: BucketStore?, beside others: ByteCount) throws {
        if let bucket = target ?? context.remote[manifest.file]?.store.flatMap({ store.stores[$0] }) {
            // Readers keep a quarter of the share.
            try store.checkAllowance(
                for: [manifest], to: bucket,
                leaving: context.allowance.usage.limits.most / 4 + others
                    * (target != nil && context.allowance.paysForReceiving ? 2 : 1), isWritten: target != nil)
        }
        let length = manifest.geometry.length
        guard target == nil,
            try context.folder.freeDisk() < min(others + length + Self.leastCache, state.withLock(\.bytes))
        else { return }
        throw AdminError(
            .noRoom, "“\(manifest.posting.name.excerpt)” takes \(length), and the disk has no room for it; make room.")
    }

    /// Once failed attempts have taken a hundredth of the share, those that have failed wait for the next day.
    private func copy(_ manifest: Manifest, to target: BucketStore?) async throws {
        let limit = min(context.allowance.usage.limits.most / 100, .gigabytes(10))
        let earlier = wasted.withLock {
            if .now - $0.since > .seconds(86_400) { $0 = (.now, .zero, [:]) }
            return $0.bytes > limit ? $0.causes[manifest.file] : nil
        }
        if let earlier {
            throw AdminError(.failed, "The node tries again within a day, or when you restart it. \(earlier)")
        }
        let sent = Atomic(0)
        let counted: [ByteReader] = await readers(of: manifest).map { reader in
            { bytes, sink in
                try await reader(bytes, sink)
                sent.add(bytes.count, ordering: .relaxed)
            }
        }
        do {
            if let target {
                try await store.copy(manifest, from: counted, to: target)
            } else {
                try await context.folder.copy(manifest, from: counted)
            }
        } catch let error where sent.load(ordering: .relaxed) > 0 {
            wasted.withLock {
                ($0.bytes, $0.causes[manifest.file]) = (
                    $0.bytes + ByteCount(sent.load(ordering: .relaxed)), Self.sentence(about: error)
                )
            }
            throw error
        }
    }

    /// Where the bytes may be, the cheapest first.
    private func readers(of manifest: Manifest) async -> [ByteReader] {
        let (file, length) = (manifest.file, manifest.geometry.length)
        var readers = (try? context.folder.length(of: file)) == nil ? [] : [context.folder.reader(of: file)]
        if let url = context.remote[file]?.store {
            readers.append(store.file(file, in: url, length: length).reader)
        }
        let holders = (context.routing.file(file)?.holders ?? []).filter { $0.isComplete && $0.id != context.own }.map(
            \.id)
        for card in await context.inbox.ask({ overlay in holders.compactMap { overlay.membership[$0]?.card.value } })
            ?? []
        {
            readers.append { [context] in
                try await context.client.fetch(file, bytes: $0, of: length, from: card, into: $1).get()
            }
        }
        return readers
    }
}
