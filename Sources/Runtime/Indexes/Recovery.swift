import Catalogue
import Indexes
import Library
import Membership
import Operations
import Overlay
import Primitives
import Storage
import Synchronization

/// Tells the operator what depends on this disk, and lets a restored node go on by itself.
final class Recovery: RecoveryOperations {
    /// Its value is the node for which the key was shown.
    static let shownKey = "owner.recoveryKey"

    private let vault: VaultService
    private let buckets: BucketService
    private let isKeyShown: Mutex<Bool>
    private let onlyHere = Mutex<(files: Int, bytes: ByteCount, until: ContinuousClock.Instant)>((0, .zero, .now))

    init(_ vault: VaultService, _ buckets: BucketService, _ database: Database) throws {
        (self.vault, self.buckets) = (vault, buckets)
        isKeyShown = Mutex(try database.setting(Self.shownKey) == "\(vault.context.own)")
    }

    func view(of overlay: OverlayNode) async -> RecoveryView {
        // Members give a banned node neither its vault nor its files.
        let isBanned = overlay.membership.ownBan != nil
        var view = RecoveryView()
        view.isKeyShown = isKeyShown.withLock(\.self)
        let changes = vault.context.changes.published
        vault.shared.withLock { shared in
            (view.holders, view.store) = (isBanned ? [] : shared.holders.map(\.node), shared.store?.url)
            view.wasSaved = isBanned ? shared.saved.store != nil : shared.saved.isKeptElsewhere
            view.unsavedSince = shared.unsaved.after < changes ? shared.unsaved.since ?? SystemClock.wallTime : nil
        }
        if onlyHere.withLock(\.until) <= .now { await count(overlay.catalogue, countsCopies: !isBanned) }
        (view.filesOnlyHere, view.bytesOnlyHere, _) = onlyHere.withLock(\.self)
        return view
    }

    /// It goes through all files, so its result is kept for fifty times as long as it takes.
    private func count(_ catalogue: FileCatalogue, countsCopies: Bool) async {
        let (start, ofSources) = (ContinuousClock.now, await vault.context.library.filesOfSources())
        let (remote, lost) = (buckets.store.context.remote, buckets.store.lost)
        var (files, bytes) = (0, ByteCount.zero)
        catalogue.entries.summarise { file, summary in
            guard summary.state == .own, summary.length > .zero, !summary.hasCopy || !countsCopies,
                remote[file] == nil || lost.contains(file),
                !ofSources.contains(file)
            else { return }
            (files, bytes) = (files + 1, bytes + summary.length)
        }
        onlyHere.withLock { $0 = (files, bytes, .now + (catalogue.postedCount < 1000 ? .zero : (.now - start) * 50)) }
    }

    func recoveryKey() async throws -> RecoveryKeyView {
        let context = vault.context
        try await context.writeQueue.perform { try $0.set("\(context.own)", for: Self.shownKey) }
        isKeyShown.withLock { $0 = true }
        guard let overlay = await context.inbox.ask({ $0 }) else { throw CancellationError() }
        return RecoveryKeyView(key: vault.key.text, recovery: await view(of: overlay))
    }

    func takeOver() async throws -> TakeoverView {
        try? await vault.context.library.gate.pass()
        guard ![.asking, .outdated].contains(vault.context.library.gate.state) else { throw AdminError.catchingUp }
        let wasHeld = !vault.context.library.gate.isOpen || vault.shared.withLock(\.saved.isRestored)
        await vault.becomeCurrent()
        if vault.context.library.gate.isOpen { await vault.context.library.completeHeldWithdrawals() }
        let urls = try await buckets.takeOver()
        guard wasHeld || !urls.isEmpty else {
            throw AdminError(
                .conflict, "This node has no store and waits for no newer records, so there is nothing to take over.")
        }
        vault.shared.withLock { $0.takeovers += 1 }
        return TakeoverView(buckets: urls, keepsRecords: wasHeld)
    }
}
