import Glibc
import Membership
import NodeSettings
import Operations
import Overlay
import Primitives
import ServiceLifecycle
import Transport
import Workers

/// Detects another process that runs with this node's identity (a twin). While both run, neither serves files to
/// clients, since they would spend one allowance twice.
///
/// Each process signs a contact card with its own addresses. Members send datagrams to the addresses on the newer card,
/// so the process with the older card no longer gets datagrams. That process then asks members over HTTP whether they
/// hold a newer card of this identity. If they do, the process signs an even newer card, which cuts off the other
/// process in turn. So as long as both run, each process hears of the other again and again. Once one process has
/// stopped, the other no longer hears of a twin.
struct DuplicateIdentityDetector: Service {
    let inbox: Inbox
    let client: PeerClient
    let statementVerifier: StatementVerifier
    let cardUpdater: ContactCardUpdater
    let node: NodeID
    let allowance: LockedAllowance
    let alerts: ActiveAlerts
    let clock: SystemClock
    let pulse: Duration

    /// The assumed interval between pulses (gossip exchanges with neighbours) if the settings do not fix it. In a small
    /// network, the membership protocol chooses an interval close to this one.
    static let usualPulse = Duration.seconds(60)

    /// The longest time between two polls of the overlay's state. Polling is very cheap, so it can be frequent.
    static let longestTick = Duration.seconds(5)
    /// The time limit for contacting the twin, and also for contacting members if the twin does not answer.
    static let contactLimit = Duration.seconds(3)

    func run() async throws {
        await cancelWhenGracefulShutdown {
            var evidence = DuplicateIdentityEvidence(pulse: pulse)
            let limit = evidence.interval
            let look: () async -> Bool? = {
                guard let (isCutOff, twin) = await inbox.ask({ ($0.membership.isCutOff, $0.membership.twin) }) else {
                    return nil
                }
                let asks = evidence.look(isCutOff: isCutOff, twin, at: clock.now)
                tell(evidence)
                if let url = evidence.twin?.url, let answers = await contact(at: url) {
                    evidence.contacted(answers: answers, at: clock.now)
                }
                return asks
            }
            await PeerQueries.asked(after: look, every: min(pulse, Self.longestTick)) { await ask(within: limit) }
        }
    }

    private func tell(_ evidence: DuplicateIdentityEvidence) {
        allowance.suspend(evidence.twin != nil)
        guard let twin = evidence.twin else { return alerts.clear(.twin) }
        let outlook =
            evidence.remaining(at: clock.now).map {
                " When the other has stopped, this one serves files again in \($0.inWords), or at once if restarted."
            } ?? " When the other has stopped, this one serves files again within a minute."
        alerts.raise(.twin, Self.sentence(about: twin, outlook: outlook))
    }

    static func sentence(about twin: DuplicateIdentity, outlook: String = "") -> String {
        let place = twin.url.map { " at \($0)" } ?? ""
        return "Another process runs with this node's identity\(place), so neither serves files; stop one of them "
            + "(this one is process \(getpid())). A second node needs a new data directory, not a copy. If the other "
            + "process is not yours, the key was stolen: `\(program) renew-identity` excludes it.\(outlook)"
    }

    /// Contacts the twin at its own URL.
    /// - Returns: true if the twin answers, false if nothing listens at its URL, and nil if neither is certain.
    private func contact(at url: String) async -> Bool? {
        guard var other = statementVerifier.card(of: node), url != other.url else { return nil }
        let own = other
        other.url = url
        let nonce = Bytes32.random()
        let answers = await PeerQueries.first(of: [other], within: Self.contactLimit) { other -> Bool? in
            switch await client.call(.prove(nonce: nonce, by: own), to: other) {
            case .success(let answer):
                guard case .proof(let proof) = answer.value else { return nil }
                return proof.node == own.nodeID && proof.nonce == nonce ? true : nil
            // A proxy answers with status 502 or 504 if no node runs behind it.
            case .failure(.unreachable), .failure(.refused(status: 502)), .failure(.refused(status: 504)): return false
            case .failure: return nil
            }
        }
        guard answers == false else { return answers }
        return await reachesMembers(by: own) ? false : nil
    }

    /// Whether any member answers. If none does, this node is cut off, and a twin that does not answer may still be
    /// running.
    private func reachesMembers(by own: ContactCard) async -> Bool {
        let members = await inbox.membersToAsk()
        return await PeerQueries.first(of: members, within: Self.contactLimit) { member -> Bool? in
            if case .success = await client.call(.prove(nonce: Bytes32(1, 2, 3, 4), by: own), to: member) {
                true
            } else {
                nil
            }
        } ?? false
    }

