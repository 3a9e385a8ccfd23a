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
import Workers

/// This node's mirrors, and those of absent members whose readers it has. It keeps their state machines, and what of them is stored.
final class MirrorRoster: Sendable {
    struct State {
        var machines = Mirrors()
        var settings: [NodeID: MirrorSettings] = [:]
        var addresses: [NodeID: [IPAddress]] = [:]
        /// The mirrors whose place has to be found.
        var unplaced: [NodeID] = []
        /// When a reader could last have used a member's mirror.
        fileprivate var foreignUse = Instant.zero
        fileprivate var ledger: MirrorLedger
        fileprivate var storedBounds: MirrorLedger.Bounds?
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
    private let inbox: Inbox
    private let ownCount = Atomic(0)

    init(_ node: NodeContext, _ database: Database, library: Library, routing: Edge.RoutingTable, periodStart: WallTime)
        throws
    {
        (own, clock, writeQueue, inbox) = (node.identity.nodeID, node.clock, node.writeQueue, node.inbox)
        (self.library, self.routing) = (library, routing)
        state = Watched(State(ledger: try MirrorLedger(in: database, periodStart: periodStart)))
        try adopt(database.setting(decoding: .mirrors) ?? [], checks: database.setting(decoding: .mirrorChecks) ?? [:])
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

    /// - Parameter resumed: the URL of a mirror that goes on from its recorded count, even if that is from a backup.
    func save(resuming resumed: String? = nil, _ change: @escaping @Sendable (inout [MirrorSettings]) throws -> Void)
        async throws
    {
        try await writeQueue.perform { [self] database in
            var mirrors = library.mirrors
            try change(&mirrors)
            try database.set(encoding: mirrors, for: .mirrors)
            adopt(mirrors, checks: [:])
        }
        state.withLock { state in
            guard let resumed else { return }
            noteAmounts(in: &state)
            state.ledger.set(isUnknown: false, for: resumed)
            for (id, mirror) in state.settings where mirror.url == resumed { renewAmount(of: id, in: &state) }
        }
        try await saveAmounts()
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
        state.withLock { state in
            // A mirror that is added again must not get its amount again.
            noteAmounts(in: &state)
            replace(mirrors, by: own, checks: checks, in: &state) { _ in true }
        }
        library.set(mirrors: mirrors)
        ownCount.store(mirrors.count, ordering: .relaxed)
        worker.wake()
    }

    private func replace(
        _ mirrors: [MirrorSettings], by publisher: NodeID, checks: [String: [Check]], in state: inout State,
        where isMeant: (MirrorSettings) -> Bool
    ) {
        var checks = checks
        for entry in state.machines.all where entry.publisher == publisher {
            guard let old = state.settings[entry.holder.id], isMeant(old), !mirrors.contains(old) else { continue }
            checks[old.url] = entry.holder.mirror?.copies.checked.map {
                Check(path: $0.path, file: $0.file, length: $0.length, marks: $1)
            }
            remove(entry.holder.id, from: &state)
        }
        for mirror in mirrors {
            let id = id(of: mirror, by: publisher)
            guard state.settings[id] == nil else { continue }
            let known = OutsideHolder.Mirror(
                state.ledger.amount(of: mirror.url, limit: mirror.amount),
                checked: (checks[mirror.url] ?? []).map { (MirrorCopy($0.file, of: $0.length, at: $0.path), $0.marks) })
            var entry = Mirrors.Entry(
                OutsideHolder(id, known, at: now), of: mirror.folder, by: publisher,
                isReserve: mirror.isReserve == true)
            (entry.hasHTTPS, entry.takesReferrers) = (mirror.url.hasPrefix("https:"), mirror.refusesReferrers != true)
            (entry.only, entry.except) = (Set(mirror.only ?? []), Set(mirror.except ?? []))
            entry.isPaused = mirror.isPaused == true
            state.machines.all.append(entry)
            state.settings[id] = mirror
            state.unplaced.append(id)
            publish(id, state)
        }
    }

    private func remove(_ id: NodeID, from state: inout State) {
        state.machines.all.removeAll { $0.holder.id == id }
        (state.settings[id], state.addresses[id]) = (nil, nil)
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
        let isStored = state.changeQuietly { state in
            guard state.settings[id]?.amount != nil else { return true }
            noteAmounts(in: &state)
            return state.ledger.bounds == state.storedBounds
        }
        if isStored { return true }
        return (try? await saveAmounts()) != nil
    }

    func saveAmounts(isFinal: Bool = false) async throws {
        try await writeQueue.perform { [self] database in
            let ledger = state.withLock { state in
                noteAmounts(in: &state)
                if isFinal { state.ledger.close() }
                state.storedBounds = nil
                return state.ledger
            }
            try ledger.save(in: database)
            state.withLock { if $0.ledger.bounds == ledger.bounds { $0.storedBounds = ledger.bounds } }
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
    func followPeriod() async {
        guard let (period, overlaps) = await inbox.ask({ ($0.ledger.state.period, $0.ledger.state.settled != nil) })
        else { return }
        state.withLock { state in
            noteAmounts(in: &state)
            if state.ledger.follow(periodStart: period.starts) {
                state.storedBounds = nil
                for id in state.settings.keys { renewAmount(of: id, in: &state) }
            }
            if !overlaps, SystemClock.wallTime < period.ends { state.ledger.settle() }
        }
    }

    private func noteAmounts(in state: inout State) {
        for (url, mirror) in ownMachines(in: state) { state.ledger.note(mirror.amount, of: url) }
    }

    private func renewAmount(of id: NodeID, in state: inout State) {
        guard let mirror = state.settings[id] else { return }
        let amount = state.ledger.amount(of: mirror.url, limit: mirror.amount)
        state.machines.change(id) { $0.mirror?.amount = amount }
        publish(id, state)
    }

    private func ownMachines(in state: State) -> [String: OutsideHolder.Mirror] {
        state.machines.all.reduce(into: [:]) { found, entry in
            if entry.publisher == own, let url = state.settings[entry.holder.id]?.url {
                found[url] = entry.holder.mirror
            }
        }
    }
}
