import Membership
import Primitives

/// Spreads the statements about the network: bans and charters. Neighbours immediately pass on the statements of the
/// founder and the deputies. Each node also compares its statements with those of random members. This spreads all
/// other statements, and those that a node has missed.
extension OverlayNode {
    mutating func compareStatementsIfDue(at now: Instant, into actions: inout [Action]) {
        guard let due = exchange?.due, due <= now else { return }
        if exchange?.attemptedAt == nil { spreadOwnRevocation(at: now, into: &actions) }
        exchange?.noteAttempt(at: now)
        let (members, proofs) = (membership.members, proofs)
        guard let member = exchange?.choose(from: members, isProven: { proofs.isProven($0) }) else { return }
        let digest = Self.digest(of: membership.rules.shared.map(\.value))
        request(.compare(digest: digest), from: member, at: now, into: &actions)
    }

    private static func digest(of statements: [NetworkStatement]) -> UInt64 {
        statements.reduce(0) { $0 ^ $1.digest }
    }

    mutating func request(
        _ request: RulesRequest, from member: NodeID, at now: Instant, into actions: inout [Action]
    ) {
        guard let call = exchange?.call(member) else { return }
        reach(member, .call(call, .rules(request), to: member), at: now, into: &actions)
    }

    /// Passes new statements on to the neighbours.
    mutating func spread(_ statements: [NetworkStatement], at now: Instant, into actions: inout [Action]) {
        guard let exchange, exchange.origin != .comparison else { return }
        let binding = statements.filter { membership.rules.isBinding($0) }.prefix(RulesRequest.statementLimit)
        for neighbour in membership.neighbours where !binding.isEmpty && exchange.origin != .neighbour(neighbour) {
            guard membership[neighbour]?.isRunning == true else { continue }
            request(.exchange(Array(binding)), from: neighbour, at: now, into: &actions)
        }
        tellRevoked(statements, at: now, into: &actions)
        // The issuer of a ban tells the banned member, which has no neighbours that would pass the ban on.
        for case .ban(let ban) in statements where ban.issuer == membership.own.id && membership[ban.subject] != nil {
            request(.exchange([.ban(ban)]), from: ban.subject, at: now, into: &actions)
        }
    }

    // MARK: Answers

    mutating func exchanged(
        _ answer: Verified<PeerAnswer>, by call: CallID, at now: Instant, into actions: inout [Action]
    ) {
        guard let member = exchange?.end(call), case .rules(let reply) = answer.value else { return }
        switch reply {
        case .same: exchange?.noteAgreement(share: membership.own.card.value.monthlyShare, at: now)
        case .held(let theirs):
            let own = membership.rules.shared.map(\.value)
            let (isTheirs, isOwn) = (Set(theirs), Set(own.map(\.digest)))
            let told = own.filter { !isTheirs.contains($0.digest) }
            let wanted = theirs.filter { !isOwn.contains($0) }
            let limit = RulesRequest.statementLimit
            let next = RulesRequest.exchange(Array(told.prefix(limit)), wanted: Array(wanted.prefix(limit)))
            request(next, from: member, at: now, into: &actions)
        case .statements(let statements):
            exchange?.origin = .comparison
            membership.handle(.rules(answer.parts { _ in statements }), at: now, into: &membershipActions)
        }
    }

    // MARK: Questions

    mutating func answer(
        _ question: Verified<RulesRequest>, from asker: NodeID, _ id: IncomingRequestID, at now: Instant,
        into actions: inout [Action]
    ) {
        let own = membership.rules.shared.map(\.value)
        let answer: RulesAnswer
        switch question.value {
        case .compare(let digest):
            answer = digest == Self.digest(of: own) ? .same : .held(own.map(\.digest))
        case .exchange(let statements, let wanted):
            let isWanted = Set(wanted)
            answer = .statements(Array(own.filter { isWanted.contains($0.digest) }.prefix(RulesRequest.statementLimit)))
            exchange?.origin = .neighbour(asker)
            membership.handle(.rules(question.parts { _ in statements }), at: now, into: &membershipActions)
        }
        actions.append(.answer(id, .rules(answer)))
    }
}
