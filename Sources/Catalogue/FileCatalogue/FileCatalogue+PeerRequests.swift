internal import Primitives

/// Answers requests from other nodes.
extension FileCatalogue {
    mutating func answer(_ request: Verified<CatalogueRequest>, from asker: NodeID, _ id: IncomingRequestID) {
        switch request.value {
        case .announce(let announcements, let postings, let withdrawals):
            receive(request, announcements, postings, withdrawals, from: asker, id)
        case .lookUp(let asked):
            let file = unveiled(asked)
            if files[file]?.revalidation == .notBegun, clock.isRunning { resumeAfterRestart(file) }
            answer(id, found(file, for: asker))
            if isUnsaved(file) { awaitDisk() }
        case .offer(let offer):
            answer(id, consider(request.part { _ in offer }, from: asker))
        case .firstCopy(let offer, let reads):
            guard asker == offer.posting.publisher else { return answer(id, .declined(.notTracker)) }
            answer(id, consider(request.part { _ in offer }, from: asker, reads: Int(reads)))
        case .manifest(let file):
            let posting = posting(of: file, for: asker)
            guard posting == nil || admitCopy(of: file, by: asker) else { return answer(id, .declined(.noAllowance)) }
            answer(id, posting.map { .manifest(Manifest(posting: $0, pieces: [])) } ?? .unknown)
            if isUnsaved(file) { awaitDisk() }
        case .pieces(let file):
            if !audience(of: file).permits(asker) {
                answer(id, .unknown)
            } else if let holding = servable(file) {
                answer(id, .pieces(holding.pieces))
            } else if let swarm = downloads[file]?.swarm {
                answer(id, .pieces(swarm.have))
            } else {
                answer(id, .unknown)
            }
        case .confirm(let files):
            answer(id, revalidation(of: files, for: asker))
        case .compare(let ranges):
            answer(id, differences(in: ranges, of: asker))
        case .demand(let reports):
            for report in reports { note(report, from: asker) }
            answer(id, .noted)
        }
    }

    /// This node's copy of the file; nil while this node waits for a tracker to confirm that the file is still offered.
    private func servable(_ file: FileID) -> StoredCopy? {
        files[file].flatMap { $0.revalidation == nil ? $0.holding : nil }
    }

    /// A posting of a file that this node can serve, which the asker is allowed to see. An outdated member gets none, so
    /// it cannot make a copy, whoever has offered it one.
    private func posting(of file: FileID, for asker: NodeID) -> Posting? {
        guard let held = servable(file)?.posting.value, !wouldLeaveCircle(held, at: asker),
            members[asker]?.isOutdated != true
        else { return nil }
        if held.isVisible(to: asker) { return held }
        return files[file]?.postings.map(\.value).first {
            $0.isVisible(to: asker) && ContentClaim($0) == ContentClaim(held)
        }
    }

    private mutating func answer(_ id: IncomingRequestID, _ answer: CatalogueAnswer) {
        turn.actions.append(.answer(id, answer))
    }

