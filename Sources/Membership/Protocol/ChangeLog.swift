internal import Primitives

/// The news that this node has received or signed since it started, in order. Each item is called a change. A change is
/// no longer sent once newer news has replaced it. To keep the log short, old changes are dropped once all neighbours
/// have them.
struct ChangeLog: Sendable {
    struct Change: Sendable {
        let position: UInt64
        let news: MemberNews
        let digest: UInt32
        /// Newer news has replaced this change.
        fileprivate(set) var isOutdated = false
        /// How many times the change was sent in full. Sending only its digest (a short identifier) does not count.
        fileprivate(set) var fullSends: UInt8 = 0
        /// Until then, it is sent to all neighbours in full, as the card of a new member is in a small network.
        fileprivate(set) var wholeUntil = Instant.zero
    }

    /// Distinguishes this log from those that the node had before it was restarted.
    var epoch: UInt32 = 0
    /// The position of the last change; 0 if there is none.
    private(set) var head: UInt64 = 0
    /// The changes in order of position; some are outdated.
    private var changes: [Change] = []
    /// The lowest 32 bits of each change's position, by digest.
    private var places: [UInt32: UInt32] = [:]
    /// The position of each member's card.
    private var cards: [ShortID: UInt64] = [:]
    private var compactedCount = 0
    /// Earlier values of `head` with their times, oldest first. They tell `drop` which changes are old enough to be
    /// dropped. Of the values that are older than its `age` parameter, `drop` keeps only the newest.
    private var pastHeads: [(at: Instant, position: UInt64)] = []

    mutating func append(_ news: MemberNews, wholeUntil: Instant = .zero) {
        head += 1
        let change = Change(position: head, news: news, digest: news.digest, wholeUntil: wholeUntil)
        changes.appendSparingly(change)
        places[change.digest] = UInt32(truncatingIfNeeded: head)
        if case .card(let card) = news { cards[card.nodeID.short] = head }
    }

    func changes(after position: UInt64) -> ArraySlice<Change> {
        changes[changes.partitioningIndex { $0.position > position }...]
    }

    func position(of digest: UInt32) -> UInt64? { places[digest].map(position) }

    func change(_ digest: UInt32) -> Change? { index(of: digest).map { changes[$0] } }

    /// Records that the change at this position was sent in full, `times` more times.
    mutating func told(_ position: UInt64, times: Int = 1) {
        guard let index = index(of: position) else { return }
        changes[index].fullSends = UInt8(clamping: Int(changes[index].fullSends) + times)
    }

    /// Marks this news as replaced by a newer item.
    mutating func outdate(_ news: MemberNews) {
        if let index = index(of: news.digest) { changes[index].isOutdated = true }
    }

    private func index(of digest: UInt32) -> Int? { position(of: digest).flatMap(index) }

    /// Restores a position from its lowest 32 bits. The result is the highest matching position up to `head`.
    private func position(_ bits: UInt32) -> UInt64 { head - UInt64(UInt32(truncatingIfNeeded: head) &- bits) }

    private func index(of position: UInt64) -> Int? { changes.sortedIndex(of: position) { $0.position } }

    /// The position of this member's card.
    func card(of author: ShortID) -> UInt64? { cards[author] }

    /// Whether enough changes were appended to make `compact` worth its cost.
    var needsCompaction: Bool { changes.count > compactedCount + compactedCount / 4 + 64 }

    mutating func compact(keeping isCurrent: (Change) -> Bool) {
        changes.removeAll { !isCurrent($0) }
        compactedCount = changes.count
    }

    /// Drops changes that all neighbours have acknowledged and that are older than `age`.
    mutating func drop(acknowledged: UInt64, olderThan age: Duration, at now: Instant) {
        pastHeads.append((now, head))
        guard let mark = pastHeads.lastIndex(where: { now - $0.at >= age }) else { return }
        let old = pastHeads[mark].position
        let limit = min(acknowledged, old)
        pastHeads.removeFirst(mark)
        if let first = changes.first, first.position <= limit {
            // After a start, the log is long. A new array frees the memory of dropped changes; a slice would not.
            changes = Array(changes(after: limit))
            cards = cards.filter { $0.value > limit }
            compactedCount = changes.count
        }
        // The digests of recent changes are kept even if the changes were outdated and removed. Otherwise, if a
        // neighbour mentioned such a change, this node would ask for it.
        if places.count > changes.count {
            places = places.filter { position($0.value) > old || index(of: position($0.value)) != nil }
        }
    }
}
