internal import OrderedCollections
internal import Primitives

/// Handles withdrawals. A file's trackers remember them and make sure that all members give the file up.
extension FileCatalogue {
    /// Withdraws a file that was posted here, as the operator asked.
    mutating func withdraw(_ file: FileID) {
        guard let wall, let posting = ownPosting(of: file) else { return }
        turn.actions.append(.signWithdrawal(takingBack(posting, at: wall)))
    }

    /// Returns a withdrawal of the replaced posting if the new posting expires earlier, or excludes nodes that were
    /// permitted before. In the first case, a node that was offline may still have the replaced posting, and would
    /// offer the file for too long. In the second case, the excluded nodes are not told of the new posting, so only the
    /// withdrawal makes them give the file up. The withdrawal reaches up to the new posting, so that a node that is restored
    /// with the replaced one can tell that the file had a successor.
    func withdrawal(of replaced: Posting, for posting: Posting) -> Withdrawal? {
        guard let wall, replaced.sequence < posting.sequence else { return nil }
        let isShorter = posting.expires.map { end in replaced.expires.map { $0 > end } ?? true } ?? false
        guard isShorter || !posting.audience.contains(replaced.audience) else { return nil }
        return takingBack(replaced, upTo: posting.sequence - 1, at: wall)
    }

    /// An unsigned withdrawal of this posting and of all this node's earlier postings of the file. Nodes keep the
    /// withdrawal until the last of these postings would have expired.
    private func takingBack(_ posting: Posting, upTo sequence: UInt64? = nil, at wall: WallTime) -> Withdrawal {
        let draft = Withdrawal(of: posting, at: wall)
        var keptUntil = draft.keptUntil
        let signed = withdrawals[posting.file].first { $0.publisher == own }?.statement.value
        for earlier in [signed, withdrawals.toSign[posting.file]] {
            guard let earlier, let until = keptUntil else { continue }
            keptUntil = earlier.keptUntil.map { max($0, until) }
        }
        return Withdrawal(
            file: draft.file, publisher: own, sequence: sequence ?? draft.sequence, at: wall, keptUntil: keptUntil)
    }

    /// After a restart, signs the withdrawals that are still unsigned. They void postings that this node has replaced.
    mutating func signRemaining() {
        for file in withdrawals.toSign.ids {
            guard let draft = withdrawals.toSign[file] else { continue }
            if let confirmedWall, let until = draft.keptUntil, until <= confirmedWall {
                settle(file)
            } else {
                turn.actions.append(.signWithdrawal(draft))
            }
        }
    }

    private mutating func settle(_ file: FileID) {
        withdrawals.toSign[file] = nil
        turn.actions.append(.persist([.withdrawalToSignRemoved(file)], then: []))
    }

    func ownPosting(of file: FileID) -> Posting? {
        files[file]?.postings.first { $0.value.publisher == own }?.value
    }

    /// Stores a signed withdrawal. Other nodes are told with the next announcement, which waits until the withdrawal is
    /// durable.
    mutating func withdrawalSigned(_ withdrawal: Verified<Withdrawal>) {
        let file = withdrawal.value.file
        guard withdrawal.value.publisher == own else { return }
        let isKept = keep(withdrawal, isSignedHere: true)
        // The draft is removed only after the withdrawal itself is recorded.
        if let draft = withdrawals.toSign[file], draft.sequence <= withdrawal.value.sequence { settle(file) }
        guard isKept, let draft = draft(file) else { return }
        withdrawals.unsaved[file] = draft.version
        turn.actions.append(.persist([], then: [.sign(draft)]))
    }

    /// Remembers a withdrawal and applies it. Returns false if the withdrawal is not new or there is no room. The
    /// withdrawal is written to disk before the changes that follow from it. Otherwise a crash could leave the file
    /// withdrawn here and still offered elsewhere.
    @discardableResult
    mutating func keep(_ withdrawal: Verified<Withdrawal>, isSignedHere: Bool = false) -> Bool {
        let value = withdrawal.value
        // Such a withdrawal comes from another process that has this node's key and has renewed its identity. The
        // withdrawal must not delete the files here.
        if value.isForGood, value.publisher == own { return false }
        if let confirmedWall, let until = value.keptUntil, until <= confirmedWall { return false }
        let isEffective = files[value.file]?.isPublisher(value.publisher) ?? false
        let (kept, forgotten) = withdrawals.insert(
            RememberedWithdrawal(withdrawal, isEffective: isEffective, audiences: audiences(of: value)))
        guard let kept else { return false }
        let (posted, start) = (isSignedHere ? nil : posting(here: value.file), turn.actions.count)
        let archiving = forgotten.flatMap { archive($0) }
        turn.actions.append(.persist(archiving + [.withdrawal(kept)], then: []))
        if let entry = files[value.file] {
            noteListChange(of: entry)
            if isEffective, entry.placement != nil || value.publisher == own {
                withdrawals.formerHolders.formUnion(entry.holders.map(\.holder).filter { members[$0] != nil })
            }
        }
        if withdrawals.told(of: value.file).isEmpty {
            withdrawals.setTold(withdrawalTrackers(of: value.file), of: value.file)
        }
        noteEnd(value.keptUntil)
        apply(withdrawal)
        if let posted, !holds(value.file) {
            turn.actions.insert(
                .endedSinceBackup(posted.file, name: posted.name, isSetAside: value.sequence > posted.sequence),
                at: start)
        }
        recallExcluded(value.file)
        return true
    }

