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

/// Does the duties of `CatchUp`, and makes the gate and `status` follow it.
final class CatchUpService: Service {
    private static let tick = Duration.milliseconds(500)
    /// For an answer: while changes wait for it, after a restore, and otherwise.
    private static let timeouts = (
        start: Duration.seconds(2), restored: Duration.seconds(4), usual: Duration.seconds(20)
    )

    let context: IndexContext
    let stores: StoreVault
    let files: VaultFiles
    let records: VaultRecords
    /// Whoever makes a version holds the lock of the vault.
    let locks = KeyedLocks<IndexPointer.Kind>()
    let assumed: Mutex<AssumedSpending>
    private let restart: InnerRestart
    private let worker = Worker()
    private let machine: Mutex<CatchUp>
    private let candidates = Mutex<[Member]>([])
    /// What counts as spent by other runs.
    private let counted: Mutex<(periodEnds: WallTime, bytes: ByteCount)>

    /// - Parameter overlay: as it is when the node starts.
    init(
        _ context: IndexContext, _ database: Database, in data: DataDirectory, state: VaultState,
        overlay: borrowing OverlayNode, buckets: BucketService, restart: InnerRestart
    ) throws {
        (self.context, stores, files) = (context, StoreVault(context, buckets), VaultFiles(data: data))
        (records, self.restart) = (VaultRecords(database), restart)
        machine = Mutex(CatchUp(of: context.own, state, steps: try database.steps()))
        counted = Mutex((overlay.ledger.state.period.ends, context.allowance.usage.spent.sum))
        assumed = Mutex(try AssumedSpending(in: database))
        follow(context.ranked(forVaultOf: context.own, among: overlay.membership.members))
        buckets.sweeper.mayDelete.value = { [weak self] in try await self?.isUndisputed() == true }
    }

    var current: CatchUp { machine.withLock(\.self) }

    func run() async throws {
        await cancelWhenGracefulShutdown { [self] in
            await worker.run(
                "compare its records with its vault", in: context.library.background, retryingWithin: .seconds(5)
            ) {
                while !Task.isCancelled, let duty = current.duty(at: worker.now) {
                    try await perform(duty)
                    if duty == .restart { break }
                }
                return Self.tick
            }
        }
    }

    func handle(_ event: CatchUp.Event) {
        machine.withLock { machine in
            machine.handle(event, at: worker.now)
            let sentence = machine.sentence(canAsk: context.allowance.usage.remaining(for: .answers) >= .kibibytes(16))
            if machine.duty(at: worker.now) != nil { worker.wake() }
            context.library.gate.defersDeletions = machine.defersDeletions(at: worker.now)
            context.library.gate.isOverruled = machine.gate == .open && machine.yieldsNames
            context.changes.set(holdsRows: machine.gate != .open)
            context.alerts.update(.outdated, sentence ?? files.sentenceOnNewerSettings)
            context.library.gate.state =
                switch machine.gate {
                case .open: .open
                case .waiting: .asking
                case .restarting: .outdated
                case .closed: .closed(sentence ?? AdminError.catchingUp.sentence)
                }
        }
    }

    /// Call this every second.
    /// - Parameter members: those that may have the vault.
    func follow(_ members: [Member]) {
        let before = candidates.withLock { exchange(&$0, with: members) }
        let urls = Set([context.settings.current.store?.url, current.state.store].compactMap(\.self)).sorted()
        handle(.places(members.map { .member($0.id) } + urls.map { .store(url: $0) }))
        for member in members where member.isPresent {
            guard let last = before.first(where: { $0.id == member.id }) else { continue }
            if !last.isPresent || last.card.value.version != member.card.value.version {
                handle(.heard(.member(member.id)))
            }
        }
        if context.hasTwin != current.hasDuplicate { handle(.duplicate(context.hasTwin)) }
    }

    /// Also waits for the transactions that have been counted.
    /// - Returns: the state and the lineage that the database has now.
    @discardableResult
    func save() async throws -> (state: VaultState, lineage: Lineage) {
        try await context.writeQueue.perform { [self] database in
            let (record, run) = (current.record, context.changes.run)
            let steps = try database.atomically {
                try record.state.save(in: database)
                try database.merge(record.merged ?? [])
                if record.merged != nil { try database.addStep(of: run) }
                if record.releasesHeldChanges { try database.releaseHeldChanges(in: run) }
                if record.state.readAt > 0 { try database.saveCensus() }
                return try database.steps()
            }
            handle(.saved(record, steps))
            return (record.state, Lineage(term: record.state.term, steps))
        }
    }

    /// Asks places for the vault.
    /// - Parameter wanted: nil for all, and for the members that they name.
    func search(_ wanted: [VaultPlace]? = nil, within timeout: Duration = timeouts.restored) async -> VaultSearch {
        await search(wanted, among: candidates.withLock(\.self), within: timeout)
    }

    private func search(_ wanted: [VaultPlace]?, among members: [Member], within timeout: Duration) async -> VaultSearch
    {
        var search = VaultSearch(for: context.identity, client: context.client, patience: timeout)
        let members = members.filter { wanted?.contains(.member($0.id)) ?? true }
        await search.ask(
            members.map { VaultAnswer.Referral($0.id, at: $0.card.value.url) }, followingReferrals: wanted == nil)
        for vault in await stores.vaults(and: current.state.store) where wanted?.contains(vault.place) ?? true {
            // The bucket reports its own faults.
            try? await search.ask(vault)
        }
        return search
    }

