import Allowance
import Catalogue
import Membership
import Primitives
import Routing

/// Turns the decisions of membership, catalogue and ledger into events for each other, and into actions.
extension OverlayNode {
    /// Passes the decisions of each part to the others. The others may decide something in turn, so this is repeated
    /// until no decisions are left.
    mutating func settle(at now: Instant, into actions: inout [Action]) {
        while !(membershipActions.isEmpty && catalogueActions.isEmpty && ledgerActions.isEmpty && lines.actions.isEmpty)
        {
            var fromMembership: [MembershipProtocol.Action] = []
            var fromCatalogue: [FileCatalogue.Action] = []
            var fromLedger: [Ledger.Action] = []
            swap(&fromMembership, &membershipActions)
            swap(&fromCatalogue, &catalogueActions)
            swap(&fromLedger, &ledgerActions)
            for action in fromLedger { perform(action, at: now, into: &actions) }
            perform(fromMembership, at: now, into: &actions)
            for action in fromCatalogue { perform(action, at: now, into: &actions) }
            for action in Swift.exchange(&lines.actions, with: []) { perform(action, at: now, into: &actions) }
            // Nearly every event has actions of the membership protocol, so their memory is used again.
            if membershipActions.isEmpty, (1...8).contains(fromMembership.capacity) {
                fromMembership.removeAll(keepingCapacity: true)
                swap(&fromMembership, &membershipActions)
            }
        }
    }

    /// Performs the actions of the membership protocol. Clients that wait for a holder are answered last, when the
    /// public server knows all the changes.
    private mutating func perform(_ changes: [MembershipProtocol.Action], at now: Instant, into actions: inout [Action])
    {
        guard !changes.isEmpty else { return }
        publishInvitations(at: now, into: &actions)
        for action in changes { perform(action, at: now, into: &actions) }
        resolveHeld(at: now, into: &actions)
    }

    private mutating func perform(_ action: MembershipProtocol.Action, at now: Instant, into actions: inout [Action]) {
        switch action {
        case .send(let envelope, let member):
            actions.append(.send(envelope, to: member))
        case .introduce(let member, let wantsTable):
            introductionCount += 1
            let call = CallID.introduction(introductionCount)
            let introduction = PeerRequest.introduce([.card(membership.own.card.value)], wantsTable: wantsTable)
            reach(member, .call(call, introduction, to: member), at: now, into: &actions)
        case .sign(let news):
            actions.append(.sign(.news(news)))
        case .persist(let records, let then):
            var after: [Action] = []
            perform(then, at: now, into: &after)
            actions.append(.persist(records.map { .member($0) }, then: after))
        case .joined(let id):
            if let member = membership[id] { publishState(member, isNew: true, at: now, into: &actions) }
        case .changed(let id):
            if let member = membership[id] {
                publishState(member, isNew: false, at: now, into: &actions)
            } else {
                conditions.forget(id)
                actions.append(.route(.nodeGone(id)))
                catalogue.handle(.memberGone(id), at: now, into: &catalogueActions)
                forgetProof(of: id, at: now, into: &actions)
                lines.forget(id)
                audits?.schedule.forget(id)
            }
        case .ban(let nodes): ban(nodes, at: now, into: &actions)
        case .learned(let statements):
            noteOwnBan(at: now)
            spread(statements, at: now, into: &actions)
        }
    }

    /// Passes on a member's state. The card comes first, because the runtime needs its keys and addresses to contact
    /// the member.
    mutating func publishState(_ member: Member, isNew: Bool, at now: Instant, into actions: inout [Action]) {
        actions.append(.learn(member.card))
        noteCard(of: member, at: now, into: &actions)
        publishRoute(member, into: &actions)
        tellCatalogue(of: member, at: now)
        guard member.id != membership.own.id else { return lines.share = member.card.value.monthlyShare }
        noteLender(member)
        guard let notice = conditions.notice(of: member, isNew: isNew) else { return }
        if case .memberDied = notice { lines.noteOutage(of: member.id, at: now) }
        actions.append(.notice(notice))
    }

