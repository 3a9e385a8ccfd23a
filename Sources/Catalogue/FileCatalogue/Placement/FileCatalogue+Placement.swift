internal import Primitives

/// Each file has three or four trackers: members that are chosen by hashing. The first live tracker makes sure that
/// there are as many copies as the publisher wants.
extension FileCatalogue {
    mutating func track(_ file: FileID) {
        guard let entry = files[file], entry.placement == nil, let posting = mainPosting(entry)?.value, let wall else {
            return
        }
        keepPermanently(file)
        let age = wall - posting.postedAt
        // A file that was posted before this node started is not new, because this node may have forgotten its holders.
        let isNew = age < Constants.change && age > .zero - Constants.change && posting.postedAt >= clock.began
        // If the posting reaches this node late, another tracker may have received it earlier and already offered the
        // file. So this node waits before it offers the file.
        let isLate = age >= Constants.lateness
        let pause = isNew ? (isLate ? Constants.latePause : .zero) : Constants.settling
        let placement = PlacementState(
            notBefore: now + pause, number: files.countTracked(), needsOtherTrackers: !isNew)
        files[file]?.placement = placement
    }

    /// Compares the number of copies of a tracked file with the number wanted, and offers the file to more members if
    /// necessary.
    ///
    /// Each posting is handled separately, with its own number of copies, its permitted members, and the members that
    /// declined it. So a false or excessive posting does not prevent copies for another posting. While postings state
    /// different lengths or digests, the file is offered to only a few members at a time under each posting. If the
    /// lengths differ, a holder is asked to prove the true one.
    mutating func updateCopies(of file: FileID) {
        defer { endTurnIfIdle(of: file) }
        guard let entry = files[file], var placement = entry.placement, clock.isRunning else { return }
        guard mainPosting(entry) != nil else { return recall(file) }
        if let nextCheckAt = placement.nextCheckAt, nextCheckAt <= now { placement.nextCheckAt = nil }
        let trackers = trackers(of: file)
        placement.offers.age(at: now)
        let holders = entry.holders.filter { members.isAlive($0.holder) }
        let postings = inForce(entry)
        let short = postings.filter { missing($0.value, entry, holders, placement) > 0 }
            .sorted { $0.value.replicas > $1.value.replicas }
        placement.isShort = !short.isEmpty
        let isInCharge = prepare(file, trackers, holders, postings, &placement)
        files[file]?.placement = placement
        if isInCharge, placement.needsOtherTrackers {
            askOthers(about: file)
        } else if isInCharge {
            for posting in short { offer(posting, holders, among: postings) }
        } else if short.isEmpty, placement.notBefore <= now, trackers.contains(own) {
            followDemand(for: file, holders)
        }
        if trackers.contains(own) { seekHoldersIfUnserved(file) }
    }

    /// If this node is a new tracker and knows no holder that can serve the file, asks the other trackers for holders,
    /// but only once. Otherwise this node would refuse clients.
    private mutating func seekHoldersIfUnserved(_ file: FileID) {
        guard let entry = files[file], let placement = entry.placement, placement.needsOtherTrackers,
            !placement.hasSoughtHolders, entry.holding == nil, !isServed(entry), !lookUps.isFull
        else { return }
        files[file]?.placement?.hasSoughtHolders = true
        lookUp(file, isWanted: false)
    }

    /// Asks the other trackers for holders before more copies are made. This node may have restarted so quickly that
    /// some holders did not notice and have not announced themselves again.
    private mutating func askOthers(about file: FileID) {
        guard var placement = files[file]?.placement else { return }
        placement.needsOtherTrackers = false
        placement.notBefore = now + Constants.latePause
        scheduleCopyCheck(file, at: placement.notBefore, unless: &placement)
        files[file]?.placement = placement
        if !lookUps.isFull { lookUp(file, isWanted: false) }
    }