    /// The audiences (permitted holders) of the postings that the withdrawal voids. If no such posting is known, a node
    /// that is the publisher or could be a tracker assumes that the audience is the whole network. For any other node,
    /// the result is then empty.
    private mutating func audiences(of withdrawal: Withdrawal) -> [PermittedHolders] {
        let file = withdrawal.file
        if withdrawal.publisher == own, let audience = withdrawals.audiencesToSign.removeValue(forKey: file) {
            return [audience]
        }
        let voided = files[file]?.postings.map(\.value).filter(withdrawal.voids) ?? []
        guard voided.isEmpty else { return voided.map { self.audience(of: $0) } }
        // After a restart, this node has forgotten the audience of its own replaced posting.
        return withdrawal.publisher == own || members.isNearTracker(own, of: file) ? [.network] : []
    }

    /// Sends a tracked file's withdrawals to the holders that are no longer permitted, so that they give it up.
    private mutating func recallExcluded(_ file: FileID) {
        guard let entry = files[file], entry.placement != nil, !entry.postings.isEmpty else { return }
        let audience = audience(of: file)
        for holder in entry.holders.map(\.holder) where !audience.permits(holder) && members.isAlive(holder) {
            send(file, to: holder, everything: true)
        }
    }

    /// Removes the postings that the withdrawal voids.
    private mutating func apply(_ withdrawal: Verified<Withdrawal>) {
        let file = withdrawal.value.file
        guard var entry = files[file] else { return markRouteChanged(file) }
        let before = entry.postings.count
        entry.postings.removeAll { withdrawal.value.voids($0.value) }
        guard entry.postings.count < before else { return markRouteChanged(file) }
        files[file] = entry
        noteListChange(of: entry)
        review(file)
    }

    /// Stores withdrawals from a look-up. They are forgotten together with the looked-up file.
    mutating func noteWithdrawals(_ heard: [Verified<Withdrawal>], of file: FileID) {
        for withdrawal in heard where files[file] != nil {
            let known = files[file]?.withdrawals.first { $0.value.publisher == withdrawal.value.publisher }
            guard known.map({ $0.value.sequence < withdrawal.value.sequence }) ?? true else { continue }
            files[file]?.withdrawals.removeAll { $0.value.publisher == withdrawal.value.publisher }
            guard files[file]?.withdrawals.count ?? 0 < limits.withdrawalsPerFile else { continue }
            files[file]?.withdrawals.append(withdrawal)
            apply(withdrawal)
        }
    }

    /// Whether this node should remember withdrawals of the file. It should if it knows the file, or if some members
    /// may consider it a tracker of the file. If the publisher itself sends the withdrawal, this node trusts the
    /// publisher's choice of trackers.
    func isConcerned(with withdrawal: Withdrawal, from asker: NodeID) -> Bool {
        files[withdrawal.file] != nil || withdrawal.publisher == asker || isNearTracker(own, of: withdrawal.file)
    }

    // MARK: The archive

    private mutating func archive(_ withdrawal: RememberedWithdrawal) -> [StoredCatalogueChange] {
        markRouteChanged(withdrawal.file)
        guard withdrawal.publisher != own || withdrawal.audiences != [.named([own])] else {
            return [withdrawal.statement.forgetting]
        }
        if withdrawals.areManyLingering { releaseWithdrawals() }
        if withdrawal.isEffective, isInUse(withdrawal.file) { linger(withdrawal) }
        return [withdrawal.statement.forgetting, .withdrawalArchived(withdrawal, isOwn: withdrawal.publisher == own)]
    }

    mutating func bringBack(_ archived: [RememberedWithdrawal]) {
        if withdrawals.areManyLingering { releaseWithdrawals() }
        for withdrawal in archived {
            linger(withdrawal)
            apply(withdrawal.statement)
        }
    }

    private mutating func linger(_ withdrawal: RememberedWithdrawal) {
        withdrawals.linger(withdrawal)
        timers.addOnce(.releaseWithdrawals, at: now + Constants.settledLifetime)
    }

