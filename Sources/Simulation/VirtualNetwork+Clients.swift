internal import Allowance
internal import Catalogue
internal import Overlay
internal import Primitives
internal import Routing

/// Serves clients as the public server of a real node does.
extension VirtualNetwork {
    /// The approximate size of a redirect or an error response, including the headers.
    private static let answerCost = ByteCount(750)
    /// How long a client waits for a response.
    static let patience = Duration.seconds(30)

    /// A client near `place` requests a file from the nearest running node. Returns nil if no node runs.
    mutating func ask(_ file: FileID, near place: Place?) -> ClientID? {
        let here = NetworkLocation(word: 0, place: place, access: .zero)
        let running = nodes.indices.filter { nodes[$0].isUp }
        let nearest = running.min { one, other in
            (nodes[one].location.distance(to: here) ?? .infinity, one)
                < (nodes[other].location.distance(to: here) ?? .infinity, other)
        }
        return nearest.map { ask(file, at: $0, near: place) }
    }

    /// A client near `place` requests a file from a node.
    mutating func ask(_ file: FileID, at index: Int, near place: Place?) -> ClientID {
        let word = generator.next()
        let location = NetworkLocation(
            word: word, place: place, access: NetworkLocation.Line.home.draw(using: &generator))
        return ask(file, at: index, from: location)
    }

    /// Requests a file over a new connection.
    /// - Parameter isPassing: whether the client is removed as soon as its request has ended.
    @discardableResult
    mutating func ask(
        _ file: FileID, at index: Int, from location: NetworkLocation, isPassing: Bool = false,
        downlink: ByteCount? = nil, as waster: VirtualClient.Waster? = nil
    ) -> ClientID {
        numbers += 1
        let id = ClientID(number: numbers)
        clients[id] = VirtualClient(
            file: file, location: location, asked: now, isPassing: isPassing, entry: index, downlink: downlink,
            waster: waster)
        if waster == nil { observeRequest(of: id) }
        schedule(.client(id, at: index), after: roundTrip(from: index, to: location) + delay(from: index, to: location))
        return id
    }

    mutating func arrive(_ id: ClientID, at index: Int) {
        guard let client = clients[id], client.outcome == nil else { return }
        guard !client.isFirewalled || nodes[index].machine.hasStandardPort else { return comeBack(id, from: index) }
        guard !nodes[index].troubles.isHTTPClosed,
            let isKnown = nodes[index].process?.publicServer.knows(client.file)
        else { return conclude(id, .cutOff(by: nodes[index].id)) }
        let run = currentRun(of: index)
        if case .supporter(let publisher) = nodes[index].machine.role {
            return arrive(id, atSupporter: run, of: publisher)
        }
        if nodes[index].machine.role.mirror != nil { return arrive(id, atMirror: run) }
        clients[id]?.mirrorSearch = nil
        if let sender = client.sender, client.tried.count == 1 {
            clients[id]?.countedAt = run
            note(.arrived, with: sender, at: run)
        }
        if isKnown { decide(id, at: run) } else { search(id, client.file, at: run) }
    }

    /// A reader whose connection hangs opens the link once more.
    private mutating func comeBack(_ id: ClientID, from index: Int) {
        guard let client = clients[id], !client.hasComeBack else { return conclude(id, .cutOff(by: nodes[index].id)) }
        clients[id]?.hasComeBack = true
        clients[id]?.tried = []
        clients[id]?.hasWaited = false
        schedule(.client(id, at: client.entry), after: Self.patience)
    }

    private mutating func note(_ event: ReaderNews.Event, with member: ShortID, at run: Run) {
        guard isRunning(run) else { return }
        nodes[run.node].process?.publicServer.router.note(event, with: member)
        scheduleTally(at: run)
    }

    /// The node looks up the file's holders. The client waits for the result, but no longer than `lookUpTimeout`.
    private mutating func search(_ id: ClientID, _ file: FileID, at run: Run) {
        clients[id]?.hasWaited = true
        nodes[run.node].process?.publicServer.searching[file, default: []].append(id)
        schedule(.lookUpOverdue(id, run), after: VirtualNetworkSettings.lookUpTimeout)
        deliver(.file(.wanted(file)), to: run)
    }

    mutating func resolved(_ file: FileID, _ outcome: LookUpOutcome, at run: Run) {
        let waiting = nodes[run.node].process?.publicServer.searching.removeValue(forKey: file)
        for id in waiting ?? [] {
            clients[id]?.lookUp = outcome
            decide(id, at: run)
        }
    }

    mutating func lookUpOverdue(_ id: ClientID, at run: Run) {
        guard isRunning(run), let client = clients[id],
            let place = nodes[run.node].process?.publicServer.searching[client.file]?.firstIndex(of: id)
        else { return }
        nodes[run.node].process?.publicServer.searching[client.file]?.remove(at: place)
        clients[id]?.lookUp = .postponed(VirtualNetworkSettings.lookUpTimeout)
        decide(id, at: run)
    }

