import Catalogue
import Membership
public import Primitives
public import Routing

/// Makes members prove that they answer at the URLs on their cards. Until a member has done so, this node neither calls
/// it nor sends clients to it.
extension OverlayNode {
    /// Calls a member or fetches from it, once its URL is proven.
    mutating func reach(_ id: NodeID, _ action: Action, at now: Instant, into actions: inout [Action]) {
        guard let member = membership[id] else { return actions.append(action) }
        proofs.want(member.card.value, at: now)
        if proofs.isProven(id) {
            dispatch(action, into: &actions)
        } else if !proofs.hold(action, for: id) {
            fail(action, at: now)
        }
        ask(into: &actions)
    }

    mutating func proved(_ id: NodeID, _ outcome: DialBackResult.Outcome, at now: Instant, into actions: inout [Action])
    {
        let ended = proofs.ended(id, outcome, at: now)
        publishProofState(id, at: now, into: &actions)
        switch ended {
        case .same: break
        case .proven(let held):
            for action in held {
                if let call = outdatedCall(action) {
                    catalogue.handle(.renewAnnouncement(call), at: now, into: &catalogueActions)
                } else if proofs.isOutdated(id), action.offersCopy {
                    fail(action, at: now)
                } else {
                    dispatch(action, into: &actions)
                }
            }
        case .unproven(let held):
            for action in held { fail(action, at: now) }
        }
        resolveHeld(at: now, into: &actions)
        ask(into: &actions)
    }

    mutating func provedWithoutVersion(_ id: NodeID, at now: Instant, into actions: inout [Action]) {
        guard proofs.beginVersionQuestion(to: id) else { return proved(id, .answered, at: now, into: &actions) }
        actions.append(.askVersion(id))
    }

    mutating func askedVersion(_ id: NodeID, _ failure: CallFailure?, at now: Instant, into actions: inout [Action]) {
        guard proofs.endVersionQuestion(to: id, failure) else {
            return provedWithoutVersion(id, at: now, into: &actions)
        }
        proved(id, .answered, at: now, into: &actions)
    }

    /// Tells the router and the catalogue that the state of the member's URL may have changed.
    private mutating func publishProofState(_ id: NodeID, at now: Instant, into actions: inout [Action]) {
        guard let member = membership[id] else { return }
        publishRoute(member, into: &actions)
        tellCatalogue(of: member, at: now)
    }

    /// The call's ID, if the call announces a posting that was withdrawn during the wait for the proof; otherwise nil.
    private func outdatedCall(_ action: Action) -> CallID? {
        guard case .call(let call, .catalogue(.announce(_, let postings, _)), _) = action,
            postings.contains(where: { catalogue.isVoid($0) })
        else { return nil }
        return call
    }

    mutating func wakeProofs(at now: Instant, into actions: inout [Action]) {
        // Most calls of this function only look for late answers. The search for members that must prove their URLs
        // again is due far less often.
        let late = proofs.takeLate(at: now)
        for id in late { publishProofState(id, at: now, into: &actions) }
        if !late.isEmpty { resolveHeld(at: now, into: &actions) }
        guard let due = proofs.reviewDue, due <= now else { return }
        let holders = catalogue.holders(among: proofs.due(at: now))
        // This is a loop, because a closure would copy the whole member table for each holder.
        var present: Set<NodeID> = []
        for id in holders where membership[id].map({ Self.mayServe($0) }) ?? false { present.insert(id) }
        let overdue = proofs.wake(holders: holders, present: present, at: now)
        for id in overdue.lapsed { publishProofState(id, at: now, into: &actions) }
        for id in overdue.lost { proved(id, .silent, at: now, into: &actions) }
        ask(into: &actions)
    }

    /// Whether clients may be sent to the member. A member without allowance gets no clients, so its URL does not
    /// matter until the member has allowance again. Asking the member earlier would only use up allowance of both
    /// nodes.
    static func mayServe(_ member: Member) -> Bool {
        member.condition == .alive && !(member.status?.value.isExhausted ?? false)
    }

    /// Forgets the member; the actions that waited for its proof fail.
    mutating func forgetProof(of id: NodeID, at now: Instant, into actions: inout [Action]) {
        for action in proofs.forget(id, at: now) { fail(action, at: now) }
        resolveHeld(at: now, into: &actions)
        ask(into: &actions)
    }

    /// Asks the holders of the file to prove their URLs, since clients may be sent to them. A new file's readers come to its
    /// publisher, so no other node needs those whose copies are filling.
    mutating func proveHolders(of route: FileRoute, at now: Instant, into actions: inout [Action]) {
        for holder in route.holders where holder.isComplete || route.posting.publisher == catalogue.own {
            if let member = membership[holder.id], Self.mayServe(member) {
                proofs.want(member.card.value, at: now)
            } else {
                proofs.expect(holder.id)
            }
        }
        ask(into: &actions)
    }

    /// Called when a member might have a newer card, or might be back.
    mutating func noteCard(of member: Member, at now: Instant, into actions: inout [Action]) {
        proofs.changed(member.card.value, at: now)
        guard member.condition == .alive else { return }
        // If the member's URL did not answer, the whole member may have been unreachable. Now that the member's
        // datagrams arrive again, the URL may answer again too.
        if !membership.isPassedOver(member.id) { proofs.noteAnsweredCall(member.id, at: now) }
        if Self.mayServe(member), proofs.endExpectation(of: member.id) { proofs.want(member.card.value, at: now) }
        ask(into: &actions)
    }

    /// The data that the public server needs to send clients to a member, or to this node. Nil if no member has this
    /// ID.
    public func routingNode(_ id: NodeID) -> RoutingNode? {
        (id == membership.own.id ? membership.own : membership[id]).map(routingNode)
    }

    /// When the member's URL stopped answering; nil if it answers or was not asked.
    public func urlSilence(of id: NodeID) -> UnansweredURL? { proofs.silence(of: id) }

    /// Whether the member has declined this node's last request, for lack of allowance or of time.
    public func declinesRequests(_ id: NodeID) -> Bool {
        proofs.entries[id]?.isBusy == true || catalogue.isExhausted(id)
    }

    /// Whether the member is known to run a version of Potluck that is too old for this network.
    public func isOutdated(_ id: NodeID) -> Bool { proofs.isOutdated(id) }

    func publishRoute(_ member: Member, into actions: inout [Action]) {
        actions.append(.route(.node(routingNode(member))))
    }

    private func routingNode(_ member: Member) -> RoutingNode {
        let isProven = member.id == membership.own.id || proofs.isProven(member.id)
        var node = RoutingNode(
            member, line: knownLine(of: member.id), isProven: isProven, isUnreached: proofs.isGivenUp(member.id),
            isPassedOver: membership.isPassedOver(member.id), isSilent: proofs.isSilent(member.id),
            isOutdated: proofs.isOutdated(member.id), trustedUntil: proofs.trustedUntil(member.id))
        node.servesWhileFilling = !proofs.statesNoVersion(member.id)
        return node
    }

    mutating func ask(into actions: inout [Action]) {
        for id in proofs.takeAsked() { actions.append(.prove(id)) }
    }
}

extension OverlayNode.Action {
    fileprivate var offersCopy: Bool {
        guard case .call(_, .catalogue(let request), _) = self else { return false }
        return switch request {
        case .offer, .firstCopy: true
        case .announce, .lookUp, .manifest, .pieces, .confirm, .demand, .compare: false
        }
    }
}
