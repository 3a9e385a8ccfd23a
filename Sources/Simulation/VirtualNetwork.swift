internal import Allowance
internal import Catalogue
internal import Membership
internal import Overlay
@_spi(Verification) internal import Primitives

/// A network of complete nodes in virtual time, with their connections, disks, public servers and clients. One seed
/// determines all random numbers.
///
/// The virtual network performs the actions of each overlay in order, as the runtime does. Actions that depend on a
/// disk write follow once the write is done. Checkers look at everything that happens.
struct VirtualNetwork {
    private let layout = PassedByAddress()
    var conditions: VirtualNetworkSettings
    /// The random generator for new nodes, files and clients. Each node has a generator of its own for its network,
    /// disk and process.
    var generator: SeededGenerator
    var latency: LatencyModel
    var faults = ActiveFaults()
    var pathQueues = PathQueues()
    var workload = Workload.none
    var nodes: [VirtualNode] = []
    var transfers: [TransferID: VirtualTransfer] = [:]
    var clients: [ClientID: VirtualClient] = [:]
    var numbers = 0
    private(set) var now = Instant.zero
    private var queue = EventQueue()
    private var places: [ShortID: Int] = [:]

    /// The measurements so far.
    var measures = Measures()
    /// Violations that the checkers found.
    var violations: [Violation] = []
    var checkers = Checkers()
    /// A hash of all events and actions. If the hashes of two runs are equal, the runs were identical.
    var eventHasher: EventHasher?
    /// One line for each action and each crash.
    var log: [String] = []
    var isLogging = false

    static let epoch = WallTime(milliseconds: 1_800_000_000_000)

    init(seed: UInt64, conditions: VirtualNetworkSettings = VirtualNetworkSettings()) {
        self.conditions = conditions
        generator = SeededGenerator(seed: seed)
        latency = LatencyModel(seed: generator.next())
    }

    // MARK: Building

    @discardableResult
    mutating func create(share: ByteCount, invitedBy inviter: Int = 0) -> Int {
        create(
            Topology.Node(place: Self.place(nodes.count), share: share, period: conditions.period, invitedBy: inviter))
    }

    @discardableResult
    mutating func create(_ machine: Topology.Node) -> Int {
        let index = nodes.count
        let id = NodeID(Bytes32(generator.next(), generator.next(), generator.next(), generator.next()))
        let founder = machine.role == .member ? nodes.first?.id ?? id : id
        if case .supporter(let publisher) = machine.role { nodes[publisher].supporters.append(index) }
        if case .mirror(let publisher, _) = machine.role { nodes[publisher].mirrors.indices.append(index) }
        let card = ContactCard(
            nodeID: id, agreementKey: .zero, network: founder, version: UInt64(wallTime.milliseconds),
            name: machine.name.isEmpty ? "node \(index)" : machine.name,
            endpoints: [Endpoint(address: .v4(0xC000_0200 + UInt32(index)), port: 8080)],
            url: (machine.schemes == .https ? "https" : "http") + "://192.0.2.\(index)"
                + (machine.hasStandardPort ? "" : ":8080"), place: machine.place,
            share: machine.share,
            period: machine.period,
            certificate: id == founder
                ? nil
                : MembershipCertificate(
                    subject: id, issuer: nodes[machine.invitedBy].id, network: founder, issuedAt: Self.epoch
                ).signed)
        places[id.short] = index
        var chance = generator.split()
        let access = NetworkLocation.Line.server.draw(using: &chance)
        nodes.append(
            VirtualNode(
                id: id, machine: machine, access: access, card: Verified(checked: card.signed), chance: chance))
        return index
    }

    /// Gives each node the cards of the members that start before it, because a real node gets these cards when it
    /// joins. The cards are stored on the node's disk. To save memory, the nodes form about a hundred groups by start
    /// time. A group shares one list, which has the cards of all earlier groups. The nodes of the first group get each
    /// other's cards.
    mutating func introduceAll() {
        let starts = nodes.map(\.machine.startsAt)
        let order = nodes.indices.filter { nodes[$0].isMember }.sorted { (starts[$0], $0) < (starts[$1], $1) }
        for index in nodes.indices where starts[index] == .zero { dateBack(index) }
        let cards = nodes.map { $0.card.part(MemberNews.card) }
        var begin = 0
        while begin < order.count {
            var end = min(begin + max(1, order.count / 100), order.count)
            while end < order.count, starts[order[end]] == starts[order[end - 1]] { end += 1 }
            let known = order[..<(begin == 0 ? end : begin)].map { cards[$0] }
            // In the order of a member table, so that each node only has to append them.
            let sorted = known.sorted { $0.value.subject < $1.value.subject }
            for index in order[begin..<end] { nodes[index].disk.install(sorted) }
            begin = end
        }
    }

    mutating func startAll() {
        introduceAll()
        for index in nodes.indices { start(index) }
    }

