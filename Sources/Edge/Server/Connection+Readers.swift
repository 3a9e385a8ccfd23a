import Allowance
import NIOCore
import Primitives
public import Routing
import Transport

// Readers are served here, redirected to a better holder, or asked to retry later.
extension Connection {
    func serveReader(_ request: FileRequest) {
        // The file exists even if nobody can send it now, and another holder might describe it differently.
        if head.method == .head, head.isSyncing(request.link), (try? send(request)) != nil { return }
        if let renewal = request.resource.budgetRenewal(shared) {
            let pause = max(.seconds(1), renewal - services.wallTime())
            return askToRetry(
                after: pause,
                "This file has used up the budget that its publisher has set; try again in \(Self.text(pause)).")
        }
        if yieldToFirstCopy(request) { return }
        if request.resource.isSentHere { return sendToReader(request) }
        let limit = limit(on: request)
        let (response, query, notes) = route(request, limit)
        guard response == .serve else { return respond(response, to: request, query, notes, because: limit) }
        sendToReader(request)
    }

    /// Chooses another holder, because this node cannot send the file after all.
    func serveElsewhere(_ request: FileRequest, because failure: SendFailure) {
        if let home = request.resource.home { return sendBack(to: home) }
        if failure == .unaffordable, yieldToFirstCopy(request) { return }
        guard !request.isForWebSeed else {
            if failure == .unaffordable, current.heldTimes == 0, !currentReader.isCrawler {
                services.routing.traffic.turnedAway(from: request.file.id)
            }
            return holdWebSeedRequest()
        }
        guard !request.resource.isBoundToPath || request.resource.path?.mayLeavePath == true else {
            noteFurtherProxy(after: failure)
            return refuseAtPath(request, because: failure)
        }
        let (response, query, notes) = route(request, failure, isSecondTry: true)
        respond(response, to: request, query, notes, because: failure)
    }

    /// - Parameter failure: why this node does not send the file, if it has it.
    private func respond(
        _ response: ClientAction, to request: FileRequest, _ query: RoutingQuery, _ notes: Redirect.Notes,
        because failure: SendFailure?
    ) {
        if let failure { noteFurtherProxy(after: failure) }
        switch (response, failure) {
        case (.redirect, _), (.wait, .overQuota?), (.wait, .noMemory?), (_, nil), (_, .unaffordable?):
            respond(response, to: request, query, notes)
        case (_, .unreadable?): refuseUnreadable()
        case (_, .noMemory?): refuseWithoutMemory()
        case (_, .overQuota(let reason, let pause, let sentence)?):
            noteRefusal(reason)
            askToRetry(.tooManyRequests, after: pause, sentence)
        }
    }

    private func noteFurtherProxy(after failure: SendFailure) {
        guard case .overQuota = failure, isFromProxy || head.addressFromCDN != nil, head.namesReader(behind: client)
        else { return }
        services.reportProxies(.further(client))
    }

    private func respond(
        _ response: ClientAction, to request: FileRequest, _ query: RoutingQuery, _ notes: Redirect.Notes
    ) {
        switch response {
        case .redirect(let node, let url): redirect(request, to: node, at: url, after: query.tried, notes)
        case .wait: wait(for: request.link)
        case .notFound where mayWaitForMove, .retry where mayWaitForMove: wait(for: request.link)
        case .notFound: refuse(HTTPError(.notFound, "No node of this network knows this file."))
        case .gone(let reason): refuse(HTTPError(reason))
        case .serve, .exhausted:
            noteFailure(of: request, query)
            refuseExhausted(request, query)
        case .retry(let pause, let reason):
            noteFailure(of: request, query)
            askToRetry(after: pause, "\(reason.sentence).")
        }
    }

    private func noteFailure(of request: FileRequest, _ query: RoutingQuery) {
        guard request.file.publisher == services.own, head.method == .get, !request.isLinkCheck, !query.isCrawler
        else { return }
        services.routing.failingFiles.note(request.file.id, at: services.now())
    }

    /// Refuses the reader, and says when a holder might be able to afford the file.
    private func refuseExhausted(_ request: FileRequest, _ query: RoutingQuery) {
        guard !services.allowance.cannotLease else { return refuseWithoutLease() }
        guard !services.allowance.isSuspended else { return refuseSuspended() }
        guard !query.isCrawler else {
            noteRefusal(.crawler)
            return askToRetry(
                .tooManyRequests, after: .seconds(86_400), "The file's publisher has nothing left for crawlers.")
        }
        let isPromised = isPromised(request, query)
        // HEAD requests come from link checkers and previews, so they do not count as demand for more copies.
        if head.method != .head, !request.isLinkCheck {
            services.routing.traffic.turnedAway(from: request.file.id)
            request.resource.path?.note(.refused)
        }
        let untilPeriodEnds = max(.seconds(1), services.untilPeriodEnds())
        let untilServed = services.routing.untilServed(query, at: services.now())
        if let untilServed, waitForSupporter(request, for: untilServed) { return }
        if isPromised {
            // Another copy of the file may be complete before the downloads in progress end.
            askToRetry(
                after: min(.unreachablePause, untilPeriodEnds, untilServed ?? .unreachablePause),
                "The rest of this node's allowance is reserved for downloads in progress; try again when some end.")
        } else if let untilServed {
            askToRetry(
                after: min(untilServed, untilPeriodEnds),
                "The nodes that have this file are busy with other readers; try again in a moment.")
        } else if services.routing.noteRefusal(ifForLackOfHTTPS: query, at: services.now()) {
            let pause = min(.seconds(3600), untilPeriodEnds)
            askToRetry(
                after: pause,
                "The nodes that could still send this file have no certificate for https; tell its publisher, or try again in \(Self.text(pause))."
            )
        } else if current.mirrors?.exist == true {
            guard !refuseToSendCutFileOn(request) else { return }
            let pause = min(.seconds(300), untilPeriodEnds)
            askToRetry(
                after: pause,
                "\(Unavailability.exhausted.sentence), and no mirror can send it to you now; try again in \(Self.text(pause))."
            )
        } else {
            let untilRenewed = untilAffordable(request)
            let pause = max(.seconds(1), min(untilRenewed, services.routing.untilLent(query) ?? untilRenewed))
            askToRetry(
                after: pause,
                "\(Unavailability.exhausted.sentence); try again in \(Self.text(pause)).")
        }
    }

