public import Primitives

/// Checks the health of a member to which this node redirects many clients. The check detects the member's death within
/// two seconds, and costs a thousandth of the bytes that the redirected clients request.
///
/// When a probe is not answered in time, three more follow, 50 ms apart. If none of the four is answered, the member is
/// passed over: this node redirects no more clients to the member until it hears from the member again. For a dead
/// member, this takes at most `interval + 2 * wait + 100 ms`. The interval between probes is chosen so that this sum
/// stays within two seconds.
///
/// A live member can be passed over by mistake if datagrams are lost. If a tenth of them are lost in each direction,
/// 19 % of the probes are not answered, and four probes in a row fail with a probability of 0.13 %. If a fifth are lost
/// in each direction, these numbers are 36 % and 1.7 %.
struct HolderHealthCheck: Sendable {
    /// The size of a probe with its envelope, the encryption overhead, and UDP and IPv6 headers.
    static let probeSize = ByteCount(7 + 46 + 48)
    /// The check may send one byte of probes for this many bytes that redirected clients request.
    static let part = 1_000
    /// The shortest interval between probes, however many bytes redirected clients request.
    static let shortestInterval = Duration.milliseconds(500)
    /// A safety factor: the interval between probes is this many times as long as the budget requires.
    static let reserve = 1.05
    /// The weight of one probe in `lateness`, the fraction of recent probes that were not answered in time.
    static let learning = 1.0 / 32
    /// The most probes that can be saved up, for times when more datagrams are lost than usual.
    static let creditLimit = 64
    /// The initial budget of a check, in probes. It accounts for the clients that were redirected before the check
    /// started.
    static let loan = 16
    /// If the budget suffices, a dead member is passed over at most this long after its last answer.
    static let promise = Duration.milliseconds(1_950)
    static let unansweredLimit = 4
    /// If the node can afford only a few more probes, it spreads them over this time. The node then still detects a
    /// dead member within half a minute. Without probes, the node would hear of the death only after minutes.
    static let thrift = Duration.seconds(3_600)
    /// All checks share one budget. The node begins to spread its probes when fewer than `burst / keptPart` are left.
    static let keptPart = 8
    /// If the budget does not suffice for a probe, the node tries again after this time.
    static let patience = Duration.milliseconds(250)
    /// The time between the repetitions of an unanswered probe.
    static let spacing = Duration.milliseconds(50)
    static let shortestWait = Duration.milliseconds(100)
    static let longestWait = Duration.milliseconds(500)
    /// If no redirected clients are reported for this long, the check ends.
    static let lapse = Duration.seconds(3)
    /// The pauses between probes to a member that is passed over. They grow, because no clients are redirected to the
    /// member, and so nothing adds to the budget.
    static let firstPause = Duration.milliseconds(250)
    static let longestPause = Duration.seconds(60)
    /// The most members checked at a time. If a node redirects clients to more members, it checks the busiest. In a
    /// network with so much traffic, the unchecked members send fresh statuses anyway.
    static let limit = 64

    let member: ShortID
    /// When the next step is due: sending a probe, passing the member over, or ending the check.
    private(set) var due: Instant
    /// The number of probes since the member was last heard.
    private(set) var unanswered = 0
    private(set) var isPassedOver = false
    private(set) var rate: ByteCount
    private var credit = ByteCount(HolderHealthCheck.probeSize.bytes * Int64(HolderHealthCheck.loan))
    private var busyUntil: Instant
    private var pause = HolderHealthCheck.firstPause
    /// When the last regular probe was sent.
    private(set) var lastBegun: Instant
    var sentDatagrams = SentDatagrams()
    private var roundTrips = RoundTrips()
    /// Whether the member has answered a probe before. The first answer can include the handshake between the two
    /// endpoints, so it does not measure the round trip.
    private var isAcquainted = false
    /// The fraction of recent regular probes that were not answered in time.
    private var lateness = 0.0

    enum Step: Equatable {
        case probe
        /// Send a probe, and redirect no clients to the member until it answers.
        case passOver
        case end
    }

    init(over member: ShortID, at now: Instant) {
        self.member = member
        due = now
        busyUntil = now
        lastBegun = now
        rate = .zero
    }

    /// Records that clients were redirected to the member. The bytes that they request add to the budget for probes.
    mutating func paid(_ size: ByteCount, perSecond rate: ByteCount, at now: Instant) {
        self.rate = rate
        busyUntil = now + Self.lapse
        let limit = Self.probeSize.bytes * Int64(Self.creditLimit)
        credit = ByteCount(min(limit, credit.bytes + max(0, size.bytes) / Int64(Self.part)))
    }

