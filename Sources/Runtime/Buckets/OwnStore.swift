import Allowance
import Buckets
import Catalogue
import Edge
import Foundation
import Library
import NodeSettings
import Operations
import Overlay
import Primitives
import Routing
import Storage
import Synchronization
import Transport
import Workers

/// Keeps the files that are posted here in the bucket of the setting `store`, and reads them from there.
///
/// An object is recorded as unwanted before it is written and before it is deleted, and as wanted only after it has been
/// read back. So a crash loses no file, and leaves no object that the next start does not know.
final class OwnStore: Sendable {
    /// No source can have this name.
    static let cacheName = "_store"
    static let filesAtOnce = 4
    /// For this long after wrong or missing bytes, a file's readers are sent elsewhere at once.
    private static let faultPause = Duration.seconds(5)

    /// Earlier buckets are remembered, since files may still be there.
    private struct Saved: Codable {
        var name = Base32.encode((0..<10).map { _ in UInt8.random(in: 0 ... .max) })
        var buckets: [String: BucketSettings] = [:]
        /// For the URLs at which the node has looked for a copy of its folder.
        var folders: [String: String]?

        func store(in bucket: Bucket) -> BucketStore {
            var store = BucketStore(bucket, name: name)
            store.folder = folders?[bucket.settings.url] ?? store.folder
            return store
        }
    }

    private struct State {
        var saved: Saved
        var stores: [String: BucketStore]
        /// Files whose objects are missing or wrong, and when that was last seen.
        var faulty: [FileID: ContinuousClock.Instant] = [:]
        /// Grows when there may be something new to move.
        var changes = 0
        /// When the bucket has last returned wrong bytes without losing a file.
        var alteredAt: ContinuousClock.Instant?
    }

    let context: BucketContext
    let cache: PieceCache
    /// Whoever changes a file's location or its objects holds its lock.
    let locks = KeyedLocks<FileID>()
    private let state: Mutex<State>

    init(_ context: BucketContext, _ database: Database) throws {
        let found = try database.setting(.store).flatMap {
            try? JSONDecoder().decode(Saved.self, from: Data($0.utf8))
        }
        guard let saved = found ?? (context.remote.storedCount == 0 ? Saved() : nil) else {
            throw SettingsError(
                sentence: "The database has lost the name of this node's folder in its bucket; \(StorageError.wayBack)."
            )
        }
        var buckets = saved.buckets
        if let settings = context.settings.current.store, buckets[settings.url] != nil {
            buckets[settings.url] = settings
        }
        self.context = context
        state = Mutex(
            State(
                saved: saved, stores: buckets.mapValues { saved.store(in: context.bucket($0)) },
                faulty: Dictionary(
                    uniqueKeysWithValues: try database.lostObjects().map { ($0, .now - Self.faultPause) })))
        cache = PieceCache(
            Self.cacheName, in: context.folder,
            limit: context.settings.current.store?.cache ?? buckets.values.map(\.cache).min() ?? .zero)
    }

    var name: String { state.withLock(\.saved.name) }
    var stores: [String: BucketStore] { state.withLock(\.stores) }
    var faulty: [FileID] { state.withLock { $0.faulty.keys.sorted() }.filter { context.remote[$0] != nil } }
    var lost: Set<FileID> { state.withLock { Set($0.faulty.keys) } }
    var changes: Int { state.withLock(\.changes) }

    /// Where files belong now; nil for the disk.
    func target() async throws -> BucketStore? {
        guard let settings = context.settings.current.store else { return nil }
        cache.setLimit(settings.cache)
        if let store = state.withLock({ $0.saved.buckets[settings.url] == settings ? $0.stores[settings.url] : nil }) {
            return store
        }
        return try await save(context.bucket(settings)) { $0.buckets[settings.url] = settings }
    }

    /// Call this before the first write to a bucket, since that may be a copy of an earlier one.
    func located(_ store: BucketStore?) async throws -> BucketStore? {
        guard let store else { return nil }
        let (url, (saved, stores)) = (store.bucket.settings.url, state.withLock { ($0.saved, $0.stores) })
        guard saved.folders?[url] == nil, stores.count > 1, context.remote.count(in: url) == 0 else {
            return stores[url]
        }
        let folder = try await store.findFolder(of: saved.name, earlier: Set(stores.values.map(\.folder)))
        return try await save(self.stores[url]?.bucket ?? store.bucket) {
            $0.folders = ($0.folders ?? [:]).merging([url: folder]) { first, _ in first }
        }
    }

