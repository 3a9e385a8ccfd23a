import Allowance
import Catalogue
import Edge
import Library
import Operations
import Overlay
import Primitives
import Routing
import Storage
import Synchronization
import Transport

/// This node's mirrors, and those of absent members whose readers it has. It keeps their state machines, and what of them is stored.
final class MirrorRoster: Sendable {
    struct State {
        var machines = Mirrors()
        var settings: [NodeID: MirrorSettings] = [:]
        /// The mirrors whose place has to be found.
        var unplaced: [NodeID] = []
        /// When a reader could last have used a member's mirror.
        fileprivate var foreignUse = Instant.zero
        fileprivate var stored: Amounts
    }

    fileprivate struct Amounts: Codable, Equatable {
        var periodStart: WallTime
        /// By URL. Those with a limit are stored ahead of their use, so that a crash forgets no reader.
        var used: [String: ByteCount] = [:]
    }

    private struct Check: Codable, Equatable {
        let (path, file, length): (String, FileID, ByteCount)
        let marks: [UInt64]
    }

    /// For each mirror, the checks of the longest files outlast a restart.
    private static let storedChecks = 200
    /// Beyond so many mirrors of members, the earliest is forgotten.
    private static let foreignLimit = 32

    let state: Watched<State>
    let worker = Worker()
    let own: NodeID
    private let clock: SystemClock
    private let library: Library
    private let routing: Edge.RoutingTable
    private let writeQueue: DurableWriteQueue
    private let limits: SendingLimits
    private let ownCount = Atomic(0)

    init(of runner: NodeRunner) throws {
        (own, clock, library) = (runner.identity.nodeID, runner.clock, runner.library)
        (routing, writeQueue, limits) = (runner.routing, runner.writeQueue, runner.limits)
        let start = limits.current.period(containing: SystemClock.wallTime).starts
        state = Watched(
            State(stored: try runner.database.setting(decoding: .mirrorAmounts) ?? Amounts(periodStart: start)))
        try adopt(
            runner.database.setting(decoding: .mirrors) ?? [],
            checks: runner.database.setting(decoding: .mirrorChecks) ?? [:])
        followPeriod()
    }

    var now: Instant { clock.now }
    var hasOwn: Bool { ownCount.load(ordering: .relaxed) > 0 }

    func id(of mirror: MirrorSettings, by publisher: NodeID) -> NodeID {
        var hasher = FileHasher()
        Array("\(mirror.url) \(publisher == own ? "" : "\(publisher)")".utf8).withUnsafeBytes { hasher.update($0) }
        return NodeID(hasher.finish().fileID.bytes)
    }

    /// Changes one machine, and tells the router of the result.
    @discardableResult
    func change<Value: Sendable>(_ id: NodeID, _ body: (inout OutsideHolder) -> Value) -> Value? {
        defer { worker.wake() }
        return state.withLock { state in
            defer { publish(id, state) }
            return state.machines.change(id, body)
        }
    }

    // MARK: The lists

    func save(_ change: @escaping @Sendable (inout [MirrorSettings]) throws -> Void) async throws {
        // A mirror that is added again must not get its amount again.
        try await saveAmounts(isExact: true)
        try await writeQueue.perform { [self] database in
            var mirrors = library.mirrors
            try change(&mirrors)
            try database.set(encoding: mirrors, for: .mirrors)
            adopt(mirrors, checks: [:])
        }
    }

    /// Follows what a member's index says of one account or source.
    func adopt(_ mirrors: [MirrorSettings], of name: String, by publisher: NodeID) {
        state.withLock { state in
            replace(mirrors, by: publisher, checks: [:], in: &state) { $0.owner == name }
            if !mirrors.isEmpty { state.foreignUse = now }
            for entry in state.machines.all.filter({ $0.publisher != own }).dropLast(Self.foreignLimit) {
                remove(entry.holder.id, from: &state)
            }
        }
    }

    func forgetUnusedOfMembers() {
        state.withLock { state in
            guard now - state.foreignUse > .seconds(6 * 3600) else { return }
            for entry in state.machines.all where entry.publisher != own { remove(entry.holder.id, from: &state) }
        }
    }

    private func adopt(_ mirrors: [MirrorSettings], checks: [String: [Check]]) {
        state.withLock { replace(mirrors, by: own, checks: checks, in: &$0) { _ in true } }
        library.set(mirrors: mirrors)
        ownCount.store(mirrors.count, ordering: .relaxed)
        worker.wake()
    }

