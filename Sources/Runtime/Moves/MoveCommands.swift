import Membership
import Operations
import Overlay
import Primitives
import Synchronization
import Transport
import Workers

/// What the operator can do about moving: it says what will change, and then does it.
struct MoveCommands: MoveOperations {
    let follower: Follower

    private var desk: MoveDesk { follower.change.desk }
    private var joiner: Joiner { follower.change.joiner }

    /// How long a command waits for the move that it has caused.
    private static let patience = Duration.seconds(15)

    func perform(_ request: MoveRequest, founder: NodeReference?) async throws -> MoveReport {
        guard let membership = await joiner.inbox.ask({ $0.membership }) else { throw CancellationError() }
        let isPreview = request.isPreview == true
        switch request.step {
        case .merge: return try await merge(with: request.what ?? "", membership, isPreview: isPreview)
        case .founder:
            guard let founder else { preconditionFailure("the step names a member") }
            return try await name(founder, membership, isPreview: isPreview)
        case .follow: return try await follow(membership, isPreview: isPreview)
        case .cancel:
            guard desk.votes.contains(where: { $0.voter == desk.own && !$0.isTakenBack }) else {
                throw AdminError(.conflict, "This node has cast no vote.")
            }
            if !isPreview { try await vote(for: desk.network, membership, telling: membership.fellows) }
            return MoveReport(["This node has taken back its vote."])
        }
    }

    private func merge(with text: String, _ membership: MembershipProtocol, isPreview: Bool) async throws -> MoveReport
    {
        guard desk.network == desk.own else {
            let founder = NodeReference(id: desk.network, name: membership[desk.network]?.card.value.name)
            throw AdminError(
                .conflict, "Only the operator of “\(founder.shown)”, which founded the network, can merge it.")
        }
        let invite: Invite
        do { invite = try Invite(text) } catch { throw AdminError(.unusable, "Nothing was merged: \(error).") }
        guard invite.network != desk.network else {
            throw AdminError(.conflict, "This invite is for this node's own network; get one from the other network.")
        }
        guard invite.purpose == .merge else {
            throw AdminError(
                .conflict,
                "This invite does not allow a merge; ask for one that was made with `\(program) invite --merge`.")
        }
        guard invite.expires > SystemClock.wallTime else {
            throw AdminError(.conflict, "This invite has expired; ask for a new one.")
        }
        try joiner.checkUsable(.invite(invite), isRunning: true)
        guard !isPreview else {
            let sentences = [
                "This network moves into that of \(invite.url), whose founder then decides for all. This cannot be undone."
            ]
            return MoveReport(sentences + consequencesOfMerge(membership), members: await outlooks(membership))
        }
        try await follower.change.merge(with: invite)
        desk.worker.wake()
        return await outcome()
    }

    private func consequencesOfMerge(_ membership: MembershipProtocol) -> [String] {
        let list = follower.change.listName(for: membership).map {
            "The present members become the list “\($0)”: `\(program) post --to \($0)` is for them, and a plain post is for all."
        }
        return [
            "Links, copies and bans stay. Private files stay with the members among whom they were posted. Deputies and unused "
                + "invites end."
        ] + [list].compactMap(\.self)
    }

    private func name(_ founder: NodeReference, _ membership: MembershipProtocol, isPreview: Bool) async throws
        -> MoveReport
    {
        guard founder.id != desk.network else {
            throw AdminError(.conflict, "“\(founder.shown)” is the founder already.")
        }
        let isFounder = desk.network == desk.own
        try await checkCanFound(founder, membership, mustFollow: isFounder)
        guard !isPreview else {
            let members = await outlooks(membership)
            return MoveReport(
                [
                    await authority(for: founder, membership),
                    "The network then has a new ID and a new key. Links, copies, bans and deputies stay; unused invites end.",
                ], members: members)
        }
        // If the successor cannot take over after all, no other member has heard of it.
        let told = membership.fellows.filter { !isFounder || $0.id == founder.id }
        try await vote(for: founder.id, membership, telling: told)
        guard await follower.decision(in: membership) != nil else {
            return MoveReport(["This node has voted for “\(founder.shown)”; `\(program) status` shows all votes."])
        }
        return try await awaitMove(from: membership.rules.founder)
    }

    private func checkCanFound(_ founder: NodeReference, _ membership: MembershipProtocol, mustFollow: Bool)
        async throws
    {
        var (mayFound, follows) = (!desk.earlier.haveFounder(desk.own), true)
        if founder.id != desk.own {
            guard let member = membership.fellows.first(where: { $0.id == founder.id }) else {
                throw AdminError(.conflict, "“\(founder.shown)” has left or is banned; name another member.")
            }
            switch await follower.ask([member], among: membership)[0] {
            case .success(let answer): (mayFound, follows) = (answer.mayFound, answer.follows)
            case .failure:
                throw AdminError(.conflict, "“\(founder.shown)” does not answer now, so it cannot become the founder.")
            }
        }
        guard mayFound else {
            throw AdminError(
                .conflict,
                "The key of “\(founder.shown)” has founded a network before; run `\(program) renew-identity` there first."
            )
        }
        guard
            follows || !mustFollow
                || desk.votes.contains(where: { $0.voter == founder.id && $0.destination == founder.id })
        else {
            throw AdminError(
                .conflict,
                "The operator of “\(founder.shown)” decides alone, and first has to agree by naming it there with `\(program) "
                    + "network --founder`.")
        }
    }