    private mutating func receive(
        _ request: Verified<CatalogueRequest>, _ announcements: [HolderAnnouncement], _ postings: [Posting],
        _ withdrawals: [Withdrawal], from asker: NodeID, _ id: IncomingRequestID
    ) {
        // First stores the postings that the request does not withdraw, then the withdrawals. In the opposite order,
        // this node would give up a file that a second publisher still offers, or that the same publisher has posted
        // again. The withdrawn postings come last, so that the withdrawals already apply to them.
        func isVoided(_ posting: Posting) -> Bool { withdrawals.contains { $0.voids(posting) } }
        var isTaken = take(postings.filter { !isVoided($0) }, in: request)
        var isNews = false
        for withdrawal in withdrawals where isConcerned(with: withdrawal, from: asker) {
            guard keep(request.part { _ in withdrawal }) else { continue }
            isNews = true
            // The publisher has probably moved the file to a new key. The holders need the new key's posting before the
            // old key is revoked. Every tracker sends them this posting, because the first tracker may be the node with
            // the old key.
            if withdrawal.isForGood, files[withdrawal.file]?.placement != nil { relayPosting(of: withdrawal.file) }
        }
        if !take(postings.filter { isVoided($0) }, in: request) { isTaken = false }
        note(announcements, in: request, from: asker)
        for file in turn.newlyTracked {
            passOnAsSubstitute(file)
            handOff(file, concerning: nil)
        }
        for posting in postings where isReplaced(posting) {
            // The sender holds the file under an old posting and does not know the publisher's new one yet.
            let isHolder = announcements.contains { $0.holder == asker && $0.file == posting.file }
            if isHolder { send(posting.file, to: asker, everything: true) }
        }
        for posting in postings where !self.withdrawals[posting.file].isEmpty && isVoid(posting) && !isVoided(posting) {
            // The sender does not know yet that the posting is withdrawn.
            send(posting.file, to: asker, everything: true)
        }
        for posting in postings where isOverlooked(here: posting.file, among: announcements, from: asker) {
            send(posting.file, to: asker, everything: false)
        }
        for posting in postings where isCrowdedOut(posting) { learn(request.part { _ in posting }) }
        // `note` has called `updateCopies` for each file with an announcement in the request. The files that have only
        // a posting in the request are handled here.
        let announced = Set(announcements.map(\.file))
        for posting in postings where !announced.contains(posting.file) && files[posting.file]?.placement != nil {
            updateCopies(of: posting.file)
        }
        let reply = Action.answer(id, isTaken ? .noted : .declined(.busy))
        // The withdrawal must be durable before the reply is sent, because the publisher then assumes that this node
        // will remember the withdrawal.
        turn.actions.append(isNews ? .persist([], then: [reply]) : reply)
    }

    /// Whether this node holds the file, but is missing from the list of holders that a tracker has sent. If so, the
    /// tracker may have restarted and forgotten this node's copy.
    private func isOverlooked(here file: FileID, among announcements: [HolderAnnouncement], from asker: NodeID) -> Bool
    {
        guard files[file]?.holding != nil, files[file]?.heard(from: own) != nil else { return false }
        let told = announcements.lazy.filter { $0.file == file }
        // A missing announcement proves nothing in two cases: the sender is a holder that announces only itself, or the
        // file has so many holders that the sender names only some.
        return told.contains { $0.holder != asker } && !told.contains { $0.holder == own }
            && told.count < CatalogueRequest.announcementLimit / 4 && trackers(of: file).contains(asker)
    }

    private func isReplaced(_ posting: Posting) -> Bool {
        files[posting.file]?.postings.contains {
            $0.value.publisher == posting.publisher && $0.value.sequence > posting.sequence
        } ?? false
    }

    /// Whether the posting can be stored now, although the file has reached its limit of postings. This is so once the
    /// posting's publisher is known to hold the file.
    private func isCrowdedOut(_ posting: Posting) -> Bool {
        guard let entry = files[posting.file], entry.postings.count >= limits.postings, isInForce(posting) else {
            return false
        }
        return !entry.isPublisher(posting.publisher) && entry.heard(from: posting.publisher)?.isWhole ?? false
            && entry.provenLength.map { $0 == posting.length } ?? true && !misbehaviourLog.isRefused(posting)
    }

    /// Stores postings that this node receives as a tracker, from a holder or another tracker. Returns false if the
    /// sender should send them again later: there was not enough room, or a posting seems expired but this node's clock
    /// is not confirmed.
    private mutating func take(_ postings: [Posting], in request: Verified<CatalogueRequest>) -> Bool {
        var isTaken = true
        for posting in postings {
            let file = posting.file
            guard !isVoid(posting), !misbehaviourLog.isRefused(posting), !rules.banned.contains(posting.publisher)
            else { continue }
            guard files[file] != nil || isInForce(posting) else {
                // The posting has expired only according to this node's unconfirmed clock, so the sender should try
                // again later.
                if !isOver(posting) { isTaken = false }
                continue
            }
            guard makeTableRoom(for: file, by: posting.publisher) else {
                isTaken = false
                continue
            }
            let (isHeld, wasTracked) = (files[file]?.holding != nil, files[file]?.placement != nil)
            keepUnsolicited(file, under: posting)
            learn(request.part { _ in posting })
            // If this node holds the file, the sender may only be announcing the other holders. Otherwise the sender
            // considers this node a tracker. This node then tracks the file, even if its own list of members yields
            // other trackers.
            if !isHeld || trackers(of: file).contains(own) { track(file) }
            if !wasTracked, files[file]?.placement != nil { turn.newlyTracked.append(file) }
            // If this node rejects all the postings, for example because they state a wrong length, it forgets the file
            // after some time.
            treatAsLookedUp(file)
        }
        return isTaken
    }

