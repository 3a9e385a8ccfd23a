import Allowance
import NIOCore
import Overlay
import Primitives
import Routing
import Serving

// Gets a reader's verdict from `Serving`, and performs it.
extension Connection {
    /// - Parameter obstacle: set if this node was chosen, and cannot send the file after all.
    func serveReader(_ request: FileRequest, after obstacle: Obstacle? = nil) {
        var reader = ReaderRequest(request, head, by: currentReader, arrival, shared)
        (reader.obstacle, reader.hasFailed, reader.mayWaitForMove) = (obstacle, obstacle != nil, mayWaitForMove)
        reader.mayBeReplaced =
            obstacle != nil && current.waits < 3 && request.resource.path?.source != nil
            && body(for: request)?.mayChange != false
        var gate = gate
        let verdict = gate.verdict(on: &reader, reserving: head.method == .get ? request.bytesToReserve : nil)
        current.reader = gate.reader
        if obstacle == nil, sendToMirror(request, insteadOf: verdict) { return }
        report(reader, request)
        switch verdict {
        case .serve where reader.binding == .stableName: passToWebsite()
        case .serve: sendToReader(request)
        case .redirect(.holder(let node, let url, let notes)):
            redirect(request, to: node, at: url, after: reader.query.tried, notes)
        case .redirect(let target): redirect(to: target, home: request.resource.home)
        case .wait(.holders): wait(for: request.link)
        case .wait(.copy(let pause)):
            current.waitedForCopy += pause
            answerAgain(after: pause)
        case .wait(.path):
            current.waits += 1
            answerAgain(after: .zero)
        case .wait(.room): holdWebSeedRequest()
        case .refuse(let obstacle): refuse(obstacle, to: reader, request)
        }
    }

    var arrival: Arrival {
        let isFromProxy = isFromProxy
        return Arrival(
            place: place(of: client), isSecure: isSecure, port: head.linkPort(at: localPort, isFromProxy: isFromProxy),
            carried: isFromProxy ? .zero : carried, mirrors: current.mirrors?.links ?? [],
            waitedForCopy: current.waitedForCopy)
    }

    func query(for request: FileRequest) -> RoutingQuery { RoutingQuery(request, head, arrival, shared) }

    /// Tells the rest of the node what the verdict has shown.
    private func report(_ reader: ReaderRequest, _ request: FileRequest) {
        if !reader.holdersToCheck.isEmpty {
            services.backend.redirecting(to: reader.holdersToCheck, ByteCount(request.bytes.count))
        }
        if reader.demand != .none, reader.binding != .hereOnly, current.heldTimes == 0 {
            services.routing.traffic.turnedAway(from: request.file.id)
        }
        if reader.demand == .refused { request.resource.path?.note(.refused) }
        if reader.obstacle?.isOfReader == true, isFromProxy || head.addressFromCDN != nil,
            head.namesReader(behind: client)
        {
            services.reportProxies(.further(client))
        }
        guard reader.isDownload, reader.query.sender != nil, head.queryValue("direct") == nil else { return }
        current.witnessAgainst = reader.witnessAgainst
        if request.bytes.lowerBound == 0, current.sender == nil, let sender = head.node(in: "from") {
            current.sender = sender
            services.routing.withRouter { $0.note(.arrived, with: sender) }
        }
    }

    /// Call this when a response with bytes of a file has ended, or one of its several parts.
    func noteEnd(of request: FileRequest, sent: Int64, isComplete: Bool) {
        carried += ByteCount(sent)
        guard !isComplete || current.ranges?.isAtEnd != false else { return }
        if let sender = current.sender.take() {
            services.routing.withRouter { $0.note(.ended(isComplete: isComplete), with: sender) }
        }
        if let holder = current.witnessAgainst.take(), isComplete {
            services.routing.withRouter { $0.note(.witnessed(network: request.client.network), with: holder) }
        }
    }

    // MARK: Redirects

    private func redirect(
        _ request: FileRequest, to node: NodeID, at url: String, after tried: [ShortID], _ notes: RedirectNotes
    ) {
        if let mirrors = current.mirrors, let link = mirrors.links[node] {
            return redirect(request, to: link, for: mirrors.wish)
        }
        let resource = request.resource
        if head.method == .get, node != services.own, tried.isEmpty, resource.file.publisher == services.own {
            count(.redirected(ByteCount(request.likelySize)), length: resource.file.length)
        }
        if head.method == .get, node != services.own, let budget = resource.budget {
            services.budgets?.redirected(Int64(request.bytes.count), of: budget, to: node)
        }
        let path = resource.link.isAtPath ? decodedPath : head.decodedQueryValue("at")
        respond(
            Redirect(
                resource: resource, holder: node.short, url: url, tried: tried,
                isForPart: head.queryValue("part") != nil, path: path, time: services.wallTime()), notes)
    }

