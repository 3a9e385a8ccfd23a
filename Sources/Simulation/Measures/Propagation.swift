internal import Primitives

/// A piece of news about one member, on its way to all others.
struct TrackedNews: Sendable {
    enum Kind: Sendable {
        /// Any status that is neither `exhausted` nor `refilled`. It contains the remaining allowance, the load and the
        /// network coordinate.
        case level
        /// A status that says that no allowance remains (`exhausted`), or that some remains again (`refilled`).
        case exhausted
        case refilled
        /// The death of a member. The measurement begins with the failure vote that completes the quorum, because from
        /// then on the member counts as dead.
        case death
    }

    let kind: Kind
    /// The version of the status.
    let version: UInt64
    let since: Instant
    /// How many nodes have been up since the news was signed, and how many of these nodes have the news. The member
    /// that the news is about is not counted.
    fileprivate(set) var audience: Int
    fileprivate(set) var informed = 0
    fileprivate(set) var ages = Distribution()
    private var marks: BitSet

    init(_ kind: Kind, version: UInt64, at now: Instant, audience: Int, nodes: Int) {
        self.kind = kind
        self.version = version
        self.since = now
        self.audience = audience
        marks = BitSet(count: nodes)
    }

    /// Records that a node has the news. Returns true if 99 % of the nodes have it now, and fewer had it before.
    fileprivate mutating func informed(_ node: Int, at now: Instant) -> Bool {
        guard marks.insert(node) else { return false }
        let before = isKnown
        informed += 1
        ages.add((now - since).wholeNanoseconds)
        return !before && isKnown
    }

    /// Removes a node that has stopped from `audience`. Returns true if 99 % of the remaining nodes have the news now,
    /// and fewer had it before.
    fileprivate mutating func lost(_ node: Int) -> Bool {
        let before = isKnown
        audience -= 1
        if marks.contains(node) { informed -= 1 }
        return !before && isKnown && audience > 0
    }

    private var isKnown: Bool { informed * 100 >= audience * 99 }
}

/// Measures how fast statuses and deaths reach the member tables of the other nodes. Urgent news is measured for all
/// members: deaths, and statuses that say that an allowance has run out or been renewed. Other statuses are measured
/// only for some members.
struct Propagation: Sendable {
    /// The most pieces of news that are measured at a time. Further news is only counted.
    static let openLimit = 512

    /// How old statuses were when nodes received them. There is one value for each status and receiving node.
    private(set) var ages = Distribution()
    /// How often a node had not received a status when the measurement of that status ended.
    private(set) var missing = 0
    private(set) var statuses = 0
    /// For each kind of urgent news, the time until 99 % of the nodes know it. For a status, the time counts from its
    /// signing. For a death, it counts from the failure vote that completes the quorum.
    private(set) var exhausted = Distribution()
    private(set) var refilled = Distribution()
    private(set) var deaths = Distribution()
    /// How many pieces of urgent news did not reach 99 % of the nodes within `patience`.
    private(set) var unspread = 0
    /// How many pieces of news were not measured because `openLimit` was reached.
    private(set) var unfollowed = 0

    /// The news that is being measured, indexed by the member that it is about. Most of these lists are empty, so
    /// searches are short.
    private var open: [[TrackedNews]] = []
    private var openCount = 0
    /// Since when each node has been up.
    private var upSince: [Instant?] = []
    /// Members whose deaths have just become known to 99 % of the nodes.
    private var knownDeaths: [Int] = []
    let patience: Duration

    /// - Parameter patience: for how long each piece of news is measured. If a node still lacks the news after this
    ///   time, `patience` is recorded as the age of the news for that node.
    init(patience: Duration) { self.patience = patience }

    // MARK: Recording

    mutating func began(_ node: Int, at now: Instant) {
        while upSince.count <= node {
            upSince.append(nil)
            open.append([])
        }
        upSince[node] = now
    }