    /// Offers the file to more members than its posting asks for, if its readers need them.
    private mutating func followDemand(for file: FileID, _ holders: [FileEntry.ReceivedAnnouncement]) {
        guard let entry = files[file], var placement = entry.placement, !placement.demand.isEmpty,
            let posting = mainPosting(entry)
        else { return }
        let forSpeed = membersForSpeed(of: posting.value, entry, holders, placement)
        let chosen = forSpeed.isEmpty ? membersForReaders(of: posting.value, entry, holders, placement) : forSpeed
        if isWanted(posting.value, placement) {
            scheduleCopyCheck(file, at: now + Constants.demandPause, unless: &placement)
            files[file]?.placement = placement
        }
        guard !chosen.isEmpty else { return }
        for member in chosen { placement.offers.begin(member, under: posting.value, at: now, isForReaders: true) }
        placement.demand.copied.add(Double(posting.value.length.bytes) * Double(chosen.count), at: now)
        scheduleCopyCheck(file, at: now + Self.answerPatience, unless: &placement)
        files[file]?.placement = placement
        // Members that divide a file among themselves all wait for the slowest one's line.
        for member in forSpeed { offer(posting, to: [member], holders: holders, group: [member]) }
        guard forSpeed.isEmpty else { return }
        let filling = holders.filter { $0.state == .filling }.map(\.holder)
        offer(
            posting, to: chosen, holders: holders,
            group: chosen + filling + prospectiveHolders(for: posting.value, placement))
    }

    /// Schedules the next check. Returns whether this node should offer the file to members now.
    private mutating func prepare(
        _ file: FileID, _ trackers: [NodeID], _ holders: [FileEntry.ReceivedAnnouncement],
        _ postings: [Verified<Posting>],
        _ placement: inout PlacementState
    ) -> Bool {
        guard let rank = trackers.firstIndex(of: own) else {
            prepareToRetire(file, &placement)
            return false
        }
        placement.retiresAt = nil
        stopAwaitingTrackers(of: file)
        settleDispute(file, &placement)
        arrangeLook(file, &placement)
        let filling = holders.filter { $0.state == .filling }
        let dues = postings.flatMap { posting in filling.map { due($0, posting.value) } }
        if let due = dues.filter({ $0 > now }).min() { scheduleCopyCheck(file, at: due, unless: &placement) }
        guard placement.isShort else {
            if hasManyFiles { placement.shortSince = nil }
            placement.nudgeAt = nil
            placement.takeoverAt = nil
            return false
        }
        guard let entry = files[file], takeTurn(for: entry, isFirst: rank == 0, &placement) else { return false }
        // Ignores trackers that do not answer over HTTP: they were not told of the file, or cannot offer it.
        let before = trackers.prefix(rank).filter { tracker in
            let isAtWork = placement.toldBy.map { $0.member == tracker && now - $0.at < Constants.nudgeDelay } ?? false
            return isAtWork || !members.isUnresponsive(tracker, at: now)
        }
        if let first = before.first, !takesOver(file, from: first, rank: before.count, &placement) { return false }

        guard placement.notBefore <= now, holders.contains(where: { $0.isWhole && isBelieved($0.holder, of: entry) })
        else {
            // Without a reachable holder, there is nothing to copy from. The pause can be long, because the
            // announcement of a new holder triggers a check anyway.
            let pause = placement.notBefore <= now ? Constants.longestShortagePause : Constants.shortagePause
            scheduleCopyCheck(file, at: max(placement.notBefore, now + pause), unless: &placement)
            return false
        }
        return true
    }

    /// How many wanted copies neither exist nor are being made. A stuck copy counts as missing, so it is replaced. But
    /// there are at most as many replacements as wanted copies. If the replacements get stuck too, the cause is
    /// probably not at their nodes, and further copies would get stuck as well.
    private func missing(
        _ posting: Posting, _ entry: FileEntry, _ holders: [FileEntry.ReceivedAnnouncement], _ placement: PlacementState
    ) -> Int {
        let copies = holders.filter { heard in
            !entry.isPublisher(heard.holder) && posting.audience.permits(heard.holder)
                && isUsable(heard.holder, of: entry)
        }
        let stuck = copies.count { $0.state == .filling && now >= due($0, posting) }
        let present = copies.count { $0.state == .complete || $0.state == .filling } - stuck
        let replicas = present + awaited(posting, entry, holders) + awaitedArrivals(for: entry).count
        let wanted = Int(posting.replicas)
        return wanted - replicas - max(0, stuck - wanted) - prospectiveHolders(for: posting, placement).count
    }

