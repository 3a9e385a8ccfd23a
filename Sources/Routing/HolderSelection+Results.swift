import Primitives

// What a selection says once it has chosen.
extension HolderSelection {
    /// The most holders that are checked before a client is redirected. Several are checked, because the best ones
    /// might not answer.
    private static let checkLimit = 3
    private static let doubtLifetime = Duration.seconds(3600)

    var route: ClientRoute {
        var route = ClientRoute(choice: choice)
        guard let chosen = options.first else {
            route.needsCheck = isKnownFromList || exclusions.contains { $0.reason == .suspected }
            // These might have obtained a certificate by now.
            route.holdersToCheck = exclusions.filter { $0.reason == .withoutHTTPS }.prefix(Self.checkLimit).map(\.node)
            return route
        }
        route.holder = ClientRoute.Holder(id: id(of: chosen), reach: chosen.reach, position: chosen.position)
        route.needsCheck = isKnownFromList || !chosen.isOwn && !isTrusted(chosen, at: now)
        route.holdersToCheck = holdersToCheck(isWaiting: route.needsCheck && !query.hasWaited)
        (route.canServeHere, route.isLastResort, route.callsWitness) = (canServeHere, isLastResort, callsWitness)
        route.isCounted =
            query.tried.isEmpty && size >= Router.smallResponse && query.bytes?.lowerBound ?? 0 == 0 && !callsWitness
        (route.wayBack, route.areLinesFull) = (wayBack, areLinesFull)
        if query.tried.count == 1, publisher == own { route.rivals = options.filter { !$0.isOwn }.map(id) }
        return route
    }

    var decision: Decision {
        let candidates = options.map { option in
            Candidate(
                node: node(of: option), kilometres: option.kilometres,
                roundTripMilliseconds: option.roundTripMilliseconds, spent: option.spent, seconds: option.seconds,
                reach: option.reach, isLow: option.scarcity.isLow(beside: options[0].scarcity), lacks: option.lacks)
        }
        var decision = Decision(choice: choice, candidates: candidates, exclusions: exclusions)
        decision.equals = equals
        return decision
    }

    private var choice: Choice {
        guard let chosen = options.first else {
            return .nobody(exclusions.compactMap(\.reason.shortage).min() ?? .unreachable)
        }
        return chosen.isOwn ? .here : .redirect(node(of: chosen))
    }

    /// Those that the client has apparently not reached. If it waits, also the best ones that have not answered lately.
    private func holdersToCheck(isWaiting: Bool) -> [NodeID] {
        if query.avoided.isEmpty, !isWaiting {
            // A doubtful holder may have got a further URL.
            let stale = options.first { $0.reach != .sure && !isTrusted($0, at: now - Self.doubtLifetime) }
            return stale.map { [id(of: $0)] } ?? []
        }
        let next = options.prefix(isWaiting ? Self.checkLimit : 0).filter { !isTrusted($0, at: now) }
        return options.map(id).filter { query.avoided.contains($0.short) } + next.map(id)
    }

    private var areLinesFull: Bool {
        let best = options.reduce((now: Double.infinity, idle: Double.infinity)) {
            (min($0.now, $1.seconds), min($0.idle, $1.time.idle))
        }
        return best.now > 1.5 * best.idle + 0.5
    }

    private func id(of option: Option) -> NodeID { nodes[option.position].node.id }

    private func isTrusted(_ option: Option, at time: Instant) -> Bool {
        nodes[option.position].node.isTrusted(at: time)
    }

    private func node(of option: Option) -> RoutingNode {
        let node = nodes[option.position].node
        return option.entrance == 0 ? node : node.reached(at: nodes[option.position].entrances[option.entrance].url)
    }
}
