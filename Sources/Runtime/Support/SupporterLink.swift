import Catalogue
import Edge
import Library
import Logging
import Membership
import Operations
import Overlay
import Primitives
import Routing
import Transport
import Workers

/// Carries out the steps of one supporter's `OutsideHolder`, and tells the router what it can serve.
struct SupporterLink {
    /// What all links need.
    struct Context: Sendable {
        let identity: Identity
        let choice: SupportedFileChoice
        let client: PeerClient
        let routing: Edge.RoutingTable
        let auditor: Auditor
        let clock: SystemClock
        let address: @Sendable () -> NodeAddress
        let alerts: ActiveAlerts
        let logger: Logger
    }

    private let id: NodeID
    private let context: Context
    private let startedAt = SystemClock.wallTime
    private var roster: SupporterRoster { context.choice.roster }

    private var holder: OutsideHolder
    private var pass: SupportPass?
    private var known = ListPosition()
    private var wholeAudits = 0
    private var wholeAudit: Task<Void, Never>?

    init(to id: NodeID, _ context: Context) {
        (self.id, self.context) = (id, context)
        holder = OutsideHolder(id, at: context.clock.now)
    }

    private var now: Instant { context.clock.now }

    /// Returns when the supporter is removed or excluded, or the task is cancelled.
    mutating func run(_ worker: Worker) async {
        var last = roster[id]
        await worker.run {
            guard let supporter = roster[id], !supporter.isExcluded else { return nil }
            last = supporter
            // A restored node would take away the files that are newer than its backup.
            if context.choice.library.gate.isOpen { await advance(supporter) }
            return .seconds(1)
        }
        wholeAudit?.cancel()
        guard !Task.isCancelled, let last else { return }
        note(stranded: [])
        note(isMissing: false)
        let isMember = await context.choice.inbox.ask { [id] in $0.membership[id]?.isPresent == true } == true
        if isMember { context.choice.inbox.post(.file(.broughtAlong(holder.served.sorted(), by: id))) }
        context.routing.apply(isMember ? .supporter(id, files: []) : .nodeGone(id))
        var order = SupportOrder(from: context.address(), knowing: known)
        order.isEnded = true
        _ = await context.client.send(order, to: id, at: last.url, claiming: last.url)
    }

    private mutating func advance(_ supporter: Supporter) async {
        for use in context.routing.withRouter({ $0.takeUse(ofSupporter: id) }) {
            holder.handle(.redirected(use.size, latest: use.file), at: now)
        }
        if roster.update(id, { exchange(&$0.isWanted, with: false) }) == true { holder.handle(.wanted, at: now) }
        if let outcome = roster.update(id, { $0.wholeAudit.take() }) ?? nil {
            holder.handle(.auditedWhole(outcome), at: now)
        }
        while !Task.isCancelled, roster[id] != nil, let step = holder.next(at: now) {
            guard let event = await perform(step, supporter) else { continue }
            holder.handle(event, at: now)
            publish(supporter)
            if case .ordered = event { roster.update(id) { $0.isAwaited = false } }
        }
        note(isMissing: holder.isMissing(at: now))
        guard holder.hasSentWrongBytes, var excluded = roster[id] else { return }
        context.logger.warning("A supporter has sent wrong bytes.", metadata: ["supporter": "\(id)"])
        publish(supporter)
        excluded.isExcluded = true
        try? await roster.add(excluded)
    }

