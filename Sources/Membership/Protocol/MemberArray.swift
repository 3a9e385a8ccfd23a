internal import Primitives

/// The other members in order of ID. Rows are small, because in a simulation of ten thousand nodes, each node has a row
/// for every other node: a hundred million rows in all. Each row takes about thirty bytes. The signed cards and
/// statuses take more, but all simulated nodes in a process share them.
struct MemberArray: Equatable, Sendable {
    /// The data that this node has about only a few of the members.
    private struct RareFacts: Equatable, Sendable {
        var heard: Instant?
        var roundTrip: Duration?
        var departure: Verified<Departure>?
        var votes: [Verified<FailureVote>] = []
        /// Nil if it is the same as `since`.
        var conditionSince: Instant?
        var silentSince: Instant?

        static let none = RareFacts()
    }

    private(set) var ids: [ShortID] = []
    private(set) var liveness: [Liveness] = []
    private var cards: [Verified<MemberNews>] = []
    private var statuses: [Verified<MemberNews>?] = []
    private var since: [Instant] = []
    private var rareFacts: [ShortID: RareFacts] = [:]
    /// The number of present members, as in `Member.isPresent`.
    private(set) var presentCount = 0
    /// The short IDs of all banned nodes, whether they are in this array or not.
    private(set) var banned: Set<ShortID> = []

    func index(of id: ShortID) -> Int? {
        let index = ids.insertionIndex(of: id.word, by: \.word)
        return index < ids.count && ids[index] == id ? index : nil
    }

    func index(of id: NodeID) -> Int? {
        guard let index = index(of: id.short), cards[index].value.cardholder == id else { return nil }
        return index
    }

    func isPresent(_ index: Int) -> Bool { liveness[index].isPresent && !isBanned(index) }

    func isBanned(_ index: Int) -> Bool { !banned.isEmpty && banned.contains(ids[index]) }

    func condition(_ index: Int) -> Condition { isBanned(index) ? .banned : Condition(liveness[index]) }

    /// Whether the member belongs to the network, present or not: it has not left, and is not banned.
    func belongs(_ index: Int) -> Bool { liveness[index] != .left && !isBanned(index) }

    /// The number of members that are neither present nor banned.
    var absentCount: Int { count - presentCount - banned.count { index(of: $0) != nil } }

    /// Replaces the set of banned nodes.
    mutating func ban(_ nodes: Set<ShortID>) {
        banned = nodes
        presentCount = ids.indices.count { isPresent($0) }
    }

    func id(_ index: Int) -> NodeID {
        guard let id = cards[index].value.cardholder else { preconditionFailure("the array contains only cards") }
        return id
    }

    private func theCard(_ index: Int) -> ContactCard {
        guard let card = cards[index].value.card else { preconditionFailure("the array contains only cards") }
        return card
    }

    /// Reserves capacity for the expected members. An array that grows by itself can take twice the memory that its
    /// elements need.
    mutating func reserve(_ count: Int) {
        ids.reserveCapacity(count)
        liveness.reserveCapacity(count)
        cards.reserveCapacity(count)
        statuses.reserveCapacity(count)
        since.reserveCapacity(count)
    }

    /// Inserts a member and returns its index; nil if another member has the same short ID.
    mutating func insert(_ card: Verified<MemberNews>, since now: Instant) -> Int? {
        let id = card.value.subject
        let index = ids.insertionIndex(of: id.word, by: \.word)
        guard index == ids.count || ids[index] != id else { return nil }
        ids.insert(id, at: index)
        liveness.insert(.alive, at: index)
        cards.insert(card, at: index)
        statuses.insert(nil, at: index)
        since.insert(now, at: index)
        if isPresent(index) { presentCount += 1 }
        return index
    }

    mutating func remove(at index: Int) {
        if isPresent(index) { presentCount -= 1 }
        rareFacts[ids[index]] = nil
        ids.remove(at: index)
        liveness.remove(at: index)
        cards.remove(at: index)
        statuses.remove(at: index)
        since.remove(at: index)
    }

    // MARK: Statements

