public import Primitives

/// The action that a node takes on a client's request for a file. The public server and the simulation both perform it.
public enum ClientAction: Equatable, Sendable {
    /// Send the file from this node. If this node cannot send it after all, the caller asks the router again with
    /// `ownRemaining` set to zero. If the router then still answers `serve`, the caller treats that as `exhausted`.
    case serve
    /// The URL is empty for this node itself.
    case redirect(NodeID, url: String)
    /// Let the client wait until the file has been looked up and its holders have been checked. Then decide again.
    case wait
    case notFound
    case gone(GoneReason)
    /// No holder can afford to send the file now: `Router.untilServed` estimates when one can.
    case exhausted
    /// No holder can serve the client now, for another reason.
    case retry(after: Duration, Unavailability)

    /// Makes the action for a routing choice, provided that the chosen node needs no further check.
    /// - Parameter hasWaited: whether the client has already waited for a check of the holders.
    public init(_ choice: Choice, hasWaited: Bool) {
        self =
            switch choice {
            case .here: .serve
            case .redirect(let node): .redirect(node.id, url: node.url)
            case .unknown: .notFound
            case .gone(let reason): .gone(reason)
            case .nobody(.exhausted): .exhausted
            case .nobody(let reason) where !hasWaited && [.unproven, .passedOver, .filling].contains(reason): .wait
            case .nobody(let reason): .retry(after: reason >= .withoutHTTPS ? .unreachablePause : .busyPause, reason)
            }
    }
}

extension Duration {
    /// How long a client should wait if a holder is still copying the file, or if a node is busy (a guess).
    public static let busyPause = Duration.seconds(2)
    /// How long a client should wait if no holder can be reached (a guess).
    public static let unreachablePause = Duration.seconds(30)
}
