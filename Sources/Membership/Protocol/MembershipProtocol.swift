public import Primitives

/// Keeps the list of members, their latest statements about themselves, and whether they are alive.
///
/// This is a state machine that takes events and the time, and returns actions. The caller must perform the actions in
/// order, deliver `.wake` when `nextDeadline` has come, and answer every `.sign` with `.signed`.
///
/// In each interval, this node exchanges a pulse with each of its neighbours. The neighbours are its active view. The
/// pulse carries the changes in this node's log that the neighbour has not acknowledged. The reply carries the changes
/// in the neighbour's log that this node has not acknowledged. Urgent news goes to all neighbours at once, and they
/// pass it on to their neighbours.
///
/// A neighbour that does not reply is asked again, then through helpers (SWIM: Das, Gupta and Motivala, 2002), and then
/// told that it is suspected. If the suspected member is alive, it answers. If its answers get lost, it refutes the
/// suspicion by signing a status with a higher version. If the member stays silent, this node signs a failure vote.
/// With enough votes, the member counts as dead.
public struct MembershipProtocol: Sendable {
    public enum Event: Equatable, Sendable {
        /// Starts this node, which signs a new status and announces itself. Must come once, after the first
        /// `.measured`.
        case start(WallTime)
        /// `nextDeadline` has come.
        case wake
        /// The present calendar time.
        case wallClock(WallTime)
        /// This node waits for `peerClocks`. The neighbours that have not reported their time get a pulse at once.
        case timeWanted
        /// A datagram from a member. News that could not be verified was removed from it.
        case received(Verified<Envelope>, from: NodeID)
        /// News that did not arrive in a datagram, and must be passed on: for example the card of a node that was
        /// admitted here, or that sent its card over HTTP (`.introduce`).
        case told([Verified<MemberNews>])
        /// The whole table of another member, which `.introduce` has asked for. It is stored, but not passed on.
        case table([Verified<MemberNews>])
        /// The signed statement that `.sign` asked for.
        case signed(Verified<MemberNews>)
        /// Statements about the network, from other members or from this node itself.
        case rules([Verified<NetworkStatement>])
        /// This node joined a network: its new card, and the table and the certificates that it received.
        case admitted(
            Verified<ContactCard>, [Verified<MemberNews>], certificates: [Verified<MembershipCertificate>] = [])
        /// This node's new card, which is already on disk.
        case renewed(Verified<ContactCard>)
        /// Measured values of this node. The node signs a new status when the quantised values change.
        case measured(remaining: ByteCount, load: UInt8, freeDisk: ByteCount)
        /// How fast gossip may spend its remaining allowance so that it lasts until the period ends, in bytes a month.
        case gossipPace(monthly: ByteCount)
        /// Clients request a file of this length, but this node has too little allowance left to send it. Must come
        /// before the `.measured` event that reports the remaining allowance. The other nodes are told at once, because
        /// they would otherwise continue to redirect clients here.
        case fallingShort(of: ByteCount)
        /// Clients were redirected to this member. Gives the bytes that they have requested since the last such event,
        /// and the present rate in bytes per second. Must come about every second while the rate is high enough for a
        /// health check.
        case redirected(to: NodeID, ByteCount, perSecond: ByteCount)
        /// Leave the network.
        case leave

        fileprivate var isReading: Bool {
            if case .measured = self { true } else if case .gossipPace = self { true } else { false }
        }
    }

    public enum Action: Equatable, Sendable {
        case send(Envelope, to: NodeID)
        /// Send this node's card to this member over HTTP, because the member may not know this node's key yet. If
        /// `wantsTable` is true, also ask for the member's table, and return the table as the event `.table`. A failure
        /// need not be reported.
        case introduce(to: NodeID, wantsTable: Bool = true)
        /// Sign this draft and return it as `.signed`. Signed drafts must come back in the order of the `.sign`
        /// actions.
        case sign(MemberNews)
        indirect case persist([StoredMemberChange], then: [Action])
        /// This member is new. Read its data with `subscript(id:)`.
        case joined(NodeID)
        /// This member was forgotten, or its card, status, condition or `isPassedOver` changed. Read its data again.
        case changed(NodeID)
        /// All nodes that this node excludes from the network. Refuse their requests. This action comes whenever the
        /// list changes.
        case ban([BannedNode])
        /// These statements about the network are new here.
        case learned([NetworkStatement])
    }

