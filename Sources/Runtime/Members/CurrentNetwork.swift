import Primitives
import Storage
import Synchronization
import Transport

/// The network that this node belongs to. All services share this object, which changes when the node joins another
/// network.
final class CurrentNetwork: Sendable {
    private struct State {
        var membership: NetworkMembership
        var isOpen: Bool
        var via: RedirectHistoryTokens
        var seenAs: IPAddress?
    }

    let receivers: KnownReceivers
    private let state: Mutex<State>

    /// - Parameter isOpen: whether nodes are admitted without an invite.
    init(
        _ membership: NetworkMembership, isOpen: Bool, seenAs: IPAddress?, receivers: KnownReceivers = KnownReceivers()
    ) {
        self.receivers = receivers
        state = Mutex(
            State(
                membership: membership, isOpen: isOpen,
                via: RedirectHistoryTokens(networkKey: membership.networkKey, receivers: receivers),
                seenAs: seenAs))
    }

    var membership: NetworkMembership { state.withLock(\.membership) }
    var via: RedirectHistoryTokens { state.withLock(\.via) }

    /// Whether this node admits others without an invite while the network has no charter. On the founder, the value
    /// comes from the settings. On any other member, it is true if that member itself joined without an invite.
    var isOpen: Bool { state.withLock(\.isOpen) }

    /// The source address of this node's join request, as the admitting member saw it.
    var seenAs: IPAddress? { state.withLock(\.seenAs) }

    /// Ensures that this node's next contact card gets a higher version than `cardVersion`, if the node still belongs
    /// to this network.
    /// - Parameter network: the ID of the network's founder.
    /// - Returns: whether the node still belongs to the network.
    func raise(cardVersion: UInt64, in network: NodeID) -> Bool {
        state.withLock {
            guard $0.membership.founder == network else { return false }
            $0.membership.cardVersion = max($0.membership.cardVersion, cardVersion)
            return true
        }
    }

    func enter(_ membership: NetworkMembership, isOpen: Bool, seenAs: IPAddress?) {
        state.withLock {
            $0 = State(
                membership: membership, isOpen: isOpen,
                via: RedirectHistoryTokens(networkKey: membership.networkKey, receivers: receivers),
                seenAs: seenAs)
        }
    }
}
