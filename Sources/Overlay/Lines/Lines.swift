import Allowance
import Membership
import Primitives
import Routing

/// Learns how fast and how busy the lines of this node and of the holders of its readers' files are. Reports travel
/// only between the two nodes concerned, and only while there are readers. See Sources/Design/Routing.md#lines.
struct Lines: Sendable {
    enum Action: Equatable {
        case send(LineMessage, to: NodeID)
        case sample(SampleRequest)
        /// `known(_:)` has changed for this member.
        case changed(NodeID)
    }

    var gauge: LineGauge
    /// This node's share for a month.
    var share = ByteCount.zero
    /// What the overlay has yet to do.
    var actions: [Action] = []
    var members: [NodeID: MemberLine] = [:]
    /// At most one for each member.
    var readerDeadlines: [(member: NodeID, due: Instant)] = []
    /// When a member has last asked what has become of its readers.
    private(set) var readersMissedAt: Instant?
    /// The fastest sample that this node has received.
    private var received: BitRate
    private var messages = TokenBucket()

    /// Samples run one at a time, so that they do not compete.
    private var sampling: (request: SampleRequest, rivals: Int)?
    /// Each waits for the member's report, which can make it unnecessary.
    private var waiting: [(member: NodeID, size: ByteCount, isOnlyIfUnknown: Bool, due: Instant)] = []
    /// This node's last request for a sample of its own line.
    private var wanted: (member: NodeID, at: Instant)?
    private var wantedPause = SamplePause()
    private var wantedSamples = TokenBucket()

    /// The most members whose lines are known. The others count as unknown, until one of these leaves.
    static let memberLimit = 2_048
    /// Further samples are not taken, and become due again when a file is read.
    private static let waitingLimit = 16
    private static let answerWait = Duration.milliseconds(400)
    /// A datagram with its encryption and headers.
    private static let messageBytes: Int64 = 130
    private static let answerRate = TokenRate(burst: 8, every: .milliseconds(500))
    /// How old the report of a holder may be while it gets readers, and while it gets none.
    private static let chosenAge = Duration.milliseconds(800)
    private static let idleAge = Duration.seconds(3_600)
    /// The same for a holder that gets none because it is busy.
    private static let busyAge = Duration.seconds(3)

    init(_ stored: StoredSpeeds) {
        gauge = LineGauge(stored.own)
        received = stored.received
        for member in stored.members {
            members[member.id] = MemberLine(reported: member.reported, sampled: member.sampled)
        }
    }

    var stored: StoredSpeeds {
        var stored = StoredSpeeds()
        (stored.own, stored.received) = (gauge.found, received)
        stored.members = members.filter(\.value.isKnown).sorted { $0.key < $1.key }.map {
            StoredSpeeds.Member(id: $0.key, reported: $0.value.report?.speed, sampled: $0.value.sampled)
        }
        return stored
    }

    var nextDeadline: Instant? { readerDeadlines.reduce(nextSample) { min($0 ?? $1.due, $1.due) } }
    private var nextSample: Instant? { sampling == nil ? waiting.first?.due : nil }

    func known(_ member: NodeID) -> KnownLine {
        guard let line = members[member] else { return .unknown }
        var known = line.known
        if !line.isKnown, !line.wasSampleTried, isQueued(member) { known.doubt = .mayBeSlow }
        return known
    }

    // MARK: Members

    /// Notes that a member has the whole of a file that this node may fetch. The latest is used if it is long enough.
    mutating func note(_ file: FileID, length: ByteCount, at member: NodeID) {
        guard admit(member), length >= min(members[member]?.file?.length ?? .zero, SampleRequest.sizes.upperBound)
        else { return }
        members[member]?.file = (file, length)
    }

    /// Makes sure that something is known about a holder's line, before readers come.
    mutating func meet(_ member: Member, at now: Instant) {
        guard let line = members[member.id], !line.isKnown, line.isSampleDue(at: now) else { return }
        enqueueSample(of: member.id, share: member.sampledShare, isOnlyIfUnknown: true, at: now)
    }

