internal import Allowance
public import Catalogue
internal import Membership
public import Primitives
internal import Routing

/// The state from which a node decides what it lends.
struct Lending: Sendable {
    var demand: OwnDemand
    var debts: Debts
    /// The monthly shares of all members together.
    var pool = ByteCount.zero
    /// The part of `withheld.kept` that is for this node's files. The rest is for the machine's other programs.
    var forOwnFiles = ByteCount.zero
    /// What the readers of every member's files can get.
    var forAll = ByteCount.zero
    var withheld = WithheldAllowance()
    /// The value of `withheld` that the router has.
    var published = WithheldAllowance()
    /// The last reading of the wall clock.
    var wall: WallTime?
    var agedAt: Instant?
    var saved: (demand: OwnDemand, debts: Debts, at: Instant)?
    /// When a reader of each file of this node was last turned away.
    var refusals: [FileID: Instant] = [:]
    /// When each other publisher was last known to need members, within a month: a reader of its files came here, or its status
    /// showed that it has kept nothing.
    var neededAt: [NodeID: Instant] = [:]

    /// See `WithheldAllowance.forVouching`. A checksum costs about two redirects, so this lasts about as long as the part for answers.
    static let vouchingPercent: Int64 = 5
    /// In this last part of a period, more and more of what is lent may go to copies that nobody reads.
    static let lastDays = 2.0 / 30
    static let agingInterval = Duration.seconds(600)
    /// A crash loses what was learned in this time, or a hundredth of the share if readers take that sooner.
    /// Without readers, it is a day, so that the disk can sleep.
    static let savingInterval = Duration.seconds(3600)
    /// Further files are not remembered until a refusal is older than `refusalMemory`.
    static let refusalLimit = 256
    static let refusalMemory = Duration.seconds(86_400)
}

/// A node keeps allowance for its own files, and lends the rest. See Sources/Design/Fairness.md#lending.
extension OverlayNode {
    /// The bytes that only readers of this node's own files may take. They can be more than it has left.
    public var kept: ByteCount { lending.withheld.kept }
    /// The part of `kept` that these readers will probably need.
    public var keptForOwnFiles: ByteCount { lending.forOwnFiles }
    /// What readers of other members' files have to leave: `kept`, and what is held back from some of them.
    public var unlent: ByteCount { max(kept, remaining - lending.forAll) }

    /// This node's files whose readers were turned away lately, and that still no holder can afford.
    /// - Parameter failing: files whose readers have just got an error. For these it does not count what other holders seem to have,
    ///   since they may hold it back, or send the readers back.
    public func refusedFiles(failing: Set<FileID> = []) -> [(name: String, delay: CopyDelay?)] {
        failing.union(lending.refusals.keys).compactMap { file in
            guard let route = catalogue.route(of: file) else { return nil }
            let forOtherFiles =
                ReaderGroup.file.leaves(of: min(ledger.limits.ceiling(.serving), ledger.limits.most))
                + lending.withheld.forVouching
            let isWithoutHelp = failing.contains(file) || candidates(of: route).isEmpty
            return remaining - forOtherFiles < route.posting.length.withPackets && isWithoutHelp
                ? (route.posting.name, catalogue.delay(ofCopying: file)) : nil
        }.sorted { $0.name < $1.name }
    }

    var lendable: ByteCount { max(.zero, remaining - kept) }