    /// Moves the date of the node's card back by one day, to before the simulation begins.
    mutating func dateBack(_ index: Int) {
        var card = nodes[index].card.value
        card.version -= 86_400_000
        nodes[index].card = Verified(checked: card.signed)
    }

    /// A place for the node with this index. The places of different nodes are far apart.
    static func place(_ index: Int) -> Place? {
        Place(latitude: Double(index * 23 % 100 - 50), longitude: Double(index * 67 % 360 - 180))
    }

    // MARK: Running

    /// Starts a node with the data on its disk.
    mutating func start(_ index: Int) {
        guard !nodes[index].isUp, !nodes[index].isGone else { return }
        nodes[index].isStopped = false
        nodes[index].run += 1
        nodes[index].changedAt = now
        let run = Run(node: index, number: nodes[index].run)
        nodes[index].disk.reconcile()
        // At its first start, a node uses its original card. At each later start, it signs a newer card, as a real node
        // does, so that the other members notice the restart.
        if run.number > 1 {
            var card = nodes[index].card.value
            card.version = max(card.version + 1, UInt64(wallTime(of: index).milliseconds))
            nodes[index].card = Verified(checked: card.signed)
        }
        let overlay = overlay(of: index)
        checkStart(index, overlay.ledger.state)
        let limits = AllowanceLimits(share: nodes[index].share, keep: nodes[index].machine.keep)
        nodes[index].process = VirtualNode.Process(
            overlay: overlay,
            publicServer: VirtualServer(
                own: nodes[index].id, limits: limits, state: overlay.ledger.state,
                generator: nodes[index].chance.split()),
            clock: TrustedClock(wall: wallTime(of: index), at: now), reviewed: now)
        if nodes[index].isMember { measures.began(index, nodes[index].id, at: now) } else { measures.add(index) }
        beginTicks(run)
        beginLinks(at: run)
        beginMirrors(at: run)
        admitIfAlone(index)
    }

    private mutating func overlay(of index: Int) -> OverlayNode {
        let restored = nodes[index].disk.restored
        let id = nodes[index].id
        let limits = AllowanceLimits(share: nodes[index].share, keep: nodes[index].machine.keep)
        // If a node's clock is wrong, the node stays in its stored allowance period until it knows the time for
        // certain.
        let stored = nodes[index].clockError == .zero ? nil : restored.ledger?.period
        return OverlayNode(
            membership: MembershipProtocol(
                own: nodes[index].card, known: restored.news, statements: restored.statements,
                lastVersion: restored.lastVersion,
                settings: conditions.pulse.map { MembershipProtocol.Settings(pulse: $0) }
                    ?? MembershipProtocol.Settings(),
                generator: nodes[index].chance.split()),
            catalogue: FileCatalogue(
                own: id, holdings: restored.holdings, withdrawals: restored.withdrawals, owed: restored.owed,
                denials: restored.denials, misbehaviour: restored.misbehaviour, hasHolderLists: restored.hasHolderLists,
                policy: HoldingPolicy(),
                generator: nodes[index].chance.split(), limits: conditions.catalogueLimits),
            ledger: Ledger(limits: limits, period: stored ?? period(of: index), restored: restored.ledger),
            limits: limits, demand: restored.ownDemand, debts: restored.debts, speeds: restored.speeds,
            exchange: conditions.exchangesStatements ? nodes[index].chance.split() : nil)
    }

    /// Runs the simulation for this duration, or until `isDone` returns true. `isDone` is called about every tenth of a
    /// virtual second. Returns the last result of `isDone`.
    @discardableResult
    mutating func run(
        for duration: Duration, until isDone: (borrowing VirtualNetwork) -> Bool = { _ in false }
    ) -> Bool {
        let end = now + duration
        var asked = now
        while let next = queue.next, next <= end {
            if next - asked >= .milliseconds(100) {
                asked = next
                if isDone(self) { return true }
            }
            let simulationEvent = queue.removeFirst()
            now = max(now, next)
            if now >= measures.due { look() }
            guard let simulationEvent else { continue }
            eventHasher?.note(simulationEvent, at: now)
            dispatch(simulationEvent)
        }
        now = max(now, end)
        return isDone(self)
    }

    mutating func schedule(_ event: SimulationEvent, after delay: Duration = .zero) {
        schedule(event, at: now + delay)
    }

    mutating func schedule(_ event: SimulationEvent, at moment: Instant) {
        queue.insert(event, at: moment)
    }

    mutating func deliver(_ event: OverlayNode.Event, to run: Run) {
        guard isRunning(run) else { return }
        // While the process is paused, all its events have to wait, including those that bypass the event queue.
        if nodes[run.node].troubles.isPaused, hold(.event(event, run)) { return }
        var actions: [OverlayNode.Action] = []
        let withdrawalsToKeep = withdrawalsToKeep(in: event, for: run)
        checkHeard(event, by: run)
        nodes[run.node].process?.overlay.handle(event, at: now, into: &actions)
        perform(actions, of: run)
        guard isRunning(run) else { return }
        checkHandled(event, withdrawalsToKeep, at: run)
        guard let due = nodes[run.node].process?.overlay.nextDeadline else { return }
        if let wakeAt = nodes[run.node].process?.wakeAt, wakeAt <= due, wakeAt >= now { return }
        nodes[run.node].process?.wakeAt = max(due, now)
        schedule(.wake(run, at: max(due, now)), at: max(due, now))
    }