    /// Asks members whether they hold a newer card of this node. If a member does, this node signs a still newer card
    /// and sends it to that member.
    private func ask(within limit: Duration) async {
        guard let own = statementVerifier.card(of: node) else { return }
        let members = await inbox.membersToAsk()
        let newer = await PeerQueries.first(of: members, within: limit) { member in
            await newerCard(than: own, at: member).map { (member: member, card: $0) }
        }
        guard let newer else { return }
        inbox.post(.told(newer.card))
        guard let renewed = await cardUpdater.renew(above: newer.card.value.version) else { return }
        _ = await newerCard(than: renewed, at: newer.member)
    }

    /// Sends this node's card to a member. If the member holds a newer card of this node, returns that card. Returns
    /// nil if the member holds none or does not answer.
    private func newerCard(than own: ContactCard, at member: ContactCard) async -> Verified<ContactCard>? {
        guard case .success(let answer) = await client.call(.callBack(own), to: member),
            case .dialBack(let dialBack) = answer.value, let newer = dialBack.newer, newer.nodeID == own.nodeID,
            newer.version > own.version
        else { return nil }
        return answer.part { _ in newer }
    }
}

/// Decides when members are asked about a twin, and how long a twin counts as running.
struct DuplicateIdentityEvidence {
    /// A twin counts as gone if this node has not heard of it for this many pulse intervals. As long as both processes
    /// run, each hears of the other more often than that.
    static let quietPulses = 10
    /// A twin counts as running for at least this long after it was last heard from, however short the interval between
    /// pulses is.
    static let leastQuiet = TestTimeout.duplicateIdentity.value ?? .seconds(30)
    /// The timeout that replaces `quiet` if the twin was probably stopped. That is assumed if the twin answered at its
    /// URL before, but nothing listens there any more. If the twin is in fact still running, it notices that it is cut
    /// off, and this node detects it again.
    static let shortQuiet = leastQuiet
    /// How many times members are asked within the timeout (`quiet`). If two attempts in a row fail, the next one still
    /// notices the twin before it counts as gone.
    static let questions = 4

    /// The twin; nil once it no longer counts as running.
    private(set) var twin: DuplicateIdentity?
    /// A twin counts as gone after a silence of this length.
    let quiet: Duration
    /// The pause before members are asked again. It grows while no neighbour answers and there is no twin.
    private var backoff: Backoff
    private var asked: Instant?
    /// When the twin was last heard from.
    private var heardAt: Instant?
    /// The twin's URL.
    private var address: String?
    private var contact = Contact.none
    /// Whether to ask members at once, not at the next regular time. This is set when a twin has gone, since members
    /// may still hold the twin's last card and send datagrams to the twin's addresses.
    private var isAskingDue = false

    /// The result of the attempts to contact the twin at its URL.
    private enum Contact: Equatable {
        case none
        case answered
        /// The twin used to answer, but nothing has listened at its URL since the given time.
        case gone(since: Instant)
    }

    init(pulse: Duration) {
        quiet = max(pulse * Self.quietPulses, Self.leastQuiet)
        backoff = Backoff(from: quiet / Self.questions * 2)
    }

    /// The shortest pause before members are asked about a twin again.
    var interval: Duration { quiet / Self.questions }

    /// Whether to ask members now.
    /// - Parameters:
    ///   - isCutOff: whether no neighbour answers.
    ///   - heard: the twin that was heard from last, if there ever was one.
    mutating func look(isCutOff: Bool, _ heard: DuplicateIdentity?, at now: Instant) -> Bool {
        let wasThere = twin != nil
        if !wasThere, heard?.heardAt != heardAt { contact = .none }
        if heard?.url != nil, heard?.url != address { contact = .none }
        (heardAt, address) = (heard?.heardAt, heard?.url)
        twin = heard.flatMap { now < end(heardAt: $0.heardAt) ? $0 : nil }
        guard twin != nil || isCutOff else {
            asked = nil
            backoff.reset()
            return false
        }
        if twin != nil { backoff.reset() }
        let isAskingDue = isAskingDue
        self.isAskingDue = false
        if let asked, !isAskingDue, twin != nil && wasThere || twin == nil, now - asked < max(interval, backoff.pause) {
            return false
        }
        if asked != nil, twin == nil { backoff.next(upTo: quiet) }
        asked = now
        return true
    }

    /// Records an attempt to contact the twin at its URL.
    /// - Parameter answers: whether the twin answered. If not, nothing listens at its URL.
    mutating func contacted(answers: Bool, at now: Instant) {
        switch contact {
        case .none: contact = answers ? .answered : .none
        case .answered where !answers:
            contact = .gone(since: now)
            isAskingDue = true
        case .gone where answers: contact = .answered
        case .answered, .gone: break
        }
    }

    /// How long until the twin counts as gone, if it is not heard from again; nil while it answers at its URL.
    func remaining(at now: Instant) -> Duration? {
        guard let heardAt, contact != .answered else { return nil }
        return end(heardAt: heardAt) - now
    }

    private func end(heardAt: Instant) -> Instant {
        guard case .gone(let since) = contact else { return heardAt + quiet }
        return min(heardAt + quiet, max(heardAt, since) + Self.shortQuiet)
    }
}