    /// Replaces a member's card or status by a newer one.
    mutating func replace(_ index: Int, with news: Verified<MemberNews>) {
        switch news.value {
        case .card: cards[index] = news
        case .status: statuses[index] = news
        case .vote, .departure: preconditionFailure("only cards and statuses are replaced")
        }
    }

    /// All news about a member, the card first.
    func news(_ index: Int) -> [Verified<MemberNews>] {
        var news = [cards[index]]
        if let status = statuses[index] { news.append(status) }
        guard let facts = rareFacts[ids[index]] else { return news }
        if let departure = facts.departure { news.append(departure.part(MemberNews.departure)) }
        return news + facts.votes.map { $0.part(MemberNews.vote) }
    }

    func card(_ index: Int) -> Verified<MemberNews> { cards[index] }

    func status(_ index: Int) -> Verified<MemberNews>? { statuses[index] }

    func place(_ index: Int) -> Place? { theCard(index).place }

    func monthlyShare(_ index: Int) -> ByteCount { theCard(index).monthlyShare }

    /// The highest version of the member's own card and status.
    func version(_ index: Int) -> UInt64 { Swift.max(cards[index].value.version, statuses[index]?.value.version ?? 0) }

    /// Whether the member is not alive, or there are votes against it, or it signed a departure.
    func isAccused(_ index: Int) -> Bool {
        guard liveness[index] == .alive else { return true }
        guard let facts = rareFacts[ids[index]] else { return false }
        return facts.departure != nil || !facts.votes.isEmpty
    }

    func departure(_ index: Int) -> Departure? { rareFacts[ids[index]]?.departure?.value }

    func votes(_ index: Int) -> [Verified<FailureVote>] { rareFacts[ids[index]]?.votes ?? [] }

    // MARK: Observations

    func heard(_ index: Int) -> Instant? { rareFacts[ids[index]]?.heard }

    mutating func heard(_ index: Int, at now: Instant) { rareFacts[ids[index], default: .none].heard = now }

    func silentSince(_ index: Int) -> Instant? { rareFacts[ids[index]]?.silentSince }

    mutating func measured(_ roundTrip: Duration?, _ index: Int) {
        rareFacts[ids[index], default: .none].roundTrip = roundTrip
    }

    /// Called when this node starts. It is unknown how long the members have been present, so the time is counted from
    /// now.
    mutating func begin(at now: Instant) {
        since = since.map { _ in now }
        rareFacts = rareFacts.mapValues { facts in
            var facts = facts
            facts.conditionSince = nil
            facts.silentSince = facts.silentSince.map { _ in now }
            return facts
        }
    }
}

extension MemberArray: RandomAccessCollection {
    var startIndex: Int { 0 }
    var endIndex: Int { ids.count }

    /// All data of a member. The setter ignores `isBanned`, `card` and `status`; use `ban` and `replace` for them.
    subscript(index: Int) -> Member {
        get {
            let facts = rareFacts[ids[index]] ?? .none
            return Member(
                card: cards[index].part { _ in theCard(index) },
                status: statuses[index].flatMap { news in
                    news.value.status.map { status in news.part { _ in status } }
                },
                liveness: liveness[index], isBanned: isBanned(index), roundTrip: facts.roundTrip, heard: facts.heard,
                since: since[index],
                conditionSince: facts.conditionSince ?? since[index], silentSince: facts.silentSince,
                departure: facts.departure, votes: facts.votes)
        }
        set {
            let wasPresent = isPresent(index)
            liveness[index] = newValue.liveness
            presentCount += (isPresent(index) ? 1 : 0) - (wasPresent ? 1 : 0)
            since[index] = newValue.since
            let facts = RareFacts(
                heard: newValue.heard, roundTrip: newValue.roundTrip, departure: newValue.departure,
                votes: newValue.votes,
                conditionSince: newValue.conditionSince == newValue.since ? nil : newValue.conditionSince,
                silentSince: newValue.silentSince)
            rareFacts[ids[index]] = facts == .none ? nil : facts
        }
    }
}
