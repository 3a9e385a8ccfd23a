internal import OrderedCollections
public import Primitives

/// One node's list of the files that are offered in the network, with the holders of each file. It decides which files
/// this node holds, finds files for clients, and has copies made of the files that this node tracks.
///
/// A pure state machine: `handle` takes events and returns actions. The runtime delivers `.wake` at `nextDeadline`.
///
/// Each part of the work keeps its state in a type: `TrackerLookUps`, `ReplicaDownloads`, `PlacementState` for each
/// tracked file, `WithdrawalTable`, and others. The extensions connect these parts.
public struct FileCatalogue: Sendable {
    public let own: NodeID
    public let limits: Limits
    var generator: SeededGenerator

    var members: KnownMembers
    var files: KnownFiles
    var rules: PolicyAndDenials
    var withdrawals: WithdrawalTable
    var misbehaviourLog: MisbehaviourLog
    /// The members whose whole branches are excluded, because several of their invitees have sent wrong bytes.
    var invitersOfLiars: Set<NodeID> = []
    var publisherShares: DiskQuotaRefusals
    var firstCopies = FirstCopies()
    var capacity = RemainingAllowanceAndDisk()
    var lookUps: TrackerLookUps
    /// Whether the links of other publishers lead to this node too, as they do with a name for the whole network.
    let sharesLinks: Bool
    var downloads: ReplicaDownloads
    var calls = PendingCalls()
    /// Announcements that wait to be sent, by receiver.
    var outboxes: [NodeID: Outbox] = [:]
    /// After a restart, the files about which this node must still ask each tracker.
    var inquiries: [NodeID: ConfirmationQueue] = [:]
    var comparisons: OrderedDictionary<NodeID, FileComparison> = [:]
    var holderLists: HolderLists
    var resumption: Resumption?
    var leaving: Leaving?
    /// The earliest first.
    var circles: [Circle] = []
    /// The members of a network that is moving into this one.
    var arrivals = (nodes: Set<NodeID>(), until: Instant.zero)
    /// The files that were posted here last, at most `Limits.announced`.
    var latestPosts: [FileID] = []
    var clock = ExpiryClock()
    var timers = TimerQueue()
    /// In how many routes each member has a complete copy.
    var routedCopies: [NodeID: Int] = [:]
    /// The unfinished passes over many files; the next one to continue comes first.
    var sweeps: OrderedDictionary<Sweep, Sweep.Progress> = [:]
    var sweepDue: Instant?
    /// For the files of which this node is the first tracker, and for the other tracked files.
    var placements = [PlacementQueue(), PlacementQueue()]
    /// The time of the event being handled.
    var now = Instant.zero
    var turn = Turn()
    private let layout = PassedByAddress()

    /// The results of the event being handled.
    struct Turn: Sendable {
        var actions: [Action] = []
        /// Files whose routes (`FileRoute`) may have changed, in the order of the changes.
        var changed: OrderedSet<FileID> = []
        var resolved: [(file: FileID, outcome: LookUpOutcome)] = []
        /// Files that this node has begun to track because another node announced them.
        var newlyTracked: [FileID] = []
        /// The trackers for which new questions were queued in `inquiries`.
        var inquired: OrderedSet<NodeID> = []

        var isEmpty: Bool {
            actions.isEmpty && changed.isEmpty && resolved.isEmpty && newlyTracked.isEmpty && inquired.isEmpty
        }
    }

    /// Creates the catalogue of a node that has not started yet. The arguments from `holdings` to `hasHolderLists` were
    /// read from the disk. `owed` lists the withdrawals that this node has yet to sign.
    /// - Parameter restored: further holdings, which the caller has added one by one to save memory.
    public init(
        own: NodeID, holdings: [Holding] = [], restored: KnownFiles? = nil, withdrawals: [RememberedWithdrawal] = [],
        owed: [Withdrawal] = [],
        denials: [DenyRule: DenialReason] = [:], misbehaviour: [NodeID: MisbehaviourCounts] = [:],
        hasHolderLists: Bool = false, sharesLinks: Bool = false, policy: HoldingPolicy, generator: SeededGenerator,
        limits: Limits = Limits()
    ) {
        self.own = own
        self.limits = limits
        self.sharesLinks = sharesLinks
        self.generator = generator
        members = KnownMembers(own: own)
        files = restored ?? KnownFiles(own: own, limits: limits)
        rules = PolicyAndDenials(policy: policy, denials: denials)
        misbehaviourLog = MisbehaviourLog(misbehaviour, limits: limits)
        publisherShares = DiskQuotaRefusals(limits: limits)
        holderLists = HolderLists(areKept: hasHolderLists)
        resumption = hasHolderLists ? Resumption() : nil
        lookUps = TrackerLookUps(limits: limits)
        downloads = ReplicaDownloads(limits: limits)
        self.withdrawals = WithdrawalTable(own: own, limits: limits)
        for draft in owed where draft.publisher == own { self.withdrawals.toSign[draft.file] = draft }
        for holding in holdings { files.restore(holding) }
        for withdrawal in withdrawals {
            let held = files[withdrawal.file]?.holding?.posting.value
            let isHeld = held.map { withdrawal.statement.value.voids($0) } ?? false
            _ = self.withdrawals.insert(
                RememberedWithdrawal(
                    withdrawal.statement, isEffective: withdrawal.isEffective || isHeld, audiences: withdrawal.audiences
                ))
            if isHeld { files[withdrawal.file]?.postings = [] }
        }
    }

