import Overlay
import Synchronization

/// The driver's queue: events from all services, and questions about the overlay's state.
///
/// While the inbox is full, datagrams are dropped. Their senders can cope with this, since networks lose datagrams too.
/// Events from transfers, disks and operators are never dropped. Instead, each service limits how many events it posts.
final class Inbox: Sendable {
    enum Item: Sendable {
        case event(OverlayNode.Event)
        /// A closure that reads the overlay's state between two events.
        case question(@Sendable (borrowing OverlayNode) -> Void)
    }

    /// Datagrams are dropped while this many items wait. One core handles this many datagrams in about two seconds, so
    /// no datagram waits much longer than that.
    static let limit = 8_192

    private struct State {
        var items: [Item] = []
        var isClosed = false
        var dropped: UInt64 = 0
    }

    private let state = Mutex(State())
    private let signal: AsyncStream<Void>.Continuation
    /// Signals that items were added. One signal may stand for several items, so the consumer has to drain all items
    /// each time. The stream ends when the inbox is closed.
    let arrivals: AsyncStream<Void>

    init() {
        (arrivals, signal) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// How many datagrams were dropped because the inbox was full.
    var dropped: UInt64 { state.withLock { $0.dropped } }

    func post(_ event: OverlayNode.Event) {
        put(.event(event))
    }

    /// Adds a datagram if there is room.
    func offer(_ event: OverlayNode.Event) {
        let hasRoom = state.withLock { state in
            if state.items.count >= Self.limit { state.dropped += 1 }
            return state.items.count < Self.limit
        }
        if hasRoom { put(.event(event)) }
    }

    /// Answers a question about the overlay, once the overlay has handled all earlier events. Returns nil if the inbox
    /// is closed.
    func ask<Answer: Sendable>(_ question: @escaping @Sendable (borrowing OverlayNode) -> Answer) async -> Answer? {
        await withCheckedContinuation { (continuation: CheckedContinuation<Answer?, Never>) in
            let isOpen = put(.question { continuation.resume(returning: question($0)) })
            if !isOpen { continuation.resume(returning: nil) }
        }
    }

    /// Removes and returns all waiting items, in order.
    func drain() -> [Item] {
        state.withLock { state in
            defer { state.items = [] }
            return state.items
        }
    }

    /// Accepts nothing more. Waiting items can still be drained.
    func close() {
        state.withLock { $0.isClosed = true }
        signal.finish()
    }

    @discardableResult
    private func put(_ item: Item) -> Bool {
        let isOpen = state.withLock { state in
            if !state.isClosed { state.items.append(item) }
            return !state.isClosed
        }
        if isOpen { signal.yield() }
        return isOpen
    }
}