    private mutating func dispatch(_ event: SimulationEvent) {
        guard !hold(event) else { return }
        switch event {
        case .event(let event, let run): deliver(event, to: run)
        case .wake(let run, let moment): wake(run, at: moment)
        case .tick(let run): runPeriodicTasks(run)
        case .written(let run): written(run)
        case .writeAgain(let run): writeAgain(run)
        case .datagram(let envelope, let size, let sender, let receiver):
            arrive(envelope, size, from: sender, at: receiver)
        case .request(let request, let size, let caller, let call, let receiver):
            arrive(request, size, from: caller, call, at: receiver)
        case .answer(let answer, let size, let caller, let call): arrive(answer, size, at: caller, call)
        case .callFailed(let call, let failure, let caller): failed(call, failure, of: caller)
        case .fetch(let fetch, let file, let pieces, let sink, let source):
            beginFetch(fetch, of: file, pieces, by: sink, from: source)
        case .fetchEnded(let fetch, let outcome, let run): failed(fetch, outcome, of: run)
        case .sliceBegins(let id, let size): sliceBegins(id, size)
        case .uplink(let index, let version): uplink(index, version: version)
        case .arrived(let arrival): arrived(arrival)
        case .synchronised(let fetch, let file, let pieces, let run):
            synchronised(fetch, file, pieces, at: run)
        case .stalled(let id): stalled(id)
        case .piecesDue(let id): paySlice(of: id)
        case .client(let id, let index): arrive(id, at: index)
        case .answered(let id, let outcome): conclude(id, outcome)
        case .tally(let run): tally(run)
        case .tellTraffic(let run): tellTraffic(run)
        case .readLine(let run): readLine(of: run)
        case .lookUpOverdue(let id, let run): lookUpOverdue(id, at: run)
        case .gaveUp(let waiter, let index): gaveUp(waiter, at: index)
        case .restart(let index): start(index)
        case .posting(let number): post(number: number)
        case .withdrawal(let number): withdraw(number: number)
        case .demand(let region): demand(of: region)
        case .crowd(let index): crowd(index)
        case .crowdMember(let index): crowdMember(index)
        case .fault(let fault): beginFault(fault)
        case .faultEnds(let id): end(id)
        case .outside(let event, let run): handle(event, at: run)
        }
    }

    mutating func wake(_ run: Run, at moment: Instant) {
        guard isRunning(run), nodes[run.node].process?.wakeAt == moment else { return }
        nodes[run.node].process?.wakeAt = nil
        if let sentence = checkers.livelock.woke(run.node, at: now) {
            judge(.livelock, at: run.node, sentence)
            // Otherwise the node would wake itself endlessly, and virtual time would stand still.
            nodes[run.node].process?.wakeAt = now + .seconds(1)
            return schedule(.wake(run, at: now + .seconds(1)), after: .seconds(1))
        }
        deliver(.wake, to: run)
    }

    // MARK: State

    /// The true time.
    var wallTime: WallTime { Self.epoch + (now - .zero) }

    /// The time by the node's own clock.
    func wallTime(of index: Int) -> WallTime { wallTime + nodes[index].clockError }

    /// The current allowance period, according to the node.
    func period(of index: Int) -> Period {
        // As in the runtime, a new period does not begin early when the clock jumps forwards. The node notices the jump
        // because it compares its clock with the machine's uptime and with the neighbours' clocks.
        let trusted = min(wallTime(of: index), wallTime + nodes[index].machine.clockSkew)
        return VirtualNetworkSettings.period(of: nodes[index].machine.period, at: trusted)
    }

    /// Datagrams in flight.
    var inFlight: DatagramConservation.Count {
        // Includes the datagrams that wait for a paused process.
        (queue.pending + nodes.flatMap(\.held.events)).reduce(into: DatagramConservation.Count()) {
            count, simulationEvent in
            if case .datagram(_, let size, _, _) = simulationEvent { count.add(size) }
        }
    }

    func isRunning(_ run: Run) -> Bool { nodes[run.node].isUp && nodes[run.node].run == run.number }

    func currentRun(of index: Int) -> Run { Run(node: index, number: nodes[index].run) }

    func index(of id: NodeID) -> Int {
        guard let index = places[id.short] else { preconditionFailure("the ID belongs to no node of this simulation") }
        return index
    }

    func index(of id: ShortID) -> Int? { places[id] }

    /// Logs a line that is not an action of a node.
    mutating func note(_ line: @autoclosure () -> String) {
        guard eventHasher != nil || isLogging else { return }
        let line = line()
        eventHasher?.note(line, at: now)
        if isLogging { log.append("\(now.nanoseconds) \(line)") }
    }
}