    /// Keeps the query. So a publisher finds its own token in `via`, and does not choose this supporter again.
    func redirect(to target: Verdict.Target, home: String?) {
        guard target == .trial else {
            return redirect(to: (home ?? "") + head.pathText + (head.queryText.map { "?" + $0 } ?? ""))
        }
        // An existing site drops the query of a request that it hands over.
        let first = mayBeProxy ? try? head.segments().first : nil
        let mayBeOldLink = first.map { services.paths?.hasPaths(below: $0) == true && !isOfMember($0) } == true
        let address = mayBeOldLink ? services.url() + head.pathText : ""
        redirect(to: address + "?" + (head.queryText.map { $0 + "&" } ?? "") + "rest")
    }

    func redirect(to url: String, path: [UInt8] = []) {
        respond(bare: .found, contentLength: 0) {
            $0.writeStaticString("Location: ")
            $0.write(url: url.utf8)
            $0.write(encodingPath: path)
            $0.writeStaticString("\r\nCache-Control: no-store\r\nAccess-Control-Allow-Origin: *\r\n")
        }
    }

    /// A mirror sends no reader back, so it is asked first. If it fails, another holder is chosen.
    func redirect(_ request: FileRequest, to link: MirrorLink, for wish: MirrorWish) {
        guard let admission = services.mirrors?.admit(wish, to: link) else { return send(request, to: link) }
        ask(admission) { connection, isAdmitted in
            guard !isAdmitted else { return connection.send(request, to: link) }
            connection.current.mirrors?.doubt(link)
            connection.serveReader(request)
        }
    }

    private func send(_ request: FileRequest, to link: MirrorLink) {
        if head.method == .get, request.file.publisher == services.own {
            count(.redirected(ByteCount(request.likelySize)), length: request.file.length)
            services.downloads?.count(
                ReaderDownload(request, head, isLaterPart: false), sent: request.likelySize, byMirror: link.offer.id)
        }
        respond(.found, text: String("\(Redirect.body)".dropLast())) {
            $0.write(field: "Location: ", link.url.utf8)
            $0.write(field: "Cache-Control: ", "no-store")
            // Web space often refuses links from other sites.
            $0.write(field: "Referrer-Policy: ", "no-referrer")
            $0.write(field: "Access-Control-Allow-Origin: ", "*")
            $0.writeEntityTag(request.resource.tag)
        }
    }

    // MARK: Waits

    /// Delays the answer until a holder can serve the client, or until it is clear that none will. For a file that is
    /// already known, the trackers are not asked.
    func wait(for link: RequestedLink) {
        current.waits += 1
        ask { [backend = services.backend] in
            await backend.resolve(link.file)
        } then: { connection, outcome in
            guard case .stableName = link.origin else { return connection.answerFile(link, outcome: outcome) }
            connection.answer()
        }
    }

    func answerAgain(after pause: Duration) {
        ask {
            _ = try? await Task.sleep(for: pause)
        } then: { connection, _ in
            if connection.current.heldTimes > 0, connection.reader.inputEnded {
                connection.linger()
            } else {
                connection.answer()
            }
        }
    }

    /// One wait is not enough, since the move may take the holder away just as that wait ends.
    var mayWaitForMove: Bool { current.waits < 2 && services.moves?.isSettling == true }

    // MARK: Refusals

    private func refuse(_ obstacle: Obstacle, to reader: ReaderRequest, _ request: FileRequest) {
        let size = Int64(request.bytes.count)
        let refusal = gate.refusal(for: obstacle, to: reader) {
            // Every response head takes less than 2048 bytes.
            $0.overhead = ByteCount(opening + cost.ahead(size + 2048) - size)
            ($0.hasMirrors, $0.isUnposted) = (current.mirrors?.exist == true, request.resource.isUnposted)
        }
        services.routing.note(refusal, to: reader, isOwn: request.file.publisher == services.own, at: services.now())
        refuse(refusal)
    }

    /// Writes out every refusal of a file.
    func refuse(_ refusal: Refusal) {
        if let reason = EdgeCounts.Reason(refusal.obstacle), isFromReader {
            shared.count(reason)
            current.isUnwanted = reason != .requestsOfPrefix
            if current.isUnwanted { count(.refused, length: .zero) }
        }
        guard refusal.obstacle != .blocked else {
            // An existing site sends the file itself after a 403.
            return respond(head.has("potluck-site") ? .notAcceptable : .forbidden, text: refusal.sentence) {
                $0.write(field: "Cache-Control: ", "no-store")
            }
        }
        refuseOrAskToRetry(HTTPError(refusal))
    }

    // MARK: The reader

    var currentReader: Reader {
        current.reader ?? services.readers.reader(of: head, client, from: peer, settings.trustedProxies)
    }

    var gate: ReaderGate { ReaderGate(reader: currentReader, shared: shared) }

    func count(_ event: HeavyReaders.Event, length: ByteCount) {
        services.readers.count(event, for: currentReader, head, length: length, at: services.wallTime())
    }

    func count(sent: Int64, of file: RoutingFile) {
        count(file.publisher == services.own ? .sent(ByteCount(sent)) : .lent(ByteCount(sent)), length: file.length)
    }

    func place(of client: IPAddress) -> Place? {
        guard client == peer else { return services.place(client) }
        if let peerPlace { return peerPlace }
        let place = services.place(client)
        peerPlace = .some(place)
        return place
    }
}