    /// How many absent holders still count as copies, because they are expected back and enough other holders have the
    /// file in the meantime. With many files they count in any case, since a short absence must not cost a copy of an archive.
    private func awaited(_ posting: Posting, _ entry: FileEntry, _ holders: [FileEntry.ReceivedAnnouncement]) -> Int {
        let whole = holders.count { $0.isWhole && isBelieved($0.holder, of: entry) }
        guard hasManyFiles || whole >= Constants.safeCopies else { return 0 }
        return entry.heard.count { heard in
            // A holder that has been away since this node's start could not prove its URL.
            let isExcused = hasManyFiles && members[heard.holder]?.isUnproven == true
            return isExpected(heard, at: now) && !entry.isPublisher(heard.holder)
                && posting.audience.permits(heard.holder) && (isExcused || isUsable(heard.holder, of: entry))
        }
    }

    /// Whether a holder has been away for such a short time that it is expected back.
    func isExpected(_ heard: FileEntry.ReceivedAnnouncement, at moment: Instant) -> Bool {
        heard.state == .complete && !members.isAlive(heard.holder)
            && members[heard.holder].map { moment < $0.since + Constants.returnPatience } ?? false
    }

    private mutating func offer(
        _ posting: Verified<Posting>, _ holders: [FileEntry.ReceivedAnnouncement], among postings: [Verified<Posting>]
    ) {
        let (value, file) = (posting.value, posting.value.file)
        guard let entry = files[file], var placement = entry.placement else { return }
        let missing = missing(value, entry, holders, placement)
        let isContested = postings.contains { ContentClaim($0.value) != ContentClaim(value) }
        let prospectiveHolders = prospectiveHolders(for: value, placement)
        let count = isContested ? min(missing, limits.contestedOffers - prospectiveHolders.count) : missing
        guard count > 0 else { return }
        let asked = placement.offers.all.filter { $0.publisher == value.publisher }.map(\.member)
        let chosen = candidates(
            for: value, count: count, holders: holders.map(\.holder) + prospectiveHolders, asked: asked)
        if chosen.count < count {
            let since = placement.shortSince ?? now
            placement.shortSince = since
            let pause = min(max(Constants.shortagePause, (now - since) / 8), Constants.longestShortagePause)
            scheduleCopyCheck(file, at: now + pause, unless: &placement)
        } else {
            placement.shortSince = nil
        }
        for member in chosen { placement.offers.begin(member, under: value, at: now) }
        if !chosen.isEmpty { scheduleCopyCheck(file, at: now + Self.answerPatience, unless: &placement) }
        files[file]?.placement = placement
        guard !chosen.isEmpty else { return }
        let filling = holders.filter { $0.state == .filling }.map(\.holder)
        offer(posting, to: chosen, holders: holders, group: chosen + filling + prospectiveHolders)
    }

    private mutating func offer(
        _ posting: Verified<Posting>, to chosen: [NodeID], holders: [FileEntry.ReceivedAnnouncement], group: [NodeID]
    ) {
        let whole = (holders.filter { $0.state == .complete } + holders.filter { $0.state == .leaving }).map(\.holder)
        // The offer names the publisher first, because the publisher should have the manifest. Other members may only
        // claim to hold the file. Members whose copies do not count (`isBelieved`) come last.
        let publisher = posting.value.publisher
        let entry = files[posting.value.file] ?? FileEntry(file: posting.value.file)
        let known = whole.filter { isBelieved($0, of: entry) } + whole.filter { !isBelieved($0, of: entry) }
        let told = whole.contains(publisher) ? [publisher] + known.filter { $0 != publisher } : known
        let offer = FileOffer(posting: posting.value, holders: told, group: group)
        for member in chosen where member != own {
            call(.offer(offer), .offer(posting.value.file, by: publisher), to: member)
            if isUnsaved(posting.value.file) { awaitDisk() }
        }
        if chosen.contains(own) {
            offerAnswered(posting.value.file, publisher, by: own, consider(posting.part { _ in offer }, from: own))
        }
    }