    /// Keeps the knowledge about a holder of a file that is being read fresh.
    /// - Parameter count: the number of nodes that may do the same.
    mutating func follow(_ holder: LineDemand.Holder, _ member: Member, among count: Int, at now: Instant) {
        guard admit(member.id) else { return }
        members[member.id]?.running = (holder.downloads, now)
        if known(member.id).outagesPerDay > 0 {
            members[member.id]?.fadeOutages(at: now)
            actions.append(.changed(member.id))
        }
        ask(
            member.id, age: holder.isChosen ? Self.chosenAge : holder.downloads > 0 ? Self.busyAge : Self.idleAge,
            at: now)
        meet(member, at: now)
        if members[member.id]?.sent.standing == .failing {
            return changeReaders(of: member.id, at: now) {
                $0.sent.retry(canSample: $0.file != nil && SampleRequest.size(forShare: $0.share) != nil, at: now)
            }
        }
        // In a crowd, a sample would say little and cost the readers time.
        guard holder.downloads <= 1, gauge.report.load.downloads <= 1, let line = members[member.id], line.isKnown,
            line.isSampleDue(at: now),
            !isQueued(member.id), let rate = Self.sampleRate(share: member.card.value.monthlyShare, among: count),
            members[member.id]?.ownSamples.spend(rate, at: now) == true
        else { return }
        enqueueSample(of: member.id, share: member.sampledShare, isOnlyIfUnknown: false, at: now)
    }

    mutating func ask(_ member: NodeID, age: Duration = idleAge, at now: Instant) {
        // Once half of the budget is spent, the rest has to last.
        let age = areMessagesLow(at: now) ? age * 10 : age
        guard admit(member), members[member]?.needsQuestion(age: age, at: now) == true else { return }
        members[member]?.noteQuestion(at: now)
        send(.question, to: member, at: now)
    }

    /// Returns false if the message is ignored, because the member sends too many.
    mutating func receive(_ message: LineMessage, from member: Member, at now: Instant) -> Bool {
        guard admit(member.id), members[member.id]?.answers.spend(Self.answerRate, at: now) == true else {
            return false
        }
        members[member.id]?.take(message.report, at: now)
        actions.append(.changed(member.id))
        for index in waiting.indices where waiting[index].member == member.id { waiting[index].due = now }
        switch message.subject {
        case .answer, .crowded: break
        case .question: send(.answer, to: member.id, at: now)
        case .readers(let counts):
            changeReaders(of: member.id, at: now) { line in
                line.sent.take(counts)
                return nil
            }
        case .readersWanted(let areFailing):
            readersMissedAt = now
            members[member.id]?.received.failingAt = areFailing ? now : nil
            reportReaders(to: member.id, at: now)
        case .sampleWanted:
            // Receiving can cost allowance too, so this node's own share limits what a member can ask for.
            guard let rate = Self.sampleRate(share: share, among: 2),
                members[member.id]?.wantedSamples.spend(rate, at: now) == true
            else { break }
            enqueueSample(of: member.id, share: member.sampledShare, isOnlyIfUnknown: false, at: now)
        case .sampled(let sample):
            let before = gauge.found
            let wasWanted = wanted.map { $0.member == member.id && now - $0.at < .seconds(60) } ?? false
            gauge.take(sample, wasWanted: wasWanted, at: now)
            if SamplePause.differ(before, gauge.found) { wantedPause = SamplePause() }
            send(.answer, to: member.id, at: now)
        }
        return true
    }

    mutating func noteOutage(of member: NodeID, at now: Instant) { members[member]?.noteOutage(at: now) }

    mutating func forget(_ member: NodeID) {
        members[member] = nil
        waiting.removeAll { $0.member == member }
    }

    /// Messages about lines may take an eighth of the allowance for messages between nodes. Beyond that, they are dropped.
    mutating func send(_ subject: LineMessage.Subject, to member: NodeID, at now: Instant) {
        guard messages.spend(messageRate, at: now) else { return }
        actions.append(.send(LineMessage(subject, report: gauge.report(at: now)), to: member))
    }

    func areMessagesLow(at now: Instant) -> Bool { messages.isLow(messageRate, at: now) }

    private var messageRate: TokenRate {
        TokenRate(
            monthly: min(AllowanceLimits(share: share).guaranteed(.overlay).bytes / 8 / Self.messageBytes, 1 << 30))
    }

    mutating func admit(_ member: NodeID) -> Bool {
        if members.index(forKey: member) != nil { return true }
        guard members.count < Self.memberLimit else { return false }
        members[member] = MemberLine()
        return true
    }

    // MARK: Samples of this node's line

