internal import Allowance
internal import Catalogue
internal import Membership
internal import Overlay
internal import Primitives
internal import Routing

/// Checks the decisions and the knowledge of nodes.
extension VirtualNetwork {
    // MARK: Actions

    /// Checks an action of a node before it is performed.
    mutating func check(_ action: OverlayNode.Action, of run: Run) {
        switch action {
        case .persist(let records, _): for record in records { checkGivingUp(record, at: run) }
        case .extend(let totals): checkLease(totals, at: run)
        case .beginPeriod: checkPeriod(nodes[run.node].disk.ledger?.period, at: run.node)
        case .sign(let draft): check(draft, of: run)
        case .call(_, .catalogue(.announce(let announcements, let postings, let withdrawals)), _):
            for announcement in announcements { checkTelling(announcement, at: run) }
            for posting in postings { checkTelling(posting, at: run) }
            for withdrawal in withdrawals { checkTelling(withdrawal, at: run) }
        case .call(_, .catalogue(.offer(let offer)), _): checkSaved(offer.posting, at: run)
        case .answer(_, .catalogue(.manifest(let manifest))): checkSaved(manifest.posting, at: run)
        case .call(let call, .catalogue(.confirm(let files)), _):
            checkers.returning.asks(run.node, about: files, call)
        case .call(let call, .catalogue(.compare(let ranges)), _):
            checkers.returning.compares(run.node, ranges, call)
        case .answer(_, .catalogue(.found(let postings, let announcements, _))):
            for announcement in announcements { checkTelling(announcement, at: run) }
            for posting in postings { checkTelling(posting, at: run) }
        case .discard(let file):
            if nodes[run.node].disk.holdings[file] != nil {
                judge(.durability, at: run.node, "throws away \(file.brief), of which a record is on its disk")
            }
        case .route(.node(let node)): checkMember(node, at: run)
        case .route(.nodeGone(let id)):
            checkers.versions.forgot(index(of: id), by: run)
            checkers.graves.forgot(id.short, by: run)
        case .route(.file(let file)):
            checkOffer(of: file.id, at: run)
            judge(.restrictedFiles, at: run.node, checkers.audiences.check(knowing: file.id, nodes[run.node].id))
        case .route, .send, .call, .answer, .prove, .learn, .ban, .prepare, .reopen, .readHolderLists, .fetch,
            .complete, .endPeriod, .askVersion,
            .proveBlock, .audit, .sample, .changeLimits, .resolved, .left, .commandEnded, .notice:
            break
        }
    }

    /// Checks a new lease, which lets the public server send more bytes. The disk must already record these bytes as
    /// spent.
    private mutating func checkLease(_ totals: ClassTotals, at run: Run) {
        // The lease belongs to the public server's allowance period, not to the newest period on disk. During the
        // change of periods, a lease for the old period can still arrive.
        let period = nodes[run.node].process?.publicServer.period
        guard let leased = period.flatMap({ nodes[run.node].disk.meter[$0.starts] }) else {
            return judge(.durability, at: run.node, "spends a lease that is not on its disk")
        }
        if let kind = TrafficClass.allCases.first(where: { totals[$0] > leased[$0] }) {
            judge(.durability, at: run.node, "spends a lease of \(kind) that is not on its disk")
        }
    }

    private mutating func check(_ draft: UnsignedStatement, of run: Run) {
        switch draft {
        case .news(.status(let status)):
            let time = wallTime(of: run.node)
            judge(.versions, at: run.node, checkers.versions.drafted(status.version, by: run.node, at: time))
        case .announcement(let announcement): checkSigning(announcement, at: run)
        case .withdrawal, .news: break
        }
    }

    private mutating func checkSigning(_ announcement: HolderAnnouncement, at run: Run) {
        let (file, node) = (announcement.file, nodes[run.node])
        let held = node.disk.holdings[file]
        let complaint: String? =
            switch announcement.state {
            case .complete, .leaving:
                held?.isComplete == true ? nil : "says that it has \(file.brief), which is not on its disk"
            case .filling: held == nil ? "says that it fills \(file.brief), of which no record is on its disk" : nil
            case .gone: nil
            }
        // If a file was just withdrawn, the node may still sign an announcement for it, but must not send one.
        let isTakenBack = node.disk.withdrawal(of: file, by: node.id) != nil
        if complaint != nil, isTakenBack, node.process?.overlay.catalogue.holds(file) != true {
            checkers.overtaken.append(announcement)
        } else {
            judge(.durability, at: run.node, complaint)
        }
    }

    private mutating func checkTelling(_ announcement: HolderAnnouncement, at run: Run) {
        let isOvertaken = checkers.overtaken.contains {
            $0.holder == announcement.holder && $0.file == announcement.file && $0.version == announcement.version
        }
        if isOvertaken {
            judge(.durability, at: run.node, "announces \(announcement.file.brief) after withdrawing it")
        }
    }

    private mutating func checkTelling(_ posting: Posting, at run: Run) {
        checkOffer(posting, at: run)
        checkSaved(posting, at: run)
    }

