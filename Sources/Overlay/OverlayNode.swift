public import Allowance
public import Catalogue
public import Membership
public import Primitives
import Routing

/// A whole node as a value that takes events and returns actions.
///
/// Membership, catalogue and allowance do not know each other; this type passes the decisions of each to the others. It
/// does no input or output: the runtime performs the actions. The runtime must deliver `.start` once before any other
/// event, `.wake` when `nextDeadline` has come, and `.wallClock` at least once a minute.
public struct OverlayNode: Sendable {
    public internal(set) var membership: MembershipProtocol
    public internal(set) var catalogue: FileCatalogue
    public private(set) var ledger: Ledger

    /// The last measurements of this machine.
    public private(set) var freeDisk = ByteCount.zero
    private var load: UInt8 = 0
    /// The bytes left for new responses to clients, as last reported.
    var remaining: ByteCount
    var introductionCount: UInt64 = 0
    var conditions = ReportedMemberConditions()
    /// Whether this node is leaving the network, and only its departure statement remains to be signed.
    var isLeaving = false
    /// Whether the public server has stopped, or is about to.
    private var isStopping = false
    /// Whether other members exclude this node from the network.
    var isBanned = false
    /// Nil if this node takes no part in exchanging statements about the network.
    var exchange: StatementExchange?
    /// Nil if `exchange` is nil.
    var audits: Audits?
    var proofs = URLProofs()
    var lending: Lending
    /// For `SupportNeeds`: this node's files that have readers, and the files whose readers find all lines full.
    var (busyFiles, crowdedFiles) = (RecentFiles(), RecentFiles())
    var lines: Lines
    var areSpeedsUnsaved = false
    /// The tree of invites, as the catalogue and the router know it.
    var publishedInvitations: InviteTree?
    /// The member to which each pending call or fetch goes.
    var called: [CallID: NodeID] = [:]
    var fetched: [PieceFetchID: NodeID] = [:]
    /// Files that were looked up, and whose clients wait until holders have proven their URLs or answer again.
    var awaitedFiles: [AwaitedFile] = []
    /// Commands that wait for the signature of their withdrawal.
    var unsignedCommands: [(draft: Withdrawal, id: IncomingRequestID)] = []
    /// The answers to commands that have yet to reach some of many files.
    var delayedAnswers: [Action] = []

    // Membership, catalogue and ledger append their actions to one list each. All lists are empty between events.
    var membershipActions: [MembershipProtocol.Action] = []
    var catalogueActions: [FileCatalogue.Action] = []
    var ledgerActions: [Ledger.Action] = []

    /// - Parameters:
    ///   - limits: the limits that the ledger was created with.
    ///   - exchange: a source of random numbers for exchanging the statements about the network with other members, and
    ///     for audits. If it is nil, this node does neither.
    public init(
        membership: MembershipProtocol, catalogue: FileCatalogue, ledger: Ledger, limits: AllowanceLimits,
        demand: OwnDemand = OwnDemand(), debts: Debts = Debts(), speeds: StoredSpeeds = StoredSpeeds(),
        exchange: SeededGenerator? = nil
    ) {
        self.membership = membership
        self.catalogue = catalogue
        self.ledger = ledger
        let starts = ledger.state.period.starts
        lending = Lending(demand: demand, debts: debts.periodStarts == starts ? debts : Debts(periodStarts: starts))
        lines = Lines(speeds)
        if var generator = exchange {
            self.exchange = StatementExchange(generator: generator)
            audits = Audits(schedule: AuditSchedule(generator: generator.split()))
        }
        remaining = limits.room(for: .serving, beside: ledger.state.leased)
        // Members absent before the restart are not reported again.
        for member in membership.absentees { _ = conditions.notice(of: member, isNew: false) }
    }

    /// The latest time at which the runtime must deliver `.wake`.
    public private(set) var nextDeadline: Instant?

    public mutating func handle(_ event: Event, at now: Instant, into actions: inout [Action]) {
        take(event, at: now, into: &actions)
        nextDeadline = membership.nextDeadline
        nextDeadline.bringForward(to: catalogue.nextDeadline)
        nextDeadline.bringForward(to: proofs.nextDeadline)
        nextDeadline.bringForward(to: exchange?.due)
        nextDeadline.bringForward(to: audits?.schedule.due)
        nextDeadline.bringForward(to: lines.nextDeadline)
        for held in awaitedFiles { nextDeadline.bringForward(to: held.until) }
    }

