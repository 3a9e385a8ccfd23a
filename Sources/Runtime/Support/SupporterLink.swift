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

/// Keeps in touch with one supporter: gives it files, takes them away, audits it, and tells the router what it can serve.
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

    /// Readers go to a supporter without another check for so long after its last answer.
    private static let trust = Duration.seconds(5)
    /// A check costs about 2 kB, and an audit the supporter 25 kB. Each is due when readers were sent there for so much.
    private static let checkSpacing = ByteCount.kibibytes(256)
    private static let auditSpacing = ByteCount.mebibytes(2)
    private static let idlePause = Duration.seconds(1800)
    private static let samplePause = Duration.seconds(7 * 86_400)
    private static let planPause = Duration.seconds(30)

    private let id: NodeID
    private let context: Context
    private var roster: SupporterRoster { context.choice.roster }

    /// Nil while it does not answer.
    private var report: SupportReport?
    private var pass: SupportPass?
    private var known = ListPosition()
    private var held: Set<FileID> = []
    /// The latest of its files, until it has been audited for that.
    private var newest: FileID?
    private var offered: [Posting] = []
    /// The sequence numbers of the postings that it has.
    private var told: [FileID: UInt64] = [:]
    private var resting: [FileID: (until: Instant, backoff: Backoff)] = [:]
    private var secure: (url: String, isAnswered: Bool, at: Instant)?
    private var sample: (speed: LineSpeed?, at: Instant, pause: Duration)?
    private var redirected = (sinceCheck: ByteCount.zero, sinceAudit: ByteCount.zero, file: FileID?.none)
    private var heardAt = Instant.zero
    private var auditedAt = Instant.zero
    /// When it was last given files, or fell silent. The pauses between questions grow from then.
    private var changedAt: Instant
    private var contactDue = Instant.zero
    private var reviewDue = Instant.zero
    private var planDue = Instant.zero
    private var postedCount = 0

    init(to id: NodeID, _ context: Context) {
        (self.id, self.context) = (id, context)
        changedAt = context.clock.now
    }

    private var now: Instant { context.clock.now }

    /// Returns when the supporter is removed or excluded, or the task is cancelled.
    mutating func run(_ worker: Worker) async {
        var last = roster[id]
        await worker.run {
            guard let supporter = roster[id], !supporter.isExcluded else { return nil }
            last = supporter
            // A restored node would take away the files that are newer than its backup.
            if context.choice.library.gate.isOpen { await step(supporter) }
            return .seconds(1)
        }
        guard !Task.isCancelled, let last else { return }
        note(stranded: [])
        let isMember = await context.choice.inbox.ask { [id] in $0.membership[id]?.isPresent == true } == true
        context.routing.apply(isMember ? .supporter(id, files: []) : .nodeGone(id))
        var order = SupportOrder(from: context.address(), knowing: known)
        order.isEnded = true
        _ = await context.client.send(order, to: id, at: last.url, claiming: last.url)
    }

    private mutating func step(_ supporter: Supporter) async {
        if let use = context.routing.takeUse(ofSupporter: id) {
            redirected = (redirected.sinceCheck + use.size, redirected.sinceAudit + use.size, use.file)
        }
        var order = order(for: supporter)
        let isWanted = roster.update(id) { exchange(&$0.isWanted, with: false) } == true
        // Readers may be waiting, so a check that they have caused carries nothing else.
        if !isWanted, report != nil, reviewDue <= now { await review(supporter, &order) }
        let isUsed = report != nil && redirected.sinceCheck >= Self.checkSpacing
        guard isWanted || isUsed || contactDue <= now || !order.take.isEmpty || !order.drop.isEmpty else { return }
        let result = await context.client.send(order, to: id, at: supporter.url, claiming: supporter.url)
        take(result, after: order)
        if newest == nil { publish(supporter) }
        roster.update(id) { $0.isAwaited = false }
        guard let report else { return }
        guard await audit(supporter) else { return }
        await checkHTTPS(of: supporter, report)
        await measureLine(of: supporter, report)
        publish(supporter)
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

    // MARK: Files

    private mutating func review(_ supporter: Supporter, _ order: inout SupportOrder) async {
        reviewDue = now + .seconds(2)
        let (choice, files) = (context.choice, Array(held) + offered.map(\.file))
        let copies = told.filter {
            held.contains($0.key) && ![.denied, .blocked].contains(context.routing.absence(of: $0.key))
        }
        guard let permitted = await choice.permitted(among: files, for: supporter.terms.account),
            let stranded = await choice.stranded(among: copies),
            let (count, isMember) = await choice.inbox.ask({ [id] in
                ($0.catalogue.postedCount, $0.membership[id]?.isPresent == true)
            })
        else { return }
        guard !isMember else {
            try? await roster.remove(id)
            return
        }
        note(stranded: stranded)
        order.drop = Array(
            Set(files).subtracting(permitted.map(\.file)).subtracting(stranded).prefix(SupportOrder.fileLimit))
        let changed = permitted.filter {
            held.contains($0.file) && told[$0.file] != $0.sequence
        }.prefix(SupportOrder.offerLimit)
        defer { order.take += changed }
        if let report, offered.isEmpty, order.drop.isEmpty, changed.isEmpty,
            planDue <= now || count != postedCount && postedCount < 10_000
        {
            let began = now
            resting = resting.filter { began < $0.value.until + $0.value.backoff.pause }
            let plan = await choice.plan(
                for: supporter, holding: held, resting: Set(resting.filter { began < $0.value.until }.keys), report)
            (planDue, postedCount) = (now + max(Self.planPause, (now - began) * 100), count)
            order.take = await choice.permitted(among: plan?.take ?? [], for: supporter.terms.account) ?? []
            order.drop = plan?.drop ?? []
        }
        guard !order.take.isEmpty || !order.drop.isEmpty else { return }
        let dropped = Set(order.drop)
        (held, offered, changedAt) = (
            held.subtracting(dropped), offered.filter { !dropped.contains($0.file) } + order.take, now
        )
        publish(supporter)
    }

    private func note(stranded: Set<FileID>) {
        guard roster.update(id, { exchange(&$0.stranded, with: stranded) }) != stranded else { return }
        context.alerts.update(.onlyAtSupporter, roster.strandedSentence)
    }

    private mutating func take(_ result: Result<SupportReport, CallFailure>, after order: SupportOrder) {
        redirected.sinceCheck = .zero
        guard case .success(let new) = result else {
            if report != nil { changedAt = now }
            // It may have missed this order, so it will tell all its files again.
            (report, known) = (nil, ListPosition())
            return contactDue = now + min(max((now - changedAt) / 2, .seconds(2)), Self.idlePause)
        }
        if report == nil || new.lendable / 2 > report?.lendable ?? .zero { planDue = now }
        let (before, listed) = (held, new.files.map(\.file))
        for posting in order.take { told[posting.file] = posting.sequence }
        if told.count > 2 * SupportOrder.fileLimit { told = told.filter { before.contains($0.key) } }
        for copy in new.files where told[copy.file] == nil { told[copy.file] = copy.sequence }
        held = (new.start == known ? held : []).union(listed)
        if held.count > SupportOrder.fileLimit { held = Set(listed) }
        known = ListPosition(edition: new.start.edition, count: new.start.count + new.files.count)
        if !before.isSubset(of: held) { planDue = now }
        newest = listed.last { !before.contains($0) } ?? newest
        (report, heardAt) = (new, now)
        let wasFetching = !offered.isEmpty
        offered.removeAll { held.contains($0.file) }
        if !new.isFetching {
            for file in offered.map(\.file) {
                var backoff = resting[file]?.backoff ?? Backoff(from: .seconds(60))
                let pause = backoff.next(upTo: .seconds(86_400))
                resting[file] = (now + pause, backoff)
            }
            offered = []
            if wasFetching { planDue = now }
        }
        let busyPause = min(max((now - changedAt) / 4, .milliseconds(500)), Self.idlePause)
        contactDue = now + (offered.isEmpty ? Self.idlePause : busyPause)
    }

    // MARK: Checks

    /// New files get readers only after an audit. Returns false if the supporter has sent wrong bytes.
    private mutating func audit(_ supporter: Supporter) async -> Bool {
        let isDue = redirected.sinceAudit >= Self.auditSpacing && now - auditedAt >= .seconds(2)
        guard let file = exchange(&newest, with: nil) ?? (isDue ? redirected.file : nil) else { return true }
        (redirected.sinceAudit, auditedAt) = (.zero, now)
        // A request would tell a supporter that claims a restricted file what that is called.
        guard await context.choice.permitted(among: [file], for: supporter.terms.account)?.isEmpty == false,
            await context.auditor.audit(file, at: supporter.url) == .wrongBytes
        else { return true }
        context.logger.warning(
            "A supporter has sent wrong bytes.", metadata: ["supporter": "\(id)", "file": "\(file)"])
        (held, report, contactDue) = ([], nil, now + Self.idlePause)
        publish(supporter)
        var excluded = supporter
        excluded.isExcluded = true
        try? await roster.add(excluded)
        return false
    }

    private mutating func checkHTTPS(of supporter: Supporter, _ report: SupportReport) async {
        guard let url = report.address.secureURL, !supporter.url.hasPrefix("https:") else { return secure = nil }
        if let secure, now - secure.at < .seconds(secure.url == url && secure.isAnswered ? 6 * 3600 : 60) { return }
        let result = await context.client.send(order(for: supporter), to: id, at: url, claiming: supporter.url)
        secure = (url, (try? result.get()) != nil, now)
    }

    /// A supporter's own word on its speed could draw all readers to a slow line.
    private mutating func measureLine(of supporter: Supporter, _ report: SupportReport) async {
        guard sample.map({ now - $0.at >= $0.pause }) ?? true,
            let size = SampleRequest.size(forShare: report.share),
            let largest = await context.choice.permitted(among: Array(held), for: supporter.terms.account)?
                .max(by: { $0.length < $1.length }), largest.length >= SampleRequest.sizes.lowerBound
        else { return }
        let request = SampleRequest(
            holder: id, file: largest.file, length: largest.length, size: min(size, largest.length))
        let speed = await context.client.sample(request, at: supporter.url).speed(roundTrip: nil)
        // One sample can meet a busy line, so a slow result is soon checked again.
        let pause =
            speed?.isMeasured == false ? Self.samplePause : min((sample?.pause ?? .seconds(8)) * 8, Self.samplePause)
        sample = (speed ?? sample?.speed, now, pause)
    }

    // MARK: -

    private func publish(_ supporter: Supporter) {
        let sampled = sample?.speed.flatMap { $0.isMeasured ? $0.expected : nil }
        let line = KnownLine(report?.line ?? LineReport(speed: .unknown), at: heardAt, sampled: sampled)
        let node = RoutingNode(
            id: id, url: supporter.url, place: report?.place, remaining: report?.lendable ?? .zero,
            share: report?.share ?? .zero,
            load: 0, line: line, isAlive: report != nil, trustedUntil: heardAt + Self.trust,
            families: (report?.endpoints ?? []).reduce(into: []) { $0.formUnion(AddressFamilies($1.address)) },
            statusVersion: UInt64(clamping: heardAt.nanoseconds))
        context.routing.apply(.node(node))
        context.routing.apply(.secureURL(id, secure?.isAnswered == true ? secure?.url : nil))
        context.routing.apply(.supporter(id, files: held))
        var view = SupporterView(supporter.node, at: supporter.url, supporter.terms)
        view.state = report.map { $0.lendable > .mebibytes(1) ? .serving : .exhausted } ?? .silent
        (view.files, view.hasHTTPS) = (held.count, supporter.url.hasPrefix("https:") || secure?.isAnswered == true)
        let sizes = Dictionary(offered.map { ($0.file, $0.length) }) { $1 }
        roster.update(id) { [held, isHeard = report != nil] in
            ($0.view, $0.held, $0.offered, $0.heardAt) = (view, held, sizes, isHeard ? .now - (now - heardAt) : nil)
        }
    }
}