    /// A publisher must not send its own posting to another node before the posting is durable.
    private mutating func checkSaved(_ posting: Posting, at run: Run) {
        // An expired posting need not be on disk any more.
        let isOver = posting.expires.map { $0 <= wallTime(of: run.node) + Self.clockTolerance } ?? false
        guard posting.publisher == nodes[run.node].id, !isOver else { return }
        let kept = nodes[run.node].disk.holdings[posting.file]?.manifest.value.posting
        if kept.map({ $0.sequence >= posting.sequence }) != true {
            judge(.durability, at: run.node, "tells that it offers \(posting.file.brief), which is not on its disk")
        }
    }

    private mutating func checkTelling(_ withdrawal: Withdrawal, at run: Run) {
        guard withdrawal.publisher == nodes[run.node].id else { return }
        checkers.audiences.withdrew(withdrawal, at: now)
        let kept = nodes[run.node].disk.withdrawal(of: withdrawal.file, by: withdrawal.publisher)
        if kept.map({ $0.sequence >= withdrawal.sequence }) != true {
            judge(
                .durability, at: run.node, "tells that it took back \(withdrawal.file.brief), which is not on its disk")
        }
    }

    // MARK: Copies

    private mutating func checkGivingUp(_ record: StoredChange, at run: Run) {
        switch record {
        case .holding(.removed(let file)):
            checkGivingUp(file, at: run)
            checkers.returning.settled(file, at: run.node)
        case .holding(.pieces(let file, let pieces)):
            let bytes = nodes[run.node].disk.bytes[file]
            if pieces.runs.contains(where: { bytes?.contains($0) != true }) {
                judge(.recordsMatchDisk, at: run.node, "counts pieces as verified that are not on its disk")
            }
            if !pieces.isFull { checkGivingUp(file, at: run) }
        case .holding, .member, .ledger, .ownDemand, .debts, .speeds: break
        }
    }

    private mutating func checkGivingUp(_ file: FileID, at run: Run) {
        let node = nodes[run.node]
        guard node.disk.hasWhole(file), !node.damaged.contains(file) else { return }
        let offered = checkers.audiences.wanted(file, at: latestTime(at: run.node))
        let isOwn = offered.contains { $0.publisher == node.id }
        let mayHold = offered.contains { posting in
            guard posting.audience.permits(node.id), node.process?.banned.contains(posting.publisher) != true else {
                return false
            }
            let denials: [DenyRule] = [.file(file), .publisher(posting.publisher)]
            return denials.allSatisfy { node.process?.overlay.catalogue.denials.contains($0) != true }
        }
        let others = keepers(of: file, besides: run.node)
        judge(
            .dataLoss, at: run.node,
            checkers.copies.check(file, isOffered: isOwn || mayHold, isOwn: isOwn, others: others.count))
        let pendingDeletion = NoDataLoss.PendingDeletion(isOffered: isOwn || mayHold, others: others)
        checkers.copies.parts(run.node, with: file, pendingDeletion)
    }

    /// The other nodes that have a whole copy on disk and are not lost for good.
    private func keepers(of file: FileID, besides node: Int) -> [Int] {
        nodes.indices.filter { $0 != node && !nodes[$0].isGone && nodes[$0].disk.hasWhole(file) }
    }

    /// Checks each deletion of a file once the deletion is durable on the node's disk. Runs after each disk write and
    /// each crash. It is a violation if all holders deleted their copies at the same time, so that none is left. But if
    /// one of the other holders was lost for good before the deletion was durable, no node is at fault.
    mutating func checkGivenUp(at index: Int) {
        for (file, pendingDeletion) in checkers.copies.pendingDeletion(index) where !nodes[index].disk.hasWhole(file) {
            checkers.copies.parted(index, from: file)
            guard keepers(of: file, besides: index).isEmpty else { continue }
            let wanted = checkers.audiences.wanted(file, at: latestTime(at: index))
            let isOffered = pendingDeletion.isOffered && !wanted.isEmpty
            if isOffered, !pendingDeletion.others.isEmpty, !pendingDeletion.others.contains(where: { nodes[$0].isGone })
            {
                judge(.dataLoss, at: index, checkers.copies.check(file, isOffered: true, isOwn: false, others: 0))
            }
            checkers.copies.excuse(file)
        }
    }

    /// Runs when a node is lost for good, or its disk has lost data. If no other node has a copy of one of this node's
    /// files, that file is lost, and no node is at fault.
    mutating func excuseLosses(at index: Int) {
        for file in nodes[index].disk.heldOnce.sorted() where keepers(of: file, besides: index).isEmpty {
            checkers.copies.excuse(file)
        }
    }

    // MARK: Members

    /// How many failure votes make a member count as dead. If there are fewer other members than this, all of them have
    /// to vote (Sources/Design/Gossip.md#failure).
    private static let quorum = 3

