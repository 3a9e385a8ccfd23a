import Allowance
import Buckets
import Catalogue
import Edge
import Library
import NodeSettings
import Operations
import Primitives
import ServiceLifecycle
import Storage
import Synchronization
import Transport
import Workers

/// Connects the store and the sources with the public server, and runs their periodic work.
final class BucketService: Service, BucketBackend {
    private static let tick = Duration.seconds(1)
    /// How often work is repeated that has succeeded.
    private static let interval = Duration.seconds(6 * 3600)
    private static let lockedTogether = 64

    /// Work that is repeated after an interval if it has succeeded, after growing pauses if not, and at once when its trigger changes.
    private struct Job {
        let every: Duration
        var longestPause = Duration.zero
        var trigger: @Sendable () -> [String] = { [] }
        /// It reports its own faults.
        let work: @Sendable () async -> Bool
        let worker = Worker()
    }

    let store: OwnStore
    let sources: SourceRegistry
    let origins: OriginAccess
    let mover: StoreMover
    let keeper: StoreKeeper
    let sweeper: StoreSweeper
    private let context: BucketContext
    private let failedDeletion = Mutex<String?>(nil)
    private let failedInspection = Mutex<String?>(nil)
    private let spentOnTorrents = Mutex((period: UInt32(0), bytes: ByteCount.zero))

    init(_ context: BucketContext, _ database: Database, library: Library) throws {
        (self.context, store, sources, origins) = (
            context, try OwnStore(context, database), library.sources, OriginAccess(context)
        )
        keeper = try StoreKeeper(store, database)
        sweeper = StoreSweeper(store, keeper) { library.deniedFiles }
        sources.open(origins, besideCaches: [OwnStore.cacheName, MemberFiles.cacheName])
        mover = StoreMover(store)
    }

    // MARK: Reading

    func cachedFile(_ id: FileID) -> CachedFile? {
        switch context.remote[id] {
        case nil: return nil
        case .store(let url):
            return context.fileStore.manifests.length(of: id).map { store.file(id, in: url, length: $0) }
        case .source(let found, _):
            let file = sources.file(id, in: found)
            if file == nil { Task { await origins.lose(id) } }
            return file
        }
    }

    /// Opens a file wherever it is.
    func open(_ id: FileID) throws -> BlockingReader {
        guard let file = cachedFile(id) else { return try context.folder.blockingReader(of: id) }
        return { try file.readBlocking(at: $0, count: $1) }
    }

    /// Anybody can ask for the torrents of a whole archive, so reading files for that may take a twentieth of the share.
    func open(forTorrent id: FileID) throws -> BlockingReader {
        guard let file = cachedFile(id), !file.isFree, !file.isWhollyCached else { return try open(id) }
        let (usage, cost) = (
            context.allowance.usage, ByteCount(context.allowance.cost(ofFetching: file.geometry.length.bytes))
        )
        try spentOnTorrents.withLock {
            let spent = cost + ($0.period == usage.periodNumber ? $0.bytes : .zero)
            guard spent <= usage.limits.most / 20 else { throw FetchFailure.unaffordable }
            $0 = (usage.periodNumber, spent)
        }
        return try open(id)
    }

    func remoteFile(_ file: FileID) -> (any RemoteFile)? { cachedFile(file) }
    func answer(proofs: [UInt8], of member: NodeID) -> [UInt8] {
        origins.siblings.answer(proofs, of: member, sources.buckets)
    }
    func object(_ name: [UInt8], for member: NodeID) -> PathFile? {
        origins.object(name, for: member).flatMap {
            sources.file(forSibling: $0.object, mayFetch: $0.mayFetch, from: context.own)
        }
    }

    // MARK: Periodic work

    /// Nothing waits for this work at a stop, since a bucket may hang. Each step can be interrupted.
    func run() async throws {
        let (settings, store, mover, sources, origins) = (context.settings, store, mover, sources, origins)
        let storeState: @Sendable () -> [String] = { [self] in
            [settings.current.store?.url ?? ""] + identities(withHealth: false)
        }
        let jobs = [
            Job(every: .seconds(600)) {
                for cache in sources.caches + [store.cache] { cache.removeStrays() }
                return true
            },
            Job(every: Self.tick) {
                await sources.followSettings()
                await origins.siblings.update(sources.buckets)
                return true
            },
            Job(every: Self.tick, longestPause: .seconds(600), trigger: storeState) { [self] in await deleteUnwanted()
            },
            Job(every: Self.interval, longestPause: .seconds(60), trigger: { ["\(store.faulty.hashValue)"] }) {
                await store.saveLosses()
            },
            Job(
                every: Self.interval, longestPause: .seconds(60), trigger: { [self] in identities(withHealth: true) },
                work: { [self] in await checkBuckets() }),
            Job(
                every: Self.interval, longestPause: .seconds(1800),
                trigger: { [self] in identities(withHealth: false) },
                work: { [self] in await inspectStores() }),
            Job(
                every: Self.interval, longestPause: .seconds(3600),
                trigger: { storeState() + ["\(store.changes) \(settings.current.share)"] },
                work: { await mover.moveAll() }),
        ]
        await cancelWhenGracefulShutdown { [self] in
            var tasks: [Task<Void, Never>] = []
            await Worker().run {
                guard !context.isReplaced() else { return Self.tick }
                _ = try? await store.target()
                for job in jobs { job.worker.wake(ifChanged: job.trigger()) }
                if tasks.isEmpty { tasks = jobs.map { job in Task { await self.run(job) } } }
                report()
                return Self.tick
            }
            for task in tasks { task.cancel() }
        }
    }

