import Allowance
import NIOCore
import Primitives
import Routing
import Transport

/// What a redirect tells the node to which it leads.
struct RedirectNotes {
    var back: WayBack?
    /// Whether that node is to report what becomes of the reader.
    var isCounted = false
    /// Whether this node cannot serve the reader, who must then not be sent back.
    var isFull = false
}

// Tells the router about a reader, and what has become of it.
extension Connection {
    /// Chooses the node that serves the reader.
    /// - Parameters:
    ///   - failure: why this node cannot, if that is known.
    ///   - isSecondTry: whether it has been chosen, and has failed.
    func route(
        _ request: FileRequest, _ failure: SendFailure?, isOnlyForRedirect: Bool = false, isSecondTry: Bool = false
    ) -> (
        ClientAction, RoutingQuery, RedirectNotes
    ) {
        let (now, isGet) = (services.now(), head.method == .get && !request.isLinkCheck)
        var query = query(for: request)
        (query.hasWaited, query.isOnlyForRedirect) = (request.isResolved || isSecondTry, isOnlyForRedirect)
        if failure != nil { query.ownRemaining = .zero }
        if case .overQuota = failure { query.hasHadItsPart = true }
        let reader = KnownReaders.Reader(hash: currentReader.identity)
        let wish = RecentRedirects.Reader(file: request.file.id, bytes: request.bytes, by: reader)
        var failed: KnownReaders.Visit?
        if query.tried.isEmpty {
            if isGet { query.avoided = shared.recentRedirects.avoided(by: wish, at: now) }
            failed = shared.knownReaders.advise(&query, of: reader, isRange: request.range != .whole, at: now)
            if failed?.isSure == true, current.path == nil { query.comesBackFrom = failed?.node }
        } else if query.tried.count == 1, isGet, head.queryValue("direct") == nil {
            current.witnessAgainst = shared.knownReaders.lastMissed(by: reader, at: now)
            if request.bytes.lowerBound == 0 { noteArrival() }
        }
        let decision =
            isGet
            ? services.routing.decide(query, at: now, replacing: &lastDecision)
            : services.routing.explain(query, at: now)
        let unchecked = decision.holdersToCheck(for: query, at: now)
        if !unchecked.isEmpty { services.backend.redirecting(to: unchecked, ByteCount(request.bytes.count)) }
        let response =
            isSecondTry
            ? ClientAction(decision.choice, hasWaited: request.isResolved) : decision.response(to: query, at: now)
        let notes = RedirectNotes(
            back: decision.wayBack, isCounted: decision.isCounted && isGet,
            isFull: decision.isCounted && isGet && !decision.canServeHere)
        if decision.isShortageHidden, isGet, !isSecondTry, !query.hasHadItsPart {
            services.routing.traffic.turnedAway(from: request.file.id)
        }
        guard isGet, response != .wait, query.tried.count != 1, !decision.candidates.isEmpty else {
            return (response, query, notes)
        }
        let chosen = decision.candidates[0].node.id.short
        if chosen != services.own.short, query.tried.isEmpty {
            shared.recentRedirects.redirected(wish, to: chosen, at: now)
        }
        if request.file.length >= Router.smallResponse {
            shared.knownReaders.note(
                chosen, isSure: decision.candidates[0].reach == .sure, for: request.file.id, of: reader,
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
        query.isPlayer =
            head.only("sec-fetch-dest").map { head.matches($0, "video") || head.matches($0, "audio") } ?? false
        // A player uses the address again when it seeks, and fails if it is then sent elsewhere.
        if !query.tried.isEmpty, request.bytes.lowerBound == 0, let back = head.queryValue("back") {
            query.wayBack = WayBack(head.text(back))
        }
        if query.tried.count == 1, let node = head.node(in: "from") {
            query.sender = RoutingQuery.Sender(node, canServe: head.queryValue("full") == nil)
        }
        query.isCrawler = currentReader.isCrawler
        let isFromProxy = isFromProxy
        query.port = head.linkPort(at: channel.localAddress?.port, isFromProxy: isFromProxy)
        query.carried = isFromProxy ? .zero : carried
        query.losesConnection = head.losesConnection(forFileCalled: request.link.name)
        // Safari and Apple's players begin with these two bytes.
        query.wantsAllParts = request.bytes == 0..<2
        if !head.followsRedirects || request.ranges?.count ?? 0 > RangeParts.limitOfOlderNodes {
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
