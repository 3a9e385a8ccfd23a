internal import Allowance
internal import Catalogue
internal import Membership
public import Primitives
internal import Routing

/// The state from which a node decides what it lends.
struct Lending: Sendable {
    var demand: OwnDemand
    var borrowers = Borrowers()
    var withheld = WithheldAllowance()
    /// The value of `withheld` that the router has.
    var published = WithheldAllowance()
    /// The last reading of the wall clock.
    var wall: WallTime?
    var agedAt: Instant?
    var saved: (demand: OwnDemand, at: Instant)?
    /// When a reader of each file of this node was last turned away.
    var refusals: [FileID: Instant] = [:]

    static let agingInterval = Duration.seconds(600)
    /// A crash loses what was learned in this time, or a hundredth of the share if readers take that sooner.
    static let savingInterval = Duration.seconds(3600)
    /// Further files are not remembered until a refusal is older than `refusalMemory`.
    static let refusalLimit = 256
    static let refusalMemory = Duration.seconds(86_400)
}

/// A node keeps allowance for its own files, and lends the rest. See Sources/Decisions/0049-Lending-allowance.md.
extension OverlayNode {
    /// The bytes that this node keeps for readers of its own files. They can be more than it has left.
    public var kept: ByteCount { lending.withheld.kept }

    /// The names of this node's files whose readers were turned away lately, and that still no holder can afford.
    public var refusedFiles: [String] {
        lending.refusals.keys.compactMap { file in
            guard let route = catalogue.route(of: file) else { return nil }
            // The allowance pays for packet headers too.
            let cost = route.posting.length + route.posting.length / 16
            return remaining < cost && candidates(of: route).isEmpty ? route.posting.name : nil
        }.sorted()
    }

    var lendable: ByteCount { max(.zero, remaining - kept) }

    /// Decides what is withheld now.
    /// - Returns: the allowance that this node's status shows.
    mutating func divideAllowance() -> ByteCount {
        let (limits, state) = (ledger.limits, ledger.state)
        let wall = lending.wall ?? state.period.starts
        lending.withheld.kept = lending.demand.kept(
            limits, state, hasPosted: catalogue.hasPosted, members: membership.memberCount, at: wall)
        let division = lending.borrowers.divide(lendable)
        lending.withheld.heldBack = division.heldBack
        // A node with almost no allowance is of no use to others. So it reports an allowance of zero early, while it
        // can still afford to send that report. A thousandth of terabytes would still serve many readers.
        let least = min(limits.most / 1000, .megabytes(10))
        guard remaining >= least else { return .zero }
        if division.favoursSome { return LendingSignal.someBorrowers }
        return division.forAll >= least ? division.forAll : LendingSignal.ownFilesOnly
    }

    mutating func publishWithheld(into actions: inout [Action]) {
        guard lending.withheld != lending.published else { return }
        lending.published = lending.withheld
        actions.append(.route(.withheld(lending.withheld)))
    }

    mutating func count(sent traffic: [ReaderTraffic], at now: Instant) {
        for part in traffic {
            guard let posting = catalogue.route(of: part.file)?.posting else { continue }
            if posting.publisher != catalogue.own {
                guard part.size > .zero else { continue }
                let branch = branch(of: posting.publisher)
                lending.borrowers.lend(part.size, ofFileWith: posting.length, to: branch)
            } else if part.size > .zero {
                lending.demand.add(served: part.size, in: ledger.state.period)
            } else if lending.refusals.count < Lending.refusalLimit || lending.refusals[part.file] != nil {
                lending.refusals[part.file] = now
            }
        }
    }

    mutating func count(borrowed traffic: [BorrowedTraffic]) {
        for part in traffic {
            let branch = branch(of: part.lender)
            lending.demand.add(borrowed: part.size)
            lending.borrowers.borrow(part.size, from: branch)
        }
    }

    /// Called with each reading of the clock.
    mutating func reviewLending(at wall: WallTime, _ now: Instant, into actions: inout [Action]) {
        lending.wall = wall
        guard let agedAt = lending.agedAt, let saved = lending.saved else {
            lending.agedAt = now
            lending.saved = (lending.demand, now)
            return
        }
        if now - agedAt >= Lending.agingInterval {
            lending.agedAt = now
            lending.borrowers.age(by: now - agedAt)
            lending.refusals = lending.refusals.filter { now - $0.value < Lending.refusalMemory }
            if catalogue.hasPosted { lending.demand.age(by: now - agedAt, ledger.limits, in: ledger.state.period) }
            if lending.demand.expected(in: ledger.state.period, at: wall) > remaining {
                catalogue.handle(.runningOut(remaining), at: now, into: &catalogueActions)
            }
        }
        let hasGrown = lending.demand.taken - saved.demand.taken > ledger.limits.share / 100
        if hasGrown || now - saved.at >= Lending.savingInterval { saveDemand(at: now, into: &actions) }
    }

    mutating func saveDemand(at now: Instant, into actions: inout [Action]) {
        guard let saved = lending.saved, saved.demand != lending.demand else { return }
        lending.saved = (lending.demand, now)
        actions.append(.persist([.ownDemand(lending.demand)], then: []))
    }

    private func branch(of member: NodeID) -> NodeID? {
        membership.invitations.branch(of: member, seenFrom: catalogue.own)
    }
}
