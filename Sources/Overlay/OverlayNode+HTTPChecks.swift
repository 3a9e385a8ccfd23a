import Catalogue
import Membership
import Primitives

/// Collects evidence of whether members answer over HTTP.
extension OverlayNode {
    /// Calls a member or fetches from it. Remembers the member, so that the outcome can be attributed to it later.
    mutating func dispatch(_ action: Action, into actions: inout [Action]) {
        switch action {
        case .call(let call, _, let member): called[call] = member
        case .fetch(let fetch, _, _, let member): fetched[fetch] = member
        case .audit, .sample: break
        case .persist, .send, .answer, .prove, .sign, .learn, .ban, .prepare, .reopen, .readHolderLists, .complete,
            .discard, .proveBlock, .askVersion,
            .extend,
            .endPeriod, .beginPeriod, .changeLimits, .route, .resolved, .left, .commandEnded, .notice:
            preconditionFailure("only calls, fetches, audits and samples go to members over HTTP")
        }
        actions.append(action)
    }

    /// - Parameter failure: nil if the call was answered.
    mutating func noteEnd(of call: CallID, _ failure: CallFailure?, at now: Instant, into actions: inout [Action]) {
        guard let member = called.removeValue(forKey: call) else { return }
        switch failure {
        case .untried: break
        case nil, .olderNode, .refused(status: 413), .refused(status: 429), .refused(status: 503):
            believe(member, at: now, into: &actions)
        // With any other status, a proxy may have answered in the member's place, so this node checks whether the
        // member answers.
        case .unreachable, .timedOut, .refused, .malformed: doubt(member, at: now, into: &actions)
        }
    }

    mutating func noteEnd(
        of fetch: PieceFetchID, _ outcome: PieceFetchOutcome, at now: Instant, into actions: inout [Action]
    ) {
        guard let member = fetched.removeValue(forKey: fetch) else { return }
        switch outcome {
        case .failed: doubt(member, at: now, into: &actions)
        case .finished, .unavailable, .corrupt: believe(member, at: now, into: &actions)
        case .unwritable: break
        }
    }

    /// Checks whether these members answer over HTTP, because clients are being sent to them or soon will be.
    mutating func checkRedirectTargets(
        at members: [NodeID], for size: ByteCount, at now: Instant, into actions: inout [Action]
    ) {
        proofs.countRedirected(size, of: membership.own.card.value.monthlyShare, at: now)
        for member in members {
            check(member, unlessHeardSince: now - URLProofs.spacing, isDoubted: false, at: now, into: &actions)
        }
    }

    mutating func check(
        _ id: NodeID, unlessHeardSince moment: Instant, isDoubted: Bool = true, at now: Instant,
        into actions: inout [Action]
    ) {
        guard let member = membership[id], member.condition == .alive else { return }
        check(member, unlessHeardSince: moment, isDoubted: isDoubted, at: now, into: &actions)
    }

    mutating func check(
        _ member: Member, unlessHeardSince moment: Instant, isDoubted: Bool, at now: Instant,
        into actions: inout [Action]
    ) {
        // A member that is stopping is not asked. Each missing answer would lengthen the pause before the next check,
        // so the member's return would be noticed late.
        guard !member.hasStopped else { return }
        let id = member.id
        proofs.want(member.card.value, at: now)
        let before = proofs.trustedUntil(id)
        proofs.check(id, unlessHeardSince: moment, isDoubted: isDoubted, at: now)
        if proofs.trustedUntil(id) != before { publishRoute(member, into: &actions) }
        ask(into: &actions)
    }

    private mutating func doubt(_ member: NodeID, at now: Instant, into actions: inout [Action]) {
        check(member, unlessHeardSince: now - URLProofs.spacing, at: now, into: &actions)
    }

    private mutating func believe(_ member: NodeID, at now: Instant, into actions: inout [Action]) {
        proofs.noteAnsweredCall(member, at: now)
        ask(into: &actions)
    }
}
