internal import Allowance
internal import Catalogue
internal import Membership
internal import Overlay
internal import Primitives
internal import Routing

/// Passes actions and disk writes to the measurements.
extension VirtualNetwork {
    /// Records what an action reveals about the node's knowledge.
    mutating func observe(_ action: OverlayNode.Action, of run: Run) {
        switch action {
        case .route(.node(let node)): observe(node, by: run.node)
        case .route(.nodeGone(let id)):
            if let subject = measures.index(of: id.short) { measures.forgot(run.node, subject, at: now) }
        case .notice(.memberDied(let id, _)):
            if let subject = measures.index(of: id.short) { measures.noteKnownDeath(run.node, subject, at: now) }
        case .sign(.news(.status(let status))): measures.said(status, at: now)
        case .sign(.news(.vote(let vote))):
            let subject = measures.index(of: vote.subject)
            let isLive = subject.map { nodes[$0].isUp && canReach($0, from: run.node) } ?? false
            measures.noteFailureVote(vote, isLive: isLive, at: now)
        case .persist, .send, .call, .answer, .prove, .sign, .learn, .ban, .prepare, .reopen, .readHolderLists, .fetch,
            .complete, .askVersion,
            .discard,
            .proveBlock, .audit, .sample, .extend, .endPeriod, .beginPeriod, .changeLimits, .route, .resolved, .left,
            .commandEnded, .notice:
            break
        }
    }

    private mutating func observe(_ node: RoutingNode, by observer: Int) {
        guard let subject = measures.index(of: node.id.short) else { return }
        var (isPresent, isWrong) = (true, false)
        if !node.isAlive {
            let condition = nodes[observer].process?.overlay.membership[node.id]?.condition
            isPresent = condition == .suspect
            isWrong = isPresent && nodes[subject].isUp && canReach(subject, from: observer)
        }
        measures.learnt(
            observer, subject, version: node.statusVersion, isAlive: node.isAlive, isPresent: isPresent,
            isWrong: isWrong, at: now)
        let isLive = node.isPassedOver && nodes[subject].isUp && canReach(subject, from: observer)
        measures.failureDetection.passes(observer, subject, node.isPassedOver, isWrong: isLive, at: now)
    }

    /// Records the copies that a disk write has completed or removed.
    mutating func observe(_ records: [StoredChange], writtenBy node: Int) {
        for record in records {
            switch record {
            case .holding(.complete(let file, _)), .holding(.pieces(let file, _)): observe(file, at: node)
            case .holding(.holding(let holding)): observe(holding.file, at: node)
            case .holding(.posting(let posting, _)): observe(posting.value.file, at: node)
            case .holding(.removed(let file)): measures.copying.removed(file, at: node, when: now)
            case .member, .holding, .ledger, .ownDemand, .debts, .speeds: break
            }
        }
    }

    private mutating func observe(_ file: FileID, at node: Int) {
        if nodes[node].disk.hasWhole(file) { measures.copying.completed(file, at: node, when: now) }
    }

    /// Takes the measurements that have to look at all nodes.
    mutating func look() {
        let spent = nodes.map { node -> Double? in
            guard let period = node.process?.publicServer.period else { return nil }
            return node.sentBytes.sent(in: period).sum.fraction(of: node.share)
        }
        if now >= measures.coordinates.due { observeCoordinates() }
        measures.look(spent: spent, at: now)
    }
}
