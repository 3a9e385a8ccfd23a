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

    private let current = Watched(State.open)
    private let isDeferring = Mutex(false)
    private let isYielding = Mutex(false)

    public var state: State {
        get { current.value }
        set { current.withLock { $0 = newValue } }
    }

    /// Whether replaced files stay beyond their time, although the gate may be open.
    public var defersDeletions: Bool {
        get { isDeferring.withLock(\.self) }
        set { isDeferring.withLock { $0 = newValue } }
    }

    /// See `RecoveryOperations.isOverruled`.
    public var isOverruled: Bool {
        get { isYielding.withLock(\.self) }
        set { isYielding.withLock { $0 = newValue } }
    }

    public var isOpen: Bool { state == .open }
    var isClosed: Bool { if case .closed = state { true } else { false } }

    public func pass() async throws {
        await current.wait(atMost: Self.patience) { $0 != .asking }
        switch state {
        case .open: return
        case .asking, .outdated: throw AdminError.catchingUp
        case .closed(let reason): throw AdminError(.conflict, reason)
        }
    }
}
