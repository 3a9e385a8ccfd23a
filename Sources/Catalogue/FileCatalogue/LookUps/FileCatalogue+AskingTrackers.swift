internal import OrderedCollections
public import Primitives

/// Looks up an unknown file: asks the file's trackers in order of rank.
extension FileCatalogue {
    mutating func wanted(_ file: FileID) {
        guard clock.isRunning else {
            // The public server may start a moment before this node knows which trackers to ask. If clients request
            // files in the meantime, the files are looked up later.
            guard lookUps.early.count < limits.lookUps else {
                return resolve(file, .postponed(Constants.lookUpPause))
            }
            return lookUps.early.append(file)
        }
        if let sweep = sweeps[.withhold], sweep.last.map({ $0 < file }) ?? true { withhold(file) }
        if files[file]?.revalidation == .notBegun { resumeAfterRestart(file) }
        if files[file]?.revalidation != nil {
            files[file]?.revalidation?.isWanted = true
            for tracker in inquiries.keys.sorted() { inquiries[tracker]?.hurry(file) }
        } else if snapshot(of: file) != nil {
            markRouteChanged(file)
            if !awaitCrossCheck(of: file) { resolve(file) }
        } else if let failure = lookUps.failure(of: file), failure.until > now {
            resolve(file, failure.wasAnswered ? .settled : .postponed(failure.until - now))
        } else if lookUps[file] != nil {
            lookUps[file]?.isWanted = true
        } else if isWithdrawnHere(file), rememberGone(file, []) {
            resolve(file)
        } else if lookUps.isFull {
            resolve(file, .postponed(Constants.lookUpPause))
        } else if let pause = lookUps.admit(at: now) {
            resolve(file, .postponed(pause))
        } else {
            lookUp(file, isWanted: true)
        }
    }

    /// Whether the link is one that this node has ended. Another publisher of the same bytes has links of its own.
    private func isWithdrawnHere(_ file: FileID) -> Bool {
        !sharesLinks && withdrawals.sequence(of: file, by: own) != nil && files[file]?.postings.isEmpty ?? true
    }

    /// Whether readers have used up their part of the questions, and only get the files that this node knows.
    public func lacksLookUps(at now: Instant) -> Bool { lookUps.areQuestionsScarce(at: now) }

    /// Asks the trackers, unless a look-up of the file is already under way.
    mutating func lookUp(_ file: FileID, isWanted: Bool) {
        guard lookUps[file] == nil else { return }
        // A posting that keeps this node out does not choose its trackers, or any member could hide a file from it.
        let isKeptOut = files[file]?.postings.isEmpty == false && !audience(of: file).permits(own)
        var all = isWanted && isKeptOut ? members.trackers(of: file) : trackers(of: file)
        // If the withdrawn posting permitted only named holders, the file may since have been posted for the whole
        // network.
        if isWanted, files[file]?.postings.isEmpty ?? true, !withdrawals[file].isEmpty {
            all += members.trackers(of: file).filter { !all.contains($0) }
        }
        if file.isPrivate, files[file]?.postings.isEmpty ?? true {
            all = Array(OrderedSet(circles.flatMap { members.trackers(of: file, among: .named($0.nodes)) } + all))
        }
        let outsiders = isWanted ? trackersToCrossCheck(file) : []
        all = outsiders + all
        // Trackers that currently do not answer over HTTP are asked last.
        let trackers = all.filter { $0 != own && !isSilent($0) } + all.filter { $0 != own && isSilent($0) }
        lookUps[file] = LookUp(
            waiting: trackers.reversed(), began: now, isTracker: all.contains(own) && !isSubstitute(own, of: file),
            wasAnswered: trackers.isEmpty,
            isFrugal: isWanted && lookUps.isBudgetLow(at: now), isWanted: isWanted, included: all,
            outsiders: outsiders)
        askNextTracker(file)
    }

    mutating func askNextTracker(_ file: FileID) {
        guard let lookUp = lookUps[file] else { return }
        if lookUp.isDecided(at: now, isSilent: isSilent) {
            let unheard = lookUp.waiting + lookUp.calls.compactMap { calls[$0]?.to }
            let silent = unheard.count { !hasWithdrawn(file, $0) }
            lookUps[file]?.silent += silent
            return endLookUp(file)
        }
        guard let tracker = lookUps[file]?.waiting.popLast() else {
            if lookUp.underWay == 0 { endLookUp(file) }
            return
        }
        lookUps[file]?.underWay += 1
        if lookUp.isWanted { lookUps.noteQuestion(at: now) }
        let id = call(.lookUp(lookUp.outsiders.contains(tracker) ? file.veiled : file), .lookUp(file), to: tracker)
        lookUps[file]?.calls.append(id)
        timers.add(.hedge(file), at: now + Constants.hedgeDelay)
        if lookUp.waiting.count == 1 { timers.add(.hedge(file), at: max(now, lookUp.began + LookUp.trackerPatience)) }
    }

