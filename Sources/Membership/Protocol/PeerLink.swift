internal import Primitives

/// The state of this node's exchanges with one member.
struct PeerLink: Sendable {
    /// The position up to which the member has acknowledged this node's change log. It starts at 0, so that this node
    /// mentions all recent changes to a new neighbour, which may have missed them.
    var acknowledged: UInt64 = 0
    /// The position up to which this node has received the member's change log.
    var received = Cursor.none
    /// The pulse interval that the member wants. If this node wants a longer interval, the longer one is used.
    var interval = Duration.zero
    /// The time that the member's last pulse stated; nil if none has arrived since this node started.
    var told: PeerClockReading?
    var roundTrips = RoundTrips()
    var phase = Phase.idle
    /// When the last exchange began, whichever of the two nodes started it.
    var exchanged: Instant?
    /// The members whose news this node still has to send over this link, for example after the two nodes have compared
    /// their member tables. The receiver does not acknowledge this news. If some of it is lost, the next comparison
    /// finds it.
    var catchUp: [CatchUp] = []
    /// The positions in this node's log of changes that the member has sent or mentioned itself. These changes need not
    /// be sent to the member.
    private(set) var known = LogPositionSet()
    /// News that the member mentioned and that this node lacks.
    private(set) var wants: [(digest: UInt32, tries: Int)] = []
    /// Digests of news that the member asked for. The next pulse carries this news.
    var requested: [UInt32] = []
    /// The number of consecutive comparisons in which the two nodes' hashes of older (quiet) news differed.
    var mismatches = 0
    /// When this node last sent the hashes of its buckets (groups of members), to compare the tables.
    var compared: Instant?
    /// When this node last sent digests of single members, and asked for the member's digests in return.
    var questioned: Instant?
    /// Whether the two nodes have lost contact, or never had any. In this case, buckets are compared as soon as the
    /// hashes differ.
    var needsComparison = true
    /// When the member was last told that this node considers it dead or departed.
    var toldAbsentAt: Instant?
    /// When this node began to probe a dead member that another member considers alive. Nil once the probed member
    /// answers.
    var probedSince: Instant?
    /// The number of the last pulse to the member, until its reply arrives.
    var asked: UInt32?
    /// These three token buckets limit how much the member can make this node send.
    var answers = TokenBucket()
    var answersWithNews = TokenBucket()
    var probes = TokenBucket()
    /// Limits the urgent traffic that the member's own news can cause in the network.
    var urgentTraffic = TokenBucket()
    /// Whether this node has sent its card to the member over HTTP since it last heard from the member.
    var isIntroduced = false

    /// The messages in which the member has suspected this node of being dead, since the member's last pulse. Nil if
    /// there are none.
    var suspicion: ReceivedSuspicions?

    /// A link without any exchange.
    static let fresh = PeerLink()

    /// The most times that this node asks for the same news. If the news still does not arrive, either it is outdated,
    /// or the comparison of quiet news will find it.
    private static let triesLimit = 3

    /// Records that the member has the change at this position of the log.
    mutating func knows(_ position: UInt64) {
        if position > acknowledged { known.insert(position) }
    }

    mutating func want(_ digest: UInt32) {
        guard wants.count < Pulse.digestLimit, !wants.contains(where: { $0.digest == digest }) else { return }
        wants.append((digest, tries: 0))
    }

    /// Records that the member sent this news.
    /// - Parameter position: the position of the news in this node's log; nil if the log does not contain the news.
    mutating func told(_ digest: UInt32, at position: UInt64?) {
        wants.removeAll { $0.digest == digest }
        if let position { knows(position) }
    }

    /// The digests of the news to ask for now.
    mutating func ask() -> [UInt32] {
        guard !wants.isEmpty else { return [] }
        wants.removeAll { $0.tries == Self.triesLimit }
        for index in wants.indices { wants[index].tries += 1 }
        return wants.map(\.digest)
    }

    /// Records that the member has received this node's log up to this position.
    mutating func acknowledge(_ position: UInt64) {
        // Replies can arrive out of order.
        guard position > acknowledged else { return }
        acknowledged = position
        known.forget(through: position)
    }

    /// Whether nothing is pending and all token buckets are full.
    func isIdle(at now: Instant) -> Bool {
        phase == .idle && catchUp.isEmpty && probedSince == nil
            && [answers, answersWithNews, probes, urgentTraffic].allSatisfy { $0.isFull(at: now) }
    }

    enum Phase: Equatable, Sendable {
        /// The member is not a neighbour, so no pulse is due.
        case idle
        case resting(until: Instant)
        case waiting(PendingReply)

