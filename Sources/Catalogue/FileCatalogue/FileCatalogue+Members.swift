internal import OrderedCollections
internal import Primitives

/// Reacts to members that appear, disappear or change. Files may then get other trackers, or need more copies.
extension FileCatalogue {
    /// Reserves memory for this many members. Call this before the members are added.
    public mutating func expect(members count: Int) { members.reserve(count) }

    mutating func learn(_ facts: MemberFacts) {
        let before = members.update(facts)
        if let before, hasMoreRoom(facts, than: before) || before.isOutdated && !facts.isOutdated {
            lookForRoom()
            retry(facts.id)
        }
        guard facts.id != own else { return }
        if let before, before.getsNoReaders != facts.getsNoReaders { recount(facts.id) }
        if facts.isSilent != (before?.isSilent ?? false) { silenceChanged(of: facts.id, isSilent: facts.isSilent) }
        if let before, facts.isAlive, !before.isAlive || facts.since > before.since, clock.isRunning {
            compareAfterAbsence(of: facts.id)
            if !before.isAlive, members.isOnlyOneAlive(facts.id) { makeSureOfCopies() }
            if !holderLists.areKept { expectAnnouncements(of: facts.id, since: max(before.since, facts.since)) }
        }
        if facts.isAlive != (before?.isAlive ?? false) {
            livenessChanged(of: facts.id, isAlive: facts.isAlive)
        } else if facts.isAlive, let before, facts.since > before.since {
            // The member restarted so quickly that it never counted as dead, but it may have forgotten the files that
            // it tracks. So this node announces them again.
            if !holderLists.areKept { sweep(.restart(of: facts.id)) }
            handOffTrackedFiles(concerning: facts.id)
        }
    }

    /// Gives a member that is back the time to announce its files, and to hear of their holders. It may also have withdrawn
    /// files of which nobody has told this node.
    private mutating func expectAnnouncements(of member: NodeID, since moment: Instant) {
        let more = hasManyFiles ? Constants.renewalPatiencePerFile * routedCopies[member, default: 0] : .zero
        let due = now + Constants.renewalPatience + more
        timers.add(.checkHolder(member, heardBefore: moment), at: due)
        if files.occupied[member] != nil { timers.addOnce(.compareAgain(member), at: due) }
    }

    /// Whether the member has clearly more allowance or disk space than before. Members report these values in steps of
    /// 19 %, and a change by a single step may be mere fluctuation.
    private func hasMoreRoom(_ facts: MemberFacts, than before: MemberFacts) -> Bool {
        facts.remaining.bytes / 4 > before.remaining.bytes / 3 || facts.freeDisk.bytes / 4 > before.freeDisk.bytes / 3
    }

    /// Schedules another attempt to place the copies that no member could take so far.
    mutating func lookForRoom() {
        if clock.isRunning { timers.addOnce(.room, at: now + Constants.roomPause) }
    }

    /// Allows downloads to use this source again, because it may now have enough allowance.
    private mutating func retry(_ source: NodeID) {
        for file in downloads.order where downloads[file]?.swarm.retry(source, at: now) ?? false {
            continueDownload(file)
        }
    }

    /// Called when a member's URL stops answering or answers again. Schedules a check of the files that lack copies,
    /// because another tracker may have to place the copies, or another member may have to take a copy.
    private mutating func silenceChanged(of id: NodeID, isSilent: Bool) {
        members.noteSilence(id, since: isSilent ? now : nil)
        guard clock.isRunning else { return }
        let moment = isSilent ? now + KnownMembers.silencePatience : now
        if hasManyFiles { lookForRoom() }
        for file in files.sample(.unsettled, at: now) {
            guard let placement = files[file]?.placement, placement.isShort || placement.offers.concern(id) else {
                continue
            }
            timers.add(.updateCopies(file), at: moment)
        }
    }

    mutating func forget(_ id: NodeID) {
        withdrawals.formerHolders.remove(id)
        guard let before = members.remove(id), id != own, before.isAlive else { return }
        livenessChanged(of: id, isAlive: false)
    }

