import Allowance
import Buckets
import Catalogue
import Dispatch
import Glibc
import Indexes
import Library
import Membership
import Operations
import Overlay
import Primitives
import ServiceLifecycle
import Storage
import Synchronization
import Transport

/// Keeps this node's vault current at a few members and in its store. Before that, it makes sure that none of them has a
/// newer one. See Sources/Decisions/0063-Vaults.md.
final class VaultService: Service {
    private static let tick = Duration.seconds(1)
    /// Counts and the files of sources are saved along with other changes, or after so many milliseconds.
    private static let refresh: (counts: Int64, sources: Int64) = (86_400_000, 3_600_000)
    /// A member's vault that has not changed for this long is removed. Each period changes it.
    private static let memory = Duration.seconds(400 * 86_400)

    struct Shared {
        var saved: VaultState
        /// Whether this copy has asked for a newer vault at least once, and whether it need not ask again.
        var hasAsked = false
        var isCurrent = false
        var pointer: IndexPointer?
        var holders: [(node: NodeReference, time: WallTime)] = []
        var store: (url: String, time: WallTime)?
        /// The count of changes that a place other than this disk has, and since when there are later ones.
        var unsaved: (after: Int, since: WallTime?) = (0, nil)
        var takeovers = 0
        var restart: (isWanted: Bool, stop: @Sendable () -> Void) = (false, {})
    }

    private struct Progress {
        var timer = RebuildTimer(waitingAtMost: .seconds(10), resting: .seconds(4) ... .seconds(30))
        var note: VaultNote?
        var new: [IndexBlock.ID] = []
        var fileNames: [String] = []
        /// The count of changes that the vault has.
        var changes = 0
        var superseded = WallTime(milliseconds: 0)
        var spent: ByteCount?
        var sources = (hour: Int64(0), changes: 0)
    }

    let context: IndexContext
    let stores: StoreVault
    let files: VaultFiles
    let key: RecoveryKey
    let shared: Mutex<Shared>
    private let wasRestored: Bool
    private let records: VaultRecords
    private let building = DispatchQueue(label: "potluck.vault", qos: .utility)

    init(
        _ context: IndexContext, _ state: VaultState, in database: Database, _ data: DataDirectory,
        buckets: BucketService
    ) {
        (self.context, stores, files) = (context, StoreVault(context, buckets), VaultFiles(data: data))
        (records, key) = (VaultRecords(database), RecoveryKey(seed: context.identity.signingSecret))
        shared = Mutex(Shared(saved: state))
        wasRestored = state.isRestored
    }

    /// Whether the members may be told of this copy's state. Of two that run, the one that was just restored is silent.
    var mayPublish: Bool {
        shared.withLock { $0.hasAsked && !$0.restart.isWanted && !$0.saved.isRestored } && context.library.gate.isOpen
            && !(wasRestored && context.hasTwin)
    }

    func run() async throws {
        let storing = Chore(every: .seconds(86_400), longestPause: .seconds(60), trigger: { [self] in storeTrigger }) {
            [self] in await store()
        }
        await cancelWhenGracefulShutdown { [self] in
            async let asking: Void = catchUp()
            var progress = Progress()
            while (try? await Task.sleep(for: Self.tick)) != nil {
                guard let (membership, ledger) = await context.inbox.ask({ ($0.membership, $0.ledger.state) })
                else { continue }
                context.followLosses()
                await tidy(membership)
                let candidates = context.ranked(forVaultOf: context.own, among: membership.members)
                guard mayPublish, shared.withLock(\.isCurrent) else {
                    progress.timer.force()
                    noteUnsaved(progress)
                    continue
                }
                if !candidates.isEmpty || context.settings.current.store != nil {
                    await update(&progress, candidates, ledger)
                }
                offer(to: candidates, &progress)
                storing.beginIfDue()
                noteUnsaved(progress)
            }
            await asking
        }
        storing.cancel()
        context.sender.cancel()
    }

    func save(_ change: @escaping @Sendable (inout VaultState) -> Void) async throws {
        try await context.writeQueue.perform { [self] database in
            var state = shared.withLock(\.saved)
            change(&state)
            if try state != VaultState(in: database) { try state.save(in: database) }
            shared.withLock { $0.saved = state }
        }
    }

    // MARK: Making versions

    /// That of `VaultNote`, for the records as they are now.
    func digest() async throws -> Bytes32 {
        try await building.perform { [self] in
            var builder = IndexBuilder(sealedWith: key) { _, _, _ in }
            return try records.write(of: context.own, files: files.read(), at: SystemClock.wallTime, into: &builder)
        }
    }

    private func update(_ progress: inout Progress, _ candidates: [Member], _ ledger: LedgerState) async {
        let (settings, usage, start) = (context.settings.current, context.allowance.usage, ContinuousClock.now)
        let spent = usage.spent.sum + usage.reserved.sum
        let bound = SpendingBound(
            spent: spent, of: settings.strictestLimit,
            rate: max(.zero, usage.spent.sum - (progress.spent ?? usage.spent.sum)),
            periodEnds: ledger.period.ends,
            today: ledger.day.flatMap { day in usage.today.map { (day.period.ends, $0.sum + usage.reserved.sum) } },
            after: progress.note?.bound)
        progress.spent = usage.spent.sum
        let hour = SystemClock.wallTime.milliseconds / Self.refresh.sources
        if progress.sources.hour != hour { progress.sources = (hour, context.changes.sources) }
        var hasher = Hasher()
        hasher.combine(progress.sources.changes)
        hasher.combine([context.changes.published, context.losses, files.stamp(of: progress.fileNames)])
        hasher.combine([
            SystemClock.wallTime.milliseconds / Self.refresh.counts, bound.most.bytes, progress.superseded.milliseconds,
        ])
        hasher.combine([context.statementVerifier.founder] + candidates.prefix(VaultSearch.holderCount).map(\.id))
        hasher.combine(context.hasTwin)
        let changes = hasher.finalize()
        do {
            if progress.timer.isDue(after: changes) {
                try await rebuild(&progress, bound)
                progress.timer.note(built: changes, since: start)
                context.report(nil, making: .vault)
            } else if let last = shared.withLock(\.pointer), var note = progress.note, note.bound != bound {
                note.bound = bound
                try await publish(last.root, last.size, note, &progress)
                progress.new = []
            }
        } catch {
            progress.timer.note(built: nil, since: start)
            context.report(error, making: .vault)
        }
    }