    /// The next step; nil if nothing is due now.
    /// - Parameters:
    ///   - canBegin: whether this node has the budget for another probe.
    ///   - shortest: the shortest interval that this node's budget allows between two regular probes.
    mutating func next(
        at now: Instant, knownRoundTrip: Duration?, canBegin: Bool, every shortest: Duration = .zero
    ) -> Step? {
        guard due <= now else { return nil }
        if isPassedOver {
            due = now + pause
            pause = min(pause * 2, Self.longestPause)
            credit = max(.zero, credit - Self.probeSize)
            return .probe
        }
        if unanswered >= Self.unansweredLimit {
            isPassedOver = true
            due = now + pause
            return .passOver
        }
        guard unanswered > 0 || now < busyUntil + shortest else { return .end }
        if unanswered == 0, now < lastBegun + shortest {
            due = min(lastBegun + shortest, now + Self.lapse)
            return nil
        }
        // A probe is sent only if the credit also covers the three repetitions that may have to follow.
        if unanswered == 0, !canBegin || credit.bytes < Self.probeSize.bytes * Int64(Self.unansweredLimit) {
            due = now + Self.patience
            return nil
        }
        credit -= Self.probeSize
        unanswered += 1
        if unanswered == 1 { lastBegun = now }
        if unanswered == 2 { lateness += (1 - lateness) * Self.learning }
        let isWaiting = unanswered == 1 || unanswered == Self.unansweredLimit
        due = now + (isWaiting ? wait(roundTrips.median ?? knownRoundTrip) : Self.spacing)
        return .probe
    }

    /// Records that something arrived from the member. Returns true if the member was passed over until now.
    mutating func heard(at now: Instant) -> Bool {
        guard unanswered > 0 else { return false }
        let wasPassedOver = isPassedOver
        if unanswered == 1 { lateness -= lateness * Self.learning }
        unanswered = 0
        isPassedOver = false
        pause = Self.firstPause
        due = max(now, lastBegun + interval)
        return wasPassedOver
    }

    /// Records the answer to a probe. Returns the round trip, unless the probe is unknown or this is the first answer.
    mutating func answered(_ number: UInt32, at now: Instant) -> Duration? {
        guard let sent = sentDatagrams.time(of: number) else { return nil }
        sentDatagrams.remove(number)
        defer { isAcquainted = true }
        guard isAcquainted else { return nil }
        roundTrips.add(now - sent)
        return now - sent
    }

    /// Waits longer for an answer, because this node itself was suspended: the answer may have arrived without being
    /// read yet.
    mutating func forgive(at now: Instant) {
        if due < now, unanswered > 0 { due = now + Self.longestWait }
    }

    /// How long to wait for an answer: one and a quarter round trips, and some time for a busy machine.
    private func wait(_ roundTrip: Duration?) -> Duration {
        guard let roundTrip else { return Self.longestWait }
        return min(max(roundTrip * 5 / 4 + .milliseconds(30), Self.shortestWait), Self.longestWait)
    }

    /// The interval between regular probes. It grows if the budget is small, up to a minute.
    private var interval: Duration {
        let seconds = Double(Self.probeSize.bytes * Int64(Self.part)) / Double(max(1, rate.bytes)) * Self.reserve
        let repeating = 1 + lateness * Double(Self.unansweredLimit - 1)
        // If the budget allows more probes than `promise` requires, the rest is saved for times when more datagrams are
        // lost than usual.
        let latest = (Self.promise - wait(roundTrips.median) * 2 - Self.spacing * 2) / .seconds(1)
        // Probes are not sent more often than `promise` requires, because even a small node may redirect a very large
        // number of clients.
        let interval = seconds <= latest ? latest : seconds * repeating
        return max(Self.shortestInterval, .seconds(min(interval, 60)))
    }
}

extension MembershipProtocol {
    /// Whether this node has stopped redirecting clients to this member, because the member does not answer the probes
    /// of its health check. The votes of other members do not affect the result.
    public func isPassedOver(_ id: NodeID) -> Bool { passedOverSince(id) != nil }

    /// When the first of the unanswered probes was sent; nil unless the member is passed over.
    public func passedOverSince(_ id: NodeID) -> Instant? {
        guard let place = position(ofHealthCheck: id.short), healthChecks[place].isPassedOver else { return nil }
        return healthChecks[place].lastBegun
    }