    /// Decides what is withheld now.
    /// - Returns: the allowance that this node's status shows.
    mutating func divideAllowance() -> ByteCount {
        let (limits, state) = (ledger.limits, ledger.state)
        let wall = lending.wall ?? state.period.starts
        lending.forOwnFiles = lending.demand.kept(
            limits, state, hasPosted: catalogue.hasPosted, members: membership.memberCount, at: wall)
        lending.withheld.kept =
            lending.forOwnFiles
            + (limits.bill.lendsAgainAt == nil ? limits.roomForOthers(beside: state.leased) : limits.share)
        let needed = lending.demand.kept(
            limits, state, hasPosted: catalogue.hasPosted, members: membership.memberCount, isLeast: true, at: wall)
        let spare = max(.zero, min(kept, remaining) - (kept - lending.forOwnFiles + needed))
        let division = lending.debts.divide(
            lendable, spare: spare, limits, share: membership.own.card.value.monthlyShare, in: lending.pool,
            partOfPeriodLeft: state.period.partLeft(at: wall),
            // What is kept for surprises repays a lender that turns out to have readers. With `keep`, there is no such reserve.
            hasReaders: { lending.neededAt[$0] != nil || limits.keep != nil })
        lending.withheld.forVouching = limits.most.percent(Lending.vouchingPercent)
        lending.withheld.lastsForOwnReaders =
            catalogue.hasPosted && lending.demand.isCovered(by: remaining, in: state.period, at: wall)
        lending.withheld.needed = lending.demand.needed(limits, in: state.period, at: wall)
        lending.withheld.partOfPeriodLeft =
            (32 * (limits.daily.flatMap { _ in limits.day?.period } ?? state.period).partLeft(at: wall)).rounded(.up)
            / 32
        (lending.withheld.heldBack, lending.forAll) = (division.heldBack, division.forAll)
        lending.withheld.kept -= division.released
        lending.forOwnFiles -= division.released
        // A node with almost no allowance is of no use to others. So it reports an allowance of zero early, while it
        // can still afford to send that report. A thousandth of terabytes would still serve many readers.
        let least = min(limits.most / 1000, .megabytes(10))
        guard remaining >= least else { return .zero }
        if division.favoursSome { return LendingSignal.someBorrowers }
        return division.forAll >= least ? division.forAll : LendingSignal.ownFilesOnly
    }

    /// The ledger does not know what running downloads have reserved.
    private var roomForCopies: ByteCount {
        let (limits, used) = (ledger.limits, ledger.state.leased)
        let reserved = max(.zero, limits.room(for: .serving, beside: used) - remaining)
        return max(.zero, limits.roomInPeriod(for: .replication, beside: used) - reserved)
    }

    /// What this node can spend on copies of its own files.
    var copyMeans: CopyMeans {
        let (limits, used, period) = (ledger.limits, ledger.state.leased, ledger.state.period)
        // A new publisher cannot tell yet what its readers will leave.
        let partLeft = lending.demand.isOnFirstDay ? 1 : period.partLeft(at: lending.wall ?? period.starts)
        let expiring = Double(limits.ceiling(.serving).bytes) * min(1, partLeft / Lending.lastDays)
        return CopyMeans(
            room: roomForCopies, spent: used.replication, share: limits.share,
            borrowed: lending.debts.borrowers.given, expiring: lendable - ByteCount(clamping: expiring))
    }

    mutating func publishWithheld(into actions: inout [Action]) {
        let (limits, used) = (ledger.limits, ledger.state.leased)
        let forCopies = limits.roomInPeriod(for: .replication, beside: used)
        let forReaders = limits.roomInPeriod(for: .serving, beside: used)
        lending.withheld.promised = max(.zero, catalogue.owedForCopies - max(.zero, forCopies - forReaders))
        lending.withheld.longestCopy = QuantisedByteCount(roomForCopies).byteCount
        guard lending.withheld != lending.published else { return }
        lending.published = lending.withheld
        actions.append(.route(.withheld(lending.withheld)))
    }

    mutating func count(sent traffic: [ReaderTraffic], at now: Instant) {
        for part in traffic {
            guard let posting = catalogue.route(of: part.file)?.posting else { continue }
            if posting.publisher == catalogue.own { busyFiles.note(part.file, at: now) }
            if posting.publisher != catalogue.own {
                let branch = branch(of: posting.publisher)
                // Audits look like readers, but take only one block.
                if part.size == .zero || part.size >= Router.smallResponse { lending.neededAt[posting.publisher] = now }
                if part.size > .zero {
                    lending.debts.borrowers.lend(part.size, ofFileWith: posting.length, to: branch)
                } else if lending.withheld.heldBack[branch] != nil {
                    lending.debts.borrowers.turnAway(fromFileWith: posting.length, of: branch)
                }
            } else if part.size > .zero {
                lending.demand.add(part.size, of: posting.length, fromHere: true, in: ledger.state.period)
            } else if lending.refusals.count < Lending.refusalLimit || lending.refusals[part.file] != nil {
                lending.refusals[part.file] = now
            }
        }
    }