    mutating func ended(_ node: Int, at now: Instant) {
        guard let since = upSince[node] else { return }
        upSince[node] = nil
        for subject in open.indices where subject != node {
            for index in open[subject].indices where since <= open[subject][index].since {
                if open[subject][index].lost(node) { noteKnown(open[subject][index], of: subject, at: now) }
            }
        }
    }

    mutating func said(_ kind: TrackedNews.Kind, of subject: Int, version: UInt64, at now: Instant) {
        guard openCount < Self.openLimit else {
            unfollowed += 1
            return
        }
        let audience = upSince.indices.count { $0 != subject && upSince[$0] != nil }
        guard audience > 0 else { return }
        open[subject].append(
            TrackedNews(kind, version: version, at: now, audience: audience, nodes: upSince.count))
        openCount += 1
    }

    /// A node's table now has this status of a member, or a later one.
    mutating func learnt(_ node: Int, of subject: Int, version: UInt64, at now: Instant) {
        for index in open[subject].indices {
            let spread = open[subject][index]
            if spread.kind != .death, spread.version <= version { note(subject, index, node, at: now) }
        }
    }

    /// A node now sees the member as dead.
    mutating func noteKnownDeath(_ node: Int, subject: Int, at now: Instant) {
        for index in open[subject].indices where open[subject][index].kind == .death {
            note(subject, index, node, at: now)
        }
    }

    private mutating func note(_ subject: Int, _ index: Int, _ node: Int, at now: Instant) {
        guard node != subject, let since = upSince[node], since <= open[subject][index].since else { return }
        if open[subject][index].informed(node, at: now) { noteKnown(open[subject][index], of: subject, at: now) }
    }

    private mutating func noteKnown(_ spread: TrackedNews, of subject: Int, at now: Instant) {
        let age = (now - spread.since).wholeNanoseconds
        switch spread.kind {
        case .level: break
        case .exhausted: exhausted.add(age)
        case .refilled: refilled.add(age)
        case .death:
            deaths.add(age)
            knownDeaths.append(subject)
        }
    }

    /// Returns the members whose deaths have become known to 99 % of the nodes since the last call.
    mutating func takeKnownDeaths() -> [Int] {
        guard !knownDeaths.isEmpty else { return [] }
        defer { knownDeaths = [] }
        return knownDeaths
    }

    // MARK: Closing

    /// Ends the measurement of news that has reached the age `patience`, and adds it to the results. Younger news at
    /// the end of a run does not count, because it is unknown whether the remaining nodes would still have received it.
    mutating func close(at now: Instant) {
        for subject in open.indices where !open[subject].isEmpty {
            for spread in open[subject] where now - spread.since >= patience { count(spread) }
            openCount -= open[subject].count
            open[subject].removeAll { now - $0.since >= patience }
            openCount += open[subject].count
        }
    }

    private mutating func count(_ spread: TrackedNews) {
        let late = max(0, spread.audience - spread.informed)
        if spread.kind != .death {
            statuses += 1
            ages.add(spread.ages)
            if late > 0 { ages.add(patience.wholeNanoseconds, times: late) }
            missing += late
        }
        if spread.kind != .level, spread.informed * 100 < spread.audience * 99 { unspread += 1 }
    }
}

/// One bit for each node.
struct BitSet: Equatable, Sendable {
    private var words: [UInt64]

    init(count: Int) { words = Array(repeating: 0, count: (count + 63) / 64) }

    func contains(_ index: Int) -> Bool {
        let word = index >> 6
        return word < words.count && words[word] >> UInt64(index & 63) & 1 == 1
    }

    /// Returns false if the bit was already set.
    mutating func insert(_ index: Int) -> Bool {
        while index >> 6 >= words.count { words.append(0) }
        let bit = 1 << UInt64(index & 63) as UInt64
        guard words[index >> 6] & bit == 0 else { return false }
        words[index >> 6] |= bit
        return true
    }

    /// Returns false if the bit was not set.
    mutating func remove(_ index: Int) -> Bool {
        guard contains(index) else { return false }
        words[index >> 6] &= ~(1 << UInt64(index & 63) as UInt64)
        return true
    }
}