    public internal(set) var settings: Settings
    var table: MembershipTable
    var view = ActiveView()
    /// Members have come or gone since the view was chosen.
    var isViewStale = false
    var reviewDue: Instant?
    private var advancedAt: Instant?
    var rateControl: GossipRateControl
    /// The pulse interval from the rate control.
    var controlledInterval: Duration
    /// Limits how many probes the health checks may send.
    var healthCheckBudget = TokenBucket()
    var broadcast = UrgentBroadcast()
    var ownStatements: OwnStatements
    var requests: [IndirectProbe] = []
    var introduction: StartupTableRequests?
    var deadProbeDue: Instant?
    var lostProbeDue: Instant?
    /// When a member from another side of a partition last returned.
    var reunited: Instant?
    /// The last calendar time, and when it was read.
    var calendar: (wallTime: WallTime, at: Instant)?
    var vivaldi: Vivaldi
    /// Whether this node's coordinate has moved so far since the last status that a new status is worth sending.
    var hasMoved = false
    var distantProbe = CoordinateProbeSchedule()
    /// The health checks of members that clients are redirected to, in order of ID.
    var healthChecks: [HolderHealthCheck] = []
    var health = LocalHealth()
    public internal(set) var rules: NetworkRules
    /// All nodes that this node excludes from the network, in order of ID.
    public internal(set) var banned: [BannedNode] = []
    /// Members were added, or their certificates replaced, since `banned` was computed.
    var areBansStale = false
    /// Which node invited which, including former members.
    public internal(set) var invitations: InviteTree
    /// The certificates of nodes that are no longer in the table.
    var formerCertificates: [NodeID: MembershipCertificate] = [:]
    /// Limits how fast this node stores statements from issuers other than the founder and its deputies.
    var statementBudget = TokenBucket()
    var generator: SeededGenerator
    private var lastNumber: UInt32
    private let layout = PassedByAddress()

    /// - Parameters:
    ///   - known: the persisted news, in any order; it may include this node's own card.
    ///   - statements: the persisted statements about the network, in any order.
    ///   - certificates: all known certificates, including those of former members.
    ///   - lastVersion: the highest version number that this node has persisted for its own statements; 0 if there is
    ///     none.
    public init(
        own: Verified<ContactCard>, known: [Verified<MemberNews>], statements: [Verified<NetworkStatement>] = [],
        certificates: [Verified<MembershipCertificate>] = [], lastVersion: UInt64, settings: Settings,
        generator: SeededGenerator
    ) {
        self.settings = settings
        self.generator = generator
        table = MembershipTable(own: Member(card: own, since: .zero))
        rules = NetworkRules(own: own.value.nodeID, founder: own.value.network, followsBans: settings.followsBans)
        invitations = InviteTree(founder: own.value.network)
        vivaldi = Vivaldi(place: own.value.place, generator: self.generator.split())
        rateControl = GossipRateControl(monthly: own.value.monthlyShare, quartile: own.value.monthlyShare)
        controlledInterval = rateControl.interval(links: 0)
        ownStatements = OwnStatements(lastVersion: lastVersion)
        lastNumber = UInt32(truncatingIfNeeded: self.generator.next())
        noteInviter(on: own.value.certificate)
        remember(certificates)
        restore(known)
        restore(statements)
    }

    public mutating func handle(_ event: Event, at now: Instant, into actions: inout [Action]) {
        forgiveOwnPause(at: now)
        var effects = Effects()
        let before = (ownStatements.facts, controlledInterval)
        switch event {
        case .start(let wallTime): start(wallTime, at: now, &effects)
        case .wake: break
        case .wallClock(let wallTime): calendar = (wallTime, now)
        case .timeWanted: askForTime(at: now)
        case .received(let envelope, let sender): receive(envelope, from: sender, at: now, &effects)
        case .told(let news): take(news, Forwarding(), at: now, &effects)
        case .table(let news):
            introduction = nil
            take(news, .none, at: now, &effects)
        case .signed(let news): signed(news, at: now, &effects)
        case .rules(let statements): take(statements, at: now, &effects)
        case .admitted(let card, let news, let certificates): admitted(card, news, certificates, at: now, &effects)
        case .renewed(let card): renewed(card, at: now, &effects)
        case .measured(let remaining, let load, let freeDisk):
            ownStatements.facts = OwnStatements.Facts(
                remaining: QuantisedByteCount(remaining), load: min(load, ResourceStatus.heaviestLoad),
                freeDisk: QuantisedByteCount(freeDisk))
        case .gossipPace(let pace):
            rateControl.pace = pace
            adaptPulseInterval()
        case .fallingShort(let length): ownStatements.unaffordableLength = length
        case .redirected(let member, let size, let rate): watch(member, size, perSecond: rate, at: now)
        case .leave: leave(at: now, &effects)
        }
        // Readings arrive several at a time, and mostly change nothing.
        if event.isReading, advancedAt == now, before == (ownStatements.facts, controlledInterval),
            nextDeadline.map({ now < $0 }) ?? true
        {
            return
        }
        advance(at: now, &effects)
        advancedAt = now
        nextDeadline = earliestDue
        effects.append(to: &actions)
    }