    private func position(ofHealthCheck member: ShortID) -> Int? {
        healthChecks.sortedIndex(of: member) { $0.member }
    }

    /// Records that clients were redirected to a member, and checks it from now on.
    mutating func watch(_ id: NodeID, _ size: ByteCount, perSecond rate: ByteCount, at now: Instant) {
        guard let index = table.index(of: id), table.members.isPresent(index) else { return }
        let member = id.short
        if position(ofHealthCheck: member) == nil {
            guard makeRoomForHealthCheck(worth: rate) else { return }
            healthChecks.insert(
                HolderHealthCheck(over: member, at: now), at: healthChecks.partitioningIndex { $0.member >= member })
        }
        guard let place = position(ofHealthCheck: member) else { return }
        healthChecks[place].paid(size, perSecond: rate, at: now)
    }

    /// Makes room for the check of a member to which clients are redirected at this rate. If too many members are
    /// checked already, the check of the least busy member ends, but only if the new member is busier. The check of a
    /// member that is passed over is never ended to make room.
    private mutating func makeRoomForHealthCheck(worth rate: ByteCount) -> Bool {
        guard healthChecks.count >= HolderHealthCheck.limit else { return true }
        let idlest = healthChecks.indices.filter { !healthChecks[$0].isPassedOver }.min {
            healthChecks[$0].rate < healthChecks[$1].rate
        }
        guard let idlest, healthChecks[idlest].rate < rate else { return false }
        healthChecks.remove(at: idlest)
        return true
    }

    /// Does everything that is due in health checks.
    mutating func continueHealthChecks(at now: Instant, _ effects: inout Effects) {
        guard healthChecks.contains(where: { $0.due <= now }) else { return }
        let shortest = affordableInterval(at: now)
        for healthCheck in healthChecks where healthCheck.due <= now {
            guard let place = position(ofHealthCheck: healthCheck.member) else { continue }
            guard let index = table.index(of: healthCheck.member), table.members.isPresent(index) else {
                // The member is dead or has left, so no clients are redirected there anyway.
                healthChecks.remove(at: place)
                continue
            }
            let canBegin = healthCheckBudget.untilNext(of: rateControl.watching, at: now) == .zero
            let roundTrip = table[link: index].roundTrips.median
            switch healthChecks[place].next(at: now, knownRoundTrip: roundTrip, canBegin: canBegin, every: shortest) {
            case .probe: probe(healthCheck: place, index, at: now, &effects)
            case .passOver:
                effects.changed(table.members.id(index))
                probe(healthCheck: place, index, at: now, &effects)
            case .end: healthChecks.remove(at: place)
            case nil: break
            }
        }
    }

    /// The shortest interval that the budget allows between probes; zero while enough of the budget is left. The
    /// interval is capped, because an idle check ends only one interval after the last redirect.
    private func affordableInterval(at now: Instant) -> Duration {
        let left = healthCheckBudget.left(of: rateControl.watching, at: now)
        guard left < rateControl.watching.burst / HolderHealthCheck.keptPart else { return .zero }
        return min(HolderHealthCheck.thrift * healthChecks.count / max(1, left), HolderHealthCheck.longestPause)
    }

    private mutating func probe(healthCheck place: Int, _ index: Int, at now: Instant, _ effects: inout Effects) {
        _ = healthCheckBudget.spend(rateControl.watching, at: now)
        let number = nextNumber()
        healthChecks[place].sentDatagrams.add(number, at: now)
        effects.append(.send(Envelope(.probe(number: number)), to: table.members.id(index)))
    }

    /// Records that something arrived from a member.
    mutating func heardInHealthCheck(_ index: Int, at now: Instant, _ effects: inout Effects) {
        guard let place = position(ofHealthCheck: table.members.ids[index]) else { return }
        if healthChecks[place].heard(at: now) { effects.changed(table.members.id(index)) }
    }

    /// Processes the answer to a probe of a health check. The round trip is recorded like any other measured round
    /// trip.
    mutating func healthCheckAnswered(
        _ number: UInt32, _ index: Int, saying coordinate: NetworkCoordinate?, at now: Instant
    ) {
        guard let place = position(ofHealthCheck: table.members.ids[index]),
            let roundTrip = healthChecks[place].answered(number, at: now)
        else { return }
        measured(roundTrip, index, saying: coordinate, at: now)
    }

    mutating func forgiveHealthChecks(at now: Instant) {
        for place in healthChecks.indices { healthChecks[place].forgive(at: now) }
    }
}
