import Operations
import Synchronization

/// Keeps a restored node from changing its postings, and from trusting its passwords and tokens, until it knows that its
/// records are the newest.
public final class CatchUpGate: Sendable {
    public enum State: Equatable, Sendable {
        case open
        /// The node is asking for newer records. Changes wait for the result.
        case asking
        /// The node has fetched newer records, and is about to start again with them.
        case outdated
        /// With the reason, as a sentence.
        case closed(String)
    }

    private static let patience = Duration.seconds(15)

    private let current = Mutex(State.open)

    public var state: State {
        get { current.withLock(\.self) }
        set { current.withLock { $0 = newValue } }
    }

    public var isOpen: Bool { state == .open }
    var isClosed: Bool { if case .closed = state { true } else { false } }

    public func pass() async throws {
        let end = ContinuousClock.now + Self.patience
        while state == .asking, .now < end { try await Task.sleep(for: .milliseconds(50)) }
        switch state {
        case .open: return
        case .asking, .outdated: throw AdminError.catchingUp
        case .closed(let reason): throw AdminError(.conflict, reason)
        }
    }
}