    private mutating func take(_ event: Event, at now: Instant, into actions: inout [Action]) {
        var last: [Action] = []
        let hadPosted = catalogue.hasPosted
        switch event {
        case .start(let time, let isConfirmed):
            reviewLending(at: time, now, into: &actions)
            reportCapacity(at: now)
            publishWithheld(into: &actions)
            publishInvitations(at: now, into: &actions)
            catalogue.expect(members: membership.memberCount + 1)
            publishState(membership.own, isNew: false, at: now, into: &actions)
            for member in membership.members { publishState(member, isNew: false, at: now, into: &actions) }
            if !membership.banned.isEmpty { ban(membership.banned, at: now, into: &actions) }
            noteOwnBan(at: now)
            exchange?.begin(at: now)
            paceGossip(at: time, now)
            membership.handle(.start(time), at: now, into: &membershipActions)
            catalogue.handle(.start(time, isConfirmed: isConfirmed), at: now, into: &catalogueActions)
        case .wake:
            membership.handle(.wake, at: now, into: &membershipActions)
            catalogue.handle(.wake, at: now, into: &catalogueActions)
            wakeProofs(at: now, into: &actions)
            wakeHeld(at: now, into: &actions)
            compareStatementsIfDue(at: now, into: &actions)
            auditIfDue(at: now, into: &actions)
        case .wallClock(let time, let isConfirmed, let lead):
            saveSpeeds(into: &actions)
            reviewLending(at: time, now, into: &actions)
            membership.handle(.wallClock(time), at: now, into: &membershipActions)
            paceGossip(at: time, now)
            catalogue.handle(.wallClock(time, isConfirmed: isConfirmed, lead: lead), at: now, into: &catalogueActions)
        case .timeWanted:
            membership.handle(.timeWanted, at: now, into: &membershipActions)
        case .period(let period):
            ledger.handle(.period(period), at: now, into: &ledgerActions)
        case .overlap(let usage):
            ledger.handle(.overlap(usage), at: now, into: &ledgerActions)
        case .periodMoved(let ends):
            ledger.handle(.periodMoved(ends: ends), at: now, into: &ledgerActions)
        case .day(let day, let usage):
            ledger.handle(.day(day, usage), at: now, into: &ledgerActions)
        case .limitsChanged(let limits):
            let before = (ledger.limits.bill.lendingCap, ledger.limits.bill.lendsAgainAt)
            ledger.handle(.limits(limits), at: now, into: &ledgerActions)
            if (limits.bill.lendingCap, limits.bill.lendsAgainAt) != before { reportCapacity(at: now) }
        case .leaseLow(let usage):
            ledger.handle(.usage(usage), at: now, into: &ledgerActions)
        case .remaining(let remaining):
            self.remaining = remaining
            reportCapacity(at: now)
        case .canAnswer(let canAnswer):
            catalogue.handle(.canAnswer(canAnswer), at: now, into: &catalogueActions)
        case .stopping:
            isStopping = true
            reportCapacity(at: now)
        case .stop(let usage):
            saveSpeeds(into: &actions)
            saveDemand(at: now, into: &actions)
            ledger.handle(.stop(usage), at: now, into: &ledgerActions)
            catalogue.handle(.stop, at: now, into: &catalogueActions)
        case .measured(let freeDisk):
            self.freeDisk = freeDisk
            load = lines.gauge.loadClass
            reportCapacity(at: now)
        case .line(let event):
            handle(event, at: now)
        case .borrowed(let traffic):
            count(borrowed: traffic)
            reportCapacity(at: now)
        case .redirected(let holders):
            for holder in holders {
                membership.handle(
                    .redirected(to: holder.node, holder.size, perSecond: holder.perSecond), at: now,
                    into: &membershipActions)
            }
            // A holder counts as busy for a while after its last reader. Checking it then would only use up the checks.
            let used = holders.filter { $0.size > .zero }
            checkRedirectTargets(
                at: used.map(\.node), for: used.reduce(.zero) { $0 + $1.size }, at: now, into: &actions)
        case .redirecting(let holders, let size):
            checkRedirectTargets(at: holders, for: size, at: now, into: &actions)
        case .datagram(let envelope, let sender):
            membership.handle(.received(envelope, from: sender), at: now, into: &membershipActions)
            if case .line(let message) = envelope.value.message { receive(message, from: sender, at: now) }
        case .asked(let request, let asker, let id):
            handle(request, from: asker, id, at: now, into: &actions)
        case .answered(let call, let answer):
            noteEnd(of: call, nil, at: now, into: &actions)
            if call.isExchange {
                endDelegation(call, isAccepted: true, at: now)
                exchanged(answer, by: call, at: now, into: &actions)
            } else {
                handle(answer, to: call, at: now)
            }
        case .failed(let call, let failure):
            noteEnd(of: call, failure, at: now, into: &actions)
            failed(call, failure, at: now)
        case .connected(let id):
            proofs.noteConnection(to: id)
        case .proved(let id, let outcome):
            proved(id, outcome, at: now, into: &actions)
        case .provedWithoutVersion(let id):
            provedWithoutVersion(id, at: now, into: &actions)
        case .askedVersion(let id, let failure):
            askedVersion(id, failure, at: now, into: &actions)
        case .signed(let draft):
            switch draft.value {
            case .news(let news):
                if case .departure = news, isLeaving { last = [.left] }
                membership.handle(.signed(draft.part { _ in news }), at: now, into: &membershipActions)
            case .announcement(let announcement):
                catalogue.handle(.signed(draft.part { _ in announcement }), at: now, into: &catalogueActions)
            case .withdrawal(let withdrawal):
                let part = draft.part { _ in withdrawal }
                catalogue.handle(.withdrawalSigned(part), at: now, into: &catalogueActions)
                answerCommand(waitingFor: withdrawal, into: &last)
            }
        case .command(let command, let id):
            perform(command, id, at: now, into: &actions)
        case .rules(let statements):
            membership.handle(.rules(statements), at: now, into: &membershipActions)
        case .admitted(let card, let table, let certificates):
            // This node is the new one, so the members in the table are not reported as new.
            conditions.expect(table)
            membership.handle(
                .admitted(card, table, certificates: certificates), at: now, into: &membershipActions)
            noteOwnBan(at: now)
            exchange?.begin(at: now)
        case .told(let card):
            membership.handle(.told([card.part(MemberNews.card)]), at: now, into: &membershipActions)
        case .renewed(let card):
            membership.handle(.renewed(card), at: now, into: &membershipActions)
        case .file(let event):
            catalogue.handle(.file(event), at: now, into: &catalogueActions)
        case .sent(let traffic, let remaining):
            self.remaining = remaining
            count(sent: traffic, at: now)
            noteShortage(for: traffic, at: now)
            reportCapacity(at: now)
            catalogue.handle(.sent(traffic, remaining: remaining), at: now, into: &catalogueActions)
        case .fetchEnded(let fetch, let outcome):
            noteEnd(of: fetch, outcome, at: now, into: &actions)
            catalogue.handle(.fetchEnded(fetch, outcome), at: now, into: &catalogueActions)
        case .blockProved(let proof):
            blockProved(proof, at: now, into: &actions)
        case .audited(let outcome):
            audited(outcome, at: now, into: &actions)
        }
        lines.reviewReaders(at: now)
        lines.continueSampling(at: now)
        continueAudits(at: now, into: &actions)
        if catalogue.hasPosted != hadPosted { reportCapacity(at: now) }
        settle(at: now, into: &actions)
        publishWithheld(into: &actions)
        exchange?.origin = .here
        actions += last
        releaseAnswers(into: &actions)
    }

