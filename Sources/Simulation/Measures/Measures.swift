internal import Allowance
internal import Membership
internal import Primitives

/// The measurements of one simulation. The nodes do not know that they are measured. Measuring changes nothing in the
/// simulation, and draws none of its random numbers. So a simulation runs the same with or without measurements.
///
/// Measuring a datagram, a table change or a request takes constant time. Measurements that have to look at all nodes
/// are taken rarely.
struct Measures: Sendable {
    /// From this moment the network counts as settled: its nodes have started, and know the places of all other nodes.
    /// Monthly figures are extrapolated from what happens after this moment.
    private let settled: Instant
    /// The number of members for which the simulation measures how fast every status spreads. For other members, it
    /// measures only urgent news (see `Propagation`).
    private static let watched = 64

    var traffic: OverlayTraffic
    var spreading: Propagation
    var agreement = AgreementMeasure()
    var failureDetection = FailureDetection()
    var pulsing = PulseStatistics()
    var serving = RequestResults()
    var waste = WasteResults()
    var copying = ReplicationStatistics()
    var demand = HourlyFileRequests()
    /// By the index of the node.
    var publishers: [Int: PublisherResults] = [:]
    var downloads = DownloadMeasure()
    var nearestHolderBaseline = NearestHolderBaseline()
    var coordinates = CoordinateSamples()
    var history = TimeSeries()
    /// The bytes that each node sent, over all allowance periods.
    private(set) var spent: [ClassTotals] = []
    /// How many statuses were signed since the network settled.
    private(set) var statuses = 0
    private(set) var isSettled = false
    private var indices: [ShortID: Int] = [:]
    /// Whether each node's last status said that no allowance remains.
    private var wasExhausted: [Bool?] = []

    /// Creates the measurements for a run of this length. The network counts as settled after six hours, or after a
    /// quarter of the run if that is earlier.
    /// - Parameter crowds: the times of the flash crowds.
    init(length: Duration = .seconds(86_400), crowds: [Range<Instant>] = []) {
        self.init(settled: min(.seconds(6 * 3600), length / 4), patience: .seconds(3600), crowds: crowds)
    }

    /// - Parameter patience: for how long the spread of a piece of news is measured.
    init(settled: Duration, patience: Duration, crowds: [Range<Instant>] = []) {
        self.settled = .zero + settled
        traffic = OverlayTraffic(settled: self.settled, crowds: crowds)
        spreading = Propagation(patience: patience)
    }

    func index(of id: ShortID) -> Int? { indices[id] }

    // MARK: Nodes

    /// Of a node outside the network, only the sent bytes are measured.
    mutating func add(_ node: Int) {
        while spent.count <= node {
            spent.append(.zero)
            wasExhausted.append(nil)
        }
    }

    mutating func began(_ node: Int, _ id: NodeID, at now: Instant) {
        add(node)
        indices[id.short] = node
        traffic.began(node, at: now)
        spreading.began(node, at: now)
        agreement.began(node, at: now)
        if !isSettled { agreement.expect(since: now, isSameStory: true) }
        failureDetection.began(node)
    }

    mutating func ended(_ node: Int, byFarewell: Bool, at now: Instant) {
        traffic.ended(node, at: now)
        spreading.ended(node, at: now)
        agreement.ended(node, at: now)
        failureDetection.ended(node, at: now, byFarewell: byFarewell)
        noteKnownDeaths(at: now)
    }

    // MARK: Sent and received bytes

    mutating func sent(_ envelope: Envelope, _ size: Int, from sender: Int, to receiver: Int, at now: Instant) {
        let news = envelope.newsSize
        traffic.sent(size - news, OverlayUse(envelope.message), by: sender)
        traffic.sent(news, .news, by: sender)
        if isSettled { pulsing.sent(envelope.message, size, from: sender, to: receiver, at: now) }
    }

    mutating func received(_ envelope: Envelope, _ size: Int, by receiver: Int) {
        let news = envelope.newsSize
        traffic.received(size - news, OverlayUse(envelope.message), by: receiver)
        traffic.received(news, .news, by: receiver)
    }

