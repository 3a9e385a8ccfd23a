import Buckets
import Indexes
import Operations
import Primitives
import Storage
import Synchronization

/// Keeps the vault current in the bucket of the setting `store`. Only the store's keeper writes it, so that trying out a
/// backup cannot replace it.
actor StoreVault {
    /// After this, the blocks are listed again, since the bucket may have lost some.
    private static let memory = Duration.seconds(6 * 3600)

    private let context: IndexContext
    private let buckets: BucketService
    /// The blocks in the bucket at this URL; nil until they have been listed.
    private var known: (url: String, ids: Set<IndexBlock.ID>, listedAt: ContinuousClock.Instant)?

    init(_ context: IndexContext, _ buckets: BucketService) { (self.context, self.buckets) = (context, buckets) }

    /// The vaults in the present store and in an earlier one.
    func vaults(and earlier: String?) async -> [BucketVault] {
        let present = try? await buckets.store.target()?.bucket
        let other = earlier.flatMap { $0 == present?.settings.url ? nil : buckets.store.stores[$0]?.bucket }
        return [present, other].compactMap { $0.map { BucketVault($0, of: context.own) } }
    }

    /// Blocks are written before the pointer, and deleted after it.
    /// - Returns: the store's URL and the version that it has now; nil if this node may not write there.
    func write() async throws -> (url: String, time: WallTime)? {
        let key = IndexPointer.Key(.vault, of: context.own)
        guard let store = try await buckets.store.located(buckets.store.target()),
            try await buckets.keeper.check(store) != nil,
            let (pointer, ids) = try await context.store.perform({ try $0.contents(of: key) })
        else { return nil }
        let (vault, url) = (BucketVault(store.bucket, of: context.own), store.bucket.settings.url)
        let last = known.take().flatMap { $0.url == url && .now - $0.listedAt < Self.memory ? $0 : nil }
        let present = if let last { last.ids } else { Set(try await vault.contents().keys) }
        try await ids.subtracting(present).forEach(atOnce: OwnStore.filesAtOnce) { [context] id in
            // A later version may have replaced it.
            guard let block = try await context.store.perform({ try $0.blocks([id], of: key) }).first else {
                throw CancellationError()
            }
            try await vault.write(block: block)
        }
        try await vault.write(pointer)
        try await present.subtracting(ids).forEach(atOnce: OwnStore.filesAtOnce) { try await vault.remove($0) }
        known = (url, ids, last?.listedAt ?? .now)
        return (url, pointer.time)
    }

    /// Removes the vault from a store that the node no longer uses, where it would only grow old.
    func clear(_ url: String) async throws {
        guard let store = buckets.store.stores[url], try await buckets.keeper.check(store) != nil else { return }
        let vault = BucketVault(store.bucket, of: context.own)
        known = nil
        try await vault.write(nil)
        try await vault.contents().keys.forEach(atOnce: OwnStore.filesAtOnce) { try await vault.remove($0) }
    }
}
