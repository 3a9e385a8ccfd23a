import Primitives

@testable import Indexes

/// Two machines with copies of one node, and the places of its vault, in virtual time. Records are sets of numbered changes. All
/// decisions are made by the production code; this only stands for disks and the network.
struct VaultWorld {
    /// Faults of the surroundings, which show that the checks can fail.
    enum Fault: CaseIterable {
        case lastWriterWins, runIsReused, changeHasNoStep, damageIsIgnored, startTakesAnyVersion, forkIsNotReported
    }

    struct Records {
        var changes: Set<Int> = []
        var steps: [Lineage.Step] = []

        mutating func addStep(of run: UInt32) {
            merge([Lineage.Step(run: run, number: (steps.first?.number ?? 0) + 1)])
        }
        mutating func merge(_ others: [Lineage.Step]) { steps = Lineage(steps + others).steps }
    }

    struct Disk {
        var state: VaultState
        var records = Records()
        /// Withdrawals that were made while the gate was closed.
        var held: Set<Int> = []
        /// What damage has taken.
        var lost: Set<Int> = []
        var local: VaultVersion?
    }

    struct Process {
        var machine: CatchUp
        let run: UInt32
        var version: VaultVersion?
        var answers: [(place: VaultPlace, answer: VaultPlace.Answer)] = []
    }

    struct Server {
        var disk: Disk?
        var process: Process?
        var unreachable: Set<VaultPlace> = []
        var countedBounds = 0
    }

    static let key = RecoveryKey(seed: Bytes32(1, 2, 3, 4))
    static let own = NodeID(Bytes32(5, 6, 7, 8))
    static let members = (1...3).map { VaultPlace.member(NodeID(Bytes32($0, 0, 0, 0))) }
    static let store = VaultPlace.store(url: "s3://radio")

    var fault: Fault?
    var places: [VaultPlace]
    /// Those of version 0.4.0.
    var oldMembers: Set<VaultPlace> = []
    var servers = [Server(disk: Disk(state: VaultState(writer: 0))), Server()]
    var now = Instant.zero
    /// The server that may replace the vault in the store.
    private var keeper = 0
    private var annex: KeptVersions?
    private(set) var kept: [VaultPlace: KeptVersions] = [:]
    private(set) var violations: [String] = []
    /// The changes against which the owner has decided.
    private(set) var dropped: Set<Int> = []
    private var contents: [Bytes32: (version: VaultVersion, records: Records)] = [:]
    private var counter = 0

    init(places: [VaultPlace] = members + [store], fault: Fault? = nil) {
        (self.places, self.fault) = (places, fault)
        start(0)
    }

    var time: WallTime { WallTime(milliseconds: 1_800_000_000_000) + (now - .zero) }
    func machine(_ index: Int) -> CatchUp? { servers[index].process?.machine }
    func changes(at index: Int) -> Set<Int> { servers[index].disk.map { $0.records.changes.union($0.held) } ?? [] }
    func changes(in pointer: IndexPointer) -> Set<Int> { contents[pointer.root]?.records.changes ?? [] }
    func changes(at place: VaultPlace) -> Set<Int> { Set(sides(at: place).flatMap { changes(in: $0.pointer) }) }

    mutating func expect(_ condition: Bool, _ violation: @autoclosure () -> String) {
        if !condition { violations.append(violation()) }
    }

    // MARK: The owner

    /// Nil if it was refused.
    @discardableResult
    mutating func change(_ index: Int, isWithdrawal: Bool = false) -> Int? {
        guard let process = servers[index].process else { return nil }
        let change = next()
        switch process.machine.gate {
        case .closed where isWithdrawal: servers[index].disk?.held.insert(change)
        case .closed: return nil
        // A command may have passed the gate just before it began to wait.
        case .open, .waiting, .restarting:
            guard process.machine.stage != .asking else { return nil }
            servers[index].disk?.records.changes.insert(change)
            if fault != .changeHasNoStep { servers[index].disk?.records.addStep(of: process.run) }
        }
        return change
    }

    mutating func takeOver(_ index: Int, keepsRecords: Bool = true) {
        reportSteps(index)
        keeper = index
        guard let machine = machine(index), machine.isUndecided else { return }
        if keepsRecords {
            dropped.formUnion(
                Set(machine.places.sides.flatMap { changes(in: $0.pointer) }).subtracting(changes(at: index)))
        } else if let other = machine.otherSide {
            dropped.formUnion(changes(at: index).subtracting(changes(in: other.pointer)))
        }
        // With these, the owner also gives up what damage has taken.
        dropped.formUnion(servers[index].disk?.lost ?? [])
        handle(.takeOver(keepsRecords: keepsRecords, at: time), index)
        save(index)
    }

