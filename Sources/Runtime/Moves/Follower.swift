import Membership
import Operations
import Primitives
import Synchronization
import Transport
import Workers

/// Finds out whether this node's network has moved, and goes along.
struct Follower: Sendable {
    let change: NetworkChange

    private var desk: MoveDesk { change.desk }
    private var client: PeerClient { change.joiner.client }

    /// Asks members about the network, and keeps what they say.
    @discardableResult
    func ask(_ members: [Member], among membership: MembershipProtocol, hasNews: Bool = false) async
        -> [Result<MoveAnswer, CallFailure>]
    {
        let question = MoveQuestion(about: membership.rules.founder, hasNews: hasNews)
        return await members.mapConcurrently { member in
            let result = await client.ask(question, of: member.id, at: member.card.value.url)
            // If the disk fails, the next question brings the same votes.
            if case .success(let answer) = result { try? await desk.note(answer, from: member.id, among: membership) }
            return result
        }
    }

    /// What the votes have decided. A founder that answers is not away, whatever this node remembers of it.
    func decision(in membership: MembershipProtocol) async -> MoveVote? {
        let electorate = membership.electorate(absence: MoveDesk.absence, at: SystemClock.wallTime)
        guard let decision = electorate.decision(desk.votes) else { return nil }
        guard decision.voter != electorate.founder, await isFounderThere(membership) else { return decision }
        return electorate.decision(desk.votes).flatMap { $0.voter == electorate.founder ? $0 : nil }
    }

    func isFounderThere(_ membership: MembershipProtocol) async -> Bool {
        guard let founder = membership[membership.rules.founder], founder.condition != .left else { return false }
        switch await ask([founder], among: membership)[0] {
        case .success, .failure(.untried): return true
        case .failure(let failure): return failure == .olderNode
        }
    }

    /// Moves if that is decided, or if the operator wants it. Returns whether a move is still to come.
    func follow(_ membership: MembershipProtocol) async -> Bool {
        let decision = await decision(in: membership)
        let ownVote = desk.votes.first { $0.voter == desk.own && !$0.isTakenBack }
        var obstacle: String?
        defer { desk.state.withLock { $0.obstacle = obstacle } }
        do {
            for vote in [desk.follows ? decision : nil, ownVote].compactMap(\.self) {
                if try await go(by: vote, isDecided: vote.destination == decision?.destination, membership) {
                    return false
                }
            }
        } catch {
            obstacle = "This node's network has moved, and this node keeps trying to follow. \(error)"
            return true
        }
        let (moved, fellows) = (desk.state.withLock(\.moved), membership.fellows)
        let names = fellows.filter { moved[$0.id] != nil }.map(\.card.value.name.printable)
        if !names.isEmpty, decision != nil || 2 * names.count >= fellows.count {
            obstacle =
                "\(HumanReadable.names(names)) moved to another network, and this node has not. It no longer shares files with "
                + "them; go along with `\(program) network --follow`, or stay behind with `\(program) leave`."
        }
        return decision != nil && desk.follows
    }

    /// Returns false if no member has gone there yet.
    private func go(by vote: MoveVote, isDecided: Bool, _ membership: MembershipProtocol) async throws -> Bool {
        if vote.destination == desk.own {
            guard isDecided, !vote.isMerge, !desk.earlier.haveFounder(desk.own) else { return false }
            // A node from an older backup may have founded its network already, and needs that network's key.
            await ask(membership.fellows.filter(\.isPresent), among: membership)
            if !desk.state.withLock({ $0.moved.values.contains(desk.own) }) {
                try await change.found()
                return true
            }
        }
        // The network may have moved on while this node was away.
        var path = [vote]
        while path.count <= EarlierNetwork.limit, let last = path.last,
            let next = desk.state.withLock({ $0.laterMoves[last.destination] })
        {
            path.append(next)
        }
        let networks = Set(path.map(\.destination))
        func hasGone(_ member: Member) -> Bool {
            desk.state.withLock { $0.moved[member.id] }.map(networks.contains) ?? false
        }
        guard membership.fellows.contains(where: hasGone) else { return false }
        desk.beginSettling()
        // The tree of invites stays as it was if each member is admitted by its inviter again.
        let inviter = membership.own.card.value.certificate.flatMap {
            $0.issuer == vote.network ? nil : membership[$0.issuer]
        }
        for _ in 0..<4 {
            guard let inviter, inviter.isPresent, !hasGone(inviter),
                case .success = await ask([inviter], among: membership)[0],
                !hasGone(inviter)
            else { break }
            try await desk.worker.pause(for: .milliseconds(250))
        }
        func rank(_ member: Member) -> Int { member.id == inviter?.id ? 0 : member.id == vote.destination ? 1 : 2 }
        var failure: (any Error)?
        for member in membership.fellows.filter(hasGone).sorted(by: { rank($0) < rank($1) }).prefix(3) {
            do {
                try await change.follow(member, into: networks, isMerge: path.contains(where: \.isMerge))
                return true
            } catch {
                failure = error
            }
        }
        if let failure { throw failure }
        return false
    }
}
