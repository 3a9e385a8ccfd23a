internal import Primitives

/// This node and the members that it knows, with the change log and the links (the state of the exchanges with each
/// member).
struct MembershipTable: Sendable {
    private let layout = PassedByAddress()
    private(set) var own: Member
    private(set) var members = MemberArray()
    /// The news since this node started.
    var log = ChangeLog()
    /// The links to the members that this node has recently exchanged messages with.
    private var links = PeerLinks()
    /// The members with votes against them, in order of ID. There are few, even if the network is large.
    private(set) var accused: [AccusedMember] = []
    private var quiet = AntiEntropyDigest()

    init(own: Member) {
        self.own = own
        quiet.toggle(own)
    }

    func index(of id: NodeID) -> Int? { members.index(of: id) }

    func index(of id: ShortID) -> Int? { members.index(of: id) }

    func member(_ id: ShortID) -> Member? { id == own.id.short ? own : index(of: id).map { members[$0] } }

    func isKnown(_ id: ShortID) -> Bool { id == own.id.short || index(of: id) != nil }

    /// The link to a member.
    subscript(link index: Int) -> PeerLink {
        _read {
            if let place = links.index(of: members.ids[index]) { yield links[place] } else { yield.fresh }
        }
        _modify {
            let place = links.insertedIndex(of: members.ids[index])
            yield &links[place]
        }
    }

    // The following functions read single values of a link without copying the whole link, because these values are
    // read at every event.

    func phase(_ index: Int) -> PeerLink.Phase { links.index(of: members.ids[index]).map { links.phase($0) } ?? .idle }

    func acknowledged(_ index: Int) -> UInt64 {
        links.index(of: members.ids[index]).map { links.acknowledged($0) } ?? 0
    }

    /// The positions of changes in the log that the member has sent or mentioned.
    func known(_ index: Int) -> LogPositionSet {
        links.index(of: members.ids[index]).map { links.known($0) } ?? LogPositionSet()
    }

    /// The next deadline of any link.
    var nextDeadline: Instant? { links.nextDeadline }

    /// The clock readings that the present members reported.
    var told: [PeerClockReading] {
        links.compactMap { id, link in index(of: id).flatMap { members.isPresent($0) ? link.told : nil } }
    }

    /// Removes links that are no longer needed.
    mutating func dropLinks(where isIdle: (ShortID, PeerLink) -> Bool) { links.remove(where: isIdle) }

    // MARK: Members

    /// Replaces the set of banned nodes. Their news is kept, so the hashes over the news do not change.
    mutating func ban(_ nodes: Set<ShortID>) { members.ban(nodes) }

    /// Reserves capacity for the expected number of members.
    mutating func reserve(_ count: Int) { members.reserve(count) }

    /// Inserts a member and returns its index. Nil if another member has the same short ID, since their statements
    /// could not be distinguished.
    mutating func insert(_ card: Verified<MemberNews>, since now: Instant) -> Int? {
        guard card.value.subject != own.id.short, let index = members.insert(card, since: now) else { return nil }
        if let card = card.value.card { quiet.toggle(AntiEntropyDigest.Item(card)) }
        return index
    }

    mutating func remove(at index: Int) {
        let member = members[index]
        quiet.toggle(member)
        for news in members.news(index) { log.outdate(news.value) }
        if !member.votes.isEmpty { noteAccused(member.id.short, votes: 0, isPresent: false) }
        links.remove { id, _ in id == member.id.short }
        members.remove(at: index)
    }

    /// Replaces a member's card or status by a newer one.
    mutating func replace(_ index: Int, with news: Verified<MemberNews>) {
        let before = news.value.card == nil ? members.status(index) : members.card(index)
        if let before { log.outdate(before.value) }
        if members.liveness[index].isPresent {
            for statement in [before?.value, news.value] {
                switch statement {
                case .card(let card): quiet.toggle(AntiEntropyDigest.Item(card))
                case .status(let status): quiet.toggle(AntiEntropyDigest.Item(status))
                case .vote, .departure, nil: break
                }
            }
        }
        members.replace(index, with: news)
    }

    /// Records that something arrived from a member. No news changes, so the hash over the news stays the same.
    mutating func heard(_ index: Int, at now: Instant) { members.heard(index, at: now) }

    mutating func measured(_ roundTrip: Duration?, _ index: Int) { members.measured(roundTrip, index) }

    /// Changes any data of a member except its card and status.
    mutating func update(_ index: Int, _ change: (inout Member) -> Void) {
        let before = members[index]
        var after = before
        change(&after)
        members[index] = after
        let hasLeft = (before.liveness == .left, after.liveness == .left)
        let wasPresent = before.liveness.isPresent
        let isPresent = after.liveness.isPresent
        if wasPresent != isPresent || hasLeft.0 != hasLeft.1 || before.departure != after.departure {
            quiet.toggle(before)
            quiet.toggle(after)
        }
        if !(before.votes.isEmpty && after.votes.isEmpty) {
            noteAccused(after.id.short, votes: after.votes.count, isPresent: isPresent)
        }
    }

    /// Called when this node starts. It is unknown how long the members have been present, so the time is counted from
    /// now.
    mutating func begin(at now: Instant) {
        members.begin(at: now)
        (own.since, own.conditionSince) = (now, now)
    }

    mutating func updateOwn(_ change: (inout Member) -> Void) {
        quiet.toggle(own)
        change(&own)
        quiet.toggle(own)
    }