    mutating func decide(_ id: ClientID, at run: Run) {
        guard let mirrors = findMirrors(for: id, at: run) else { return }
        guard let client = clients[id], let usage = nodes[run.node].process?.publicServer.meter.usage else { return }
        var query = RoutingQuery(
            file: client.file, bytes: bytes(for: client, at: run), client: client.place, family: .v4,
            tried: client.tried, ownRemaining: usage.promise, hasWaited: client.hasWaited)
        if !client.tried.isEmpty, client.received == 0 { query.wayBack = client.wayBack }
        (query.port, query.needsSureHolder) = (.ofOwnURL, client.hasComeBack)
        (query.isCrawler, query.mirrors) = (client.isCrawler, mirrors)
        let limit = limit(on: client, at: run)
        let hasHadItsPart = limit?.group.isCrowd == false
        if limit != nil { (query.ownRemaining, query.hasHadItsPart) = (.zero, hasHadItsPart) }
        if client.tried.count == 1 {
            query.sender = .init(client.sender ?? client.wayBack?.node, canServe: !client.isFullAtSender)
        }
        guard let decision = decide(query, at: run) else { return }
        var response = decision.action(hasWaited: query.hasWaited)
        if client.tried.isEmpty { clients[id]?.isFullAtSender = !decision.canServeHere }
        if case .nobody = decision.choice, response != .wait, hasHadItsPart || client.isCrawler {
            return tell(.answered(id, .unavailable(.exhausted)), id, at: run)
        }
        if response != .wait { clients[id]?.wayBack = response == .serve ? nil : decision.wayBack }
        if client.tried.isEmpty { clients[id]?.sender = decision.isCounted ? nodes[run.node].id.short : nil }
        if case .redirect = response { clients[id]?.countedAt = nil }
        let unchecked = decision.holdersToCheck
        if !unchecked.isEmpty {
            let length = nodes[run.node].process?.publicServer.router[client.file]?.length ?? .zero
            deliver(.redirecting(to: unchecked, length), to: run)
            checkSupporters(among: unchecked, at: run)
        }
        if decision.isShortageHidden, !hasHadItsPart {
            note(ReaderTraffic(file: query.file, region: nil, size: .zero), at: run)
        }
        if response == .serve {
            guard !serve(id, at: run) else { return }
            // The node cannot pay for the response. For example, its allowance covers the file, but not the HTTP head
            // as well.
            query.ownRemaining = .zero
            if client.tried.isEmpty { clients[id]?.isFullAtSender = true }
            response = ClientAction(decide(query, at: run)?.choice ?? .unknown, hasWaited: query.hasWaited)
        }
        act(on: response, to: query, id, at: run)
    }

    private mutating func decide(_ query: RoutingQuery, at run: Run) -> ClientRoute? {
        lookUpHolders(of: query.file, at: run)
        let decision = nodes[run.node].process?.publicServer.router.decide(query, at: now)
        scheduleTally(at: run)
        stirLinks(at: run)
        return decision
    }

    private mutating func scheduleTally(at run: Run) {
        guard nodes[run.node].process?.publicServer.isTallying == false else { return }
        nodes[run.node].process?.publicServer.isTallying = true
        schedule(.tally(run), after: VirtualNetworkSettings.reportInterval)
    }

    /// Tells the overlay what readers need of lines, and which nodes get many of them. Runs every second meanwhile.
    mutating func tally(_ run: Run) {
        guard isRunning(run), let busy = nodes[run.node].process?.publicServer.router.takeBusy(at: now) else { return }
        nodes[run.node].process?.publicServer.isTallying = !busy.isEmpty
        if let demand = nodes[run.node].process?.publicServer.router.takeLineDemand(at: now), !demand.isEmpty {
            deliver(.line(.demand(demand)), to: run)
        }
        guard !busy.isEmpty else { return }
        measures.failureDetection.watches(
            run.node, busy.map { index(of: $0.node) }.filter { nodes[$0].isMember }, at: now)
        schedule(.tally(run), after: VirtualNetworkSettings.reportInterval)
        deliver(.redirected(busy), to: run)
    }

    /// Updates the router's entries for this node and for the file's holders. This happens only when a client asks,
    /// because routing tables with all nodes would not fit in memory (see `perform`).
    private mutating func lookUpHolders(of file: FileID, at run: Run) {
        guard let holders = nodes[run.node].process?.publicServer.router[file]?.holders.map(\.id) else { return }
        for id in [nodes[run.node].id] + holders {
            guard let node = nodes[run.node].process?.overlay.routingNode(id) else {
                nodes[run.node].process?.publicServer.router.apply(.nodeGone(id))
                continue
            }
            nodes[run.node].process?.publicServer.router.apply(.node(node))
        }
    }

    mutating func serve(_ id: ClientID, at run: Run) -> Bool {
        guard let file = clients[id]?.file, let route = nodes[run.node].process?.publicServer.router[file] else {
            return false
        }
        let count = PieceGeometry(length: route.length).count
        let pieces = min(clients[id]?.received ?? 0, count)..<count
        guard begin(.client(id), file, pieces, length: route.length, at: run) else { return false }
        clients[id]?.hasBegun = true
        if clients[id]?.waster == nil { observeRoute(of: id, length: route.length, by: run.node) }
        return true
    }