    /// When `.wake` is due.
    public private(set) var nextDeadline: Instant?

    private var earliestDue: Instant? {
        guard ownStatements.isParticipating else { return nil }
        var next = table.nextDeadline
        next.bringForward(to: deadProbeDue)
        next.bringForward(to: introduction?.due)
        next.bringForward(to: statusDue)
        next.bringForward(to: reviewDue)
        next.bringForward(to: broadcast.due)
        next.bringForward(to: distantProbe.due)
        next.bringForward(to: indirectProbeDue)
        for healthCheck in healthChecks { next.bringForward(to: healthCheck.due) }
        return next
    }

    public var own: Member { table.own }

    /// Another process that uses this node's key, if one was detected.
    public var twin: DuplicateIdentity? { ownStatements.duplicateIdentityWatch.twin }

    /// All other members, including those that are dead or have left, in order of ID.
    public var members: some RandomAccessCollection<Member> { table.members }

    /// The members that are dead, have left, or are banned.
    public var absentees: some Sequence<Member> {
        table.members.indices.lazy.filter { !table.members.isPresent($0) }.map { table.members[$0] }
    }

    public var memberCount: Int { table.members.count }

    /// Another member, or this node itself.
    public subscript(id: NodeID) -> Member? { id == own.id ? own : table.index(of: id).map { table.members[$0] } }

    /// Nil for this node itself.
    public func member(_ id: ShortID) -> Member? { table.index(of: id).map { table.members[$0] } }

    /// The whole table, including this node, all cards first. It is sent to new members.
    public var news: [MemberNews] {
        let all = ([own.id.short] + table.members.ids).map { table.news(of: $0).map(\.value) }
        return all.map { $0[0] } + all.flatMap { $0.dropFirst() }
    }

    /// Whether all urgent news has been sent.
    public var hasToldUrgentNews: Bool { broadcast.pending.isEmpty && own.version >= ownStatements.urgentVersion }

    /// Whether there are other members, but no neighbour answers.
    public var isCutOff: Bool {
        let isHeard = view.members.contains { id in
            table.index(of: id).map { table.members.condition($0) == .alive } ?? false
        }
        return !isHeard && table.members.indices.contains { table.members.belongs($0) }
    }

    /// The number of round trips from which the coordinate was learnt since this node started.
    public var roundTripsMeasured: Int { vivaldi.count }

    /// The members that this node exchanges pulses with, in order of ID.
    public var neighbours: [NodeID] { view.members }

    /// The present calendar time, computed from the last one that was read.
    func wallTime(at now: Instant) -> WallTime {
        guard let calendar else { return WallTime(milliseconds: 0) }
        return calendar.wallTime + (now - calendar.at)
    }

    mutating func nextNumber() -> UInt32 {
        lastNumber &+= 1
        return lastNumber
    }

    /// A random duration from zero to `duration`.
    mutating func part(of duration: Duration) -> Duration {
        .nanoseconds(Int64.random(in: 0...max(0, duration.wholeNanoseconds), using: &generator))
    }
}

/// The results of one event, in the order in which the caller must handle them: first data to persist, then changed
/// members, then the rest. The keys of new members are thus known before anything is sent to them.
struct Effects {
    var records: [StoredMemberChange] = []
    private var changes: [MembershipProtocol.Action] = []
    private var isChanged: Set<NodeID> = []
    private var actions: [MembershipProtocol.Action] = []

    mutating func joined(_ id: NodeID) {
        if isChanged.insert(id).inserted { changes.append(.joined(id)) }
    }

    mutating func changed(_ id: NodeID) {
        if isChanged.insert(id).inserted { changes.append(.changed(id)) }
    }

    mutating func append(_ action: MembershipProtocol.Action) { actions.append(action) }

    func append(to actions: inout [MembershipProtocol.Action]) {
        if !records.isEmpty { actions.append(.persist(records, then: [])) }
        if !changes.isEmpty { actions += changes }
        if !self.actions.isEmpty { actions += self.actions }
    }
}