    mutating func restore(_ backup: Disk, on index: Int, catchesUp: Bool = true) {
        var disk = backup
        disk.local = nil
        disk.state.noteRestore(writer: UInt64(next()))
        if !catchesUp {
            dropped.formUnion(Set(0...counter).subtracting(disk.records.changes))
            disk.state.goBack(at: time)
            disk.records.addStep(of: UInt32(next()))
        }
        start(index, with: disk)
    }

    /// With the recovery key.
    mutating func recover(on index: Int) {
        var found = VaultPlaces(of: Self.own)
        for place in places { found.note(answer(of: place, to: index), of: place) }
        guard let best = VaultVersion.best(of: found.heads, current: found.current),
            let records = contents[best.pointer.root]?.records
        else { return }
        start(
            index, with: Disk(state: VaultState(recovering: best, writer: UInt64(next()), at: time), records: records))
    }

    // MARK: The machines

    mutating func stop(_ index: Int) { servers[index].process = nil }

    /// - Parameter other: a snapshot, or a restored disk.
    mutating func start(_ index: Int, with other: Disk? = nil) {
        guard var disk = other ?? servers[index].disk else { return }
        let own = Lineage(disk.records.steps)
        if let local = disk.local, let records = contents[local.pointer.root]?.records,
            disk.state.isBehind(local.completed(by: records.steps), with: own) || fault == .startTakesAnyVersion
        {
            expect(
                disk.records.changes.subtracting(dropped).isSubset(of: records.changes),
                "catching up has undone a change")
            (disk.records.changes, disk.lost) = (records.changes, [])
            disk.records.merge(records.steps)
            if disk.state.take(local, over: own, at: time) { disk.records.addStep(of: UInt32(next())) }
        }
        let machine = CatchUp(of: Self.own, disk.state, steps: disk.records.steps)
        let run = fault == .runIsReused ? 1 : UInt32(next())
        (servers[index].disk, servers[index].process) = (disk, Process(machine: machine, run: run))
        handle(.places(places), index)
    }

    /// The disk loses the earliest change, and its own copy of the vault.
    mutating func damage(_ index: Int) {
        guard var disk = servers[index].disk, let lost = disk.records.changes.min() else { return }
        disk.records.changes.remove(lost)
        disk.lost.insert(lost)
        disk.local = nil
        if fault != .damageIsIgnored { disk.state.noteDamage() }
        // No vault could bring it back, and the owner is told.
        if !places.contains(where: { changes(at: $0).contains(lost) }) { dropped.insert(lost) }
        start(index, with: disk)
    }

    /// Delivers the answers that are on their way, or else does one duty. Returns false if there was nothing to do.
    @discardableResult
    mutating func work(_ index: Int) -> Bool {
        handle(.places(places), index)
        guard let process = servers[index].process else { return false }
        guard process.answers.isEmpty else {
            servers[index].process?.answers = []
            reportSteps(index)
            handle(.answered(process.answers), index)
            return true
        }
        switch process.machine.duty(at: now) {
        case nil: return false
        case .save: save(index)
        case .restart: start(index)
        case .count(let bound):
            servers[index].countedBounds += 1
            handle(.counted(bound), index)
        case .ask(let asked):
            let answers = asked.map { ($0, answer(of: $0, to: index)) }
            servers[index].process?.answers = answers
            handle(.asked(asked), index)
        case .fetch(let version, let unlessSame):
            let result = fetch(version, unlessSame: unlessSame, index)
            reportSteps(index)
            handle(.fetched(result), index)
        }
        return true
    }

