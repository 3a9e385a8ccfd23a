internal import Primitives

/// Compares what the nodes believe about each other's failures with the truth.
struct FailureDetection: Sendable {
    /// How often a running member got enough failure votes to count as dead.
    private(set) var falseDeaths = 0
    /// How often a node began to suspect a running member that it can reach.
    private(set) var wrongSuspicions = 0
    /// How long each wrong suspicion lasted.
    private(set) var wrongSpells = Distribution()
    /// Three times that are measured from a member's stop: until the first failure vote, until there were enough votes
    /// (the quorum), and until 99 % of the nodes saw the member as dead.
    private(set) var firstVoteTimes = Distribution()
    private(set) var quorumTimes = Distribution()
    private(set) var knownDeathTimes = Distribution()
    private(set) var stopped = 0
    /// The time from a holder's stop until a node skipped the holder. A node watches the holders to which it redirects
    /// many clients, and skips those that do not answer. If the watch began after the stop, the time counts from the
    /// start of the watch.
    private(set) var passedOver = Distribution()
    /// How often a node skipped a running holder.
    private(set) var wrongPasses = 0
    /// How long each running holder was skipped.
    private(set) var wrongPassSpells = Distribution()
    /// For how many seconds nodes watched holders to which they redirected many clients, summed over all pairs of a
    /// node and a holder.
    private(set) var busySeconds = 0

    /// The failure votes about one member.
    private struct Case: Sendable {
        var stoppedAt: Instant?
        var issuers: [Int] = []
        var isConvicted = false
    }

    private var cases: [Case] = []
    /// For each pair of a node and a holder: when the node first and last reported that it redirects many clients to
    /// the holder.
    private var watches: [Pair: (since: Instant, last: Instant)] = [:]
    /// Every second, nodes report the holders to which they redirect many clients. A watch counts as uninterrupted if
    /// two reports are at most this far apart.
    private static let watchPause = Duration.seconds(2)
    /// For each pair in which a node wrongly skips a running holder: the time when this began.
    private var wrongPassStarts: [Pair: Instant] = [:]
    /// All pairs in which a node skips a holder.
    private var passedPairs: Set<Pair> = []
    /// For each pair in which a node wrongly suspects a running member: the time when this began.
    private var suspicionStarts: [Pair: Instant] = [:]
    /// Limits the size of `suspicionStarts` and of `passedPairs`. If `suspicionStarts` is full, a new wrong suspicion
    /// is counted but not timed. If `passedPairs` is full, a newly skipped holder is ignored.
    private static let spellLimit = 100_000

    struct Pair: Hashable, Sendable {
        let observer: Int
        let member: Int
    }

    mutating func began(_ node: Int) {
        while cases.count <= node { cases.append(Case()) }
        cases[node] = Case()
    }

    mutating func ended(_ node: Int, at now: Instant, byFarewell: Bool) {
        cases[node] = Case(stoppedAt: byFarewell ? nil : now)
        if !byFarewell { stopped += 1 }
    }

    /// Returns true if this vote completes the quorum.
    /// - Parameter quorum: the number of votes that is needed: three, or the number of other members if there are
    ///   fewer.
    mutating func noteFailureVote(_ member: Int, by issuer: Int, isLive: Bool, quorum: Int, at now: Instant) -> Bool {
        guard !cases[member].issuers.contains(issuer), !cases[member].isConvicted else { return false }
        if cases[member].issuers.isEmpty {
            if let stopped = cases[member].stoppedAt { firstVoteTimes.add((now - stopped).wholeNanoseconds) }
        }
        cases[member].issuers.append(issuer)
        guard cases[member].issuers.count >= quorum else { return false }
        cases[member].isConvicted = true
        if let stopped = cases[member].stoppedAt { quorumTimes.add((now - stopped).wholeNanoseconds) }
        if isLive { falseDeaths += 1 }
        return true
    }

    /// A new status from a member cancels the failure votes about that member.
    mutating func cancelVotes(_ member: Int) {
        guard cases[member].stoppedAt == nil else { return }
        cases[member].issuers = []
        cases[member].isConvicted = false
    }

    /// Records that 99 % of the nodes now see the member as dead.
    mutating func noteKnownDeath(_ member: Int, at now: Instant) {
        if let stopped = cases[member].stoppedAt { knownDeathTimes.add((now - stopped).wholeNanoseconds) }
    }

    /// Records the holders to which a node redirects many clients. Each node reports them once a second.
    mutating func watches(_ observer: Int, _ holders: [Int], at now: Instant) {
        busySeconds += holders.count
        if watches.count >= Self.spellLimit { watches = watches.filter { now - $0.value.last <= Self.watchPause } }
        for holder in holders {
            let pair = Pair(observer: observer, member: holder)
            let earlier = watches[pair].flatMap { now - $0.last <= Self.watchPause ? $0.since : nil }
            watches[pair] = (earlier ?? now, now)
        }
    }

    /// Records that a node stops redirecting clients to a member, or starts again.
    /// - Parameter isWrong: whether the member runs, and the two nodes could reach each other.
    mutating func passes(_ observer: Int, _ member: Int, _ isPassing: Bool, isWrong: Bool, at now: Instant) {
        let pair = Pair(observer: observer, member: member)
        guard isPassing else {
            guard !passedPairs.isEmpty, passedPairs.remove(pair) != nil else { return }
            if let since = wrongPassStarts.removeValue(forKey: pair) {
                wrongPassSpells.add((now - since).wholeNanoseconds)
            }
            return
        }
        guard passedPairs.count < Self.spellLimit, passedPairs.insert(pair).inserted else { return }
        if isWrong {
            wrongPasses += 1
            wrongPassStarts[pair] = now
        } else if let stopped = cases[member].stoppedAt, let watch = watches[pair] {
            passedOver.add((now - max(stopped, watch.since)).wholeNanoseconds)
        }
    }

    /// Records that a node suspects a member, or sees the member as alive again.
    mutating func regards(_ observer: Int, _ member: Int, isAlive: Bool, isWrong: Bool, at now: Instant) {
        guard !isAlive else {
            if !suspicionStarts.isEmpty,
                let since = suspicionStarts.removeValue(forKey: Pair(observer: observer, member: member))
            {
                wrongSpells.add((now - since).wholeNanoseconds)
            }
            return
        }
        guard isWrong, suspicionStarts[Pair(observer: observer, member: member)] == nil else { return }
        wrongSuspicions += 1
        if suspicionStarts.count < Self.spellLimit { suspicionStarts[Pair(observer: observer, member: member)] = now }
    }
}