    mutating func releaseWithdrawals() {
        withdrawals.release(withdrawals.lingering.ids.filter { !isInUse($0) })
        if withdrawals.lingering.count > 0 { timers.addOnce(.releaseWithdrawals, at: now + Constants.settledLifetime) }
    }

    /// Whether some member may still have to be told of the file's withdrawal.
    private func isInUse(_ file: FileID) -> Bool {
        files[file] != nil || outboxes.values.contains { $0.contains(file) }
    }

    // MARK: Trackers

    /// Tells the remaining holders of a tracked file that the file was withdrawn, so that they give it up. The first
    /// tracker does so at once. The other trackers do so later, if some holders still remain.
    mutating func recall(_ file: FileID) {
        guard let entry = files[file], var placement = entry.placement else { return }
        if let nextCheckAt = placement.nextCheckAt, nextCheckAt <= now { placement.nextCheckAt = nil }
        let holders = entry.holders.map(\.holder).filter { $0 != own && members.isAlive($0) }
        guard !holders.isEmpty, !withdrawals[file].isEmpty else {
            files[file]?.placement = nil
            return treatAsLookedUp(file)
        }
        guard let rank = trackers(of: file).firstIndex(of: own) else {
            prepareToRetire(file, &placement)
            files[file]?.placement = placement
            return
        }
        placement.retiresAt = nil
        let recallAt = placement.recallAt ?? now + Constants.nudgeDelay * rank
        let isDue = recallAt <= now
        placement.recallAt = isDue ? now + Constants.recallPause : recallAt
        scheduleCopyCheck(file, at: placement.recallAt ?? recallAt, unless: &placement)
        files[file]?.placement = placement
        guard isDue else { return }
        for holder in holders { send(file, to: holder, everything: true) }
    }

    /// Passes a file's withdrawals on to its new trackers, after this member has come or gone.
    mutating func followWithdrawal(of file: FileID, _ id: NodeID) {
        let known = withdrawals.told(of: file)
        guard Rendezvous.isConcerned(known, by: id, for: file),
            withdrawals[file].contains(where: { $0.isVisible(to: id) })
        else { return }
        let trackers = withdrawalTrackers(of: file)
        withdrawals.setTold(trackers, of: file)
        for tracker in trackers where tracker != own && !known.contains(tracker) {
            send(file, to: tracker, everything: true)
        }
    }

    /// After a restart, finds the current trackers, which may have changed, and sends them this node's latest
    /// withdrawals again. Holders that have missed earlier ones find out when they compare their files.
    mutating func restoreWithdrawals() {
        let latest = withdrawals.latestOwn(limits.withdrawalsPerPublisher)
        for file in withdrawals.files() {
            withdrawals.setTold(withdrawalTrackers(of: file), of: file)
            if latest.contains(file) { tellWithdrawal(of: file) }
        }
        noteEnd(withdrawals.soonestEnd)
    }

    /// If this node itself withdrew the file, sends the withdrawal to the trackers. A withdrawn posting may have a
    /// different audience from the current posting, and therefore different trackers.
    /// - Parameter told: trackers that have been told already.
    mutating func tellWithdrawal(of file: FileID, except told: [NodeID] = []) {
        guard withdrawals.sequence(of: file, by: own) != nil else { return }
        for tracker in withdrawalTrackers(of: file) where tracker != own && !told.contains(tracker) {
            send(file, to: tracker, everything: true)
        }
        if members.count > 1, members.isOnlyOneAlive(own) { bypassTracker(own, of: file) }
    }

    /// Called when a member has no allowance to answer a withdrawal, or when this node takes all members for dead. If
    /// that is a tracker, it may not know all holders, or be unable to tell them. So the publisher does that, after the
    /// trackers have had their turn: they may know of another publisher, for whom the holders keep the file.
    mutating func bypassTracker(_ member: NodeID, of file: FileID) {
        guard let wall, let withdrawal = withdrawals[file].first(where: { $0.publisher == own })?.statement.value,
            wall < withdrawal.at + Constants.bypassPeriod, withdrawalTrackers(of: file).contains(member)
        else { return }
        let holders = files[file]?.holders.map(\.holder) ?? []
        timers.addOnce(.tellMembers(file, holders: holders), at: now + Constants.nudgeDelay)
    }

    /// Tells the known holders, and all members of a small network. If all of them seem dead, perhaps only the datagrams
    /// fail, so they are tried anyway.
    mutating func tellMembersOfWithdrawal(of file: FileID, holders: [NodeID]) {
        let everybody = members.count <= limits.relays ? members.ids : []
        let (told, isAlone) = (withdrawalTrackers(of: file) + [own], members.isOnlyOneAlive(own))
        for member in OrderedSet(holders + everybody) where !told.contains(member) {
            guard members.isAlive(member) || isAlone && members[member] != nil else { continue }
            if lane(of: file, for: member) == .withdrawn { send(file, to: member, everything: true) }
        }
    }
}
