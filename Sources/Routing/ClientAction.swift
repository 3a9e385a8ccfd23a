public import Primitives

/// The action that a node takes on a client's request for a file. The public server and the simulation both perform it.
public enum ClientAction: Equatable, Sendable {
    /// Send the file from this node. If this node cannot send it after all, the caller asks the router again with
    /// `ownRemaining` set to zero. If the router then still answers `serve`, the caller treats that as `exhausted`.
    case serve
    case redirect(RoutingNode)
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
            case .redirect(let node): .redirect(node)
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

extension Decision {
    /// The most holders that are checked before a client is redirected. Several are checked, because the best ones
    /// might not answer.
    private static let checkLimit = 3
    private static let doubtLifetime = Duration.seconds(3600)

    /// The response to the client. If the chosen holder has not answered lately, the client first has to wait while
    /// holders are checked, unless it has already waited. It also waits before it is refused for lack of a suspected holder.
    public func response(to query: RoutingQuery, at now: Instant) -> ClientAction {
        if callsWitness { return .redirect(candidates[0].node) }
        if case .nobody = choice, !query.hasWaited, exclusions.contains(where: { $0.reason == .suspected }) {
            return .wait
        }
        return mustCheckHolders(for: query, at: now) ? .wait : ClientAction(choice, hasWaited: query.hasWaited)
    }

    /// The holders that the caller should now check over HTTP, even if the client need not wait for the result. These
    /// are the holders that the client was redirected to, but has apparently not reached. If the client has to wait for
    /// a check, the list also contains the best holders that have not answered lately.
    public func holdersToCheck(for query: RoutingQuery, at now: Instant) -> [NodeID] {
        if query.avoided.isEmpty, !candidates.isEmpty, !mustCheckHolders(for: query, at: now) {
            // A doubtful holder may have got a further URL.
            let stale = candidates.firstIndex { $0.reach != .sure && !$0.node.isTrusted(at: now - Self.doubtLifetime) }
            return stale.map { [candidates[$0].node.id] } ?? []
        }
        let avoided = candidates.filter { query.avoided.contains($0.node.id.short) }
        let next = mustCheckHolders(for: query, at: now) ? candidates.prefix(Self.checkLimit) : []
        let known = (avoided + next.filter { !$0.node.isTrusted(at: now) }).map(\.node.id)
        guard case .nobody = choice else { return known }
        // Holders without a certificate for HTTPS are checked again, since they might have obtained one by now.
        return known + exclusions.filter { $0.reason == .withoutHTTPS }.prefix(Self.checkLimit).map(\.node)
    }

    private func mustCheckHolders(for query: RoutingQuery, at now: Instant) -> Bool {
        guard !query.hasWaited, case .redirect(let node) = choice else { return false }
        return !node.isTrusted(at: now)
    }
}