    /// When this node's vote takes effect.
    private func authority(for founder: NodeReference, _ membership: MembershipProtocol) async -> String {
        let change = "“\(founder.shown)” becomes the founder"
        guard desk.network != desk.own else { return change + ", and this node an ordinary member." }
        let electorate = membership.electorate(absence: MoveDesk.absence, at: SystemClock.wallTime)
        let isAway = electorate.isFounderAway ? await !follower.isFounderThere(membership) : false
        let absence = "the present one has left or has been away for \(HumanReadable.span(MoveDesk.absence))"
        guard founder.id != desk.own || !electorate.deputies.contains(desk.own) else {
            return change + (isAway ? " now, since \(absence)." : " once \(absence), which is not so yet.")
        }
        return change + " once it and most members have voted for it"
            + (isAway ? "." : ", and \(absence), which is not so yet.")
    }

    private func follow(_ membership: MembershipProtocol, isPreview: Bool) async throws -> MoveReport {
        await follower.ask(membership.fellows, among: membership)
        let moved = desk.state.withLock(\.moved)
        let groups = Dictionary(grouping: membership.fellows.filter { moved[$0.id] != nil }) { moved[$0.id] }
        guard case (let destination?, let members)? = groups.max(by: { $0.value.count < $1.value.count }) else {
            throw AdminError(.conflict, "No member that answers has moved to another network.")
        }
        let isMerge = !desk.votes.contains { $0.destination == destination && !$0.isMerge }
        guard !isPreview else {
            let names = HumanReadable.names(members.map(\.card.value.name.printable))
            let founder = NodeReference(id: destination, name: membership[destination]?.card.value.name)
            return MoveReport(
                ["This node follows \(names) into the network of “\(founder.shown)”, which then decides for all."]
                    + (isMerge ? consequencesOfMerge(membership) : []))
        }
        try await vote(for: destination, isMerge: isMerge, membership, telling: [])
        return try await awaitMove(from: membership.rules.founder)
    }

    // MARK: -

    private func vote(
        for destination: NodeID, isMerge: Bool = false, _ membership: MembershipProtocol, telling told: [Member]
    )
        async throws
    {
        let draft = MoveVote(
            by: desk.own, moving: membership.rules.founder, to: destination, isMerge: isMerge,
            replacing: desk.votes.first { $0.voter == desk.own }, at: SystemClock.wallTime)
        try await desk.keep([joiner.card.identity.sign(draft).value])
        await follower.ask(told.filter(\.isPresent), among: membership, hasNews: true)
        desk.state.withLock { _ = $0.informants.insert(desk.own) }
        desk.worker.wake()
    }

    private func outlooks(_ membership: MembershipProtocol) async -> [MoveReport.Member] {
        let fellows = membership.fellows
        return zip(fellows, await follower.ask(fellows, among: membership)).map { member, result in
            let outlook: MoveReport.Member.Outlook =
                switch result {
                case .success(let answer): answer.follows ? .follows : .decidesAlone
                case .failure: .away
                }
            return MoveReport.Member(NodeReference(member), outlook)
        }.sorted { $0.node.shown < $1.node.shown }
    }

    private func awaitMove(from network: NodeID) async throws -> MoveReport {
        guard await joiner.inbox.wait(atMost: Self.patience, until: { $0.membership.rules.founder != network }) else {
            let reason =
                desk.state.withLock(\.obstacle)
                ?? "The new founder has not taken over yet, and has to agree if it was elected."
            throw AdminError(.failed, "\(reason) This node's vote stays; `\(program) network --cancel` takes it back.")
        }
        return await outcome()
    }

    /// Waits a moment for the others.
    private func outcome() async -> MoveReport {
        let earlier = desk.earlier.last?.members.map(\.node) ?? []
        _ = await joiner.inbox.wait(atMost: .seconds(5)) { overlay in
            for member in earlier where overlay.membership[member.id] == nil { return false }
            return true
        }
        let membership = await joiner.inbox.ask { $0.membership }
        let founder = NodeReference(id: desk.network, name: membership?[desk.network]?.card.value.name)
        let count = HumanReadable.count(1 + (membership?.members.count(where: \.isPresent) ?? 0), "member", "members")
        let behind = earlier.filter { membership?[$0.id] == nil }.map(\.shown)
        return MoveReport(
            ["This node is now in the network of “\(founder.shown)”, which has \(count)."]
                + (behind.isEmpty
                    ? [] : ["Not there yet: \(HumanReadable.list(behind)). `\(program) status` shows who is missing."]),
            hasMoved: true)
    }
}