    mutating func paid(_ size: ByteCount, _ kind: TrafficClass, by node: Int) { spent[node][kind] += size }

    // MARK: News

    mutating func said(_ status: ResourceStatus, at now: Instant) {
        guard let node = index(of: status.node) else { return }
        if isSettled { statuses += 1 }
        let before = wasExhausted[node]
        wasExhausted[node] = status.isExhausted
        failureDetection.cancelVotes(node)
        if let before, before != status.isExhausted {
            let kind = status.isExhausted ? TrackedNews.Kind.exhausted : .refilled
            spreading.said(kind, of: node, version: status.version, at: now)
        } else if isSettled, isWatched(node) {
            spreading.said(.level, of: node, version: status.version, at: now)
        }
    }

    /// Whether the spread of all statuses of this member is measured. Such members are chosen at even intervals from
    /// the list of all members.
    private func isWatched(_ node: Int) -> Bool {
        spent.count <= Self.watched
            || node * Self.watched / spent.count != (node + 1) * Self.watched / spent.count
    }

    /// - Parameter isLive: whether the vote is about a running member, and that member and the voter can reach each
    ///   other.
    mutating func noteFailureVote(_ vote: FailureVote, isLive: Bool, at now: Instant) {
        guard let subject = index(of: vote.subject), let issuer = index(of: vote.issuer) else { return }
        let voters = agreement.running - (isLive ? 1 : 0)
        let isEnough = failureDetection.noteFailureVote(
            subject, by: issuer, isLive: isLive, quorum: min(Self.quorum, max(1, voters)), at: now)
        if isEnough { spreading.said(.death, of: subject, version: vote.version, at: now) }
    }

    /// How many failure votes make a member count as dead, as in the nodes' settings (Sources/Design/Gossip.md#failure).
    private static let quorum = MembershipProtocol.Settings().quorum

    /// A node's table has a new entry for a member.
    /// - Parameter isWrong: whether the node suspects a running member that it could reach.
    mutating func learnt(
        _ observer: Int, _ subject: Int, version: UInt64, isAlive: Bool, isPresent: Bool, isWrong: Bool, at now: Instant
    ) {
        guard observer != subject else { return }
        agreement.holds(observer, subject, isPresent: isPresent, at: now)
        spreading.learnt(observer, of: subject, version: version, at: now)
        failureDetection.regards(observer, subject, isAlive: isAlive, isWrong: isWrong, at: now)
    }

    mutating func forgot(_ observer: Int, _ subject: Int, at now: Instant) {
        agreement.holds(observer, subject, isPresent: false, at: now)
    }

    mutating func noteKnownDeath(_ observer: Int, _ subject: Int, at now: Instant) {
        spreading.noteKnownDeath(observer, subject: subject, at: now)
        noteKnownDeaths(at: now)
    }

    private mutating func noteKnownDeaths(at now: Instant) {
        for subject in spreading.takeKnownDeaths() { failureDetection.noteKnownDeath(subject, at: now) }
    }

    // MARK: Regular measurements

    /// The time at which `look` must be called next.
    var due: Instant {
        let regular = min(history.due, coordinates.due)
        return min(regular, isSettled ? traffic.nextCrowdChange ?? regular : settled)
    }

    /// - Parameter spent: the fraction of its share that each node has spent in its allowance period; nil if the node
    ///   does not run.
    mutating func look(spent: [Double?], at now: Instant) {
        if !isSettled, now >= settled {
            isSettled = true
            traffic.settle()
        }
        traffic.followCrowds(at: now)
        agreement.confirm(at: now)
        spreading.close(at: now)
        guard history.due <= now else { return }
        history.add(agreement: agreement.share, entries: agreement.entryShare, spent: spent, at: now)
    }

    /// The sum of all nodes' uptimes since the network settled, in days.
    func days(at now: Instant) -> Double {
        traffic.nodes.indices.reduce(0) { $0 + traffic.upTime(of: $1, at: now).inSeconds } / 86_400
    }
}

extension Envelope {
    /// The size in bytes of the news in this envelope.
    fileprivate var newsSize: Int { news.isEmpty ? 0 : news.reduce(0) { $0 + $1.wireCount } }
}