    private func rebuild(_ progress: inout Progress, _ bound: SpendingBound) async throws {
        let (changes, content) = (context.changes.published, await building.perform { [files] in files.read() })
        // A backup that has a change which this version lacks must not take it for newer. This also waits for the transactions that
        // have been counted.
        let readAt = max(SystemClock.wallTime, WallTime(milliseconds: shared.withLock(\.saved.readAt) + 1))
        try await save {
            ($0.readAt, $0.settingsDigest) = (readAt.milliseconds, VaultFiles.settingsDigest(in: content))
        }
        let (built, digest) = try await building.perform { [self] in
            var digest = Bytes32.zero
            let built = try context.store.build(IndexPointer.Key(.vault, of: context.own), sealedWith: key) {
                digest = try records.write(of: context.own, files: content, at: readAt, into: &$0)
            }
            return (built, digest)
        }
        // Even if nothing differs, since a backup may have a change that was undone.
        try await publish(
            built.root, built.size,
            VaultNote(readAt: readAt, digest: digest, writer: shared.withLock(\.saved.writer), bound: bound), &progress)
        (progress.new, progress.timer.wasLarge) = (built.new, built.new.count == IndexOffer.blockLimit)
        (progress.fileNames, progress.changes) = (Array(content.keys), changes)
    }

    private func publish(_ root: IndexBlock.ID, _ size: ByteCount, _ note: VaultNote, _ progress: inout Progress)
        async throws
    {
        let pointer = try await context.publish(
            .vault, root: root, size: size, note: key.seal(note.wireBytes), after: progress.superseded)
        progress.note = note
        shared.withLock { $0.pointer = pointer }
    }

    // MARK: Sending them

    private func offer(to candidates: [Member], _ progress: inout Progress) {
        guard let pointer = shared.withLock(\.pointer) else { return }
        var (holders, places) = ([(node: NodeReference, time: WallTime)](), 0)
        for member in candidates where member.isPresent && !member.hasStopped && places < VaultSearch.holderCount {
            switch context.sender.deliver(pointer, new: progress.new, to: member.card.value) {
            case .has(let time, _): holders.append((NodeReference(id: member.id, name: member.card.value.name), time))
            case .superseded(let time): progress.superseded = max(progress.superseded, time)
            case .unknown: break
            case .declined, .failing: continue
            }
            places += 1
        }
        let isFirst = shared.withLock { shared in
            shared.holders = holders
            return !holders.isEmpty && !shared.saved.isKeptElsewhere
        }
        if isFirst { Task { try? await save { $0.isKeptElsewhere = true } } }
    }

    private var storeTrigger: [String] {
        [
            context.settings.current.store?.url ?? "",
            shared.withLock { "\($0.pointer?.time.milliseconds ?? 0) \($0.takeovers)" },
        ]
    }

    /// The bucket reports its own faults.
    private func store() async -> Bool {
        do {
            let written = try await stores.write()
            shared.withLock { $0.store = written }
            if let earlier = shared.withLock(\.saved.store), earlier != context.settings.current.store?.url,
                written != nil || context.settings.current.store == nil
            {
                // It may be gone for good.
                try? await stores.clear(earlier)
                try await save { $0.store = nil }
            }
            if let written { try await save { ($0.store, $0.isKeptElsewhere) = (written.url, true) } }
            return true
        } catch {
            return false
        }
    }

    private func noteUnsaved(_ progress: Progress) {
        let changes = context.changes.published
        shared.withLock { shared in
            let times = shared.holders.map(\.time) + [shared.store?.time].compactMap(\.self)
            if let time = shared.pointer?.time, times.contains(time), shared.unsaved.after < progress.changes {
                shared.unsaved = (progress.changes, nil)
            }
            if shared.unsaved.after < changes { shared.unsaved.since = shared.unsaved.since ?? SystemClock.wallTime }
        }
    }

    /// Removes what this node holds for nodes that have left. The names of a banned one stay, since its ban may be lifted.
    private func tidy(_ membership: MembershipProtocol) async {
        let gone = context.held.values.filter { pointer in
            let (publisher, isVault) = (pointer.key.publisher, pointer.key.kind == .vault)
            guard publisher != context.own else { return false }
            if isVault, SystemClock.wallTime - pointer.time > Self.memory, membership[publisher] == nil { return true }
            return !context.statementVerifier.isAdmitted(publisher) || membership[publisher]?.condition == .left
                || isVault && membership.rules.isRevoked(publisher)
        }
        await context.remove(Set(gone.map(\.key)))
        context.sender.forgetAll { membership[$0] == nil }
    }
}

extension Settings {
    /// The smaller of the share and the daily limit; nil if there is neither.
    var strictestLimit: ByteCount? {
        [self.share == BillingTerms.unlimited ? nil : self.share, self.daily].compactMap(\.self).min()
    }
}