    mutating func offerAnswered(_ file: FileID, _ publisher: NodeID, by member: NodeID, _ answer: CatalogueAnswer) {
        files[file]?.placement?.offers.noteSent()
        let refusal: CatalogueAnswer.Refusal? = if case .declined(let refusal) = answer { refusal } else { nil }
        let stage: CopyOffer.Stage
        switch answer {
        case .accepted: stage = .accepted(until: now + Constants.acceptancePatience)
        // The member will announce its copy itself.
        case .declined(.held): stage = .accepted(until: now + Constants.acceptancePatience)
        // The member does not consider this node a tracker, because the two nodes have different lists of members for a
        // while. So the member is asked again soon.
        case .declined(.notTracker): stage = .resting(until: now + Constants.unansweredRest)
        case .declined(.busy):
            stage = .resting(until: now + (files[file]?.placement?.offers.restAfterBusy(at: now) ?? .zero))
        case .declined:
            if refusal == .publisherShare { noteDecline(member, with: file, of: publisher) }
            stage = .resting(until: now + Constants.declinedRest)
        case .noted, .found, .withdrawn, .unknown, .manifest, .pieces, .confirmed, .differing:
            stage = .resting(until: now + Constants.unansweredRest)
        }
        offerEnded(file, publisher, with: member, stage, refusal)
    }

    /// Handles an offer without an answer. After a time-out, the member may still have accepted: perhaps only its
    /// answer was lost. So the member gets time to announce itself. If another member were asked at once, there could
    /// be one copy too many.
    mutating func offerFailed(
        _ file: FileID, _ publisher: NodeID, to member: NodeID, _ failure: CallFailure
    ) {
        let stage: CopyOffer.Stage =
            switch failure {
            case .timedOut: .accepted(until: now + Constants.lostAnswerPatience)
            case .untried: .resting(until: now + (files[file]?.placement?.offers.restAfterUnsent(at: now) ?? .zero))
            case .unreachable, .olderNode, .refused, .malformed: .resting(until: now + Constants.unansweredRest)
            }
        offerEnded(file, publisher, with: member, stage)
    }

    private mutating func offerEnded(
        _ file: FileID, _ publisher: NodeID, with member: NodeID, _ stage: CopyOffer.Stage,
        _ refusal: CatalogueAnswer.Refusal? = nil
    ) {
        guard let offer = files[file]?.placement?.offers.unanswered(by: member, publisher) else { return }
        if offer.isForReaders, case .resting = stage, let length = files[file]?.postings.first?.value.length.bytes {
            files[file]?.placement?.demand.copied.add(-Double(length), at: now)
        }
        files[file]?.placement?.offers.end(member, publisher, stage, refusal: refusal)
        timers.add(.updateCopies(file), at: now)
    }

    // MARK: Waiting

    /// If an offer stays unanswered for this time, this node checks whether the member answers at all. The other
    /// trackers check the first tracker in the same way if copies have been missing for this time.
    private static let answerPatience = Duration.seconds(2)

    /// Members that may still become holders, except those that do not answer over HTTP.
    private func prospectiveHolders(for posting: Posting, _ placement: PlacementState) -> [NodeID] {
        placement.offers.prospectiveHolders(for: posting).filter { !members.isUnresponsive($0, at: now) }
    }

    /// When a copy that is being made should be complete.
    private func due(_ heard: FileEntry.ReceivedAnnouncement, _ posting: Posting) -> Instant {
        let length = files[posting.file]?.provenLength ?? posting.length
        return heard.at + Self.timeToFill(length)
    }

    static func timeToFill(_ length: ByteCount) -> Duration {
        Constants.fillPatience + .seconds(length.bytes / Constants.slowestFill.bytes)
    }