    mutating func count(borrowed traffic: [BorrowedTraffic]) {
        for part in traffic {
            let branch = branch(of: part.lender)
            lending.demand.add(part.size, of: part.length, fromHere: false, in: ledger.state.period)
            lending.debts.borrowers.borrow(part.size, from: branch)
        }
    }

    /// Called with each reading of the clock.
    mutating func reviewLending(at wall: WallTime, _ now: Instant, into actions: inout [Action]) {
        lending.wall = wall
        guard let agedAt = lending.agedAt, let saved = lending.saved else {
            lending.agedAt = now
            lending.saved = (lending.demand, lending.debts, now)
            return reviewLenders()
        }
        if now - agedAt >= Lending.agingInterval {
            lending.agedAt = now
            lending.debts.borrowers.age(by: now - agedAt)
            reviewLenders()
            lending.neededAt = lending.neededAt.filter { now - $0.value < .month }
            lending.refusals = lending.refusals.filter { now - $0.value < Lending.refusalMemory }
            if catalogue.hasPosted { lending.demand.age(by: now - agedAt, ledger.limits, in: ledger.state.period) }
            if lending.demand.inPeriod + lending.demand.inLastPeriod > .zero {
                lending.demand.enter(ledger.state.period)
            }
            catalogue.handle(.reviewCopies, at: now, into: &catalogueActions)
        }
        let growth = max(
            lending.demand.taken - saved.demand.taken, lending.debts.borrowers.taken - saved.debts.borrowers.taken)
        if growth > ledger.limits.share / 100 || now - saved.at >= Lending.savingInterval * (growth > .zero ? 1 : 24) {
            saveDemand(at: now, into: &actions)
        }
    }

    mutating func saveDemand(at now: Instant, into actions: inout [Action]) {
        guard let saved = lending.saved else { return }
        var changes: [StoredChange] = saved.demand == lending.demand ? [] : [.ownDemand(lending.demand)]
        if saved.debts.wireBytes != lending.debts.wireBytes { changes.append(.debts(lending.debts)) }
        guard !changes.isEmpty else { return }
        lending.saved = (lending.demand, lending.debts, now)
        actions.append(.persist(changes, then: []))
    }

    /// Notes what a member offers, if this node knows it as a publisher.
    mutating func noteLender(_ member: Member) {
        guard catalogue.hasCopies(for: member.id), member.isPresent, !member.hasStopped,
            let status = member.status?.value
        else { return }
        if status.remaining.byteCount == .zero { lending.neededAt[member.id] = lending.agedAt }
        lending.debts.lenders.note(
            member.id, of: branch(of: member.id), share: member.card.value.monthlyShare,
            offering: LendingSignal.lent(status.remaining.byteCount))
    }

    private mutating func reviewLenders() {
        lending.debts.lenders.keep { [membership, catalogue] in
            membership[$0]?.isBanned == false && catalogue.hasCopies(for: $0)
        }
        guard catalogue.heldForOthers > .zero else { return }
        lending.pool = min(membership.own.card.value.monthlyShare, AllowanceLimits.largestShare)
        for member in membership.members where member.isPresent {
            let share = min(member.card.value.monthlyShare, AllowanceLimits.largestShare)
            lending.pool = min(lending.pool + share, AllowanceLimits.largestShare)
            noteLender(member)
        }
    }

    private func branch(of member: NodeID) -> NodeID? {
        membership.invitations.branch(of: member, seenFrom: catalogue.own)
    }
}
