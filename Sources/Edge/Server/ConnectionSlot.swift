import NIOCore
import Primitives

/// A connection's slot in the `ConnectionLimiter`, which closes idle and slow connections when others need a slot.
struct ConnectionSlot {
    typealias PaceLevel = ConnectionLimiter<any Channel>.PaceLevel

    let ticket: SharedServerState.Ticket
    private let shared: SharedServerState
    /// The pace last reported to the limiter. Between two requests, it is `idle`.
    private var pace = PaceLevel.idle
    private var hasServedStranger = false

    /// Nil when no slot is free.
    init?(for channel: any Channel, from address: IPAddress, _ shared: SharedServerState) {
        guard let ticket = shared.enter(channel, from: address) else { return nil }
        self.ticket = ticket
        self.shared = shared
    }

    /// Reports that a request begins. Returns false if another connection has taken the slot.
    mutating func begin() -> Bool {
        guard pace == .idle else {
            report(.brisk)
            return true
        }
        pace = .brisk
        return shared.setPace(.brisk, of: ticket)
    }

    mutating func report(_ pace: PaceLevel) {
        guard pace != self.pace else { return }
        self.pace = pace
        _ = shared.setPace(pace, of: ticket)
    }

    /// Whether a client that is not a member is served. Once one is, the slot stays fit for that.
    mutating func servesStranger() -> Bool {
        if !hasServedStranger { hasServedStranger = shared.servesStranger(ticket) }
        return hasServedStranger
    }
}
