import Allowance
import NIOCore
import Primitives
import Routing
import Transport

// Tells the router about a reader, and what has become of it.
extension Connection {
    /// Chooses the node that serves the reader.
    /// - Parameters:
    ///   - failure: why this node cannot, if that is known.
    ///   - isSecondTry: whether it has been chosen, and has failed.
    func route(
        _ request: FileRequest, _ failure: SendFailure?, isOnlyForRedirect: Bool = false, isSecondTry: Bool = false
    ) -> (
        ClientAction, RoutingQuery, Redirect.Notes
    ) {
        let (now, isGet) = (services.now(), head.method == .get && !request.isLinkCheck)
        var query = query(for: request)
        (query.hasWaited, query.isOnlyForRedirect) = (request.isResolved || isSecondTry, isOnlyForRedirect)
        let reader = KnownReaders.Reader(hash: currentReader.identity)
        let wish = RecentRedirects.Reader(file: request.file.id, bytes: request.bytes, by: reader)
        var failed: KnownReaders.Visit?
        if query.tried.isEmpty {
            if isGet { query.avoided = shared.recentRedirects.avoided(by: wish, at: now) }
            failed = shared.knownReaders.advise(&query, of: reader, isRange: request.range != .whole, at: now)
            if failed?.isSure == true, !request.link.isAtPath { query.comesBackFrom = failed?.node }
        } else if query.tried.count == 1, isGet, head.queryValue("direct") == nil {
            current.witnessAgainst = shared.knownReaders.lastMissed(by: reader, at: now)
            if request.bytes.lowerBound == 0 { noteArrival() }
        }
        // From now on, this reader counts in another group.
        let failure = failed?.isSure == false && !isSecondTry ? limit(on: request) : failure
        if failure != nil { query.ownRemaining = .zero }
        if case .overQuota = failure { query.hasHadItsPart = true }
        // The reader will not get this redirect, so it must not count against the holder.
        if keepsWgetHere(request), case let choice = services.routing.preview(query, at: now).choice,
            case .redirect = choice
        {
            return (ClientAction(choice, hasWaited: true), query, Redirect.Notes())
        }
        let route = isGet ? services.routing.decide(query, at: now) : services.routing.preview(query, at: now)
        if !route.holdersToCheck.isEmpty {
            services.backend.redirecting(to: route.holdersToCheck, ByteCount(request.bytes.count))
        }
        let response =
            isSecondTry
            ? ClientAction(route.choice, hasWaited: request.isResolved) : route.action(hasWaited: query.hasWaited)
        let notes = Redirect.Notes(
            back: route.wayBack, sender: route.isCounted && isGet ? services.own.short : nil,
            isFull: !route.canServeHere && isGet && query.tried.isEmpty)
        if route.isShortageHidden, isGet, !isSecondTry, !query.hasHadItsPart {
            services.routing.traffic.turnedAway(from: request.file.id)
        }
        guard isGet, response != .wait, query.tried.count != 1, let holder = route.holder else {
            return (response, query, notes)
        }
        let chosen = holder.id.short
        if chosen != services.own.short, query.tried.isEmpty {
            shared.recentRedirects.redirected(wish, to: chosen, at: now)
        } else if let last = query.avoided.last, query.mirrors.contains(where: { $0.id.short == last }) {
            // Otherwise a crowd behind one address would never be seen as one, and would stay with this node.
            shared.recentRedirects.redirected(wish, to: last, at: now)
        }
        if request.file.length >= Router.smallResponse {
            shared.knownReaders.note(
                chosen, isSure: holder.reach == .sure, for: request.file.id, of: reader,
                isBeginning: query.wantsAllParts || request.bytes.count == request.file.length.bytes, at: now)
        }
        if let failed, failed.isSure { services.routing.note(.cameBack, with: failed.node) }
        return (response, query, notes)
    }

    private func noteArrival() {
        guard current.sender == nil, let sender = head.node(in: "from") else { return }
        current.sender = sender
        services.routing.note(.arrived, with: sender)
    }

    /// Call this when a response with bytes of a file has ended, or one of its several parts.
    func noteEnd(of request: FileRequest, sent: Int64, isComplete: Bool) {
        carried += ByteCount(sent)
        guard !isComplete || current.ranges?.isAtEnd != false else { return }
        noteVersion(of: request, isComplete: isComplete)
        if let sender = current.sender.take() { services.routing.note(.ended(isComplete: isComplete), with: sender) }
        if let holder = current.witnessAgainst.take(), isComplete {
            services.routing.note(.witnessed(network: request.client.network), with: holder)
        }
    }

    func query(for request: FileRequest) -> RoutingQuery {
        var tried = head.queryValue("via").map { token in
            services.via().tried(in: head.text(token), for: request.file.id, at: services.wallTime())
        }
        if tried?.isEmpty ?? true, head.queryValue("direct") != nil { tried = [services.own.short] }
        var query = RoutingQuery(
            file: request.file.id, bytes: request.bytes, client: place(of: request.client),
            family: AddressFamilies(request.client), isSecure: isSecure, tried: tried ?? [],
            ownRemaining: services.allowance.remaining, network: request.client.network)
        let isFromProxy = isFromProxy
        head.describe(request, in: &query)
        if let mirrors = current.mirrors { query.mirrors = mirrors.links.map(\.forRouter) }
        query.port = head.linkPort(at: localPort, isFromProxy: isFromProxy)
        (query.isCrawler, query.carried) = (currentReader.isCrawler, isFromProxy ? .zero : carried)
        if !head.followsRedirects || keepsWgetHere(request)
            || request.ranges?.count ?? 0 > RangeParts.limitOfOlderNodes
        {
            query.staysAt = services.own.short
        }
        return query
    }

    func place(of client: IPAddress) -> Place? {
        guard client == peer else { return services.place(client) }
        if let peerPlace { return peerPlace }
        let place = services.place(client)
        peerPlace = .some(place)
        return place
    }
}

extension IPAddress {
    /// The prefix that routing uses to tell networks apart.
    fileprivate var network: UInt64 {
        switch sitePrefix.first {
        case .v4(let word): UInt64(word)
        case .v6(let high, _): high
        }
    }
}