    private func hasWithdrawn(_ file: FileID, _ tracker: NodeID) -> Bool {
        // When a tracker withdraws its own posting, it also sends the other publishers' postings of the file. So the
        // tracker need not be asked again. But if this node has restarted since the withdrawal, it has forgotten those
        // postings.
        withdrawals[file].contains { $0.publisher == tracker && $0.statement.value.at > clock.began }
    }

    private func isSilent(_ tracker: NodeID) -> Bool { members[tracker]?.isSilent ?? false }

    mutating func lookedUp(_ file: FileID, at tracker: NodeID, _ answer: Verified<CatalogueAnswer>?) {
        guard lookUps[file] != nil else { return }
        lookUps[file]?.underWay -= 1
        if answer == nil, !hasWithdrawn(file, tracker) { lookUps[file]?.silent += 1 }
        noteWithdrawals(in: answer, of: file)
        let isOutsider = lookUps[file]?.outsiders.contains(tracker) == true
        let withdrawals = lookUps[file]?.withdrawals ?? []
        if let answer, case .found(let postings, let announcements, _) = answer.value,
            postings.contains(where: { posting in
                posting.file == file && !withdrawals.contains { $0.value.voids(posting) } && !isVoid(posting)
            })
        {
            let isNew = files[file] == nil
            guard cacheEntry(file, by: postings.first { $0.file == file }?.publisher) else {
                lookUps[file]?.wasAnswered = false
                return endLookUp(file)
            }
            // Stores the valid postings first. Otherwise a copy here would be given up when only one of two publishers
            // withdrew the file.
            if files[file]?.holding != nil {
                let standing = postings.filter { posting in !withdrawals.contains { $0.value.voids(posting) } }
                for posting in standing { insert(answer.part { _ in posting }, into: file) }
            }
            // What the list's members have said is only hearsay now.
            if isOutsider { files[file]?.awaitsTrackers = true }
            self.noteWithdrawals(withdrawals, of: file)
            take(postings.map { posting in answer.part { _ in posting } }, of: file)
            lookUps[file]?.wasAnswered = true
            if let entry = files[file], snapshot(entry) == nil, entry.freshUntil != nil, downloads[file] == nil {
                // This node accepts none of the postings.
                if isNew { drop(file) }
                return askNextTracker(file)
            }
            for announcement in announcements where announcement.file == file {
                insert(answer.part { _ in announcement }, into: file)
            }
            lookUps[file]?.isFound = true
            stopAwaitingTrackers(of: file)
            if files[file]?.placement != nil { updateCopies(of: file) }
            believeForAWhile(file)
            // Read repair: sends what is known of the file to trackers that should have known it but did not.
            for forgetful in lookUps[file]?.ignorant ?? [] where files[file] != nil && members.isAlive(forgetful) {
                send(file, to: forgetful, everything: true)
            }
            endLookUp(file)
        } else {
            switch answer?.value {
            // A substitute knows only the files that were handed off to it, and an outsider is not meant to know this one.
            case .unknown where isOutsider || isSubstitute(tracker, of: file): break
            case .unknown:
                lookUps[file]?.wasAnswered = true
                lookUps[file]?.ignorant.append(tracker)
                if lookUps[file]?.isFrugal == true, !isWithdrawalKnown(file) { lookUps[file]?.waiting = [] }
            case .withdrawn, .found: lookUps[file]?.wasAnswered = true
            case nil:
                let others = trackers(of: file).filter { $0 != own }
                if members.exhausted.contains(tracker) { lookUps[file]?.include(others) }
            case .noted, .accepted, .declined, .manifest, .pieces, .confirmed, .differing: break
            }
            askNextTracker(file)
        }
    }

    /// Stores the postings from a tracker. They take precedence over postings that other members sent without being
    /// asked. If there are too many postings, those of the other members are dropped.
    private mutating func take(_ postings: [Verified<Posting>], of file: FileID) {
        let publishers = OrderedSet(postings.filter { $0.value.file == file }.map(\.value.publisher))
        if let entry = files[file], entry.isUnconfirmed {
            let others = entry.postings.filter { !publishers.contains($0.value.publisher) }
            let dropped = others.dropFirst(limits.postings - min(publishers.count, limits.postings))
                .map(\.value.publisher)
            files[file]?.postings.removeAll { dropped.contains($0.value.publisher) }
        }
        for posting in postings { insert(posting, into: file) }
        guard let entry = files[file], entry.isUnconfirmed else { return }
        let known = publishers.compactMap { id in entry.postings.first { $0.value.publisher == id } }
        files[file]?.postings = known + entry.postings.filter { !publishers.contains($0.value.publisher) }
    }

    private mutating func noteWithdrawals(in answer: Verified<CatalogueAnswer>?, of file: FileID) {
        guard let answer else { return }
        switch answer.value {
        case .withdrawn(let withdrawals), .found(_, _, let withdrawals):
            for withdrawal in withdrawals where withdrawal.file == file {
                lookUps[file]?.withdrawals.append(answer.part { _ in withdrawal })
            }
        case .noted, .unknown, .accepted, .declined, .manifest, .pieces, .confirmed, .differing: break
        }
    }

