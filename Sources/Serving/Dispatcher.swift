public import Primitives
public import Routing

/// Gives each reader its verdict, from what the router knows of holders and what this node remembers of readers.
public struct Dispatcher: Sendable {
    public var router: Router
    var memory: ReaderMemory

    /// - Parameter readers: about how many are remembered; a power of two.
    public init(_ router: Router, readers: Int = 8192) {
        (self.router, memory) = (router, ReaderMemory(size: readers))
    }

    /// Adds what is known of the reader to its request.
    public mutating func recall(_ request: inout ReaderRequest, at now: Instant) {
        if request.traits.contains(.followsNoRedirect) || request.mayLoseRange {
            request.query.staysAt = router.own.short
        }
        memory.recall(&request, router.returns, at: now)
    }

    /// The verdict on a request that has been admitted and recalled. A download is booked at the chosen holder.
    public mutating func resolve(_ request: inout ReaderRequest, at now: Instant) -> Verdict {
        if let obstacle = request.obstacle {
            (request.query.ownRemaining, request.query.hasHadItsPart) = (.zero, obstacle.isOfReader)
        }
        request.query.isOnlyForRedirect = request.binding == .stableName
        let hasWaited = request.query.hasWaited
        request.query.hasWaited = hasWaited || request.hasFailed
        // The reader will not get that redirect yet, so it must not count against the holder.
        if request.mayLoseRange, case .redirect = router.preview(request.query, at: now).choice {
            return .redirect(.trial)
        }
        let route = request.isDownload ? router.decide(request.query, at: now) : router.preview(request.query, at: now)
        request.holdersToCheck = route.holdersToCheck
        if route.isShortageHidden, request.isDownload, !request.hasFailed, !request.query.hasHadItsPart {
            request.demand = .hidden
        }
        if route.needsCheck, !route.callsWitness, !request.query.hasWaited { return .wait(.holders) }
        if request.isDownload, let holder = route.holder { note(holder, for: request, at: now) }
        let verdict = verdict(on: request, by: route, hasWaited: hasWaited)
        guard case .refuse(let obstacle) = verdict else { return verdict }
        guard request.binding != .stableName else { return .serve }
        guard obstacle.isScarcity, !request.query.isCrawler else { return verdict }
        if request.isDownload { request.demand = .refused }
        request.untilServed = router.untilServed(request.query, at: now)
        // A supporter may get its copy only now, and so may the first member.
        guard let pause = request.untilServed, pause <= .seconds(3), request.isDownload, request.waitedForCopy == .zero,
            request.file.publisher == router.own,
            !request.file.holders.contains(where: \.isComplete) || !request.isPrivate && router.hasReachableSupporter
        else { return verdict }
        return request.waitForCopy(pause) ?? verdict
    }

    private func verdict(on request: ReaderRequest, by route: ClientRoute, hasWaited: Bool) -> Verdict {
        let reason: Obstacle
        switch route.choice {
        case .here where route.callsWitness && !request.hasFailed:
            return request.redirect(to: .holder(router.own, url: "", notes(on: request, route)))
        case .here where request.obstacle == nil: return .serve
        case .redirect(let node):
            return request.redirect(to: .holder(node.id, url: node.url, notes(on: request, route)))
        case .here: reason = .holders(.exhausted)
        case .unknown: reason = .unknown
        case .gone(let absence): reason = .gone(absence)
        case .nobody(let shortage):
            if shortage.endsSoon, !hasWaited, request.obstacle != .unreadable { return .wait(.holders) }
            reason = .holders(shortage)
        }
        // A lack of bytes here is the reason only if the other holders lack them too.
        if let own = request.obstacle, !own.isScarcity || reason.isScarcity { return .refuse(own) }
        if case .gone = reason { return .refuse(reason) }
        return request.mayWaitForMove && !reason.isScarcity ? .wait(.holders) : .refuse(reason)
    }

    private func notes(on request: ReaderRequest, _ route: ClientRoute) -> RedirectNotes {
        RedirectNotes(
            back: route.wayBack, sender: route.isCounted && request.isDownload ? router.own.short : nil,
            isFull: !route.canServeHere && request.isDownload && request.query.tried.isEmpty)
    }

    private mutating func note(_ holder: ClientRoute.Holder, for request: ReaderRequest, at now: Instant) {
        // This node is the reader's first stop, or has got it back.
        guard request.query.tried.count != 1 else { return }
        memory.note(holder, isOwn: holder.id == router.own, for: request, router.returns, at: now)
        if let failed = request.failedVisit, failed.isSure { router.note(.cameBack, with: failed.stop.node) }
    }
}