    /// Counts what this node keeps from its own file too. What it keeps from those of others shrinks with time; see `untilLent`.
    func untilAffordable(_ request: FileRequest) -> Duration {
        let isOwn = request.file.publisher == services.own
        let withheld = isOwn ? services.routing.withheld(from: request.file, isCopy: false) : .zero
        return services.untilAffordable(ByteCount(request.bytes.count) + withheld)
    }

    /// Whether this node could serve the request if no allowance were reserved for other downloads. If so, the client
    /// should retry soon, since these downloads may end early.
    private func isPromised(_ request: FileRequest, _ query: RoutingQuery) -> Bool {
        let usage = services.allowance.usage
        guard usage.reserved != .zero else { return false }
        let size = Int64(request.bytes.count)
        // Every response head takes less than 2048 bytes.
        let around = ByteCount(opening + cost.ahead(size + 2048) - size)
        var query = query
        query.ownRemaining = max(.zero, usage.limits.room(for: .serving, beside: usage.spent) - around)
        return services.routing.preview(query, at: services.now()).choice == .here
    }

    /// Formats a pause for people, rounded up: `"13 hours"`.
    private static func text(_ pause: Duration) -> String {
        let seconds = pause.wholeMilliseconds / 1000
        if seconds == 1 { return "1 second" }
        let units: [(name: String, length: Int64)] = [("days", 86_400), ("hours", 3600), ("minutes", 60)]
        let unit = units.first { seconds > $0.length * 2 } ?? ("seconds", 1)
        return "\((seconds + unit.length - 1) / unit.length) \(unit.name)"
    }

    func redirect(
        _ request: FileRequest, to node: NodeID, at url: String, after tried: [ShortID], _ notes: Redirect.Notes
    ) {
        guard !refuseToSendCutFileOn(request), !tryRedirectOnWget() else { return }
        loseSight(of: request)
        if let mirrors = current.mirrors, let link = mirrors[node] {
            return redirect(request, to: link, for: mirrors.wish)
        }
        let (resource, size) = (request.resource, Int64(request.bytes.count))
        if head.method == .get, node != services.own {
            if let budget = resource.budget { services.budgets?.redirected(size, of: budget, to: node) }
            if tried.isEmpty, resource.file.publisher == services.own {
                services.readers.count(
                    .redirected(ByteCount(request.likelySize)), for: currentReader, head, length: resource.file.length,
                    at: resource.foundAt)
            }
        }
        let path = resource.link.isAtPath ? decodedPath : head.decodedQueryValue("at")
        respond(
            Redirect(
                resource: resource, holder: node.short, url: url, tried: tried,
                isForPart: head.queryValue("part") != nil, path: path, time: services.wallTime()), notes)
    }

    /// Asks the nodes that may know the file's holders (its trackers), then answers.
    func lookUp(_ link: RequestedLink) {
        let prefix = settings.trustedProxies.sitePrefix(of: client, from: peer)
        switch shared.lookUps.take(for: prefix) {
        case .taken: break
        case .partyFull:
            shared.count(.lookUps)
            return askToRetry(
                .tooManyRequests, after: .busyPause,
                "Your network is asking for too many unknown files at once.")
        case .full:
            shared.count(.lookUps)
            return askToRetry(after: .busyPause, "This node is looking for too many files at once.")
        }
        let lookUps = shared.lookUps
        loop.scheduleTask(in: .nanoseconds(settings.lookUpPause.wholeNanoseconds)) { lookUps.giveBack(for: prefix) }
        wait(for: link)
    }

    /// Delays the answer until a holder can serve the client, or until it is clear that none will. For a file that is
    /// already known, the trackers are not asked.
    func wait(for link: RequestedLink) {
        let backend = services.backend
        current.waits += 1
        ask {
            await backend.resolve(link.file)
        } then: { connection, outcome in
            connection.answerFile(link, outcome: outcome)
        }
    }

    /// One wait is not enough, since the move may take the holder away just as that wait ends.
    var mayWaitForMove: Bool { current.waits < 2 && services.moves?.isSettling == true }
}

extension HTTPError {
    /// The response for a file that is no longer offered.
    public init(_ reason: GoneReason) {
        let status =
            switch reason {
            case .withdrawn, .expired, .denied: HTTPStatus.gone
            case .blocked: HTTPStatus.unavailableForLegalReasons
            }
        self.init(status, "\(reason)")
        goneReason = reason
    }
}

extension Unavailability {
    fileprivate var sentence: String {
        switch self {
        case .exhausted: "Every node that has this file has used up its allowance"
        case .redirectedEnough: "The nodes that you were sent to cannot send this file; open the original link again"
        case .filling: "No node that could send this file now has all of it"
        case .unproven: "The nodes that have this file have not proven their addresses yet"
        case .passedOver: "The nodes that have this file do not answer now"
        case .withoutHTTPS: "No node that has this file, and can send it now, can be reached over https"
        case .unreachable: "No node that has this file can be reached now"
        }
    }
}