    /// Passes on the tree of invites if it has changed. The choice of a file's trackers depends on the tree as well as
    /// on the members, so the tree is passed on before any news of members.
    mutating func publishInvitations(at now: Instant, into actions: inout [Action]) {
        let tree = membership.invitations
        guard tree != publishedInvitations else { return }
        if !tree.isFlat || publishedInvitations?.isFlat == false { actions.append(.route(.invitations(tree))) }
        publishedInvitations = tree
        catalogue.handle(.invitations(tree), at: now, into: &catalogueActions)
    }

    mutating func tellCatalogue(of member: Member, at now: Instant) {
        var facts = MemberFacts(member, isUnproven: proofs.isGivenUp(member.id), isSilent: proofs.isSilent(member.id))
        (facts.speed, facts.isOutdated) = (speed(of: member.id), proofs.isOutdated(member.id))
        catalogue.handle(.member(facts), at: now, into: &catalogueActions)
    }

    private mutating func perform(_ action: FileCatalogue.Action, at now: Instant, into actions: inout [Action]) {
        switch action {
        case .call(let id, let request, let member):
            reach(member, .call(id, .catalogue(request), to: member), at: now, into: &actions)
        case .answer(let id, let answer):
            actions.append(.answer(id, .catalogue(answer)))
        case .sign(let announcement):
            actions.append(.sign(.announcement(announcement)))
        case .signWithdrawal(let withdrawal):
            actions.append(.sign(.withdrawal(withdrawal)))
        case .prepare(let manifest):
            actions.append(.prepare(manifest))
        case .reopen(let file):
            actions.append(.reopen(file))
        case .readHolderLists(let last):
            actions.append(.readHolderLists(after: last))
        case .fetch(let id, let file, let pieces, let holder):
            reach(holder, .fetch(id, file, pieces: pieces, from: holder), at: now, into: &actions)
        case .check(let member, let moment):
            check(member, unlessHeardSince: moment, at: now, into: &actions)
        case .complete(let file):
            actions.append(.complete(file))
        case .discard(let file):
            actions.append(.discard(file))
        case .persist(let records, let then):
            var after: [Action] = []
            for action in then { perform(action, at: now, into: &after) }
            actions.append(.persist(records.map { .holding($0) }, then: after))
        case .route(let route):
            actions.append(.route(RoutingChange(route)))
            proveHolders(of: route, at: now, into: &actions)
            meetHolders(of: route, at: now)
            audits?.schedule.note(route, at: now)
            resolveHeld(route.posting.file, at: now, into: &actions)
        case .routeEnding(let file, let ending):
            actions.append(.route(.fileEnded(file, GoneReason(ending))))
            resolveHeld(file, at: now, into: &actions)
        case .unroute(let file):
            actions.append(.route(.fileGone(file)))
            resolveHeld(file, at: now, into: &actions)
        case .resolved(let file, let outcome):
            resolve(file, outcome, at: now, into: &actions)
        case .caught(let member, let misdeed, let file, let times):
            let name = membership[member]?.card.value.name ?? ""
            actions.append(.notice(.memberLied(member, name: name, misdeed, file, times: times)))
        case .invitedLiars(let member):
            actions.append(.notice(.memberInvitedLiars(member, name: membership[member]?.card.value.name ?? "")))
        case .shareTaken(let publisher, let size):
            let name = membership[publisher]?.card.value.name ?? ""
            actions.append(.notice(.shareTaken(publisher, name: name, size)))
        case .endedSinceBackup(let file, let name, let isSetAside):
            actions.append(.notice(.endedSinceBackup(file, name: name, isSetAside: isSetAside)))
        case .left:
            // The departure statement must be sent before this node is stopped for good.
            membership.handle(.leave, at: now, into: &membershipActions)
            isLeaving = true
        }
    }

    private mutating func perform(_ action: Ledger.Action, at now: Instant, into actions: inout [Action]) {
        switch action {
        case .persist(let state, let then):
            var after: [Action] = []
            for action in then { perform(action, at: now, into: &after) }
            actions.append(.persist([.ledger(state)], then: after))
        case .extend(let durable):
            actions.append(.extend(durable))
        case .end:
            lending.debts = Debts(periodStarts: ledger.state.period.starts)
            actions.append(.endPeriod)
        case .begin(let limits, let durable):
            actions.append(.beginPeriod(limits, durable))
        case .amend(let limits):
            actions.append(.changeLimits(limits))
        case .remaining(let remaining):
            self.remaining = remaining
            reportCapacity(at: now)
        }
    }
}