    /// Whether these records are the newest, by a fresh look into the store.
    func isUndisputed() async throws -> Bool {
        guard current.gate == .open, !current.isUndecided, !current.defersDeletions(at: worker.now) else {
            return false
        }
        guard let url = context.settings.current.store?.url, try await stores.hasOtherSide(than: current.lineage) else {
            return true
        }
        await ask(.store(url: url))
        return false
    }

    // MARK: Duties

    private func perform(_ duty: CatchUp.Duty) async throws {
        switch duty {
        case .save: try await save()
        case .count(let bound): try await count(bound)
        case .ask(let places): await ask(places)
        case .fetch(let version, let unlessSame):
            // No further version is made in this stage, but one may be under way.
            try await locks.perform(for: [.vault]) {}
            let result: CatchUp.Fetch
            do { result = try await fetch(version, unlessSame: unlessSame) } catch  where !Task.isCancelled {
                result = .failed("\(error)")
            }
            await readSteps()
            handle(.fetched(result))
        case .restart:
            let state = current.state
            try await context.store.perform { [context, files] in
                _ = try $0.read(IndexPointer.Key(.vault, of: context.own), sealedWith: context.key, atMost: .max) {
                    index, _ in
                    try files.catchUp(with: index, after: state.settingsDigest, replacesSettings: state.isRestored)
                }
            }
            restart.request()
        }
    }

    /// A copy that may be old chooses among the answers of all places. Later, none waits for another.
    private func ask(_ places: [VaultPlace]) async {
        let before = current
        handle(.asked(places))
        if before.state.isRestored { return await take(search(), of: places) }
        if before.stage == .asking { return await take(search(places, within: Self.timeouts.start), of: places) }
        for place in places { Task { await ask(place) } }
    }

    private func ask(_ place: VaultPlace) async {
        // The member's next card, which may arrive meanwhile, can name a stranger's URL.
        var members = candidates.withLock { $0.filter { .member($0.id) == place } }
        if let card = members.first?.card.value, await !context.client.isProven(card.nodeID, at: card.url) {
            members = []
        }
        await take(search([place], among: members, within: Self.timeouts.usual), of: [place])
    }

    private func take(_ search: VaultSearch, of places: [VaultPlace]) async {
        await readSteps()
        handle(
            .answered(
                search.answers + places.filter { !search.answers.map(\.place).contains($0) }.map { ($0, .silent) }))
    }

    /// If this fails, the next start still compares the lineages before it takes a version.
    func readSteps() async {
        if let steps = try? await context.writeQueue.perform({ try $0.steps() }) { handle(.changed(steps)) }
    }

    private func fetch(_ version: VaultVersion, unlessSame: Bool) async throws -> CatchUp.Fetch {
        if unlessSame, try await digest() == version.note.digest { return .needless }
        let holders = current.places.holders(of: version)
        let found = await current.state.isRestored ? search() : search(holders, within: Self.timeouts.usual)
        let fetched = try await found.fetch(version, into: context.store)
        let vault = LocalVault(of: context.identity, in: context.store, files.data)
        let steps = try await context.building.perform {
            try vault.unpack { path, _ in try Database(at: path).steps() }
        }
        return .complete(fetched.completed(by: steps))
    }

    /// That of `VaultNote`, for the records as they are now.
    private func digest() async throws -> Bytes32 {
        try await context.building.perform { [self] in
            var builder = IndexBuilder(sealedWith: context.key) { _, _, _ in }
            return try records.write(of: context.own, files: files.read(), at: SystemClock.wallTime, into: &builder)
                .digest
        }
    }

    /// What this run has sent comes on top of what the other one may have.
    private func count(_ bound: SpendingBound) async throws {
        guard let period = await context.inbox.ask({ $0.ledger.state.period }) else { throw CancellationError() }
        let usage = context.allowance.usage
        let most = min(
            bound.spent(inPeriodUntil: period.ends, of: context.settings.current.strictestLimit), usage.limits.share)
        let old = counted.withLock { counted in
            let old = counted.periodEnds == period.ends ? counted.bytes : .zero
            counted = (period.ends, max(old, most))
            return old
        }
        // The proof is of other runs, so it does not include what this one has sent.
        let proof = bound.proof(inPeriodUntil: period.ends) + max(.zero, usage.spent.sum - old)
        await count(missing: max(.zero, most - old), proof: proof, after: usage)
        handle(.counted(bound))
    }

    func count(missing: ByteCount, proof: ByteCount = .zero, after usage: AllowanceSnapshot) async {
        let old = usage.spent.sum
        let added = min(missing, max(.zero, usage.limits.share - old))
        _ = context.allowance.record(added, likely: .zero, for: .serving, in: usage.periodNumber)
        guard let ends = await context.inbox.ask({ $0.ledger.state.period.ends }) else { return }
        assumed.withLock { $0.note(old, becoming: old + added, proof: proof, isEstimate: true, inPeriodUntil: ends) }
        // If this is not saved, the estimate counts as proven.
        try? await context.writeQueue.perform { [self] in
            try $0.set(encoding: assumed.withLock(\.self), for: .assumedSpending)
        }
    }
}

/// Starts a service only when a restored node has asked for newer records. A script that waits for the node's socket then does
/// not run into the restart that these cause.
struct CaughtUpService<Inner: Service>: Service {
    let service: Inner
    /// Nil unless the node was restored.
    let gate: CatchUpGate?

    func run() async throws {
        try? await cancelWhenGracefulShutdown { try await gate?.pass() }
        guard gate?.state != .outdated, !Task.isShuttingDownGracefully else { return try await gracefulShutdown() }
        try await service.run()
    }
}
