public import Overlay
import Primitives
import Synchronization

/// The driver's queue: events from all services, and questions about the overlay's state.
///
/// While the inbox is full, datagrams are dropped. Their senders can cope with this, since networks lose datagrams too.
/// Events from transfers, disks and operators are never dropped. Instead, each service limits how many events it posts.
public final class Inbox: Sendable {
    public enum Item: Sendable {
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
        var conditions: [UInt64: @Sendable (borrowing OverlayNode) -> Bool] = [:]
    }

    private let state = Mutex(State())
    private let signal: AsyncStream<Void>.Continuation
    /// Signals that items were added. One signal may stand for several items, so the consumer has to drain all items
    /// each time. The stream ends when the inbox is closed.
    public let arrivals: AsyncStream<Void>
    /// The callers of `perform` and `wait`.
    public let answers = PendingReplies<UInt64, Bool>()

    public init() {
        (arrivals, signal) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// How many datagrams were dropped because the inbox was full.
    public var dropped: UInt64 { state.withLock { $0.dropped } }

    public func post(_ event: OverlayNode.Event) {
        put(.event(event))
    }

    /// No other event comes between these.
    public func post(_ events: [OverlayNode.Event]) {
        state.withLock { if !$0.isClosed { $0.items += events.map(Item.event) } }
        signal.yield()
    }

    /// Adds a datagram if there is room.
    public func offer(_ event: OverlayNode.Event) {
        let hasRoom = state.withLock { state in
            if state.items.count >= Self.limit { state.dropped += 1 }
            return state.items.count < Self.limit
        }
        if hasRoom { put(.event(event)) }
    }

    /// Answers a question about the overlay, once the overlay has handled all earlier events. Returns nil if the inbox
    /// is closed.
    public func ask<Answer: Sendable>(_ question: @escaping @Sendable (borrowing OverlayNode) -> Answer) async
        -> Answer?
    {
        await withCheckedContinuation { (continuation: CheckedContinuation<Answer?, Never>) in
            let isOpen = put(.question { continuation.resume(returning: question($0)) })
            if !isOpen { continuation.resume(returning: nil) }
        }
    }

    /// Returns when the command's changes are durable, even if the task is cancelled.
    /// - Returns: whether it was carried out; nil if the inbox is closed, or after `limit`.
    public func perform(_ command: OperatorCommand, within limit: Duration) async -> Bool? {
        guard !state.withLock(\.isClosed) else { return nil }
        let number = answers.newNumber()
        return await Task {
            await answers.value(for: number, within: limit) { post(.command(command, IncomingRequestID(number))) }
        }.value
    }

    /// Waits until the overlay has handled all earlier events and meets a condition. Returns whether it did in time.
    @discardableResult
    public func wait(atMost limit: Duration, until isMet: @escaping @Sendable (borrowing OverlayNode) -> Bool) async
        -> Bool
    {
        let first = await ask(isMet)
        guard first == false else { return first == true }
        let number = answers.newNumber()
        defer { state.withLock { $0.conditions[number] = nil } }
        return await answers.value(for: number, within: limit) {
            state.withLock { $0.conditions[number] = isMet }
            signal.yield()
        } ?? false
    }

    /// The driver calls this whenever it has handled the waiting items.
    public func checkConditions(of overlay: borrowing OverlayNode) {
        for (number, isMet) in state.withLock({ $0.conditions }) where isMet(overlay) {
            answers.fulfil(number, with: true)
        }
    }

    /// Removes and returns all waiting items, in order.
    public func drain() -> [Item] {
        state.withLock { state in
            defer { state.items = [] }
            return state.items
        }
    }

    /// Accepts nothing more. Waiting items can still be drained.
    public func close() {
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