    private func run(_ job: Job) async {
        var backoff = Backoff()
        await job.worker.run {
            guard !context.isReplaced() else { return Self.tick }
            guard await job.work() else { return backoff.next(upTo: job.longestPause) }
            backoff.reset()
            return job.every
        }
    }

    /// Ends all transfers, unless downloads go on beside a new process.
    func close() {
        for client in [context.client, context.freeClient] where !context.isReplaced() { client.httpClient.stop() }
    }

    /// Several sentences may end in the same cause.
    func report() {
        var sentences: [String] = []
        for case let sentence? in [
            mover.problem, failedDeletion.withLock(\.self), failedInspection.withLock(\.self), store.problem,
            keeper.problem, sources.wrongBytes,
        ]
            + inUse.map(\.problem)
        where !sentences.contains(where: { $0.hasSuffix(sentence.split(separator: ". ").last ?? "") }) {
            sentences.append(sentence)
        }
        context.alerts.update(.bucket, sentences.isEmpty ? nil : sentences.joined(separator: " "))
    }

    private var storesInUse: [BucketStore] {
        store.stores.filter { url, _ in url == context.settings.current.store?.url || context.remote.count(in: url) > 0
        }
        .sorted { $0.key < $1.key }.map(\.value)
    }

    private var inUse: [Bucket] { storesInUse.map(\.bucket) + sources.buckets.sorted { $0.key < $1.key }.map(\.value) }

    /// Changes when the settings of a bucket do.
    private func identities(withHealth: Bool) -> [String] {
        inUse.map { "\(ObjectIdentifier($0).hashValue) \(withHealth && $0.isReadable)" }
    }

    private func checkBuckets() async -> Bool {
        try? await inUse.forEach(atOnce: Source.limit) { await $0.check() }
        return inUse.allSatisfy(\.isReadable)
    }

    private func inspectStores() async -> Bool {
        var failure: (any Error)?
        for bucket in storesInUse {
            do { try await mover.inspect(store.located(bucket) ?? bucket, keeper: keeper) } catch { failure = error }
        }
        // Other failures pass, and the bucket reports them while they last.
        let refusal = (failure as? BucketError).flatMap { $0.kind == .refused ? $0 : nil }
        failedInspection.withLock { $0 = refusal.map { "Unfinished uploads cannot be removed. \($0)" } }
        return failure == nil
    }

    var storesToTakeOver: [String] { keeper.foreign.union(storesInUse.map(\.bucket.settings.url)).sorted() }

    /// - Returns: the URLs of the stores.
    func takeOver() async throws -> [String] {
        let urls = storesToTakeOver
        defer { report() }
        for url in urls {
            do {
                guard let bucket = try await store.located(store.stores[url]),
                    try await keeper.check(bucket, takesOver: true) == nil
                else { continue }
            } catch { throw AdminError(.failed, "The node has not taken over its store. \(error)") }
            throw AdminError(.conflict, "Another copy of this node has just taken over \(url); stop it, and try again.")
        }
        return urls
    }

    private func deleteUnwanted() async -> Bool {
        var failure: (any Error)?
        let all = context.remote.takeUnwanted().filter { context.remote[$0.file] != $0.location }
        for start in stride(from: 0, to: all.count, by: Self.lockedTogether) {
            let group = Array(all.dropFirst(start).prefix(Self.lockedTogether))
            // A file that is being written may stay locked for hours.
            let free = failure != nil ? [] : group.filter { !store.locks.isLocked($0.file) }
            do { try await store.locks.perform(for: Set(free.map(\.file))) { try await self.release(free) } } catch {
                failure = error
            }
            for (file, location, _) in group where failure != nil || !free.contains(where: { $0.file == file }) {
                context.remote.noteUnwanted(location, of: file)
            }
        }
        do { try await sweeper.sweep() } catch { failure = error }
        failedDeletion.withLock {
            $0 = (failure as? BucketError).map { "Objects that are no longer needed cannot be deleted yet. \($0)" }
        }
        return failure == nil
    }

    /// Empties the caches of these files, and leaves the objects of stores to the sweeper.
    private func release(_ candidates: [RemoteFiles.Unwanted]) async throws {
        var (ofSources, ofStores) = ([RemoteRecord](), [RemoteRecord]())
        for (file, location, since) in candidates where context.remote[file] != location {
            switch location {
            case .source(let object, let version):
                if context.remote.file(withVersion: version) == nil { sources.forget(version, of: object.source) }
                // Another object with the same content has taken over the record.
                if case .source = context.remote[file] { continue }
                ofSources.append(location.record(of: file, isWanted: false))
            case .store(let url):
                if context.remote[file]?.store == nil { store.cache.remove(file) }
                sweeper.note(file, in: url, since: since)
                if since == nil { ofStores.append(location.record(of: file, isWanted: false)) }
            }
        }
        guard !(ofSources + ofStores).isEmpty, !context.isReplaced() else { return }
        try await context.writeQueue.perform { [ofSources, ofStores] in
            try $0.write(remoteFiles: ofStores)
            try $0.remove(remoteFiles: ofSources)
        }
    }
}