    mutating func makeVersion(_ index: Int) {
        reportSteps(index)
        guard machine(index)?.mayMakeVersions == true else { return }
        handle(.reading(settingsDigest: nil, at: time), index)
        save(index)
        guard let disk = servers[index].disk, let process = servers[index].process, process.machine.mayMakeVersions
        else { return }
        let bound = SpendingBound(spent: .zero, of: nil, rate: .zero, periodEnds: time, after: nil)
        let note = VaultNote(
            readAt: WallTime(milliseconds: disk.state.readAt), digest: .zero, writer: disk.state.writer, bound: bound)
        let after = [process.machine.time(superseding: process.version), disk.local?.pointer.time].compactMap(\.self)
        let pointer = IndexPointer(
            IndexPointer.Key(.vault, of: Self.own), time: after.map { $0 + .milliseconds(1) }.reduce(time, max),
            root: Bytes32(UInt64(next()), 0, 0, 0), size: .zero,
            note: note.sealed(with: Self.key, before: Lineage(term: disk.state.term, disk.records.steps)))
        guard let version = try? VaultVersion(pointer, Self.key) else {
            return violations.append("a version cannot be read")
        }
        contents[pointer.root] = (version, disk.records)
        servers[index].disk?.local = version
        servers[index].process?.version = version
    }

    mutating func offer(_ index: Int, to place: VaultPlace) {
        guard let process = servers[index].process, let version = process.version,
            process.machine.mayOffer(version, to: place),
            !servers[index].unreachable.contains(place)
        else { return }
        let (confirmed, before) = (
            changes(at: place), fault == .lastWriterWins || oldMembers.contains(place) ? nil : kept[place]
        )
        let isAnnexed = place == Self.store && index != keeper
        if !isAnnexed {
            kept[place] = before?.adding(version.pointer, at: time) ?? before ?? KeptVersions(version.pointer)
        } else if before?.include(version.lineage) != true {
            annex = annex?.adding(version.pointer, at: time) ?? annex ?? KeptVersions(version.pointer)
        }
        expect(confirmed.subtracting(dropped).isSubset(of: changes(at: place)), "a confirmed change is lost")
        handle(kept[place]?.current == version.pointer ? .confirmed : .doubted(place), index)
        if isAnnexed || kept[place]?.forks.isEmpty == false, fault != .forkIsNotReported {
            handle(.doubted(place), 1 - index)
        }
    }

    /// Lets the copies that run do all that they want to.
    mutating func settle(rounds: Int = 2) {
        for _ in 0..<rounds {
            for index in servers.indices {
                now = now + .seconds(6 * 3600)
                var duties = 0
                while duties < 100, work(index) { duties += 1 }
                expect(duties < 100, "a copy never comes to rest")
                makeVersion(index)
                for place in places { offer(index, to: place) }
            }
        }
    }

    mutating func handle(_ event: CatchUp.Event, _ index: Int) {
        servers[index].process?.machine.handle(event, at: now)
    }

    private mutating func reportSteps(_ index: Int) {
        handle(.changed(servers[index].disk?.records.steps ?? []), index)
    }

    private mutating func save(_ index: Int) {
        guard var disk = servers[index].disk, let process = servers[index].process else { return }
        let record = process.machine.record
        disk.state = record.state
        disk.records.merge(record.merged ?? [])
        let released = record.releasesHeldChanges ? exchange(&disk.held, with: []) : []
        disk.records.changes.formUnion(released)
        if record.merged != nil || !released.isEmpty { disk.records.addStep(of: process.run) }
        servers[index].disk = disk
        handle(.saved(record, disk.records.steps), index)
    }

    private func answer(of place: VaultPlace, to index: Int) -> VaultPlace.Answer {
        guard !servers[index].unreachable.contains(place) else { return .silent }
        return .versions(sides(at: place), keepsForks: !oldMembers.contains(place))
    }

    private func sides(at place: VaultPlace) -> [VaultVersion] {
        func heads(_ kept: KeptVersions?) -> [VaultVersion] {
            kept?.heads.compactMap { contents[$0.root]?.version } ?? []
        }
        return VaultVersion.sides(inStore: heads(kept[place]), annex: place == Self.store ? heads(annex) : [])
    }

    private mutating func fetch(_ version: VaultVersion, unlessSame: Bool, _ index: Int) -> CatchUp.Fetch {
        if unlessSame, changes(in: version.pointer) == changes(at: index) { return .needless }
        guard let records = contents[version.pointer.root]?.records,
            places.contains(where: {
                !servers[index].unreachable.contains($0)
                    && [kept[$0], $0 == Self.store ? annex : nil].flatMap { $0?.all ?? [] }.contains(version.pointer)
            })
        else { return .failed("Nobody answers.") }
        servers[index].disk?.local = version
        return .complete(version.completed(by: records.steps))
    }

    private mutating func next() -> Int {
        counter += 1
        return counter
    }
}