    /// The members that could take a sample, if one is needed now.
    /// - Parameter isPassedOver: whether readers were sent elsewhere. Nothing else would show a line that has become faster.
    func samplers(isPassedOver: Bool, at now: Instant) -> [NodeID] {
        let mayBeFaster = isPassedOver && gauge.found.isMeasured && gauge.report.load == .idle
        guard gauge.isInDoubt || mayBeFaster, wanted.map({ now - $0.at >= wantedPause.length }) ?? true,
            let rate = Self.sampleRate(share: share, among: 1),
            wantedSamples.left(of: rate, at: now) > (gauge.isInDoubt ? 0 : rate.burst / 4)
        else { return [] }
        return members.filter { $0.value.report != nil && $0.value.file != nil }.keys.sorted()
    }

    /// - Parameter nearest: the nearest of `samplers`, since a short round trip lets a short sample fill the line.
    mutating func askForSample(among nearest: [NodeID], at now: Instant) {
        guard let member = nearest.first(where: { $0 != wanted?.member }) ?? nearest.first,
            let rate = Self.sampleRate(share: share, among: 1), wantedSamples.spend(rate, at: now)
        else { return }
        if wanted != nil { wantedPause.lengthen() }
        wanted = (member, now)
        send(.sampleWanted, to: member, at: now)
    }

    // MARK: Samples of members' lines

    /// Begins the next sample, if one is due.
    mutating func continueSampling(at now: Instant) {
        while let due = nextSample, due <= now {
            let next = waiting.removeFirst()
            guard let line = members[next.member], let file = line.file, !next.isOnlyIfUnknown || !line.isKnown else {
                continue
            }
            let request = SampleRequest(
                holder: next.member, file: file.id, length: file.length, size: min(next.size, file.length))
            sampling = (request, line.rivals(at: now))
            actions.append(.sample(request))
        }
    }

    /// The member whose line is being sampled.
    var sampledMember: NodeID? { sampling?.request.holder }

    mutating func endSample(_ timing: SampleTiming, roundTrip: Duration?, at now: Instant) {
        guard let (request, rivals) = sampling.take(), let line = members[request.holder] else { return }
        let reported = line.report?.speed.rate ?? .zero
        let speed = timing.outcome == .broken ? nil : timing.speed(roundTrip: roundTrip, reported: reported)
        members[request.holder]?.noteSample(speed, beside: max(rivals, line.rivals(at: now)), at: now)
        // The member may no longer have the file.
        if speed == nil, timing.outcome != .broken { members[request.holder]?.file = nil }
        if speed != nil { members[request.holder]?.path = timing.slowPath(roundTrip: roundTrip, reported: reported) }
        changeReaders(of: request.holder, at: now) { $0.sent.take(timing.outcome, at: now) }
        actions.append(.changed(request.holder))
        guard let speed else { return }
        // A line receives at least as fast as it sends.
        let couldTakeMore = max(received, gauge.found.rate) > speed.rate * 1.3
        received = max(received, speed.rate)
        let limit: LineSample.Limit = !speed.isMeasured ? .length : couldTakeMore ? .sendersLine : .eitherLine
        send(.sampled(LineSample(rate: speed.rate, limit: limit)), to: request.holder, at: now)
    }

    func isQueued(_ member: NodeID) -> Bool {
        sampledMember == member || waiting.contains { $0.member == member }
    }

    mutating func enqueueSample(of member: NodeID, share: ByteCount, isOnlyIfUnknown: Bool, at now: Instant) {
        guard waiting.count < Self.waitingLimit, !isQueued(member), members[member]?.file != nil,
            let size = SampleRequest.size(forShare: share)
        else { return }
        members[member]?.share = share
        ask(member, age: Self.chosenAge, at: now)
        let isFresh = members[member]?.reportedAt.map { now - $0 < Self.chosenAge } ?? false
        waiting.append((member, size, isOnlyIfUnknown, isFresh ? now : now + Self.answerWait))
        actions.append(.changed(member))
    }

    /// How often each of `count` nodes may have a line sampled, so that all together take 0.3 % of this share. Nil if
    /// that is less than once a month.
    static func sampleRate(share: ByteCount, among count: Int) -> TokenRate? {
        guard let size = SampleRequest.size(forShare: share) else { return nil }
        let monthly = Int(min(share.bytes / 333 / size.bytes, 1 << 20)) / max(1, count)
        return monthly > 0 ? TokenRate(burst: min(8, (monthly + 1) / 2), every: .month / monthly) : nil
    }
}