    private func save(_ bucket: Bucket, _ change: @escaping @Sendable (inout Saved) -> Void) async throws -> BucketStore
    {
        try await context.writeQueue.perform { [self] database in
            var saved = state.withLock(\.saved)
            change(&saved)
            try database.set(String(decoding: JSONEncoder().encode(saved), as: UTF8.self), for: .store)
            let store = saved.store(in: bucket)
            state.withLock { ($0.saved, $0.stores[bucket.settings.url]) = (saved, store) }
            return store
        }
    }

    // MARK: Reading

    /// A download goes on if its file moves meanwhile.
    func file(_ id: FileID, in url: String, length: ByteCount) -> CachedFile {
        var file = CachedFile(id, length: length, in: cache, hashes: context.hashes(of: id)) { [self] take in
            do {
                try await take(reader(of: id))
            } catch is DamagedPiece {
                try await fetchAgain(id, take)
                state.withLock { $0.alteredAt = .now }
            } catch StorageError.noSuchFile, StorageError.wrongLength {
                try await fetchAgain(id, take)
            }
        }
        file.isFailing = state.withLock {
            $0.stores[url]?.bucket.isDown == true || $0.faulty[id].map { .now - $0 < Self.faultPause } == true
        }
        file.isFree = stores[url]?.bucket.settings.isFree == true
        return file
    }

    private func fetchAgain(_ id: FileID, _ take: (ByteReader) async throws -> Void) async throws {
        do {
            try await take(reader(of: id))
        } catch let error where error is DamagedPiece || error is StorageError {
            await noteFaulty([id])
            try await take(context.folder.reader(of: id))
        }
    }

    private func reader(of file: FileID) -> ByteReader {
        guard var store = context.remote[file]?.store.flatMap({ stores[$0] })
        else {
            return context.folder.reader(of: file)
        }
        store.traffic = .serving
        return store.reader(of: file)
    }

    func noteFaulty(_ files: [FileID]) async {
        let hasNew = state.withLock { state in
            let new = files.count { state.faulty.updateValue(.now, forKey: $0) == nil }
            state.changes += new
            return new > 0
        }
        if hasNew { await saveLosses() }
    }

    /// A backup reads them from the database. Returns whether that has them now.
    @discardableResult
    func saveLosses() async -> Bool {
        let write: @Sendable (Database) throws -> Void = { [self] in
            if try $0.lostObjects() != Set(faulty) { try $0.write(lostObjects: faulty) }
        }
        return (try? await context.writeQueue.perform(write)) != nil
    }

    // MARK: Writing

    /// Puts new files into the bucket, if there is one, before `commit` posts them.
    func post(_ files: [(file: IngestedFile, manifest: Manifest)], commit: @escaping @Sendable () async throws -> Void)
        async throws
    {
        var seen: Set<FileID> = []
        // Empty files have nothing to lose.
        let files = files.filter { $0.manifest.geometry.length > .zero && seen.insert($0.manifest.file).inserted }
        try await locks.perform(for: seen) { [self] in
            var target = try await target()
            let manifests = files.map(\.manifest)
            do {
                target = try await located(target)
                if let target {
                    try checkAllowance(
                        for: manifests.filter { context.remote[$0.file] != target.location }, to: target, leaving: .zero
                    )

                    try await files.forEach(atOnce: Self.filesAtOnce) {
                        try await self.copy($0.manifest, from: [$0.file.reader].compactMap(\.self), to: target)
                    }
                }
            } catch {
                if error is AlteredCopy { state.withLock { $0.alteredAt = .now } }
                throw AdminError(
                    .failed,
                    "The file was not posted. \(error is CancellationError ? "The node is stopping." : "\(error)")")
            }
            try await commit()
            try await settle(manifests, at: target?.location)
            if target?.bucket.settings != context.settings.current.store { state.withLock { $0.changes += 1 } }
        }
    }