    private mutating func noteAccused(_ id: ShortID, votes: Int, isPresent: Bool) {
        if let place = accused.sortedIndex(of: id, by: { $0.member }) { accused.remove(at: place) }
        guard votes > 0 else { return }
        let entry = AccusedMember(member: id, votes: votes, isPresent: isPresent)
        accused.insert(entry, at: accused.partitioningIndex { $0.member >= id })
    }

    // MARK: News

    /// All news about a member or this node, the card first.
    func news(of id: ShortID) -> [Verified<MemberNews>] {
        id == own.id.short ? own.news : index(of: id).map { members.news($0) } ?? []
    }

    /// Whether the table contains this news. If it does, no newer news has replaced it.
    func holds(_ news: MemberNews) -> Bool {
        guard news.subject != own.id.short else { return own.news.contains { $0.value == news } }
        guard let index = index(of: news.subject) else { return false }
        switch news {
        case .card(let card): return members.card(index).value.card?.signature == card.signature
        case .status(let status): return members.status(index)?.value.status?.signature == status.signature
        case .vote, .departure: return members.news(index).contains { $0.value == news }
        }
    }

    /// Whether a change in the log is current. In most cases, this needs no look-up in the table.
    func holds(_ change: ChangeLog.Change) -> Bool {
        switch change.news {
        case .card, .status: change.news.subject == own.id.short ? holds(change.news) : !change.isOutdated
        case .vote, .departure: holds(change.news)
        }
    }

    // MARK: Comparing tables

    /// The hash over all news that is quiet (older than `age`) at this minute of the calendar.
    mutating func quietHash(at minute: UInt32, age: Duration) -> UInt32 {
        let version = Self.lastQuiet(at: minute, age: age)
        if !quiet.reaches(version) { quiet = digest(for: version) }
        return Self.fold(quiet.hash(through: version))
    }

    /// A hash for each bucket of members, over their news that is quiet (older than `age`) at this minute.
    func bucketHashes(at minute: UInt32, age: Duration) -> [UInt32] {
        let version = Self.lastQuiet(at: minute, age: age)
        return (quiet.reaches(version) ? quiet : digest(for: version)).hashes(through: version).map(Self.fold)
    }

    /// Computes a new digest over the whole table.
    private func digest(for version: UInt64) -> AntiEntropyDigest {
        var digest = AntiEntropyDigest(for: version)
        digest.toggle(own)
        for index in members.indices { toggle(index, in: &digest) }
        return digest
    }

    /// Does the same as `AntiEntropyDigest.toggle` for a whole member, but creates no `Member`.
    private func toggle(_ index: Int, in digest: inout AntiEntropyDigest) {
        guard members.liveness[index].isPresent else {
            return digest.toggle(absent: members.liveness[index], members.departure(index))
        }
        if let card = members.card(index).value.card { digest.toggle(AntiEntropyDigest.Item(card)) }
        if let status = members.status(index)?.value.status { digest.toggle(AntiEntropyDigest.Item(status)) }
    }

    /// A hash for each member in these buckets. Members without quiet news (older than `age`) are omitted. One half of
    /// each hash covers the card, the other half the remaining news. Each hash also covers the minute, so a collision
    /// lasts only until the next minute.
    func rows(in buckets: BucketSet, at minute: UInt32, age: Duration) -> [(id: ShortID, row: MemberDigests.Row)] {
        let version = Self.lastQuiet(at: minute, age: age)
        var rows: [(id: ShortID, row: MemberDigests.Row)] = []
        func add(_ member: Member) {
            func half(_ hash: UInt64) -> UInt32 {
                hash == 0 ? 0 : UInt32(truncatingIfNeeded: SeededGenerator.mix(hash ^ UInt64(minute)) & 0xFFFF) | 1
            }
            let (card, rest) = AntiEntropyDigest.parts(of: member, through: version)
            let id = member.id.short
            let hash = half(card) << 16 | half(rest)
            if hash != 0 {
                rows.append((id, MemberDigests.Row(id: UInt32(truncatingIfNeeded: id.word >> 32), hash: hash)))
            }
        }
        if buckets.contains(own.id.short.bucket) { add(own) }
        for bucket in 0..<BucketSet.count where buckets.contains(UInt8(bucket)) {
            var index = members.ids.partitioningIndex { Int($0.bucket) >= bucket }
            while index < members.count, Int(members.ids[index].bucket) == bucket {
                add(members[index])
                index += 1
            }
        }
        return rows
    }

    private static func fold(_ hash: UInt64) -> UInt32 { UInt32(truncatingIfNeeded: hash ^ hash >> 32) }

    /// The highest version that counts as quiet at this minute. Versions are calendar times in milliseconds.
    private static func lastQuiet(at minute: UInt32, age: Duration) -> UInt64 {
        UInt64(clamping: Int64(minute) * 60_000 - age.wholeMilliseconds)
    }
}

/// A member with votes against it. These small entries are read at every event, which is cheaper than reading the
/// members' full data.
struct AccusedMember: Equatable, Sendable {
    let member: ShortID
    let votes: Int
    /// False if the member is dead or has left.
    let isPresent: Bool
}

extension ShortID {
    /// The member's bucket, one of 256.
    var bucket: UInt8 { UInt8(truncatingIfNeeded: word >> 56) }
}