    private mutating func note(
        _ announcements: [HolderAnnouncement], in request: Verified<CatalogueRequest>, from asker: NodeID
    ) {
        for announcement in announcements {
            let change = insert(request.part { _ in announcement }, into: announcement.file)
            relay(announcement.file, from: announcement.holder, change)
            let known = files[announcement.file]?.heard(from: announcement.holder)?.announcement.value
            guard let known, known.version > announcement.version else { continue }
            if announcement.holder == asker {
                // The sender's clock used to be ahead, so an earlier announcement has a higher version. This node sends
                // that announcement back, so that the sender continues with an even higher version.
                send(announcement.file, to: asker, everything: true)
            } else if announcement.holder == own, known.state != announcement.state {
                // The sender was unreachable when this node received or deleted its copy.
                send(announcement.file, to: asker, everything: false)
            }
        }
        for announcement in announcements { fetchOwnAgain(announcement.file) }
        for announcement in announcements where files[announcement.file]?.placement != nil {
            files[announcement.file]?.placement?.toldBy = (asker, now)
            updateCopies(of: announcement.file)
        }
    }

    /// Stores a posting, and tells the holders if the posting replaces an earlier one by the same publisher.
    private mutating func learn(_ posting: Verified<Posting>) {
        let (file, publisher) = (posting.value.file, posting.value.publisher)
        let known = files[file]?.postings.first { $0.value.publisher == publisher }?.value.sequence
        insert(posting, into: file)
        let kept = files[file]?.postings.first { $0.value.publisher == publisher }?.value.sequence
        // If the publisher itself is the first tracker, the next tracker tells the holders. The publisher may have
        // restarted, and so forgotten the holders.
        if let known, let kept, known < kept, isFirstTracker(of: file, besides: publisher) {
            relayPosting(of: file)
        }
    }

    /// Answers a look-up with everything known of a file that is held or tracked here. Results of this node's own
    /// look-ups are not passed on.
    private func found(_ file: FileID, for asker: NodeID) -> CatalogueAnswer {
        let kept = Array(withdrawals(of: file, for: asker).prefix(CatalogueAnswer.withdrawalLimit))
        let nothing = kept.isEmpty ? CatalogueAnswer.unknown : .withdrawn(kept)
        let postings = files[file]?.postings.map(\.value).filter { $0.isVisible(to: asker) } ?? []
        guard let entry = files[file], !postings.isEmpty, confinement(of: entry.postings)?.permits(asker) ?? true
        else { return nothing }
        // This node itself is still asking whether the file is offered.
        guard entry.revalidation == nil else { return .declined(.busy) }
        // If this node knows the file only from a look-up and a posting is still valid, the answer is `unknown`. It is
        // not `withdrawn`, because the file is not gone. If all postings have expired, they are passed on.
        guard entry.freshUntil == nil || inForce(entry).isEmpty else { return .unknown }
        let holders = entry.holders.filter { members.isAlive($0.holder) }
        let whole = holders.filter(\.isWhole)
        let filling = holders.filter { $0.state == .filling }
        // Includes holders that are expected back soon, so that other trackers do not replace them.
        let expected = entry.holders.filter { isExpected($0, at: now) || $0.isWhole && isOnItsWay($0.holder) }
        let told = (whole + filling + expected).prefix(CatalogueAnswer.announcementLimit).map(\.announcement.value)
        return .found(Array(postings.prefix(CatalogueAnswer.postingLimit)), told, kept)
    }
}