    private mutating func endLookUp(_ file: FileID) {
        let isWithdrawalKnown = isWithdrawalKnown(file)
        guard let lookUp = lookUps[file] else { return }
        lookUps[file] = nil
        // Late answers must not be taken for answers to the next look-up.
        for call in lookUp.calls { _ = calls.end(call) }
        if files[file]?.isUnconfirmed == true { noteWithdrawals(lookUp.withdrawals, of: file) }
        stopAwaitingTrackers(of: file)
        if !lookUp.outsiders.isEmpty { endCrossCheck(of: file) }
        let doubts = lookUps.failure(of: file)?.doubts ?? 0
        let isDoubtful = isWithdrawalKnown && lookUp.silent > 0 && doubts < Constants.inconclusiveLookUpLimit
        let isNothing = files[file]?.postings.isEmpty ?? true
        let isGone = isNothing && isWithdrawalKnown && !isDoubtful && rememberGone(file, lookUp.withdrawals)
        if isNothing, !isGone {
            let isKnown = lookUp.wasAnswered && !isDoubtful
            let until = lookUps.noteFailure(
                of: file, wasAnswered: isKnown, doubts: isDoubtful ? doubts + 1 : 0, at: now)
            if lookUp.isWanted { resolve(file, isKnown ? .settled : .postponed(until - now)) }
            return
        }
        if lookUp.isWanted {
            resolve(file)
            if lookUp.isFound || isGone { lookUps.giveBack() }
        }
        if downloads[file] != nil { continueDownload(file) }
    }

    /// Notes that the trackers were asked, or that this node is one of them. From then on, the file is no longer hidden
    /// from clients.
    mutating func stopAwaitingTrackers(of file: FileID) {
        guard files[file]?.awaitsTrackers == true else { return }
        files[file]?.awaitsTrackers = false
        markRouteChanged(file)
    }

    /// Whether this node knows a member to which clients can be sent for the file.
    func isServed(_ entry: FileEntry) -> Bool {
        entry.holders.contains { heard in
            heard.isWhole && members.isAlive(heard.holder) && isPermitted(heard.holder, entry)
                && isUsable(heard.holder, of: entry)
        }
    }

    /// Whether this node, or a tracker that it asked, remembers a withdrawal of the file. Another publisher may still
    /// offer the file. A restarted node remembers withdrawals but forgets postings, so it might not know the other
    /// publisher's posting. The file is gone only if no reachable tracker knows a posting.
    func isWithdrawalKnown(_ file: FileID) -> Bool {
        !withdrawals[file].isEmpty || !(files[file]?.withdrawals.isEmpty ?? true)
            || !(lookUps[file]?.withdrawals.isEmpty ?? true)
    }

    /// Remembers that a withdrawn file is gone. Called after every reachable tracker was asked and this node gave the
    /// file up.
    mutating func believeGone(_ file: FileID) {
        if files[file]?.postings.isEmpty == true, isWithdrawalKnown(file) { _ = rememberGone(file, []) }
    }

    /// Remembers for a while that the file was offered once, so that clients can be told that it is gone. Returns false
    /// if there is no room for the entry.
    private mutating func rememberGone(_ file: FileID, _ heard: [Verified<Withdrawal>]) -> Bool {
        let until = lookUps.noteFailure(of: file, at: now)
        let isNew = files[file] == nil
        guard cacheEntry(file, by: nil) else { return false }
        noteWithdrawals(heard, of: file)
        files[file]?.goneUntil = until
        if let known = files[file]?.freshUntil { files[file]?.freshUntil = isNew ? until : max(known, until) }
        timers.add(.forget(file), at: until)
        markRouteChanged(file)
        return true
    }

    /// Adds an entry for a looked-up file, for a limited time. Returns false if there is no room.
    private mutating func cacheEntry(_ file: FileID, by publisher: NodeID?) -> Bool {
        guard files[file] == nil else { return true }
        guard files.lookedUpCount < limits.cached || forgetStalest(), makeTableRoom(for: file, by: publisher) else {
            return false
        }
        var entry = FileEntry(file: file)
        entry.freshUntil = now + Constants.settledLifetime
        files[file] = entry
        return true
    }

    /// Sets how long the result of the look-up is cached. The time is short while copies are missing or still being
    /// made.
    private mutating func believeForAWhile(_ file: FileID) {
        guard let entry = files[file], entry.freshUntil != nil else { return }
        let whole = entry.holders.count { $0.state == .complete && !entry.isPublisher($0.holder) }
        let wanted = Int(mainPosting(entry)?.value.replicas ?? 0)
        let isSettled =
            whole >= wanted && !entry.holders.isEmpty && entry.holders.allSatisfy { $0.state == .complete }
        let until: Instant
        if inForce(entry).isEmpty {
            until = lookUps.noteFailure(of: file, at: now)
        } else {
            lookUps.forgetFailure(of: file)
            until = now + (isSettled ? Constants.settledLifetime : Constants.unsettledLifetime)
        }
        files[file]?.freshUntil = until
        timers.add(.forget(file), at: until)
    }
}