    /// Lets `commit` post a file that stays in a source's bucket.
    func post(_ file: FileID, in found: SourceObject, commit: @escaping @Sendable () async throws -> Void) async throws
    {
        let location = RemoteFiles.Location.source(found, version: found.object.version)
        try await locks.perform(for: [file]) { [context] in
            // The same content may have just been posted, and must not come to depend on the source.
            guard
                await context.inbox.ask({ $0.catalogue.isPosted(here: file) }) == false
                    || context.fileStore.isKeptBySource(file)
            else {
                throw AdminError(.conflict, "The same content is posted here.")
            }
            let records = [
                context.remote[file]?.record(of: file, isWanted: false), location.record(of: file, isWanted: true),
            ]
            try await context.writeQueue.perform { try $0.write(remoteFiles: records.compactMap(\.self)) }
            context.remote.set(location, of: file)
            defer { context.remote.set(context.fileStore.manifests.contains(file) ? location : nil, of: file) }
            try await commit()
            try await context.folder.remove(file)
        }
    }

    func checkAllowance(
        for manifests: [Manifest], to target: BucketStore, leaving reserve: ByteCount, isWritten: Bool = true
    )
        throws(AdminError)
    {
        // Each file is read back too.
        let cost = manifests.reduce(ByteCount.zero) { $0 + $1.geometry.length }.percent(
            (context.allowance.paysForReceiving ? 113 : 3) + (isWritten ? 107 : 0))
        let left = max(.zero, context.allowance.usage.remaining(for: .replication) - reserve)
        guard !target.bucket.settings.isFree, cost > left else { return }
        throw AdminError(
            .noRoom,
            "That takes \(cost) of the allowance, and only \(left) are left for it; raise the share, or set “free: true” "
                + "if traffic with the bucket is not billed.")
    }

    /// Unless `settle` follows, a new object is deleted again.
    func copy(_ manifest: Manifest, from readers: [ByteReader], to target: BucketStore) async throws {
        try await target.copy(manifest, from: readers) {
            guard context.remote[manifest.file] != target.location else { return }
            try await context.writeQueue.perform {
                try $0.write(remoteFiles: [target.location.record(of: manifest.file, isWanted: false)])
            }
            context.remote.noteUnwanted(target.location, of: manifest.file)
        }
    }

    /// Call this when the files have been seen to be at their new location, which is nil for the disk.
    func settle(_ manifests: [Manifest], at new: RemoteFiles.Location?) async throws {
        let records = manifests.flatMap {
            [context.remote[$0.file]?.record(of: $0.file, isWanted: false), new?.record(of: $0.file, isWanted: true)]
        }.compactMap(\.self)
        guard !records.isEmpty else {
            return state.withLock { for manifest in manifests { $0.faulty[manifest.file] = nil } }
        }
        guard !context.isReplaced() else { throw CancellationError() }
        try await context.writeQueue.perform { try $0.write(remoteFiles: records) }
        for manifest in manifests {
            let file = manifest.file
            context.remote.set(new, of: file)
            state.withLock { ($0.faulty[file], $0.alteredAt) = (nil, nil) }
            if new != nil, (try? context.folder.length(of: file)) != nil {
                await cache.adopt(file, length: manifest.geometry.length)
            }
            // It may have been withdrawn meanwhile.
            if !context.fileStore.manifests.contains(file) { context.fileStore.discard(file) }
        }
    }

    var problem: String? {
        if let first = faulty.first {
            let (name, more) = (
                context.routing.file(first)?.name.excerpt ?? "\(first)",
                faulty.count > 1 ? " and \(faulty.count - 1) more" : ""
            )
            return
                "The bucket \(context.remote[first]?.store ?? "") has lost “\(name)”\(more), or returns wrong bytes; check it. "
                + "Unless another node has a copy, post the file again."
        }
        guard let time = state.withLock(\.alteredAt), .now - time < .seconds(3600),
            let url = context.settings.current.store?.url
        else { return nil }
        return "The bucket \(url) returns wrong bytes of what was written to it; check its server."
    }
}

extension BucketStore {
    var location: RemoteFiles.Location { .store(bucket.settings.url) }
}
