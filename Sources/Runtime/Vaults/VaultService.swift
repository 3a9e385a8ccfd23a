import Allowance
import Dispatch
import Indexes
import Library
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import ServiceLifecycle
import Storage
import Synchronization
import Transport
import Workers

/// Keeps this node's vault current at a few members and in its store, as far as `CatchUp` allows. See
/// Sources/Design/Recovery.md#vaults.
final class VaultService: Service {
    private static let tick = Duration.seconds(1)
    /// Counts and the files of sources are saved along with other changes, or after so many milliseconds.
    private static let refresh: (counts: Int64, sources: Int64) = (86_400_000, 3_600_000)
    private static let watchingPause = Duration.seconds(3600)
    /// If the clock moves by this much in one pause, the machine may have been set back to a snapshot with its memory.
    private static let suspension = Duration.seconds(30)
    /// About what it takes to give a version to one place, besides its blocks.
    private static let offerCost = ByteCount(2000)

    struct Shared {
        /// The latest one that this run has made.
        var version: VaultVersion?
        var holders: [(node: NodeReference, time: WallTime)] = []
        var store: (url: String, time: WallTime)?
        /// The count of changes that a place other than this disk has, and since when there are later ones.
        var unsaved: (after: Int, since: WallTime?) = (0, nil)
    }

    private struct Progress {
        var schedule = RebuildSchedule(waitingAtMost: .seconds(10), resting: .seconds(4) ... .seconds(30))
        var new: [IndexBlock.ID] = []
        /// The size of the new blocks.
        var added = ByteCount.zero
        /// The `fingerprint` of the last version.
        var urgent: Int?
        var fileNames: [String] = []
        /// The counts of changes that the vault has, and that `CatchUp` knows of.
        var changes = (built: 0, reported: 0)
        /// The latest time of an ancestor that another run has made.
        var superseded = WallTime(milliseconds: 0)
        /// The times of the versions that members have kept instead of this node's.
        var refusals: [NodeID: WallTime] = [:]
        var spent: ByteCount?
        var mark: SpendingMark?
        var sources = (hour: Int64(0), changes: 0)
    }

    let catchUp: CatchUpService
    let shared = Mutex(Shared())
    /// Writes to the store.
    let storing = Worker()
    /// Looks into the store, since a bucket cannot tell of a fork as a member does.
    let watching = Worker(spacing: .seconds(10))
    private let context: IndexContext
    private let held: HeldIndexes
    private let worker = Worker()
    private let settingsChanges: Mutex<(stamp: Int, count: Int)>

    init(_ catchUp: CatchUpService, held: HeldIndexes) {
        (self.catchUp, context, self.held) = (catchUp, catchUp.context, held)
        settingsChanges = Mutex((catchUp.files.stamp(of: []), 0))
    }

    /// Grows with each change that the vault has to get, whether of the records or of the settings.
    var changeCount: Int { context.changes.published + settingsChangeCount }

    private var settingsChangeCount: Int {
        settingsChanges.withLock { changes in
            let stamp = catchUp.files.stamp(of: [])
            if stamp != changes.stamp { changes = (stamp, changes.count + 1) }
            return changes.count
        }
    }

    func run() async throws {
        // Nothing waits for this at a stop, since a bucket may hang.
        let tasks = [Task { await keepStoring() }, Task { await watchStore() }]
        await cancelWhenGracefulShutdown { [self] in
            var (progress, restsSince) = (Progress(), SystemClock.wallTime)
            await worker.run(after: Self.tick) {
                if SystemClock.wallTime - restsSince > Self.suspension {
                    context.changes.beginNewRun()
                    catchUp.handle(.wasSuspended)
                    if let mark = progress.mark.take() {
                        await catchUp.count(missing: mark.way, after: context.allowance.usage)
                    }
                }
                await step(&progress)
                restsSince = SystemClock.wallTime
                return Self.tick
            }
        }
        for task in tasks { task.cancel() }
        context.sender.cancel()
    }

    private func step(_ progress: inout Progress) async {
        guard let (membership, ledger) = await context.inbox.ask({ ($0.membership, $0.ledger.state) }) else { return }
        await held.maintain(among: membership)
        let candidates = context.ranked(forVaultOf: context.own, among: membership.members)
        catchUp.follow(candidates)
        if exchange(&progress.changes.reported, with: context.changes.published) != progress.changes.reported {
            await catchUp.readSteps()
        }
        if !catchUp.current.mayMakeVersions {
            progress.schedule.force()
            shared.withLock { ($0.version, $0.store) = (nil, nil) }
        } else if !candidates.isEmpty || context.settings.current.store != nil {
            await update(&progress, candidates, ledger)
        }
        offer(to: candidates, &progress)
        storing.wake(ifChanged: [
            context.settings.current.store?.url ?? "",
            "\(versionForStore?.pointer.time.milliseconds ?? 0) \(catchUp.current.mayLeaveStore)",
        ])
        noteUnsaved(progress)
    }

