internal import Allowance
internal import Catalogue
internal import Membership
internal import Overlay
internal import Primitives
internal import Routing

/// Carries out the steps of a publisher's `OutsideHolder`s, as `SupporterLink` does.
extension VirtualNetwork {
    /// The size of an order or a report without its files.
    static let orderCost = ByteCount(1000)
    private static let orderTimeout = Duration.seconds(4)
    /// A real link advances every second. That would take most of the time of a simulated month.
    private static let idleLinkPause = Duration.seconds(30)

    mutating func handle(_ event: OutsideEvent, at run: Run) {
        guard isRunning(run) else { return }
        switch event {
        case .advance(let index):
            if link(to: index, at: run)?.dueAt.map({ $0 <= now }) == true { advance(index, at: run) }
        case .result(let index, let step, let event):
            guard let link = link(to: index, at: run), step == nil || step == link.step else { return }
            if step != nil { link.step = nil }
            take(event, from: index, at: run)
            if step != nil { continueSteps(index, at: run) }
        case .askMirrors: askMirrors(at: run)
        case .answered(let index, let request, let answer):
            changeMirror(index, at: run) { [now] in $0.handle(.answered(request, answer), at: now) }
            askMirrors(at: run)
        case .checksOverdue: releaseReaders(at: run)
        case .order(let take, let drop, let step, let publisher):
            answerOrder(take, drop, step: step, from: publisher, at: run)
        case .fetchPart: fetchPart(at: run)
        }
    }

    mutating func beginLinks(at run: Run) {
        for index in nodes[run.node].supporters where !nodes[index].isExcluded {
            nodes[run.node].process?.links[index] = VirtualLink(
                OutsideHolder(nodes[index].id, at: now), startedAt: wallTime(of: run.node))
        }
        stirLinks(at: run)
        guard nodes[run.node].machine.role.isSupporter else { return }
        for posting in nodes[run.node].supported { route(supported: posting, at: run) }
        greetIfDue(run)
    }

    func link(to index: Int, at run: Run) -> VirtualLink? {
        isRunning(run) ? nodes[run.node].process?.links[index] : nil
    }

    /// Called when a node has readers, or its files change.
    mutating func stirLinks(at run: Run) {
        for index in nodes[run.node].supporters {
            link(to: index, at: run)?.busyUntil = now + .seconds(5)
            scheduleLink(index, after: .seconds(1), at: run)
        }
    }

    mutating func callSupporter(_ index: Int, at run: Run) {
        link(to: index, at: run)?.isWanted = true
        scheduleLink(index, after: .zero, at: run)
    }

    // MARK: Readers

    /// Asks those of these nodes that are supporters whether they answer.
    mutating func checkSupporters(among holders: [NodeID], at run: Run) {
        for index in nodes[run.node].supporters where holders.contains(nodes[index].id) {
            guard let link = link(to: index, at: run), link.holder.report != nil,
                now - link.holder.heardAt > .seconds(2)
            else { continue }
            link.isAwaited = true
            callSupporter(index, at: run)
        }
    }

    /// Returns whether the readers of the file have to wait for those answers.
    mutating func awaitSupporters(_ file: FileID, _ outcome: LookUpOutcome, at run: Run) -> Bool {
        guard let process = nodes[run.node].process, process.links.values.contains(where: \.isAwaited) else {
            return false
        }
        if process.awaitingSupporters.isEmpty { schedule(.outside(.checksOverdue, run), after: .seconds(1)) }
        process.awaitingSupporters.append((file, outcome))
        return true
    }

    private mutating func releaseReaders(at run: Run) {
        guard let process = nodes[run.node].process else { return }
        for (file, outcome) in exchange(&process.awaitingSupporters, with: []) { resolved(file, outcome, at: run) }
    }

    // MARK: Steps

    private mutating func scheduleLink(_ index: Int, after pause: Duration, at run: Run) {
        guard let link = link(to: index, at: run), link.dueAt.map({ now + pause < $0 }) ?? true else { return }
        link.dueAt = now + pause
        schedule(.outside(.advance(index), run), after: pause)
    }

    private mutating func advance(_ index: Int, at run: Run) {
        guard let link = link(to: index, at: run) else { return }
        link.dueAt = nil
        guard link.step == nil else { return }
        for use in nodes[run.node].process?.publicServer.router.takeUse(ofSupporter: nodes[index].id) ?? [] {
            link.holder.handle(.redirected(use.size, latest: use.file), at: now)
        }
        if exchange(&link.isWanted, with: false) { link.holder.handle(.wanted, at: now) }
        continueSteps(index, at: run)
    }

    private mutating func continueSteps(_ index: Int, at run: Run) {
        guard let link = link(to: index, at: run) else { return }
        while link.step == nil, isRunning(run), let step = link.holder.next(at: now) {
            if let event = perform(step, of: link, index, at: run) { take(event, from: index, at: run) }
        }
        guard link.step == nil else { return }
        if link.holder.report == nil ? !link.holder.isMissing(at: now) : !link.holder.copies.offered.isEmpty {
            link.busyUntil = now + .seconds(5)
        }
        scheduleLink(
            index, after: link.isWanted ? .milliseconds(200) : now < link.busyUntil ? .seconds(1) : Self.idleLinkPause,
            at: run)
    }