    /// Nil if there is no result now.
    private mutating func perform(_ step: OutsideHolder.Step, _ supporter: Supporter) async -> OutsideHolder.Event? {
        let (choice, account) = (context.choice, supporter.terms.account)
        // Readers come by both.
        let readersURL = Bool.random() ? holder.secureURL ?? supporter.url : supporter.url
        switch step {
        case .review(let files, let copies): return await review(files, copies, for: account)
        case .plan(let scope): return await choice.plan(scope, for: id, since: startedAt, at: now)
        case .order(let take, let drop):
            var order = order(for: supporter)
            (order.take, order.drop) = (take, drop)
            let report = try? await context.client.send(order, to: id, at: supporter.url, claiming: supporter.url).get()
            known =
                report.map { ListPosition(edition: $0.start.edition, count: $0.start.count + $0.files.count) }
                ?? ListPosition()
            return .ordered(report.map { OutsideHolder.Report($0, answering: order) })
        case .auditBlock(let file):
            // A request would tell a supporter that claims a restricted file what that is called.
            guard await choice.permitted(among: [file], for: account)?.isEmpty == false else {
                return .auditedBlock(.inconclusive)
            }
            let isJustBegun = !holder.copies.held.contains(file) && !holder.filling.contains(file)
            return .auditedBlock(await context.auditor.audit(file, at: readersURL, isAtStart: isJustBegun))
        case .auditWhole(let file):
            guard let posting = await choice.permitted(among: [file], for: account)?.first else {
                return .auditedWhole(.inconclusive)
            }
            wholeAudits += 1
            let isOpenRange = wholeAudits.isMultiple(of: 2)
            wholeAudit = Task { [context, roster, id] in
                let outcome = await context.auditor.audit(wholeOf: posting, at: readersURL, isOpenRange: isOpenRange)
                if !Task.isCancelled { roster.update(id) { $0.wholeAudit = outcome } }
            }
            return nil
        case .checkHTTPS(let url):
            let result = await context.client.send(order(for: supporter), to: id, at: url, claiming: supporter.url)
            return .checkedHTTPS(isAnswered: (try? result.get()) != nil)
        case .request: preconditionFailure("Only a mirror gets plain requests.")
        case .sample(let request):
            return .sampled(await context.client.sample(request, at: supporter.url).speed(roundTrip: nil))
        }
    }

    private mutating func order(for supporter: Supporter) -> SupportOrder {
        if pass == nil || pass?.account != supporter.terms.account {
            let draft = SupportPass(by: context.identity.nodeID, for: id, account: supporter.terms.account)
            pass = context.identity.sign(draft).value
        }
        var order = SupportOrder(from: context.address(), knowing: known)
        order.pass = pass
        return order
    }

    private func review(_ files: [FileID], _ copies: [FileID: UInt64], for account: String?) async -> OutsideHolder
        .Event?
    {
        let (choice, copies) = (
            context.choice, copies.filter { ![.denied, .blocked].contains(context.routing.absence(of: $0.key)) }
        )
        guard let permitted = await choice.permitted(among: files, for: account),
            let stranded = await choice.stranded(among: copies),
            let (count, isMember) = await choice.inbox.ask({ [id] in
                ($0.catalogue.postedCount, $0.membership[id]?.isPresent == true)
            })
        else { return nil }
        guard !isMember else {
            try? await roster.remove(id)
            return nil
        }
        note(stranded: stranded)
        return .reviewed(permitted: permitted, stranded: stranded, postedCount: count)
    }

    private func note(stranded: Set<FileID>) {
        guard roster.update(id, { exchange(&$0.stranded, with: stranded) }) != stranded else { return }
        context.alerts.update(.onlyAtSupporter, roster.strandedSentence)
    }

    private func note(isMissing: Bool) {
        guard roster.update(id, { exchange(&$0.isMissing, with: isMissing) }) != isMissing else { return }
        context.alerts.update(.supporterSilent, roster.missingSentence)
    }

    private func publish(_ supporter: Supporter) {
        let served = holder.served
        context.routing.apply(.node(holder.routingNode(at: supporter.url)))
        context.routing.apply(.secureURL(id, holder.secureURL))
        context.routing.apply(.supporter(id, files: served, filling: holder.filling))
        var view = SupporterView(supporter.node, at: supporter.url, supporter.terms)
        view.state = holder.report.map { $0.lendable > .mebibytes(1) ? .serving : .exhausted } ?? .silent
        (view.files, view.hasHTTPS) = (served.count, supporter.url.hasPrefix("https:") || holder.secureURL != nil)
        roster.update(id) {
            ($0.view, $0.holder) = (view, holder)
            $0.heardAt = holder.report == nil ? nil : .now - (now - holder.heardAt)
        }
    }
}

extension OutsideHolder.Report {
    fileprivate init(_ report: SupportReport, answering order: SupportOrder) {
        self.init()
        (place, share, lendable, room, line) = (report.place, report.share, report.lendable, report.room, report.line)
        families = report.endpoints.reduce(into: []) { $0.formUnion(AddressFamilies($1.address)) }
        secureURL = report.address.url.hasPrefix("https:") ? nil : report.address.secureURL
        (files, sequences) = (report.files.map(\.file), Dictionary(report.files.map { ($0.file, $0.sequence) }) { $1 })
        (isContinued, isFetching) = (report.start == order.known, report.isFetching)
    }
}