    /// The next time at which there may be something to do even if no event occurs.
    public var nextDeadline: Instant? {
        var next = timers.next
        next.bringForward(to: sweepDue)
        return next
    }

    public mutating func handle(_ event: Event, at now: Instant, into actions: inout [Action]) {
        self.now = now
        switch event {
        case .start(let wall, let isConfirmed): start(wall, isConfirmed: isConfirmed)
        case .wake: continueSweeps()
        case .stop: saveLists(limit: Constants.listsAtStop)
        case .wallClock(let wall, let isConfirmed, let lead): read(wall, isConfirmed: isConfirmed, lead: lead)
        case .member(let facts): learn(facts)
        case .memberGone(let id): forget(id)
        case .ban(let nodes, let revoked): ban(nodes, revoked: revoked)
        case .invitations(let tree):
            members.invitations = tree
            findInvitersOfLiars()
        case .wrongBytes(let holder, let file): exclude(holder, from: file)
        case .readmitted: readmitted()
        case .capacity(let replication, let freeDisk, let kept, let forCopies, let receivable, let monthlyShare):
            lookUps.follow(monthlyShare: monthlyShare)
            capacity.receivable = receivable
            capacity.kept = kept
            measured(forCopies: forCopies)
            measured(replication: replication, freeDisk: freeDisk)
        case .reviewCopies: reviewFirstCopies()
        case .linesFull(let file): noteFullLines(of: file)
        case .canAnswer(let canAnswer): noteExhaustion(of: own, !canAnswer)
        case .request(let request, let asker, let id): answer(request, from: asker, id)
        case .answered(let id, let answer): ended(id, answer)
        case .failed(let id, let failure): ended(id, nil, failure)
        case .renewAnnouncement(let id): renewAnnouncement(id)
        case .signed(let announcement):
            let isNew = isUnsaved(announcement.value.file)
            signed(announcement)
            if isNew { offerIfDeclined(announcement.value.file) }
        case .withdrawalSigned(let withdrawal): withdrawalSigned(withdrawal)
        case .sent(let traffic, let remaining): sent(traffic, remaining: remaining)
        case .fetchEnded(let fetch, let outcome): fetchEnded(fetch, outcome)
        case .file(let event): handle(event)
        }
        runTimers()
        arrangeSavingLists()
        if !turn.isEmpty {
            finishTurn()
            actions += turn.actions
            turn = Turn()
        }
        files.packIfMany()
    }

    private mutating func handle(_ event: FileEvent) {
        switch event {
        case .posted(let manifest, let sha256): posted(manifest, sha256: sha256)
        case .withdraw(let file): withdraw(file)
        case .deny(let denial, let reason): deny(denial, for: reason)
        case .allow(let denial): allow(denial)
        case .leave(let deadline): leave(by: deadline)
        case .wanted(let file): wanted(file)
        case .awaited(let file, let offset): readerWaits(at: offset, of: file)
        case .copiesWanted(let files): hastenCopies(of: files)
        case .broughtAlong(let files, let member): noteBytes(of: files, at: member)
        case .wasSuspended: makeSureOfCopies()
        case .circles(let circles): confineFiles(to: circles)
        case .arriving(let nodes): expect(arriving: nodes)
        case .moved: readmitted()
        case .holderLists(let lists): restore(lists)
        case .archived(let withdrawals): bringBack(withdrawals)
        case .prepared(let file): prepared(file)
        case .noRoom(let file):
            // If the download is no longer being prepared, the file was posted here or completed in the meantime. The
            // event is then ignored.
            if case .preparing? = downloads[file]?.stage { giveUp(file) }
        case .stored(let fetch, let pieces): stored(pieces, by: fetch)
        case .completed(let file, let sha256): completed(file, sha256: sha256)
        case .damaged(let file): damaged(file)
        case .discarded(let file):
            downloads.discarding.remove(file)
            askForManifest(file)
        case .checked(let file, let pieces, let isSound): checked(file, pieces, isSound: isSound)
        }
    }

    /// Reports the result of the look-up to the clients that wait for the file.
    mutating func resolve(_ file: FileID, _ outcome: LookUpOutcome = .settled) { turn.resolved.append((file, outcome)) }

    /// Notes that the file's route may have changed.
    mutating func markRouteChanged(_ file: FileID) { turn.changed.append(file) }

