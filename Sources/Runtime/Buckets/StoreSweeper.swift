import Buckets
import Library
import NodeSettings
import Operations
import Primitives
import Storage
import Synchronization
import Workers

/// Deletes the objects of stores that have not been needed for the time of the setting `keep`. Times are those of the
/// bucket's server, so that a wrong clock here shortens none.
final class StoreSweeper: Sendable {
    private static let lockedTogether = 64
    /// How often a node that must not delete reads the mark again.
    private static let foreignPause = Duration.seconds(600)

    /// The unwanted objects of one bucket.
    private struct Heap {
        /// Their time has not begun, which needs the bucket's answer.
        var new: Set<FileID> = []
        /// Since when, in seconds since 1970.
        var kept: [FileID: Int64] = [:]
        /// No time in `kept` is earlier.
        var oldest = Int64.max
        /// When the mark was last read, and the server's time then if this node may delete.
        var look: (at: ContinuousClock.Instant, second: Int64?)?

        mutating func note(_ file: FileID, since second: Int64?) {
            (kept[file], oldest) = (second, min(oldest, second ?? .max))
            if second == nil { new.insert(file) } else { new.remove(file) }
        }
    }

    /// False while other records of this node may need an object again.
    let mayDelete = Callback<@Sendable () async throws -> Bool>({ false })
    private let store: OwnStore
    private let keeper: StoreKeeper
    private let context: BucketContext
    private let denied: @Sendable () -> Set<FileID>
    private let heaps = Mutex<[String: Heap]>([:])

    /// - Parameter denied: the files that are denied for legal reasons, which are not kept.
    init(_ store: OwnStore, _ keeper: StoreKeeper, denied: @escaping @Sendable () -> Set<FileID>) {
        (self.store, self.keeper, context, self.denied) = (store, keeper, store.context, denied)
    }

    func note(_ file: FileID, in url: String, since second: Int64?) {
        heaps.withLock { $0[url, default: Heap()].note(file, since: second) }
    }

    /// Only one call may run at a time. A bucket that fails holds up no other.
    func sweep() async throws {
        var failure: (any Error)?
        for url in heaps.withLock({ $0.keys.sorted() }) {
            guard let bucket = store.stores[url] else { continue }
            do { try await sweep(bucket) } catch { failure = error }
        }
        if let failure { throw failure }
    }

    private func sweep(_ bucket: BucketStore) async throws {
        let (url, keep) = (bucket.bucket.settings.url, bucket.bucket.settings.keep ?? BucketSettings.usualKeep)
        let isFormer = url != context.settings.current.store?.url
        try await forget(heap(of: url).new.filter { isSpared($0, in: bucket) }, in: bucket, deleting: false)
        let denied = denied()
        guard needsLook(at: url, keeping: keep, denied) else { return }
        let second: Int64?
        do { second = try await keeper.check(bucket) } catch let error as BucketError
            where error.isWithoutBucket && isFormer
        {
            return try await forget(heap(of: url).new.union(heap(of: url).kept.keys), in: bucket, deleting: false)
        }
        heaps.withLock { $0[url]?.look = (.now, second) }
        guard let second else { return }
        try await withUnwanted(heap(of: url).new, in: bucket) { [self] files in
            let records = files.map { RemoteRecord($0, store: url, object: "\(second)", isWanted: false) }
            try await context.writeQueue.perform { try $0.write(remoteFiles: records) }
            for file in files { note(file, in: url, since: second) }
        }
        let due = heap(of: url).kept.filter { second - $1 >= keep || denied.contains($0) }
        if !denied.isSuperset(of: due.keys), try await !mayDelete.value() {
            try await forget(denied.intersection(due.keys), in: bucket, deleting: true)
            throw CancellationError()
        }
        try await forget(Set(due.keys), in: bucket, deleting: true)
        heaps.withLock { heaps in
            let oldest = heaps[url]?.kept.values.min()
            heaps[url]?.oldest = oldest ?? .max
        }
        guard isFormer else { return }
        // Nothing else looks at a former store.
        for (file, upload) in due.isEmpty ? [] : (try? await bucket.unfinishedUploads()) ?? [] where due[file] != nil {
            try await bucket.abort(upload, of: file)
        }
        try await removeMark(ifUnused: bucket)
    }

    /// Whoever has deleted something in a former store calls this, since `StoreKeeper.check` renews the mark.
    func removeMark(ifUnused bucket: BucketStore) async throws {
        let url = bucket.bucket.settings.url
        guard heap(of: url).new.isEmpty, heap(of: url).kept.isEmpty, context.remote.count(in: url) == 0,
            store.stores[context.settings.current.store?.url ?? ""]?.folder != bucket.folder
        else { return }
        try await bucket.set(nil)
    }

    private func heap(of url: String) -> Heap { heaps.withLock { $0[url] ?? Heap() } }

    private func needsLook(at url: String, keeping keep: Int64, _ denied: Set<FileID>) -> Bool {
        let heap = heap(of: url)
        guard !heap.new.isEmpty || !heap.kept.isEmpty else { return false }
        guard let (time, second) = heap.look else { return true }
        guard let second else { return .now - time > Self.foreignPause || !keeper.foreign.contains(url) }
        return heap.new.contains { !store.locks.isLocked($0) } || denied.contains { heap.kept[$0] != nil }
            || second + (.now - time).components.seconds - heap.oldest >= keep
    }

    /// A folder that was found under a second URL may be the very same one. A note leads the owner to a file that was set aside.
    private func isSpared(_ file: FileID, in bucket: BucketStore) -> Bool {
        context.remote[file]?.store.flatMap { store.stores[$0] }?.folder == bucket.folder
            || context.folder.hasNote(about: file)
    }

    private func forget(_ files: Set<FileID>, in bucket: BucketStore, deleting: Bool) async throws {
        let (url, denied) = (bucket.bucket.settings.url, denied())
        try await withUnwanted(files, in: bucket) { [self] files in
            try await files.filter { deleting && !isSpared($0, in: bucket) }.forEach(atOnce: OwnStore.filesAtOnce) {
                try await denied.contains($0) ? bucket.erase($0) : bucket.remove($0)
            }
            try await context.writeQueue.perform {
                try $0.remove(remoteFiles: files.map { RemoteRecord($0, store: url, isWanted: false) })
            }
            drop(files, from: url)
        }
    }

    private func drop(_ files: [FileID], from url: String) {
        heaps.withLock { heaps in
            for file in files {
                heaps[url]?.new.remove(file)
                heaps[url]?.kept[file] = nil
            }
        }
    }

    /// Leaves out the files that are wanted again, and those that are being written, which may take hours.
    private func withUnwanted(
        _ files: Set<FileID>, in bucket: BucketStore, _ body: @escaping @Sendable ([FileID]) async throws -> Void
    ) async throws {
        let all = Array(files)
        for start in stride(from: 0, to: all.count, by: Self.lockedTogether) {
            let group = all.dropFirst(start).prefix(Self.lockedTogether).filter { !store.locks.isLocked($0) }
            try await store.locks.perform(for: Set(group)) { [self] in
                guard !context.isReplaced() else { throw CancellationError() }
                let wanted = group.filter { context.remote[$0] == bucket.location }
                drop(wanted, from: bucket.bucket.settings.url)
                if wanted.count < group.count { try await body(group.filter { !wanted.contains($0) }) }
            }
        }
    }
}