    private mutating func livenessChanged(of id: NodeID, isAlive: Bool) {
        if !isAlive { outboxes[id] = nil }
        guard clock.isRunning else { return }
        if !isAlive {
            endComparison(with: id, .unanswered)
            if holderLists.areKept { timers.add(.replaceTracker(id), at: now + Constants.returnPatience) }
        }
        // Its outbox was dropped, which the last sweep has not noted for all withdrawals.
        if isAlive, sweeps[.withdrawals(concerning: id)] != nil { withdrawals.forgetTelling(id) }
        sweep(.withdrawals(concerning: id))
        handOffTrackedFiles(concerning: id)
        // For the files that the last sweep has not reached, it would look as if the member had never been away.
        if isAlive, sweeps[.liveness(of: id)] != nil, !holderLists.areKept { sweep(.restart(of: id)) }
        sweep(.liveness(of: id))
    }

    mutating func followLiveness(of id: NodeID, for file: FileID) {
        guard let entry = files[file] else { return }
        let isAlive = members.isAlive(id)
        // First checks whether the file needs other copies, then informs the affected members. A dead holder's copy
        // is replaced only after a delay. A dead tracker is replaced after the same delay.
        if entry.placement != nil { reconsider(file, id, isAlive: isAlive) }
        if !isAlive, entry.freshUntil != nil { holderLost(file, id) }
        // This holder is back and can serve the file as before, so the trackers need not be asked for others.
        if isAlive, entry.freshUntil != nil, entry.heard(from: id)?.isWhole ?? false, isServed(entry) {
            stopAwaitingTrackers(of: file)
        }
        if isAlive, comparisons[id]?.replacesAnnouncing != true { relayMissed(file, to: id) }
        if entry.holding != nil { followTrackers(of: file, id, isAlive: isAlive) }
        if downloads[file] != nil, isAlive {
            _ = downloads[file]?.swarm.retry(id, at: now)
            continueDownload(file)
        }
    }

    /// Called when a member has appeared or disappeared. Announces the file to any new trackers.
    private mutating func followTrackers(of file: FileID, _ id: NodeID, isAlive: Bool) {
        guard let known = files[file]?.trackers, members.mayChange(known, of: file, by: id),
            audience(of: file).permits(id), !isWorthWaiting(for: known)
        else { return }
        if comparisons[id]?.replacesAnnouncing == true, !known.contains(id), trackers(of: file).contains(id) {
            // It is told of the file only if the comparison shows that it has to be.
            files[file]?.trackers.append(id)
        }
        tellTrackers(of: file, onlyNew: true)
        // The announcement is repeated, because a new tracker forgets the file if it still thinks that the old tracker
        // is alive. In a network where the founder has not invited all members, each member may have to detect the
        // death by itself.
        guard !isAlive, members.invitations?.isFlat == false, files[file]?.trackers != known else { return }
        files[file]?.repetitionsLeft = Constants.repetitions
        timers.addOnce(.repeatAnnouncements, at: now + Constants.repetitionPause)
    }

    /// Whether some of the trackers are away and probably restarting, while another still answers or no member does. New
    /// ones would have to be told of many files, only to forget them a minute later.
    func isWorthWaiting(for trackers: [NodeID]) -> Bool {
        guard holderLists.areKept else { return false }
        let absent = trackers.filter { !members.isAlive($0) }
        return !absent.isEmpty && (absent.count < trackers.count || members.isOnlyOneAlive(own))
            && absent.allSatisfy { members[$0].map { now < $0.since + Constants.returnPatience } == true }
    }

    /// If the last known holder of a looked-up file is gone, the trackers are asked again, because they may know other
    /// holders by now.
    private mutating func holderLost(_ file: FileID, _ id: NodeID) {
        guard let entry = files[file], entry.heard(from: id)?.isWhole ?? false, !inForce(entry).isEmpty,
            !isServed(entry)
        else { return }
        files[file]?.awaitsTrackers = true
        markRouteChanged(file)
    }

    /// Rechecks a tracked file when a member appears or disappears. Does nothing unless the event can change the number
    /// of copies, or change which tracker places them.
    private mutating func reconsider(_ file: FileID, _ id: NodeID, isAlive: Bool) {
        guard var placement = files[file]?.placement, let entry = files[file] else { return }
        let isHolder = entry.heard(from: id).map { $0.state != .gone } ?? false
        let ranksHigher = Rendezvous.weight(of: id, for: file) > Rendezvous.weight(of: own, for: file)
        guard isHolder || ranksHigher || placement.isShort || placement.offers.concern(id) else { return }
        if !isAlive {
            placement.offers.remove(id)
            if isHolder || ranksHigher {
                placement.notBefore = max(placement.notBefore, now + Constants.replacementDelay)
            }
        }
        files[file]?.placement = placement
        updateCopies(of: file)
    }
}