    /// Schedules the next check for the earliest of these times: an answer or announcement is due, a member may be
    /// offered the file again, or a holder has been away for too long.
    private mutating func arrangeLook(_ file: FileID, _ placement: inout PlacementState) {
        let missed = files[file]?.heard.filter { isExpected($0, at: now) } ?? []
        var next = missed.compactMap { members[$0.holder]?.since }.min().map { $0 + Constants.returnPatience }
        next.bringForward(to: files[file].flatMap { awaitedArrivals(for: $0).first })
        for entry in placement.offers.all {
            switch entry.stage {
            case .accepted(let until), .resting(let until): next = min(next ?? until, until)
            case .asked(let moment):
                let checkAt = moment + Self.answerPatience
                if checkAt > now {
                    next = min(next ?? checkAt, checkAt)
                } else {
                    turn.actions.append(.check(entry.member, unlessHeardSince: moment))
                }
            }
        }
        if let next { scheduleCopyCheck(file, at: next, unless: &placement) }
    }

    mutating func scheduleCopyCheck(_ file: FileID, at moment: Instant, unless placement: inout PlacementState) {
        if let nextCheckAt = placement.nextCheckAt, nextCheckAt <= moment { return }
        placement.nextCheckAt = moment
        timers.add(.updateCopies(file), at: moment)
    }

    /// Whether this node should place copies instead of the first tracker, because copies have been missing for too
    /// long. The first tracker may have forgotten the file or never heard of it. So this node begins by telling that
    /// tracker about the file. If copies are still missing later, this node places them. If both trackers place copies,
    /// there is at most one copy too many.
    private mutating func takesOver(
        _ file: FileID, from first: NodeID, rank: Int, _ placement: inout PlacementState
    ) -> Bool {
        if let takeoverAt = placement.takeoverAt, takeoverAt <= now { return true }
        let nudgeAt = placement.nudgeAt ?? now + Constants.nudgeDelay * rank
        placement.nudgeAt = nudgeAt
        guard nudgeAt <= now else {
            let began = nudgeAt - Constants.nudgeDelay * rank
            let checkAt = began + Self.answerPatience
            if checkAt <= now, began <= now { turn.actions.append(.check(first, unlessHeardSince: began)) }
            scheduleCopyCheck(file, at: checkAt > now ? min(checkAt, nudgeAt) : nudgeAt, unless: &placement)
            return false
        }
        let takeoverAt = placement.takeoverAt ?? now + Constants.nudgeDelay * rank
        placement.takeoverAt = takeoverAt
        placement.nudgeAt = now + Constants.nudgePause
        scheduleCopyCheck(file, at: takeoverAt, unless: &placement)
        send(file, to: first, everything: true)
        return false
    }

    // MARK: Retiring

    /// Schedules the time at which this node stops tracking the file, because other members now rank higher. This node
    /// is no longer told of changes, so it must soon forget the file. It still answers for a short time, because some
    /// members do not know the new trackers yet.
    mutating func prepareToRetire(_ file: FileID, _ placement: inout PlacementState) {
        guard placement.retiresAt == nil else { return }
        placement.retiresAt = now + Constants.retirement
        timers.add(.retire(file), at: now + Constants.retirement)
    }

    mutating func retire(_ file: FileID) {
        guard let retiresAt = files[file]?.placement?.retiresAt, retiresAt <= now else { return }
        files[file]?.placement = nil
        treatAsLookedUp(file, for: .zero)
    }

    // MARK: Choosing

    /// The members to offer a file to, the best first. They are alive, are permitted by the publisher, and have enough
    /// allowance and disk space. Each member is as far as possible from the holders and from the members chosen before
    /// it. All distances above `regionKilometres` count as equally far.
    private func candidates(
        for posting: Posting, count: Int, holders: [NodeID], asked: [NodeID]
    ) -> [NodeID] {
        let places = holders.compactMap { members[$0]?.place }
        var open = members.filter { member in
            isOpen(member, to: posting) && !holders.contains(member.id) && !asked.contains(member.id)
        }.map { ReplicaCandidate($0.id, at: $0.place, lending: $0.remaining, for: posting, beside: places) }
        var chosen: [NodeID] = []
        while chosen.count < min(count, FileOffer.groupLimit), !open.isEmpty {
            guard let best = open.indices.max(by: { open[$0].preference < open[$1].preference }) else { break }
            let candidate = open.remove(at: best)
            chosen.append(candidate.member)
            // Computes each distance only once, because a posting may want 64 copies among 10,000 members.
            if let place = candidate.place { for index in open.indices { open[index].keepAway(from: place) } }
        }
        return chosen
    }
}
