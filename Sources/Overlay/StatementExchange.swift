import Membership
import Primitives

/// Decides when this node compares its statements about the network with another member's, and chooses the member.
struct StatementExchange: Sendable {
    /// The usual time between two comparisons. Each is shortened or lengthened at random by up to a half.
    static let interval = Duration.seconds(3_600)
    /// The pause before the first comparison, and after one that failed or found a difference. It doubles each time,
    /// until a comparison finds no difference.
    static let firstPause = Duration.seconds(5)
    /// The least time from one comparison to an early one that a refusal causes. If a member refuses a request with
    /// 403, this node may be banned without knowing it. So the next comparison then comes after `firstPause`.
    static let refusalPause = Duration.seconds(600)
    /// After a start, the pause grows to `interval` only after this many comparisons found no difference. One is not
    /// enough: the other member might have just started too, and know as little as this node.
    static let firstAgreements = 3
    /// A node whose monthly share is smaller than this starts proportionally fewer comparisons. Other nodes also choose
    /// it less often, because hourly requests would use up its allowance for answers.
    static let fullShare = ByteCount.gigabytes(2)
    /// The longest usual time between two comparisons.
    static let longestInterval = interval * 8
    /// The number of random members from which the partner of a comparison is chosen. Once a node has found some
    /// partners and all is well, it looks further for one of these, since a new one costs as much as half an hour of pulses.
    static let sampleSizes = (searching: 16, settled: 256)

    /// The origin of the statements in the event being handled.
    enum Origin: Equatable, Sendable {
        /// The operator of this node.
        case here
        /// A member that had just learnt the statements, and passed them on.
        case neighbour(NodeID)
        /// A comparison. The other members probably have these statements already.
        case comparison
    }

    private(set) var due: Instant?
    var origin = Origin.here
    private(set) var attemptedAt: Instant?
    /// The number of comparisons since the last one that found no difference.
    private var attempts = 0
    /// How many comparisons since the start have found no difference, up to `firstAgreements`.
    private var agreements = 0
    private var lastNumber: UInt64 = 0
    /// The member to which each pending call goes.
    private var calls: [CallID: NodeID] = [:]
    private var generator: SeededGenerator

    init(generator: SeededGenerator) { self.generator = generator }

    // MARK: When

    /// Called when this node has started, or has joined a network.
    mutating func begin(at now: Instant) {
        (attempts, agreements) = (0, 0)
        due = now + Self.firstPause
    }

    /// Called when a member has refused a request of this node.
    mutating func noteRefusal(at now: Instant) {
        guard let due, attemptedAt.map({ now - $0 >= Self.refusalPause }) ?? true else { return }
        self.due = min(due, now + Self.firstPause)
    }

    /// Called when a comparison begins.
    mutating func noteAttempt(at now: Instant) {
        attemptedAt = now
        due = now + min(Self.firstPause * (1 << min(attempts, 10)), Self.interval)
        attempts += 1
    }

    /// Called when a member has the same statements.
    /// - Parameter share: this node's monthly share.
    mutating func noteAgreement(share: ByteCount, at now: Instant) {
        attempts = 0
        agreements = min(agreements + 1, Self.firstAgreements)
        guard agreements == Self.firstAgreements else {
            due = now + Self.firstPause
            return
        }
        let factor = Self.fullShare.bytes / max(1, share.bytes)
        let half = min(Self.interval * max(1, Int(factor)), Self.longestInterval).wholeNanoseconds / 2
        due = now + .nanoseconds(Int64.random(in: half...3 * half, using: &generator))
    }

    // MARK: With which member

    /// A random member that is running. Members with a proven URL are preferred, because proving a URL
    /// costs more than the comparison itself.
    mutating func choose(from members: some RandomAccessCollection<Member>, isProven: (NodeID) -> Bool) -> NodeID? {
        var (other, small): (NodeID?, NodeID?)
        let isSettled = agreements == Self.firstAgreements && attempts <= 1
        for _ in 0..<(isSettled ? Self.sampleSizes.settled : Self.sampleSizes.searching) {
            guard let member = members.randomElement(using: &generator) else { return nil }
            guard member.isRunning else { continue }
            guard Int64.random(in: 0..<Self.fullShare.bytes, using: &generator) < member.card.value.monthlyShare.bytes
            else {
                small = small ?? member.id
                continue
            }
            if isProven(member.id) { return member.id }
            other = other ?? member.id
        }
        return other ?? small
    }

    // MARK: Calls

    mutating func call(_ member: NodeID) -> CallID {
        lastNumber += 1
        let call = CallID.exchange(lastNumber)
        calls[call] = member
        return call
    }

    /// Returns the member to which the call went.
    mutating func end(_ call: CallID) -> NodeID? { calls.removeValue(forKey: call) }
}

extension Member {
    var isRunning: Bool { condition == .alive && !hasStopped }
}

extension CallID {
    /// Distinguishes audits and exchanges of statements from the catalogue's calls.
    private static let exchangeMark: UInt64 = 1 << 62

    static func exchange(_ number: UInt64) -> CallID { CallID(exchangeMark | number) }

    var isExchange: Bool { !isIntroduction && number & Self.exchangeMark != 0 }
}