    private mutating func act(
        on response: ClientAction, to query: RoutingQuery, _ id: ClientID, at run: Run
    ) {
        switch response {
        case .redirect(let node, _):
            if !confirmMirror(node, for: id, at: run) { redirect(id, to: node, at: run) }
        case .wait: search(id, query.file, at: run)
        case .notFound:
            guard case .postponed(let pause)? = clients[id]?.lookUp else {
                return tell(.answered(id, .notFound), id, at: run)
            }
            sendAway(id, .postponed(pause), for: pause, at: run)
        case .gone(let absence): tell(.answered(id, .gone(absence)), id, at: run)
        case .serve, .exhausted:
            note(ReaderTraffic(file: query.file, region: nil, size: .zero), at: run)
            let pause = nodes[run.node].process?.publicServer.router.untilServed(query, at: now)
            sendAway(id, .unavailable(.exhausted), for: pause, at: run)
        case .retry(let pause, let reason): sendAway(id, .unavailable(reason), for: pause, at: run)
        }
    }

    mutating func redirect(_ id: ClientID, to node: NodeID, at run: Run) {
        if let client = clients[id] { checkRedirect(of: client, from: run.node, to: node) }
        clients[id]?.tried.append(node.short)
        let next = index(of: node)
        // The client has to open a new connection to the next node.
        let connecting = clients[id].map { roundTrip(from: next, to: $0.location) * 3 / 2 } ?? .zero
        tell(.client(id, at: next), id, at: run, pausing: connecting)
    }

    /// Tells the client to retry after a pause. If the client's total waiting time stays within `longestStay`, the
    /// browser retries by itself, and begins at the original link again.
    private mutating func sendAway(
        _ id: ClientID, _ outcome: VirtualClient.Outcome, for pause: Duration?, at run: Run
    ) {
        guard let client = clients[id], client.isPassing, let pause, client.stayedAway + pause <= Self.longestStay
        else {
            return tell(.answered(id, outcome), id, at: run)
        }
        clients[id]?.stayedAway += pause
        clients[id]?.tried = []
        clients[id]?.hasWaited = false
        let connecting = roundTrip(from: client.entry, to: client.location)
        tell(.client(id, at: client.entry), id, at: run, pausing: pause + connecting)
    }

    /// The longest total time that a reader waits before closing the page. The number is a guess.
    private static let longestStay = Duration.seconds(120)

    /// Sends a small response, if the node's allowance covers it.
    mutating func tell(_ then: SimulationEvent, _ id: ClientID, at run: Run, pausing pause: Duration = .zero) {
        let cost = Self.answerCost + (clients[id]?.handshake ?? .zero)
        guard reserve(cost, for: .answers, at: run) else {
            return conclude(id, .cutOff(by: nodes[run.node].id))
        }
        let way = clients[id].map { delay(from: run.node, to: $0.location) } ?? .zero
        pay(VirtualServer.UnpaidMessage(size: cost, kind: .answers, then: then, delay: way + pause), at: run)
    }

    /// The range of bytes that a client still needs; nil if it needs the whole file.
    func bytes(for client: VirtualClient, at run: Run) -> Range<Int64>? {
        guard client.received > 0, let length = nodes[run.node].process?.publicServer.router[client.file]?.length else {
            return nil
        }
        let geometry = PieceGeometry(length: length)
        return geometry.bytes(of: min(client.received, geometry.count)..<geometry.count)
    }

    /// After a broken download, a browser requests the rest by itself from the original link. Chromium does so up to
    /// five times.
    private mutating func resumes(_ id: ClientID, after outcome: VirtualClient.Outcome) -> Bool {
        guard case .cutOff = outcome, let client = clients[id], client.isPassing, client.hasBegun,
            workload.demand.resumes, client.resumptions < Self.mostResumptions
        else { return false }
        clients[id]?.resumptions += 1
        clients[id]?.tried = []
        clients[id]?.hasWaited = false
        schedule(
            .client(id, at: client.entry),
            after: Self.resumptionPause + roundTrip(from: client.entry, to: client.location) * 2)
        return true
    }

    private static let mostResumptions = 5
    private static let resumptionPause = Duration.seconds(1)

    /// Records the final outcome of a request. Then removes the client if `isPassing` is set.
    mutating func conclude(_ id: ClientID, _ outcome: VirtualClient.Outcome) {
        if let sender = clients[id]?.sender, let run = clients[id]?.countedAt.take() {
            note(.ended(isComplete: outcome == .served(by: nodes[run.node].id)), with: sender, at: run)
        }
        guard let client = clients[id], client.outcome == nil, !resumes(id, after: outcome) else { return }
        clients[id]?.outcome = outcome
        if outcome == .gaveUp, let transfer = client.transfer { settle(transfer) }
        if client.waster == nil { observe(client, outcome) } else { observe(waster: client, outcome) }
        if client.isPassing { clients[id] = nil }
    }
}
