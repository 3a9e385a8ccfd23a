internal import Primitives

/// A hash over the member news that is "quiet". Member news means here the cards and statuses of present members, and
/// the departures of former ones. News is quiet if it is older than `Settings.quietAge`; by then, all members should
/// have it. Two members compare their hashes to notice that one of them missed some news.
///
/// The version of news is the time at which it was signed, by the signer's clock. Each hash is sent with a point in
/// time, rounded down to the minute. Whether news is old enough for the hash depends on its age at that time. Two nodes
/// with the same news therefore compute the same hash, even if they received the news at different times. The hash
/// omits dead members and members that left weeks ago, because different nodes forget them at different times. The hash
/// need not be cryptographic: a member that pretends to have the same hash only misses news itself.
///
/// To save time, news that has been quiet for long is "settled": its hashes are combined into one number for each
/// bucket (group) of members. Computing a hash then examines only the younger news item by item. News that became quiet
/// only minutes ago is not settled yet: a member with a slow clock does not hash this news yet, so this node must be
/// able to leave it out too.
struct AntiEntropyDigest: Sendable {
    /// The hash of one statement.
    struct Item: Equatable, Sendable {
        let version: UInt64
        /// The lowest byte is the member's bucket.
        let hash: UInt64

        fileprivate var bucket: Int { Int(hash & 0xFF) }

        private init(_ statement: some Statement, version: UInt64, kind: UInt64, _ id: ShortID) {
            self.version = version
            let signature = statement.signature.second.words.0
            let mixed = SeededGenerator.mix(
                SeededGenerator.mix(SeededGenerator.mix(id.word ^ kind) ^ version) ^ signature)
            hash = mixed & ~0xFF | UInt64(id.bucket)
        }

        init(_ card: ContactCard) { self.init(card, version: card.version, kind: 1, card.nodeID.short) }
        init(_ status: ResourceStatus) { self.init(status, version: status.version, kind: 2, status.node) }
        init(_ departure: Departure) { self.init(departure, version: departure.version, kind: 3, departure.node) }
    }

    /// If the clocks of two members differ by more than this many milliseconds, one of them may have to compute the
    /// hash anew over its whole table.
    private static let slack: UInt64 = 5 * 60_000
    /// How long the hash includes a departure, in milliseconds. All nodes remember departures for longer than this, so
    /// their hashes include the same departures.
    private static let departureAge: UInt64 = 15 * 86_400_000

    /// News up to this version is settled.
    private var floor: UInt64 = 0
    private var settled: UInt64 = 0
    /// The settled hash of each bucket.
    private var settledByBucket = [UInt64](repeating: 0, count: BucketSet.count)
    /// The news that is not settled yet. An item is removed by appending it a second time: items that occur twice do
    /// not count.
    private var young: [Item] = []
    private var departures: [Item] = []
    /// When `young` grows beyond this length, items that occur twice are deleted.
    private var tidyAt = 64
    /// The last hash over `young`, and the version up to which it includes news. The hash is cached because all pulses
    /// within a minute need the same one.
    private var last: (version: UInt64, hash: UInt64)?

    init() {}

    /// An empty digest, for the hash over news up to `version`.
    init(for version: UInt64) {
        floor = version - min(version, Self.slack)
    }

    /// Adds the item to the digest. If the digest already contains the item, removes it instead.
    mutating func toggle(_ item: Item) {
        guard item.version > floor else { return settle(item) }
        young.appendSparingly(item)
        if let answer = last, item.version <= answer.version { last?.hash ^= item.hash }
        if young.count > tidyAt { tidy() }
    }

    /// Adds or removes the news of a member: its card and status while it is present, its departure after it has left.
    mutating func toggle(_ member: Member) {
        guard member.liveness.isPresent else { return toggle(absent: member.liveness, member.departure?.value) }
        toggle(Item(member.card.value))
        if let status = member.status?.value { toggle(Item(status)) }
    }

    /// Adds or removes the news of an absent member, which is only its departure.
    mutating func toggle(absent liveness: Liveness, _ departure: Departure?) {
        guard liveness == .left, let departure else { return }
        let item = Item(departure)
        if let place = departures.firstIndex(of: item) {
            departures.remove(at: place)
        } else {
            departures.append(item)
        }
    }

    /// Whether `hash(through:)` can still be computed for this version.
    func reaches(_ version: UInt64) -> Bool { version >= floor }

    /// Whether the hash for `version` includes this departure.
    private static func counts(_ departureItem: Item, through version: UInt64) -> Bool {
        departureItem.version <= version && departureItem.version + departureAge > version
    }

    /// The hash over all news up to `version`.
    mutating func hash(through version: UInt64) -> UInt64 {
        if version - floor > 2 * Self.slack { settle(through: version - Self.slack) }
        var hash = settled ^ youngHash(through: version)
        for item in departures where Self.counts(item, through: version) { hash ^= item.hash }
        return hash
    }

    /// Two hashes: one of the member's card, and one of its other news.
    static func parts(of member: Member, through version: UInt64) -> (card: UInt64, rest: UInt64) {
        func hash(_ item: Item?) -> UInt64 { item.map { $0.version <= version ? $0.hash : 0 } ?? 0 }
        if member.liveness.isPresent {
            return (hash(Item(member.card.value)), hash(member.status.map { Item($0.value) }))
        }
        guard member.liveness == .left, let departure = member.departure else { return (0, 0) }
        let departureItem = Item(departure.value)
        return (0, counts(departureItem, through: version) ? departureItem.hash : 0)
    }

    /// The hash of each bucket over all news up to `version`.
    func hashes(through version: UInt64) -> [UInt64] {
        var hashes = settledByBucket
        for item in young where item.version <= version { hashes[item.bucket] ^= item.hash }
        for item in departures where Self.counts(item, through: version) { hashes[item.bucket] ^= item.hash }
        return hashes
    }

    private mutating func youngHash(through version: UInt64) -> UInt64 {
        if let last, last.version == version { return last.hash }
        var hash: UInt64 = 0
        for item in young where item.version <= version { hash ^= item.hash }
        last = (version, hash)
        return hash
    }

    private mutating func settle(through version: UInt64) {
        floor = version
        last = nil
        for item in young where item.version <= version { settle(item) }
        // Uses a new array, because the old one would keep the large capacity that it needed at start-up.
        var younger: [Item] = []
        younger.reserveCapacity(young.count { $0.version > version })
        for item in young where item.version > version { younger.append(item) }
        keep(younger)
    }

    private mutating func settle(_ item: Item) {
        settled ^= item.hash
        settledByBucket[item.bucket] ^= item.hash
    }

    private mutating func keep(_ items: [Item]) {
        young = items
        tidyAt = max(64, young.count + young.count / 2)
    }

    private mutating func tidy() {
        young.sort { ($0.version, $0.hash) < ($1.version, $1.hash) }
        var kept: [Item] = []
        for item in young {
            if kept.last == item { kept.removeLast() } else { kept.appendSparingly(item) }
        }
        keep(kept)
    }
}
