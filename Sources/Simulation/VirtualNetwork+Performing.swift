internal import Allowance
internal import Catalogue
internal import Membership
internal import Overlay
internal import Primitives
internal import Routing

/// Performs the actions that an overlay decides on, as the runtime does.
extension VirtualNetwork {
    /// Performs actions in order, until the node crashes.
    mutating func perform(_ actions: [OverlayNode.Action], of run: Run) {
        for action in actions {
            guard isRunning(run), !crashIfDue(run) else { return }
            nodes[run.node].performed += 1
            let now = now
            eventHasher?.note(action, by: run.node, at: now)
            if isLogging { log.append("\(now.nanoseconds) \(run.node) \(action)") }
            observe(action, of: run)
            check(action, of: run)
            perform(action, of: run)
        }
    }

    private mutating func perform(_ action: OverlayNode.Action, of run: Run) {
        switch action {
        case .persist(let records, let then):
            if nodes[run.node].disk.persist(records, then: then) { write(run) }
        case .send(let envelope, let receiver): send(envelope, from: run, to: receiver)
        case .call(let id, let request, let receiver): call(request, id, from: run, to: receiver)
        case .answer(let request, let answer):
            self.answer(request, answer.withPieceHashes { manifest(of: $0, at: run.node)?.pieces }, from: run)
        case .prove(let member): prove(member, from: run)
        case .askVersion(let member): askVersion(of: member, from: run)
        case .sign(let draft): schedule(.event(.signed(lie(draft, at: run.node).signed), run))
        case .prepare(let manifest): prepare(manifest, at: run)
        case .reopen(let file): if let manifest = manifest(of: file, at: run.node) { prepare(manifest, at: run) }
        case .readHolderLists(let last):
            schedule(.event(.file(.holderLists(nodes[run.node].disk.holderLists(after: last))), run))
        case .fetch(let id, let file, let pieces, let holder):
            checkHonest(holder, by: run.node)
            fetch(id, file, pieces, by: run, from: holder)
        case .complete(let file): complete(file, at: run)
        case .discard(let file):
            nodes[run.node].disk.discard(file)
            schedule(.event(.file(.discarded(file)), run))
        case .proveBlock(let block, let file): prove(block: block, of: file, at: run)
        case .audit(let request):
            checkHonest(request.holder, by: run.node)
            audit(request, by: run)
        case .sample(let request): sample(request, by: run) { .event(.line(.sampled($0)), run) }
        case .extend(let durable):
            nodes[run.node].process?.publicServer.meter.extend(to: durable)
            payWaiting(run)
        case .endPeriod: nodes[run.node].process?.publicServer.meter.end()
        case .beginPeriod(let limits, let durable): beginPeriod(limits, durable, at: run)
        case .changeLimits(let limits):
            nodes[run.node].process?.publicServer.meter.amend(limits)
            payWaiting(run)
        // The public server's router does not store all nodes: ten thousand routing tables with ten thousand nodes each
        // would not fit in memory. `lookUpHolders` adds the nodes that are needed when a client asks.
        case .route(.node): break
        case .route(.nodeGone(let id)): _ = nodes[run.node].process?.keys.remove(index(of: id))
        case .route(let change): nodes[run.node].process?.publicServer.router.apply(change)
        case .resolved(let file, let outcome):
            if !awaitSupporters(file, outcome, at: run) { resolved(file, outcome, at: run) }
        case .left: nodes[run.node].process?.hasLeft = true
        case .commandEnded: break
        case .learn(let card): _ = nodes[run.node].process?.keys.insert(index(of: card.value.nodeID))
        case .ban(let members): nodes[run.node].process?.banned = Set(members.map(\.node))
        case .notice: break
        }
    }

    private mutating func beginPeriod(_ limits: AllowanceLimits, _ durable: ClassTotals, at run: Run) {
        guard let state = nodes[run.node].disk.ledger else { return }
        nodes[run.node].process?.publicServer.end(at: nil)
        nodes[run.node].process?.publicServer.meter.begin(limits: limits, durable: durable)
        nodes[run.node].process?.publicServer.period = state.period
        payWaiting(run)
    }

    /// Returns the statement that the node signs. If the node is set to understate its spending, each of its statuses
    /// claims a full allowance.
    private func lie(_ draft: UnsignedStatement, at index: Int) -> UnsignedStatement {
        guard nodes[index].honesty == .understatesSpend, case .news(.status(var status)) = draft else { return draft }
        status.remaining = QuantisedByteCount(AllowanceLimits(share: nodes[index].share).ceiling(.serving))
        return .news(.status(status))
    }
}
