import Buckets
import Indexes
import Operations
import Primitives
import Storage
import Synchronization
import Workers

/// Keeps the vault current in the bucket of the setting `store`. Only the store's keeper writes it, so that trying out a
/// backup cannot replace it. Other copies write their changes to its annex.
actor StoreVault {
    /// After this, the blocks are listed again, since the bucket may have lost some.
    private static let memory = Duration.seconds(6 * 3600)

    private let context: IndexContext
    private let buckets: BucketService
    /// The blocks in the bucket at this URL; nil until they have been listed.
    private var known:
        (url: String, versions: KeptVersions, lengths: [IndexBlock.ID: ByteCount], listedAt: ContinuousClock.Instant)?
    /// The upper blocks of the versions there, so that each is read only once.
    private var branches: [IndexBlock.ID: IndexBlock] = [:]

    init(_ context: IndexContext, _ buckets: BucketService) { (self.context, self.buckets) = (context, buckets) }

    /// The vaults in the present store and in an earlier one.
    func vaults(and earlier: String?) async -> [BucketVault] {
        let present = try? await buckets.store.target()?.bucket
        let other = earlier.flatMap { $0 == present?.settings.url ? nil : buckets.store.stores[$0]?.bucket }
        return [present, other].compactMap { $0.map { BucketVault($0, of: context.own) } }
    }

    /// - Returns: whether the version is the current one there now.
    func write(_ pointer: IndexPointer, to url: String) async throws -> Bool {
        guard let store = try await buckets.store.located(buckets.store.target()), store.bucket.settings.url == url
        else { return false }
        let vault = BucketVault(store.bucket, of: context.own)
        if try await buckets.keeper.check(store) != nil { return try await write(pointer, to: vault) }
        if try await versions(in: vault)?.include(pointer.lineage) != true {
            _ = try await write(pointer, to: vault.annex)
        }
        return false
    }

    /// Whether the store has a version from which the lineage does not descend. Also empties an annex that is no longer needed.
    func hasOtherSide(than lineage: Lineage) async throws -> Bool {
        guard let vault = await vaults(and: nil).first else { return false }
        let (kept, annexed) = try await (versions(in: vault), versions(in: vault.annex))
        if let kept, annexed?.areOutlived(by: kept.current.lineage, at: SystemClock.wallTime) == true {
            try await empty(vault.annex)
        }
        return [kept, annexed].flatMap { $0?.heads ?? [] }.contains { !lineage.descends(from: $0.lineage) }
    }

    private func versions(in vault: BucketVault) async throws -> KeptVersions? {
        try await vault.versions().flatMap { $0.heads.allSatisfy { $0.isVault(of: context.own) } ? $0 : nil }
    }

    /// Does for the store what a member does with an offer. Blocks are written before the pointers, and deleted after them.
    private func write(_ pointer: IndexPointer, to vault: BucketVault) async throws -> Bool {
        // A later version may have replaced it, here and below.
        guard let (local, ids) = try await context.store.perform({ try $0.contents(of: pointer.key) }),
            local.root == pointer.root
        else { throw CancellationError() }
        let (url, before) = (vault.url, try await versions(in: vault))
        let after = before?.adding(pointer, at: SystemClock.wallTime) ?? before ?? KeptVersions(pointer)
        guard after.heads.contains(pointer) else { return false }
        let last = known.take().flatMap {
            $0.url == url && $0.versions == before && .now - $0.listedAt < Self.memory ? $0 : nil
        }
        let present = if let last { last.lengths } else { try await vault.contents() }
        let written = Mutex(present)
        try await ids.subtracting(present.keys).forEach(atOnce: OwnStore.filesAtOnce) { [context] id in
            guard let block = try await context.store.perform({ try $0.blocks([id], of: pointer.key) }).first else {
                throw CancellationError()
            }
            try await vault.write(block: block)
            written.withLock { $0[id] = ByteCount(block.count) }
        }
        try await vault.write(after)
        let lengths = written.withLock(\.self)
        let needed = try await ids.union(blocks(of: after, in: vault, lengths))
        try await Set(lengths.keys).subtracting(needed).forEach(atOnce: OwnStore.filesAtOnce) {
            try await vault.remove($0)
        }
        known = (url, after, lengths.filter { needed.contains($0.key) }, last?.listedAt ?? .now)
        return after.current == pointer
    }

    /// A version with a damaged block is of no use, so what is below that block is left out.
    private func blocks(of versions: KeptVersions, in vault: BucketVault, _ lengths: [IndexBlock.ID: ByteCount])
        async throws -> Set<IndexBlock.ID>
    {
        var (found, open) = (Set(versions.all.map(\.root)), versions.all.map(\.root))
        while let id = open.popLast() {
            if branches[id] == nil {
                let local = try await context.store.perform { try $0.blocks([id], of: versions.current.key) }
                let bytes =
                    if let bytes = local.first { bytes } else {
                        try await vault.block(id, length: lengths[id] ?? .zero)
                    }
                branches[id] = IndexBlock.id(of: bytes) == id ? try IndexBlock(wireBytes: bytes) : nil
            }
            guard let block = branches[id] else { continue }
            for child in block.children where found.insert(child).inserted && block.level > 1 { open.append(child) }
        }
        branches = branches.filter { found.contains($0.key) }
        return found
    }

    /// Removes the vault from a store that the node no longer uses, where it would only grow old.
    func clear(_ url: String) async throws {
        guard let store = buckets.store.stores[url], try await buckets.keeper.check(store) != nil else { return }
        let vault = BucketVault(store.bucket, of: context.own)
        try await empty(vault)
        try await empty(vault.annex)
        try await buckets.sweeper.removeMark(ifUnused: store)
    }

    private func empty(_ vault: BucketVault) async throws {
        known = nil
        try await vault.write(nil)
        try await vault.contents().keys.forEach(atOnce: OwnStore.filesAtOnce) { try await vault.remove($0) }
    }
}
