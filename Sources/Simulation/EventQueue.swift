internal import Primitives

/// A priority queue of future events, ordered by time. Events of the same moment happen in the order in which they were
/// inserted.
///
/// The queue is a heap with four children per entry (Johnson, 1975). Its entries are cheap to move: they are two
/// machine words long and need no reference counting. The events themselves stay in a separate array, `slots`.
struct EventQueue {
    private struct Entry {
        let at: Int64
        /// The lowest `slotBits` bits are the slot of the event. The higher bits are the insertion's sequence number.
        let order: UInt64

        static let slotBits: UInt64 = 24

        var slot: Int { Int(truncatingIfNeeded: order & (1 << Self.slotBits - 1)) }

        func precedes(_ other: Entry) -> Bool { at == other.at ? order < other.order : at < other.at }
    }

    private var heap: [Entry] = []
    private var slots: [SimulationEvent?] = []
    private var free: [Int32] = []
    private var count: UInt64 = 0

    /// The most events that can be pending: about 1,600 for each of ten thousand nodes.
    private static let limit = 1 << Int(Entry.slotBits)

    /// All future events, in no particular order.
    var pending: [SimulationEvent] { slots.compactMap(\.self) }

    var next: Instant? { heap.first.map { Instant(nanoseconds: $0.at) } }

    mutating func insert(_ event: SimulationEvent, at moment: Instant) {
        let slot: Int
        if let reused = free.popLast() {
            slot = Int(reused)
            slots[slot] = event
        } else {
            slot = slots.count
            precondition(slot < Self.limit, "too many pending events")
            slots.append(event)
        }
        count += 1
        let entry = Entry(at: moment.nanoseconds, order: count << Entry.slotBits | UInt64(slot))
        heap.append(entry)
        var hole = heap.count - 1
        while hole > 0 {
            let parent = (hole - 1) / 4
            guard entry.precedes(heap[parent]) else { break }
            heap[hole] = heap[parent]
            hole = parent
        }
        heap[hole] = entry
    }

    mutating func removeFirst() -> SimulationEvent? {
        guard let first = heap.first, let last = heap.popLast() else { return nil }
        if !heap.isEmpty { sink(last) }
        let event = slots[first.slot]
        slots[first.slot] = nil
        free.append(Int32(first.slot))
        return event
    }

    /// Puts the entry in place of the removed root, and moves it down until the heap is in order.
    private mutating func sink(_ entry: Entry) {
        var hole = 0
        while true {
            let child = hole * 4 + 1
            guard child < heap.count else { break }
            var least = child
            for other in child + 1..<max(child + 1, min(child + 4, heap.count)) where heap[other].precedes(heap[least])
            {
                least = other
            }
            guard heap[least].precedes(entry) else { break }
            heap[hole] = heap[least]
            hole = least
        }
        heap[hole] = entry
    }
}