        var deadline: Instant? {
            switch self {
            case .idle: nil
            case .resting(let due): due
            case .waiting(let silence): silence.deadline
            }
        }
    }
}

/// The links to some members, in order of ID.
struct PeerLinks: Sendable {
    private var ids: [ShortID] = []
    private var links: [PeerLink] = []
    /// The deadline of each link. Links are large, and every event needs the earliest deadline.
    private var deadlines: [Instant] = []
    private static let never = Instant(nanoseconds: .max)
    private var earliest = never

    func index(of id: ShortID) -> Int? { ids.sortedIndex(of: id) { $0 } }

    /// The index of the link to a member. Inserts a new link if there is none.
    mutating func insertedIndex(of id: ShortID) -> Int {
        let place = ids.partitioningIndex { $0 >= id }
        if place == ids.count || ids[place] != id {
            ids.insert(id, at: place)
            links.insert(.fresh, at: place)
            deadlines.insert(links[place].phase.deadline ?? Self.never, at: place)
            earliest = min(earliest, deadlines[place])
        }
        return place
    }

    subscript(place: Int) -> PeerLink {
        _read { yield links[place] }
        _modify {
            yield &links[place]
            let deadline = links[place].phase.deadline ?? Self.never
            if exchange(&deadlines[place], with: deadline) != deadline { earliest = deadlines.reduce(Self.never, min) }
        }
    }

    func phase(_ place: Int) -> PeerLink.Phase { links[place].phase }

    func acknowledged(_ place: Int) -> UInt64 { links[place].acknowledged }

    func known(_ place: Int) -> LogPositionSet { links[place].known }

    mutating func remove(where isUnneeded: (ShortID, PeerLink) -> Bool) {
        for place in ids.indices.reversed() where isUnneeded(ids[place], links[place]) {
            ids.remove(at: place)
            links.remove(at: place)
            deadlines.remove(at: place)
            earliest = deadlines.reduce(Self.never, min)
        }
    }

    func compactMap<Value>(_ transform: (ShortID, PeerLink) -> Value?) -> [Value] {
        ids.indices.compactMap { transform(ids[$0], links[$0]) }
    }

    var nextDeadline: Instant? {
        earliest == Self.never ? nil : earliest
    }
}

/// A series of messages in which one member suspects this node, without a pulse from that member in between.
struct ReceivedSuspicions: Equatable, Sendable {
    let since: Instant
    let last: Instant
}

/// An exchange in which the member has not replied yet.
struct PendingReply: Equatable, Sendable {
    enum Stage: Equatable, Sendable {
        /// A pulse was sent, and is repeated.
        case direct
        /// Other members (helpers) were asked to reach the member.
        case indirect
        /// The member was told that it is suspected.
        case suspected
        /// This node voted against the member.
        case condemned
    }

    var stage = Stage.direct
    var since: Instant
    /// The number of datagrams to the member that were not answered in time.
    var unanswered = 0
    var deadline: Instant
    /// The pulses and requests of this exchange. A reply to a pulse gives the round-trip time, and an answer to a
    /// request shows that the member is alive.
    var sentDatagrams = SentDatagrams()
    /// The number of entries of the link's `catchUp` that the pending pulse carries.
    var catchUpCount = 0
    /// Whether some news for the member did not fit into the pending pulse.
    var isCutShort = false
    /// The number of helpers that have not replied. A report that the member cannot be reached is also a reply. If
    /// there was no helper to ask, the number is 1.
    var helpersUnheard = 0
}

/// The last few datagrams to a member.
struct SentDatagrams: Equatable, Sendable {
    private struct Entry: Equatable, Sendable {
        let number: UInt32
        let at: Instant
    }

    private static let limit = 8

    private var entries: [Entry] = []

    mutating func add(_ number: UInt32, at now: Instant) {
        if entries.count == Self.limit { entries.removeFirst() }
        entries.append(Entry(number: number, at: now))
    }

    /// When the datagram with this number was sent; nil if it is not listed.
    func time(of number: UInt32) -> Instant? { entries.first { $0.number == number }?.at }

    mutating func remove(_ number: UInt32) { entries.removeAll { $0.number == number } }
}

/// The last few round trips on a link. Their median ignores single packets that waited in a queue.
struct RoundTrips: Equatable, Sendable {
    private static let kept = 5

    private var samples: [Duration] = []

    mutating func add(_ sample: Duration) {
        if samples.count == Self.kept { samples.removeFirst() }
        samples.append(sample)
    }

    var median: Duration? {
        let middle = samples.count / 2
        return samples.first { sample in
            samples.count { $0 < sample } <= middle && samples.count { $0 <= sample } > middle
        }
    }
}