    private mutating func noteShortage(for traffic: [ReaderTraffic], at now: Instant) {
        let lengths = Set(traffic.map(\.file)).compactMap { catalogue.route(of: $0)?.posting.length }
        let lent = divideAllowance()
        guard let short = lengths.filter({ $0 > lent }).min() else { return }
        membership.handle(.fallingShort(of: short), at: now, into: &membershipActions)
    }

    mutating func reportCapacity(at now: Instant) {
        ledger.handle(
            .borrowed(catalogue.hasPosted ? lending.debts.borrowers.given : nil), at: now, into: &ledgerActions)
        let lent = divideAllowance()
        let receivable = ledger.limits.longestCopy(lendable: lendable, beside: ledger.state.leased)
        catalogue.handle(
            .capacity(
                replication: lendable, freeDisk: freeDisk, kept: kept, forCopies: copyMeans, receivable: receivable,
                monthlyShare: membership.own.card.value.monthlyShare),
            at: now,
            into: &catalogueActions)
        let farewell = MembershipProtocol.Event.measured(
            remaining: .zero, load: ResourceStatus.heaviestLoad, freeDisk: .zero)
        guard !isStopping else { return membership.handle(farewell, at: now, into: &membershipActions) }
        let (room, isBeyond) = freeDisk.bytes.addingReportingOverflow(catalogue.reclaimable.bytes)
        let measured = MembershipProtocol.Event.measured(
            remaining: lent, load: load, freeDisk: min(receivable, isBeyond ? .max : ByteCount(room)))
        membership.handle(measured, at: now, into: &membershipActions)
    }
}