    // MARK: Making versions

    private func update(_ progress: inout Progress, _ candidates: [Member], _ ledger: LedgerState) async {
        let (usage, start, last) = (context.allowance.usage, worker.now, shared.withLock(\.version))
        let bound = SpendingBound(
            spent: usage.spent.sum,
            estimate: catchUp.assumed.withLock { $0.estimate(inPeriodUntil: ledger.period.ends) },
            reserved: usage.reserved.sum, of: context.settings.current.strictestLimit,
            rate: max(.zero, usage.spent.sum - (last == nil ? usage.spent.sum : progress.spent ?? usage.spent.sum)),
            periodEnds: ledger.period.ends,
            today: ledger.day.flatMap { day in usage.today.map { (day.period.ends, $0.sum) } },
            after: last?.note.bound)
        progress.spent = usage.spent.sum
        progress.mark = context.settings.current.strictestLimit.map {
            SpendingMark(
                spent: usage.spent.sum, of: $0, left: usage.limits.share - usage.spent.sum,
                periodEnds: ledger.period.ends, after: progress.mark)
        }
        if let time = catchUp.current.time(superseding: last) { progress.superseded = max(progress.superseded, time) }
        let urgent = fingerprint(&progress, candidates, bound)
        let changes = urgent &+ context.changes.published &+ progress.sources.changes
        let canWait = urgent == progress.urgent
        do {
            if progress.schedule.isDue(
                after: changes, canWait: canWait, expectsMore: context.library.hasFleetingFiles, at: start)
            {
                progress = try await catchUp.locks.perform(for: [.vault]) { [self, progress] in
                    try await rebuild(after: progress, bound)
                }
                let places =
                    min(candidates.count, VaultPlace.holderCount) + (context.settings.current.store == nil ? 0 : 1)
                progress.urgent = urgent
                progress.schedule.charge(
                    (progress.added.withPackets + Self.offerCost) * Int64(places),
                    of: usage.limits.share.monthly(every: ledger.period.ends - ledger.period.starts),
                    couldWait: canWait, at: start)
                progress.schedule.note(built: changes, from: start, until: worker.now)
                context.report(nil, making: .vault)
            } else if let last, last.note.bound != bound {
                try await catchUp.locks.perform(for: [.vault]) { [self] in
                    var note = last.note
                    note.bound = bound
                    try await publish(
                        last.pointer.root, last.pointer.size, note, last.lineage, after: last.pointer.time)
                }
                progress.new = []
            }
        } catch {
            progress.schedule.note(built: nil, from: start, until: worker.now)
            context.report(error, making: .vault)
        }
    }

    /// Differs whenever a new version is needed at once.
    private func fingerprint(_ progress: inout Progress, _ candidates: [Member], _ bound: SpendingBound) -> Int {
        let now = SystemClock.wallTime.milliseconds
        if progress.sources.hour != now / Self.refresh.sources {
            progress.sources = (now / Self.refresh.sources, context.changes.sources)
        }
        var hasher = Hasher()
        hasher.combine([
            context.changes.urgent, settingsChangeCount, context.losses,
            catchUp.files.stamp(of: progress.fileNames),
        ])
        hasher.combine([now / Self.refresh.counts, bound.most.bytes, progress.superseded.milliseconds])
        hasher.combine([context.statementVerifier.founder] + candidates.prefix(VaultPlace.holderCount).map(\.id))
        hasher.combine(catchUp.current.state.term)
        hasher.combine(context.hasTwin)
        hasher.combine(progress.mark)
        return hasher.finalize()
    }

    private func rebuild(after last: Progress, _ bound: SpendingBound) async throws -> Progress {
        let changes = changeCount
        let content = await context.building.perform { [catchUp] in catchUp.files.read() }
        catchUp.handle(
            .reading(settingsDigest: VaultFiles.settingsDigest(in: content), mark: last.mark, at: SystemClock.wallTime))
        let state = try await catchUp.save().state
        let readAt = WallTime(milliseconds: state.readAt)
        let (built, read) = try await context.building.perform { [self] in
            var read = (digest: Bytes32.zero, steps: [Lineage.Step]())
            let built = try context.store.build(IndexPointer.Key(.vault, of: context.own), sealedWith: context.key) {
                read = try catchUp.records.write(of: context.own, files: content, at: readAt, into: &$0)
            }
            return (built, read)
        }
        catchUp.handle(.changed(read.steps))
        let note = VaultNote(readAt: readAt, digest: read.digest, writer: state.writer, bound: bound)
        try await publish(built.root, built.size, note, Lineage(term: state.term, read.steps), after: last.superseded)
        var progress = last
        (progress.new, progress.schedule.wasLarge) = (built.new, built.new.count == IndexOffer.blockLimit)
        (progress.fileNames, progress.changes.built, progress.added) = (Array(content.keys), changes, built.added)
        return progress
    }