    /// Checks a node's new view of a member, or of itself.
    private mutating func checkMember(_ route: RoutingNode, at run: Run) {
        let id = route.id
        // The usual case: a present member has a new status.
        let (subject, version) = (index(of: id), route.statusVersion)
        if route.isAlive, version > checkers.versions.seen(subject, by: run),
            !checkers.graves.isKnownGone(id.short, by: run)
        {
            return judge(.versions, at: run.node, checkers.versions.saw(subject, version, by: run))
        }
        // The liveness of banned members is not checked.
        guard id != nodes[run.node].id, let member = nodes[run.node].process?.overlay.membership[id],
            member.condition != .banned
        else { return }
        let own = max(member.card.value.version, member.status?.value.version ?? 0)
        // Each failure vote names a version of the member's news. A single vote can claim any version, so the version
        // that counts is the highest one that enough votes confirm.
        let votes = member.votes.map(\.value.version).sorted(by: >).prefix(Self.quorum)
        let told = max(votes.last ?? 0, member.departure?.value.version ?? 0)
        judge(.versions, at: run.node, checkers.versions.saw(subject, own, by: run))
        let wasKnownGone = checkers.graves.isKnownGone(id.short, by: run)
        let isPresent = member.condition == .alive || member.condition == .suspect
        judge(
            .resurrection, at: run.node,
            checkers.graves.saw(id.short, lastWord: isPresent ? own : max(own, told), isPresent: isPresent, by: run))
        guard member.condition == .dead, !wasKnownGone, let membership = nodes[run.node].process?.overlay.membership
        else {
            return
        }
        let issuers = Set(member.votes.map(\.value.issuer)).count
        // The number of nodes that can vote according to this node's member table, including this node.
        let voters =
            1
            + membership.members.count { other in
                other.id != id && other.isPresent
                    && !other.votes.contains { $0.value.issuer == membership.own.id.short }
            }
        if issuers < min(Self.quorum, voters) {
            judge(
                .failureVoteQuorum, at: run.node,
                "counts \(id.short) as dead after \(issuers) votes, although \(voters) members could vote")
        }
    }

    // MARK: Events

    /// Checks an event before a node handles it.
    mutating func checkHeard(_ event: OverlayNode.Event, by run: Run) {
        guard case .answered(let call, let answer) = event, case .catalogue(let reply) = answer.value else { return }
        if case .confirmed = reply { checkers.returning.heard(run.node, answering: call) }
        if case .differing(let ranges) = reply {
            checkers.returning.heard(run.node, differing: ranges, answering: call)
        }
    }

    /// Returns the withdrawals in the event that the node has to remember, because it holds or tracks their files.
    func withdrawalsToKeep(in event: OverlayNode.Event, for run: Run) -> [Withdrawal] {
        let told: [Withdrawal]
        switch event {
        case .asked(let request, _, _):
            guard case .catalogue(.announce(_, _, let withdrawals)) = request.value else { return [] }
            told = withdrawals
        case .signed(let draft):
            guard case .withdrawal(let withdrawal) = draft.value else { return [] }
            told = [withdrawal]
        default: return []
        }
        guard let catalogue = nodes[run.node].process?.overlay.catalogue else { return [] }
        return told.filter { withdrawal in
            let isOver = withdrawal.keptUntil.map { $0 <= latestTime(at: run.node) } ?? false
            return !isOver
                && (catalogue.holds(withdrawal.file) || catalogue.trackers(of: withdrawal.file).contains(catalogue.own))
        }
    }

    /// Checks a node after it has handled an event and performed the resulting actions.
    mutating func checkHandled(_ event: OverlayNode.Event, _ withdrawalsToKeep: [Withdrawal], at run: Run) {
        for withdrawal in withdrawalsToKeep {
            checkers.tombstones.heard(withdrawal, at: run.node, isDiskIdle: nodes[run.node].disk.isIdle)
        }
        checkTables(at: run)
        switch event {
        case .file(.damaged(let file)): nodes[run.node].damaged.insert(file)
        case .file(.completed(let file, _)): nodes[run.node].damaged.remove(file)
        default: break
        }
    }

    private mutating func checkTables(at run: Run) {
        guard let process = nodes[run.node].process else { return }
        // This runs at every event, so it does not copy the member table.
        // With `inout`, the overlay is not copied after each event.
        func sizes(in overlay: inout OverlayNode) -> (Int, Int) {
            (overlay.membership.memberCount, overlay.membership.neighbours.count)
        }
        let (members, neighbours) = sizes(in: &process.overlay)
        let files = nodes[run.node].disk.holdings.count
        func check(_ table: String, _ count: Int, _ limit: Int) {
            guard count > limit else { return }
            judge(.tableBounds, at: run.node, "has \(count) \(table), of which there may be \(limit)")
        }
        check("members", members, process.overlay.membership.settings.memberLimit)
        check(
            "neighbours", neighbours,
            process.overlay.membership.settings.viewLimit + process.overlay.membership.settings.chooserLimit)
        check("files on disk", files, FileCatalogue.Limits().files)
    }
}