    private mutating func take(_ event: OutsideHolder.Event, from index: Int, at run: Run) {
        guard let process = nodes[run.node].process, let link = process.links[index] else { return }
        link.holder.handle(event, at: now)
        checkers.outside.note(event, of: index)
        route(.node(link.holder.routingNode(at: nodes[index].card.value.url)), to: index, at: run)
        process.publicServer.router.apply(
            .supporter(nodes[index].id, files: link.holder.served, filling: link.holder.filling))
        if link.holder.hasSentWrongBytes {
            (nodes[index].isExcluded, process.links[index]) = (true, nil)
            process.publicServer.router.apply(.nodeGone(nodes[index].id))
            drop(
                (nodes[index].supported + (nodes[index].process?.support.wanted ?? [])).map(\.file), atSupporter: index)
        }
        guard case .ordered = event else { return }
        link.isAwaited = false
        if !process.links.values.contains(where: \.isAwaited) { releaseReaders(at: run) }
    }

    /// Nil if the result comes later.
    private mutating func perform(_ step: OutsideHolder.Step, of link: VirtualLink, _ index: Int, at run: Run)
        -> OutsideHolder.Event?
    {
        guard let process = nodes[run.node].process else { return nil }
        numbers += 1
        let number = numbers
        func result(_ event: OutsideHolder.Event) -> SimulationEvent {
            .outside(.result(index, step: number, event), run)
        }
        switch step {
        case .review(let files, _):
            let permitted = files.compactMap { process.overlay.catalogue.posting(here: $0) }.filter(\.isForSupporters)
            return .reviewed(permitted: permitted, stranded: [], postedCount: process.overlay.catalogue.postedCount)
        case .plan(let scope):
            let holders = Dictionary(uniqueKeysWithValues: process.links.map { (nodes[$0].id, $1.holder) })
            let plan = SupportNeeds(of: process.overlay).plan(
                scope, for: nodes[index].id, among: holders, process.publicServer.meter.usage, since: link.startedAt,
                at: wallTime(of: run.node), now
            ) { _, _ in true }
            return .planned(take: plan.take, drop: plan.drop)
        case .order(let take, let drop):
            for posting in take { checkOffer(posting, outside: index, at: run) }
            let size = Self.orderCost + ByteCount(take.reduce(32 * drop.count) { $0 + $1.wireCount })
            let arrival = SimulationEvent.outside(
                .order(take: take, drop: drop, step: number, from: run), currentRun(of: index))
            guard sendOutside(size, then: arrival, after: roundTrip(from: run.node, to: index) * 3 / 2, at: run) else {
                return .ordered(nil)
            }
            schedule(result(.ordered(nil)), after: Self.orderTimeout)
        case .auditBlock(let file):
            let (outcome, time) = audit(
                file, upTo: PieceGeometry.blockSize + AuditRequest.margin, outside: index, by: run)
            schedule(result(.auditedBlock(outcome)), after: time)
        case .auditWhole(let file):
            let (outcome, time) = audit(file, upTo: .max, outside: index, by: run)
            schedule(.outside(.result(index, step: nil, .auditedWhole(outcome)), run), after: time)
            return nil
        case .request: preconditionFailure("only a mirror has requests")
        case .checkHTTPS: return .checkedHTTPS(isAnswered: true)
        case .sample(let request): sample(request, by: run) { result(.sampled($0.speed(roundTrip: nil))) }
        }
        link.step = number
        return nil
    }

    /// Returns false if the node cannot pay for the message.
    mutating func sendOutside(_ size: ByteCount, then: SimulationEvent, after delay: Duration, at run: Run) -> Bool {
        guard let kind = [TrafficClass.replication, .answers].first(where: { reserve(size, for: $0, at: run) }) else {
            return false
        }
        pay(.init(size: size, kind: kind, then: then, delay: delay), at: run)
        return true
    }

    private mutating func audit(_ file: FileID, upTo limit: ByteCount, outside index: Int, by run: Run) -> (
        AuditOutcome, Duration
    ) {
        guard isServing(file, at: index, to: run.node, mayWait: true),
            let length = nodes[index].process?.publicServer.router[file]?.length,
            sendOutside(Self.headCost, then: .tellTraffic(run), after: .zero, at: run),
            let time = download(min(length, limit), outside: index, by: run)
        else { return (.inconclusive, roundTrip(from: run.node, to: index) * 2) }
        return (nodes[index].honesty == .sendsBadPieces ? .wrongBytes : .passed, time)
    }

    /// Charges a publisher's download to the holder's allowance and line. Returns its time, or nil if the holder cannot pay.
    mutating func download(_ length: ByteCount, outside index: Int, by run: Run) -> Duration? {
        let (source, size) = (currentRun(of: index), length + Self.headCost)
        guard reserve(size, for: .serving, leaving: nodes[index].process?.overlay.kept ?? .zero, at: source) else {
            return nil
        }
        let rate = max(ByteCount(1), nodes[index].uplink.rateOfNext)
        numbers += 1
        watchLine(of: source)
        nodes[index].uplink.begin(TransferID(number: numbers), size, cap: rate, rank: .unlimited, at: now)
        scheduleNextSlice(index)
        pay(.init(size: size, kind: .serving, then: .tellTraffic(source), delay: .zero), at: source)
        return roundTrip(from: run.node, to: index) * 2 + .seconds(Double(size.bytes) / Double(rate.bytes))
    }
}
