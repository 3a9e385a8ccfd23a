import Catalogue
import Membership
import Primitives

/// The state of a node that takes part in audits.
struct Audits: Sendable {
    var schedule: AuditSchedule
    var queue = AuditQueue()
    /// The audits that this node has requested from other members, and that they have not answered yet.
    var delegated: [CallID: AuditRequest] = [:]

    /// An excluded holder may be audited again when less than this time of its exclusion is left. So a holder that
    /// still sends wrong bytes stays excluded.
    static let renewalWindow = Duration.seconds(3 * 86_400)
    /// Limits how often one branch can have the same holder audited in each `AuditSchedule.interval`. The limit applies
    /// to the audits of all nodes together.
    static let auditsPerBranch = 20
}

/// Members audit each other. A holder of a file asks a third member to download a random block from another holder. A
/// member that receives wrong bytes excludes that holder, and passes the request on to its neighbours as an accusation.
/// Each neighbour repeats the audit.
extension OverlayNode {
    // MARK: Asking

    mutating func auditIfDue(at now: Instant, into actions: inout [Action]) {
        guard let due = audits?.schedule.due, due <= now else { return }
        let isBusy = audits?.schedule.sampled != nil
        let copies = isBusy ? [] : catalogue.auditableCopies.filter { isServing($0.announcement.holder) }
        guard var schedule = audits?.schedule else { return }
        defer { audits?.schedule = schedule }
        guard let copy = schedule.choose(from: copies, share: membership.own.card.value.monthlyShare, at: now),
            let holder = membership[copy.announcement.holder]
        else { return }
        schedule.noteAudit(of: holder, at: now)
        schedule.sampled = copy
        let block = Int.random(in: 0..<copy.posting.geometry.blockCount, using: &schedule.generator)
        actions.append(.proveBlock(block, of: copy.posting.file))
    }

    mutating func blockProved(_ proof: BlockProof?, at now: Instant, into actions: inout [Action]) {
        guard let copy = audits?.schedule.sampled.take(), let proof,
            let request = AuditRequest(posting: copy.posting, announcement: copy.announcement, proof: proof)
        else { return }
        guard let auditor = auditor(of: request.holder), let call = exchange?.call(auditor) else {
            return enqueue(request, from: membership.own.id, at: now)
        }
        audits?.delegated[call] = request
        reach(auditor, .call(call, .audit(request), to: auditor), at: now, into: &actions)
    }

    /// If the member that was asked has not accepted the audit, this node performs it.
    mutating func endDelegation(_ call: CallID, isAccepted: Bool, at now: Instant) {
        guard let request = audits?.delegated.removeValue(forKey: call), !isAccepted else { return }
        enqueue(request, from: membership.own.id, at: now)
    }

    /// Chooses a random member outside the holder's branch to perform the audit. The file's other holders would be poor
    /// auditors: the holder knows their addresses, and could send the right bytes to them alone.
    private mutating func auditor(of holder: NodeID) -> NodeID? {
        var others: [Member] = []
        for member in membership.members where branch(of: member.id) != branch(of: holder) {
            if !catalogue.isExcluded(member.id) { others.append(member) }
        }
        let proofs = proofs
        return exchange?.choose(from: others, isProven: { proofs.isProven($0) })
    }

    // MARK: Auditing

    mutating func enqueue(_ request: AuditRequest, from asker: NodeID, at now: Instant) {
        guard isNeeded(request, at: now) else { return }
        let entry = AuditQueue.Entry(request: request, asker: asker, branch: branch(of: asker))
        audits?.queue.add(entry, at: now)
    }

    /// Begins the next audit, unless one is running.
    mutating func continueAudits(at now: Instant, into actions: inout [Action]) {
        while audits?.queue.canBegin == true, var queue = audits?.queue {
            let request = queue.begin(at: now) { isNeeded($0, at: now) }
            audits?.queue = queue
            if let request { reach(request.holder, .audit(request), at: now, into: &actions) }
        }
    }

    /// Ends the running audit. `outcome` is the runtime's result, or `.inconclusive` if the audit could not be
    /// performed.
    mutating func endAudit(_ outcome: AuditOutcome, at now: Instant) -> AuditQueue.Entry? {
        guard let entry = audits?.queue.running else { return nil }
        let interval = membership[entry.request.holder].map(AuditSchedule.interval) ?? .zero
        let pause = interval * max(1, membership.memberCount / Audits.auditsPerBranch)
        audits?.queue.end(outcome, pause: pause, at: now)
        return entry
    }

    mutating func audited(_ outcome: AuditOutcome, at now: Instant, into actions: inout [Action]) {
        guard let entry = endAudit(outcome, at: now), outcome == .wrongBytes else { return }
        var accusation = entry.request
        catalogue.handle(
            .wrongBytes(from: accusation.holder, accusation.posting.file), at: now, into: &catalogueActions)
        let share = membership.own.card.value.monthlyShare
        guard audits?.queue.affordAccusation(share: share, at: now) == true else { return }
        var receivers = membership.neighbours.filter { $0 != entry.asker }
        if !accusation.isAccusation, entry.asker != membership.own.id { receivers.append(entry.asker) }
        accusation.isAccusation = true
        for receiver in receivers where !catalogue.isExcluded(receiver) {
            guard membership[receiver]?.isRunning == true, let call = exchange?.call(receiver) else { continue }
            reach(receiver, .call(call, .audit(accusation), to: receiver), at: now, into: &actions)
        }
    }

    private func isNeeded(_ request: AuditRequest, at now: Instant) -> Bool {
        request.holder != membership.own.id && isServing(request.holder)
            && catalogue.remainingExclusion(of: request.holder, at: now).map { $0 < Audits.renewalWindow } ?? true
    }

    private func isServing(_ id: NodeID) -> Bool {
        membership[id].map { Self.mayServe($0) && !$0.hasStopped } ?? false
    }

    private func branch(of node: NodeID) -> NodeID? {
        membership.invitations.branch(of: node, seenFrom: membership.own.id)
    }
}