    private mutating func runTimers() {
        while let timer = timers.takeDue(at: now) {
            switch timer {
            case .updateCopies(let file): updateCopies(of: file)
            case .room, .shortage: sweep(.room)
            case .turns, .overdueTurns: beginTurns()

            case .retire(let file): retire(file)
            case .download(let file): continueDownload(file)
            case .save(let file): save(file)
            case .forget(let file): forgetIfStale(file)
            case .hedge(let file): askNextTracker(file)
            case .deliver(let tracker): deliver(to: tracker)
            case .tellMembers(let file, let holders): tellMembersOfWithdrawal(of: file, holders: holders)
            case .overdue(let call): ended(call, nil, .timedOut)
            case .confirm(let file): confirmAgain(file)
            case .hedgeInquiry(let call): hedgeInquiry(call)
            case .relay(let file): if files[file]?.isRelayDue == true { relayPosting(of: file) }
            case .succession(let file): lookForSuccessor(of: file)
            case .expire:
                expire()
                arrangeExpiry()
            case .checkHolder(let holder, let moment):
                if members.isAlive(holder) { sweep(.announcements(of: holder, heardBefore: moment)) }
            case .compare: continueComparing()
            case .compareAgain(let member): if comparisons[member] == nil { compare(with: member) }
            case .replaceTracker(let member): if !members.isAlive(member) { sweep(.liveness(of: member)) }
            case .saveLists: saveLists(limit: limits.filesPerStep)
            case .releaseWithdrawals: releaseWithdrawals()
            case .leave: goOnLeaving()
            case .repeatAnnouncements: sweep(.repeatAnnouncements)
            case .refresh: refreshAnnouncements()
            }
        }
    }

    private mutating func finishTurn() {
        while let tracker = turn.inquired.first {
            turn.inquired.removeFirst()
            inquire(at: tracker)
        }
        for file in turn.changed { publishRoute(file) }
        for (file, outcome) in turn.resolved { turn.actions.append(.resolved(file, outcome)) }
    }

    private mutating func start(_ wall: WallTime, isConfirmed: Bool) {
        clock.read(wall, isConfirmed: isConfirmed, lead: .zero, at: now)
        restoreWithdrawals()
        signRemaining()
        for denial in denials { if case .file(let file) = denial { markRouteChanged(file) } }
        sweep(.restore)
        if resumption == nil { sweep(.resume) }
        timers.add(.refresh, at: now + Constants.refresh)
        for file in lookUps.early { wanted(file) }
        lookUps.early = []
    }

    // MARK: Calls

    @discardableResult
    mutating func call(_ request: CatalogueRequest, _ purpose: PendingCalls.Call.Purpose, to node: NodeID) -> CallID {
        let id = calls.begin(purpose, to: node)
        timers.add(.overdue(id), at: now + Constants.callPatience)
        turn.actions.append(.call(id, request, to: node))
        return id
    }

    /// Handles the answer to a call, or its failure.
    private mutating func ended(_ id: CallID, _ answer: Verified<CatalogueAnswer>?, _ failure: CallFailure? = nil) {
        guard let call = calls.end(id) else { return }
        if answer != nil { noteSuccessor(call.to, isThere: true) }
        let isExhausted = failure == .refused(status: 503)
        if answer != nil || isExhausted { noteExhaustion(of: call.to, isExhausted) }
        if answer != nil { resumeWithdrawals(to: call.to) }
        switch call.purpose {
        case .announce(let items):
            delivered(items, to: call.to, isTaken: answer?.value == .noted, isExhausted: isExhausted)
        case .lookUp(let file): lookedUp(file, at: call.to, answer)
        case .offer(let file, let publisher):
            if let answer { offerAnswered(file, publisher, by: call.to, answer.value) }
            if let failure { offerFailed(file, publisher, to: call.to, failure) }
        case .firstCopy(let file):
            if answer?.value != .accepted, answer?.value != .declined(.held) { continueFirstCopy(of: file) }
        case .manifest(let file): manifestAnswered(file, by: call.to, answer)
        case .pieces(let file): piecesAnswered(file, by: call.to, answer?.value)
        case .confirm(let files): inquired(files, at: call.to, answer)
        case .compare: compared(with: call.to, answer?.value)
        case .proof(let file): proofAnswered(file, answer?.value)
        case .demand(let files): if let failure { reportFailed(files, to: call.to, failure) }
        case .presence: if failure != nil { noteSuccessor(call.to, isThere: false) }
        }
    }

    /// Returns a pause that doubles with each failure. It is shortened at random by up to a half, so that nodes do not
    /// all retry at the same moment.
    mutating func pause(_ first: Duration, afterFailures failures: Int, longest: Duration) -> Duration {
        let pause = min(first * (1 << min(failures, 20)), longest)
        return pause * Int.random(in: 512...1024, using: &generator) / 1024
    }
}
