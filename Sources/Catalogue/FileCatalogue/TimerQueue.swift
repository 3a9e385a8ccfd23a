internal import HeapModule
internal import Primitives

/// The checks that are due in future, ordered by time. A check may find that there is nothing to do any more.
struct TimerQueue: Sendable {
    enum Timer: Hashable, Sendable {
        /// Check whether a tracked file has enough copies.
        case updateCopies(FileID)
        /// Check whether members now have room for the files that lack copies.
        case room
        /// Check the files for which no member had room, and that have no timers of their own.
        case shortage
        /// Give waiting files the turns that others have ended.
        case turns
        case overdueTurns

        /// Stop tracking a file.
        case retire(FileID)
        /// Continue fetching a file.
        case download(FileID)
        /// Make verified pieces durable.
        case save(FileID)
        /// Forget a looked-up file.
        case forget(FileID)
        /// Ask the next tracker too, because the previous one has not answered a look-up yet.
        case hedge(FileID)
        case deliver(NodeID)
        /// Tell members of this node's withdrawal, since a tracker has refused it.
        case tellMembers(FileID, holders: [NodeID])
        /// Check whether a member that has returned still holds the files that it announced before `heardBefore`.
        case checkHolder(NodeID, heardBefore: Instant)
        case overdue(CallID)
        /// Ask again whether a file is still offered.
        case confirm(FileID)
        case hedgeInquiry(CallID)
        /// Ask the next question of some comparison.
        case compare
        case compareAgain(NodeID)
        /// Give other trackers to the files of a member that has not come back.
        case replaceTracker(NodeID)
        case saveLists
        /// Forget the archived withdrawals that are no longer in use.
        case releaseWithdrawals
        /// Forward a changed posting to the holders.
        case relay(FileID)
        /// The publisher of a held file has a successor. Check whether the successor has posted the file.
        case succession(FileID)
        /// Check which postings and withdrawals have ended.
        case expire
        /// This node is leaving the network. Check how far the handover of its files has come.
        case leave
        /// Repeat the announcements of files whose trackers have changed lately.
        case repeatAnnouncements
        /// Announce everything again.
        case refresh
    }

    private struct Entry: Comparable, Sendable {
        let at: Instant
        /// Timers for the same moment fire in the order they were set.
        let sequence: UInt64
        let timer: Timer

        static func < (left: Self, right: Self) -> Bool { (left.at, left.sequence) < (right.at, right.sequence) }
    }

    private var heap = Heap<Entry>()
    /// The most entries that the heap has had. It keeps the memory for them.
    private var most = 0
    private var lastSequence: UInt64 = 0
    /// Timers that were set by `addOnce` and have not fired yet.
    private var single: Set<Timer> = []

    mutating func add(_ timer: Timer, at moment: Instant) {
        lastSequence += 1
        heap.insert(Entry(at: moment, sequence: lastSequence, timer: timer))
        most = max(most, heap.count)
    }

    /// Sets the timer. Does nothing if an earlier call of this function set the same timer and that timer has not fired
    /// yet.
    mutating func addOnce(_ timer: Timer, at moment: Instant) {
        if single.insert(timer).inserted { add(timer, at: moment) }
    }

    var next: Instant? { heap.min?.at }

    mutating func takeDue(at now: Instant) -> Timer? {
        guard let first = heap.min, first.at <= now else { return nil }
        let timer = heap.removeMin().timer
        if !single.isEmpty { single.remove(timer) }
        if most > 1000, heap.count < most / 4 { (heap, most) = (Heap(heap.unordered.map(\.self)), heap.count) }
        return timer
    }
}
