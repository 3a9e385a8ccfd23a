import Allowance
import Buckets
import Catalogue
import Indexes
import Library
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import Storage
import Synchronization
import Transport
import Workers

/// Tells the operator what depends on this disk, and lets a restored node go on by itself.
final class Recovery: RecoveryOperations {
    private let vault: VaultService
    private let catchUp: CatchUpService
    private let restart: InnerRestart
    /// Checks share a folder.
    private let isChecking = Atomic(false)
    private let buckets: BucketService
    private let isKeyShown: Mutex<Bool>
    private let onlyHere = Mutex<(files: Int, bytes: ByteCount, until: ContinuousClock.Instant)>((0, .zero, .now))

    init(_ vault: VaultService, _ buckets: BucketService, _ database: Database, _ restart: InnerRestart) throws {
        (self.vault, catchUp, self.buckets, self.restart) = (vault, vault.catchUp, buckets, restart)
        isKeyShown = Mutex(try database.setting(.shownRecoveryKey) == "\(vault.catchUp.context.own)")
    }

    func view(of overlay: OverlayNode) async -> RecoveryView {
        // Members give a banned node neither its vault nor its files.
        let isBanned = overlay.membership.ownBan != nil
        var view = RecoveryView()
        view.isKeyShown = isKeyShown.withLock(\.self)
        let changes = vault.changeCount
        let (state, isInService) = (catchUp.current.state, catchUp.current.isInService)
        if state.spending?.isEstimate(inPeriodUntil: overlay.ledger.state.period.ends) == true {
            view.isUsedEstimated = true
        }
        let readable = Set(buckets.store.stores.filter(\.value.bucket.isReadable).keys)
        vault.shared.withLock { shared in
            view.holders = isBanned || !isInService ? [] : shared.holders.map(\.node)
            view.store = shared.store.flatMap { isInService && readable.contains($0.url) ? $0.url : nil }
            view.wasSaved = isBanned ? state.store != nil : state.isKeptElsewhere
            view.unsavedSince = shared.unsaved.after < changes ? shared.unsaved.since ?? SystemClock.wallTime : nil
        }
        if onlyHere.withLock(\.until) <= .now { await count(in: overlay, readableStores: readable) }
        (view.filesOnlyHere, view.bytesOnlyHere, _) = onlyHere.withLock(\.self)
        return view
    }

    /// It goes through all files, so its result is kept for fifty times as long as it takes.
    private func count(in overlay: OverlayNode, readableStores: Set<String>) async {
        let (catalogue, members) = (overlay.catalogue, overlay.membership.members)
        let able = Set(members.filter { $0.isPresent && !$0.hasStopped }.map(\.id))
        func canFetch(_ file: FileID) -> Bool {
            overlay.membership.ownBan == nil
                && (able.count == members.count
                    || catalogue.route(of: file)?.holders.contains { $0.isComplete && able.contains($0.id) } == true)
        }
        let (start, ofSources) = (ContinuousClock.now, await catchUp.context.library.filesOfSources())
        let (remote, lost) = (buckets.store.context.remote, buckets.store.lost)
        var (files, bytes) = (0, ByteCount.zero)
        catalogue.entries.summarise { file, summary in
            guard summary.state == .own, summary.length > .zero, !summary.hasCopy || !canFetch(file),
                remote[file] == nil || lost.contains(file) || remote[file]?.store.map(readableStores.contains) == false,
                !ofSources.contains(file)
            else { return }
            (files, bytes) = (files + 1, bytes + summary.length)
        }
        onlyHere.withLock { $0 = (files, bytes, .now + (catalogue.postedCount < 1000 ? .zero : (.now - start) * 50)) }
    }

    func recoveryKey() async throws -> RecoveryKeyView {
        let context = catchUp.context
        try await context.writeQueue.perform { try $0.set("\(context.own)", for: .shownRecoveryKey) }
        isKeyShown.withLock { $0 = true }
        guard let overlay = await context.inbox.ask({ $0 }) else { throw CancellationError() }
        return RecoveryKeyView(key: context.key.text, recovery: await view(of: overlay))
    }

    func check(_ request: RecoveryCheckRequest) async throws -> RecoveryCheckView {
        var result = try await checking { try await RecoveryCheck(catchUp: catchUp).run(with: request.key) }
        guard let overlay = await catchUp.context.inbox.ask({ $0 }) else { throw CancellationError() }
        result.recovery = await view(of: overlay)
        return result
    }

    private func checking<Value>(_ body: () async throws -> Value) async throws -> Value {
        guard !isChecking.exchange(true, ordering: .acquiring) else {
            throw AdminError(.conflict, "Another check of the vault is under way; try again later.")
        }
        defer { isChecking.store(false, ordering: .releasing) }
        return try await body()
    }

    func admitChange() async throws { try await catchUp.context.library.gate.pass() }

    var isOverruled: Bool { catchUp.context.library.gate.isOverruled }

    /// For an operator who looks at the node's status.
    func lookForForks() async {
        if catchUp.context.settings.current.store != nil { await vault.watching.hasten(within: .milliseconds(500)) }
    }

    func takeOver(keepingRecords: Bool) async throws -> TakeoverView {
        try? await admitChange()
        await lookForForks()
        await catchUp.readSteps()
        let before = catchUp.current
        guard [.open, .closed].contains(before.gate) else { throw AdminError.catchingUp }
        guard keepingRecords || before.otherSide != nil else {
            throw AdminError(.conflict, "This node knows of no other records than its own, so it has changed nothing.")
        }
        guard before.isUndecided || !buckets.storesToTakeOver.isEmpty else {
            throw AdminError(
                .conflict, "This node has no store and waits for no newer records, so there is nothing to take over.")
        }
        // Other records make the node start again, so the stores have to come first. If one is gone, `status` says so.
        let taken = keepingRecords ? nil : (try? await buckets.takeOver()) ?? []
        // Its own side has to be there, where it then stays as an earlier version.
        if taken?.isEmpty == false { await vault.storing.hasten(within: .seconds(20)) }
        let withdrawn =
            keepingRecords ? try await checking { await DroppedSide(catchUp: catchUp).repeatWithdrawals() } : nil
        catchUp.handle(.takeOver(keepsRecords: keepingRecords, at: SystemClock.wallTime))
        try await catchUp.save()
        if let taken { return TakeoverView(buckets: taken, keepsRecords: false) }
        await catchUp.context.library.completeHeldWithdrawals()
        defer { vault.storing.wake() }
        do {
            return TakeoverView(
                buckets: try await buckets.takeOver(), keepsRecords: before.isUndecided, withdrawnFiles: withdrawn)
        } catch let error as AdminError where before.isUndecided {
            throw AdminError(error.kind, "This node's records count from now on. \(error.sentence)")
        }
    }

    func correct(_ request: UsedRequest) async throws {
        let context = catchUp.context
        guard !restart.isWanted, let period = await context.inbox.ask({ $0.ledger.state.period }) else {
            throw AdminError.catchingUp
        }
        try await context.writeQueue.perform {
            try UsedCorrection(to: request.amount(), from: context.allowance.usage.spent, in: period, $0).save(in: $0)
        }
        restart.request()
    }
}