    private func replace(
        _ mirrors: [MirrorSettings], by publisher: NodeID, checks: [String: [Check]], in state: inout State,
        where isMeant: (MirrorSettings) -> Bool
    ) {
        for entry in state.machines.all where entry.publisher == publisher {
            if let old = state.settings[entry.holder.id], isMeant(old), !mirrors.contains(old) {
                remove(entry.holder.id, from: &state)
            }
        }
        for mirror in mirrors {
            let id = id(of: mirror, by: publisher)
            guard state.settings[id] == nil else { continue }
            let known = OutsideHolder.Mirror(
                MirrorAmount(limit: mirror.amount, used: state.stored.used[mirror.url] ?? .zero),
                checked: (checks[mirror.url] ?? []).map { (MirrorCopy($0.file, of: $0.length, at: $0.path), $0.marks) })
            var entry = Mirrors.Entry(
                OutsideHolder(id, known, at: now), of: mirror.folder, by: publisher,
                isReserve: mirror.isReserve == true)
            (entry.hasHTTPS, entry.takesReferrers) = (mirror.url.hasPrefix("https:"), mirror.refusesReferrers != true)
            state.machines.all.append(entry)
            state.settings[id] = mirror
            state.unplaced.append(id)
            publish(id, state)
        }
    }

    private func remove(_ id: NodeID, from state: inout State) {
        state.machines.all.removeAll { $0.holder.id == id }
        state.settings[id] = nil
        routing.apply(.nodeGone(id))
    }

    private func publish(_ id: NodeID, _ state: State) {
        guard let url = state.settings[id]?.url, let node = state.machines[id]?.routingNode(at: String(url.dropLast()))
        else { return }
        routing.apply(.mirror(node))
    }

    // MARK: Amounts and checks

    /// Returns when all that was counted against the mirror's limit is on the disk; false if that fails.
    func secureAmount(of id: NodeID) async -> Bool {
        let isStored = state.withLock { state in
            guard let amount = state.machines[id]?.mirror?.amount, let url = state.settings[id]?.url else {
                return true
            }
            return amount.limit == nil || amount.used <= state.stored.used[url] ?? .zero
        }
        if isStored { return true }
        return (try? await saveAmounts(isExact: false)) != nil
    }

    func saveAmounts(isExact: Bool) async throws {
        try await writeQueue.perform { [self] database in
            let amounts = state.withLock { state in
                var amounts = state.stored
                for (url, mirror) in ownMachines(in: state) {
                    let ahead = isExact ? .zero : min((mirror.amount.limit ?? .zero) / 100, mirror.amount.remaining)
                    amounts.used[url] = mirror.amount.used + ahead
                    state.stored.used[url] = min(state.stored.used[url] ?? .zero, mirror.amount.used + ahead)
                }
                return amounts
            }
            if try database.setting(decoding: .mirrorAmounts) != amounts {
                try database.set(encoding: amounts, for: .mirrorAmounts)
            }
            state.withLock { if $0.stored.periodStart == amounts.periodStart { $0.stored = amounts } }
        }
    }

    func saveChecks() async throws {
        let checks = ownMachines(in: state.value).mapValues { mirror in
            mirror.copies.checked.sorted {
                ($0.copy.length, $0.copy.file, $0.copy.path) > ($1.copy.length, $1.copy.file, $1.copy.path)
            }
            .prefix(Self.storedChecks).map { Check(path: $0.path, file: $0.file, length: $0.length, marks: $1) }
        }
        try await writeQueue.perform {
            if try $0.setting(decoding: .mirrorChecks) != checks { try $0.set(encoding: checks, for: .mirrorChecks) }
        }
    }

    /// Renews the amounts when a later period has begun.
    func followPeriod() {
        let start = limits.current.period(containing: SystemClock.wallTime).starts
        state.withLock { state in
            guard start > exchange(&state.stored.periodStart, with: start) else { return }
            state.stored.used = [:]
            for (id, mirror) in state.settings {
                state.machines.change(id) { $0.mirror?.amount = MirrorAmount(limit: mirror.amount) }
                publish(id, state)
            }
        }
    }

    private func ownMachines(in state: State) -> [String: OutsideHolder.Mirror] {
        state.machines.all.reduce(into: [:]) { found, entry in
            if entry.publisher == own, let url = state.settings[entry.holder.id]?.url {
                found[url] = entry.holder.mirror
            }
        }
    }
}
