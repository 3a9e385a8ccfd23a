public import Primitives

/// Who decides whether a network moves, as one member sees it: the founder, or a deputy if the founder has long been away, or
/// else most members. Each branch has one vote, which its members share, so identities of one's own add nothing.
public struct Electorate: Sendable {
    public let founder: NodeID
    public let deputies: [NodeID]
    /// Whether the founder has left, or has been silent for the whole time of absence.
    public let isFounderAway: Bool
    /// The members that have a vote, by branch. The founder is not among them.
    public let branches: [[NodeID]]

    public init(founder: NodeID, deputies: [NodeID], isFounderAway: Bool, branches: [[NodeID]]) {
        (self.founder, self.deputies, self.isFounderAway, self.branches) = (founder, deputies, isFounderAway, branches)
    }

    /// The founder's vote, a deputy's vote for itself, or a vote of the majority; nil if nothing is decided.
    /// - Parameter votes: the latest of each voter.
    public func decision(_ votes: [MoveVote]) -> MoveVote? {
        let votes = votes.filter { $0.network == founder && !$0.isTakenBack }.sorted { $0.voter < $1.voter }
        if let order = votes.first(where: { $0.voter == founder }) { return order }
        guard isFounderAway else { return nil }
        let forFounders = votes.filter { !$0.isMerge }
        if let claim = forFounders.first(where: { $0.destination == $0.voter && deputies.contains($0.voter) }) {
            return claim
        }
        let byDestination = Dictionary(grouping: forFounders, by: \.destination).mapValues { Set($0.map(\.voter)) }
        let winner = byDestination.keys.sorted().first { isMajority(byDestination[$0] ?? []) }
        return forFounders.first { $0.destination == winner }
    }

    private func isMajority(_ voters: Set<NodeID>) -> Bool {
        // Rounded down, so that exactly half is never more.
        let whole = 1 << 20
        return 2 * branches.reduce(0) { $0 + whole * $1.count(where: voters.contains) / $1.count } > whole
            * branches.count
    }
}

extension MembershipProtocol {
    /// - Parameter absence: after so long a silence, the founder counts as away, and a member has no vote.
    public func electorate(absence: Duration, at now: WallTime) -> Electorate {
        func lastWord(_ member: Member) -> WallTime {
            min(now, WallTime(milliseconds: Int64(clamping: member.newestVersion)))
        }
        let founder = rules.founder
        let others = members.filter { $0.id != founder && $0.condition != .left && $0.condition != .banned }
        // Counted from the latest news, so that a node that is cut off does not take itself for the majority.
        let latest = others.map(lastWord).max() ?? now
        let voters = others.filter { $0.isPresent || latest - lastWord($0) < absence }.map(\.id) + [own.id]
        let branches = Dictionary(grouping: voters.filter { $0 != founder }) {
            invitations.branch(of: $0, seenFrom: own.id)
        }
        let isAway = self[founder].map { $0.condition == .left || now - lastWord($0) >= absence } ?? true
        return Electorate(
            founder: founder, deputies: rules.deputies, isFounderAway: isAway && founder != own.id,
            branches: branches.values.map { $0.sorted() }.sorted { $0[0] < $1[0] })
    }
}