    /// The caller holds the lock.
    private func publish(
        _ root: IndexBlock.ID, _ size: ByteCount, _ note: VaultNote, _ lineage: Lineage, after time: WallTime
    ) async throws {
        guard catchUp.current.mayMakeVersions else { throw CancellationError() }
        let pointer = try await context.publish(
            .vault, root: root, size: size, note: note.sealed(with: context.key, before: lineage), after: time)
        let version = try VaultVersion(pointer, context.key)
        shared.withLock { $0.version = version }
    }

    // MARK: Sending them

    private func offer(to candidates: [Member], _ progress: inout Progress) {
        let (version, machine) = (shared.withLock(\.version), catchUp.current)
        var (holders, places, refusals) = ([(node: NodeReference, time: WallTime)](), 0, [NodeID: WallTime]())
        for member in candidates where member.isPresent && !member.hasStopped && places < VaultPlace.holderCount {
            guard let version, machine.mayOffer(version, to: .member(member.id)) else {
                if machine.awaits(.member(member.id)) { places += 1 }
                continue
            }
            switch context.sender.deliver(version.pointer, new: progress.new, to: member.card.value) {
            case .has(let time, _): holders.append((NodeReference(member), time))
            case .superseded(let time): refusals[member.id] = time
            case .unknown: break
            case .declined, .failing, .diverged: continue
            }
            places += 1
        }
        for (member, time) in refusals where progress.refusals[member] != time {
            catchUp.handle(.doubted(.member(member)))
        }
        progress.refusals = refusals.merging(progress.refusals.filter { candidates.map(\.id).contains($0.key) }) {
            new, _ in new
        }
        shared.withLock { $0.holders = holders }
        if !holders.isEmpty, !machine.state.isKeptElsewhere { catchUp.handle(.confirmed) }
    }

    private var versionForStore: VaultVersion? {
        guard let url = context.settings.current.store?.url, let version = shared.withLock(\.version) else {
            return nil
        }
        return catchUp.current.mayOffer(version, to: .store(url: url)) ? version : nil
    }

    /// The bucket reports its own faults.
    private func keepStoring() async {
        var backoff = Backoff()
        await storing.run {
            do { try await store() } catch { return backoff.next(upTo: .seconds(60)) }
            backoff.reset()
            return .seconds(86_400)
        }
    }

    private func watchStore() async {
        await watching.run(after: Self.watchingPause) {
            _ = try? await catchUp.isUndisputed()
            return Self.watchingPause
        }
    }

    private func store() async throws {
        let url = context.settings.current.store?.url
        var written: (url: String, time: WallTime)?
        if let url, let version = versionForStore {
            // An interrupted first version leaves blocks there, which a move has to remove too.
            if catchUp.current.state.store == nil { catchUp.handle(.stored(url: url)) }
            written = try await catchUp.stores.write(version.pointer, to: url) ? (url, version.pointer.time) : nil
            catchUp.handle(written == nil ? .doubted(.store(url: url)) : .confirmed)
        }
        shared.withLock { $0.store = written }
        guard written != nil || url == nil && catchUp.current.mayLeaveStore else { return }
        // It may be gone for good.
        if let earlier = catchUp.current.state.store, earlier != url, catchUp.current.hasAll(of: .store(url: earlier)) {
            try? await catchUp.stores.clear(earlier)
        }
        catchUp.handle(.stored(url: url))
    }

    private func noteUnsaved(_ progress: Progress) {
        let changes = changeCount
        shared.withLock { shared in
            let times = shared.holders.map(\.time) + [shared.store?.time].compactMap(\.self)
            if let time = shared.version?.pointer.time, times.contains(time),
                shared.unsaved.after < progress.changes.built
            {
                shared.unsaved = (progress.changes.built, nil)
            }
            if shared.unsaved.after < changes { shared.unsaved.since = shared.unsaved.since ?? SystemClock.wallTime }
        }
    }
}

extension Settings {
    /// The smaller of the share and the daily limit; nil if there is neither.
    var strictestLimit: ByteCount? {
        [self.share == BillingTerms.unlimited ? nil : self.share, self.daily].compactMap(\.self).min()
    }
}
