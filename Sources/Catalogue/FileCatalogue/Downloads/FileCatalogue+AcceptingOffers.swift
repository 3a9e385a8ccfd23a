internal import Primitives

/// Accepts or declines the files that trackers offer, and prepares to fetch the accepted ones.
extension FileCatalogue {
    /// - Parameter reads: how often the file was read lately, if its publisher asks for a first copy.
    mutating func consider(_ offer: Verified<FileOffer>, from tracker: NodeID, reads: Int? = nil) -> CatalogueAnswer {
        let posting = offer.value.posting
        let file = posting.file
        if downloads[file] != nil {
            if objection(to: offer.value, from: tracker) == nil { noteAlternative(offer) }
            return .accepted
        }
        if files[file]?.holding != nil {
            if tracker != own, files[file]?.heard(from: own) != nil { send(file, to: tracker, everything: false) }
            return .declined(.held)
        }
        if let objection = objection(to: offer.value, from: tracker, isFromPublisher: reads != nil) {
            let isOver = isVoid(posting) || !isInForce(posting)
            if isOver, tracker != own, !withdrawals[file].isEmpty { send(file, to: tracker, everything: true) }
            return .declined(objection)
        }
        if reads == nil, offer.value.isFirstCopy, publisherShares.hasDeclined(own, posting, asFirstCopy: true, at: now)
        {
            return .declined(.publisherShare)
        }
        guard !downloads.isFull, makeTableRoom(for: file, by: posting.publisher) else {
            return .declined(.busy)
        }
        if let objection = makeSpace(for: offer.value, reads: reads) { return .declined(objection) }
        keepUnsolicited(file, under: posting)
        insert(offer.part(\.posting), into: file)
        begin(offer.value)
        guard downloads[file] != nil else { return .declined(.unable) }
        publisherShares.noteRoom(for: posting.publisher)
        if let reads {
            files[file]?.readership = ServedBytes(at: now)
            files[file]?.readership?.reads.add(Double(reads), at: now)
        }
        return .accepted
    }

    /// Gives up copies that are worth less than the offered one, if it needs their space. Returns why it still does not
    /// fit, or `nil` if it does.
    private mutating func makeSpace(for offer: FileOffer, reads: Int?) -> CatalogueAnswer.Refusal? {
        let posting = offer.posting
        let mayBorrow = reads == nil ? mayBorrowSpace(for: offer) : rules.policy.lendsSpareDisk
        makeRoom(for: posting.length, promised: downloads.promised())
        if posting.length <= capacity.replication - downloads.promised() {
            if mayBorrow || isWithinShare(posting) { takeBackSpace(for: posting) }
            if let reads { replaceCopies(by: posting, reads: reads) }
        }
        if let objection = objection(toLength: posting.length) {
            // Borrowed space counts as free in this node's status. With this refusal, trackers pause for hours.
            return objection == .noDisk && capacity.borrowed > .zero ? .publisherShare : objection
        }
        guard !mayBorrow else { return nil }
        makeRoom(for: posting)
        guard !isWithinShare(posting) else { return nil }
        if !rules.policy.lendsSpareDisk { noteShareTaken(by: posting) }
        return .publisherShare
    }

    /// The reason to decline this offer, or `nil` if there is none.
    private func objection(to offer: FileOffer, from tracker: NodeID, isFromPublisher: Bool = false) -> CatalogueAnswer
        .Refusal?
    {
        let posting = offer.posting
        guard posting.audience.permits(own), !wouldLeaveCircle(posting, at: own) else { return .notPermitted }
        guard isFromPublisher || mayOffer(posting, tracker) else { return .notTracker }
        guard leaving == nil else { return .unable }
        guard rules.policy.allows(posting), !rules.isDenied(posting), !misbehaviourLog.isRefused(posting) else {
            return .policy
        }
        guard !isVoid(posting), isInForce(posting) else { return .policy }
        guard !downloads.isManifestMissing(PostingKey(posting), at: now) else { return .unable }
        guard offer.group.contains(own), !offer.holders.isEmpty else { return .malformed }
        return nil
    }

    /// - Parameter file: a file that is already being fetched. The room reserved for it counts as free.
    private func objection(toLength length: ByteCount, of file: FileID? = nil) -> CatalogueAnswer.Refusal? {
        let promised = downloads.promised(beside: file)
        guard length <= capacity.freeDisk - promised else { return .noDisk }
        guard length <= min(capacity.replication, capacity.receivable) - promised else { return .noAllowance }
        return nil
    }

    /// Handles an offer of a file that this node already fetches under another publisher's posting. If the earlier
    /// posting proves false, this node uses the new one instead. If this node still waits for the manifest, it also
    /// asks the first holder in the new offer (usually its publisher) at once, because the earlier holders might never
    /// answer.
    private mutating func noteAlternative(_ offer: Verified<FileOffer>) {
        let (posting, file) = (offer.value.posting, offer.value.posting.file)
        insert(offer.part(\.posting), into: file)
        guard let download = downloads[file], !download.publishers.contains(posting.publisher),
            download.publishers.count < limits.postings
        else { return }
        downloads[file]?.publishers.append(posting.publisher)
        let holders = offer.value.holders.filter { $0 != own }
        for holder in holders { downloads[file]?.swarm.add(holder, isWhole: true, at: now) }
        guard case .awaitingManifest = download.stage, let first = holders.first else { return }
        // The pieces are divided only among members that both offers name, because the others might never fetch the
        // file.
        let group = download.swarm.group.filter { offer.value.group.contains($0) }
        let known = [first] + download.manifestSearch.holders.filter { $0 != first }
        downloads[file]?.manifestSearch.holders = known
        let renewed = swarm(download.swarm.geometry, group, known)
        downloads[file]?.swarm = renewed
        if members.isAlive(first), !downloads.discarding.contains(file) { askForManifest(file, at: first) }
    }

    private func swarm(_ geometry: PieceGeometry, _ group: [NodeID], _ holders: [NodeID]) -> SwarmDownload {
        var swarm = SwarmDownload(
            own: own, group: group, geometry: geometry, have: Bitfield(count: geometry.count), at: now)
        for holder in holders { swarm.add(holder, isWhole: true, at: now) }
        swarm.doWithout(downloads.absentPeers)
        return swarm
    }

    private mutating func begin(_ offer: FileOffer) {
        let posting = offer.posting
        let download = ReplicaDownload(
            stage: .awaitingManifest, publishers: [posting.publisher], holders: offer.holders.filter { $0 != own },
            swarm: swarm(posting.geometry, offer.group, offer.holders), at: now)
        downloads.begin(download, of: posting.file)
        continueDownload(posting.file)
    }

    /// Fetches a file that was posted here and is still offered, but is missing on this disk. It may be missing because
    /// an older backup was restored.
    mutating func fetchOwnAgain(_ file: FileID) {
        guard let entry = files[file], entry.holding == nil, downloads[file] == nil, leaving == nil, clock.isRunning,
            let posting = ownPosting(of: file), isInForce(posting), !rules.isDenied(file),
            !downloads.isManifestMissing(PostingKey(posting), at: now)
        else { return }
        let holders = entry.holders.filter { $0.isWhole && $0.holder != own && members.isAlive($0.holder) }
        guard !holders.isEmpty, !downloads.isFull, posting.length <= capacity.freeDisk - downloads.promised()
        else {
            return
        }
        keepPermanently(file)
        begin(FileOffer(posting: posting, holders: holders.map(\.holder), group: [own]))
    }

    // MARK: The manifest

    mutating func askForManifest(_ file: FileID) {
        guard case .awaitingManifest? = downloads[file]?.stage, !downloads.discarding.contains(file) else { return }
        let (members, limits) = (members, limits)
        let step = downloads[file]?.manifestSearch.next(
            at: now, limit: limits.manifestQuestions, isAlive: { members.isAlive($0) })
        switch step {
        case .ask(let holder): askForManifest(file, at: holder)
        case .wait(let end?): scheduleDownloadCheck(file, at: end)
        case .wait(nil), nil: break
        case .giveUp:
            for publisher in downloads[file]?.publishers ?? [] {
                let key = PostingKey(file: file, publisher: publisher)
                let rest = pause(
                    Constants.missingManifestRest, afterFailures: downloads.manifestFailures(of: key),
                    longest: Constants.declinedRest)
                downloads.noteMissingManifest(key, until: now + rest)
            }
            abandon(file)
        }
    }

    private mutating func askForManifest(_ file: FileID, at holder: NodeID) {
        if let hedgeAt = downloads[file]?.manifestSearch.begin(at: now) { scheduleDownloadCheck(file, at: hedgeAt) }
        call(.manifest(file), .manifest(file), to: holder)
    }

    mutating func manifestAnswered(_ file: FileID, by holder: NodeID, _ answer: Verified<CatalogueAnswer>?) {
        guard let download = downloads[file], case .awaitingManifest = download.stage else { return }
        if answer?.value == .declined(.noAllowance), download.manifestSearch.holders == [holder],
            let posting = files[file]?.postings.first(where: { $0.value.publisher == holder })?.value
        {
            publisherShares.noteDecline(
                of: posting, by: own, asFirstCopy: true, until: now + Constants.unpaidRest, at: now)
            return abandon(file)
        }
        let areOthersExpected = downloads[file]?.manifestSearch.answered() ?? false
        guard let answer, case .manifest(let manifest) = answer.value, manifest.file == file, manifest.isConsistent,
            mayHold(manifest.posting), isInForce(manifest.posting), !isVoid(manifest.posting)
        else {
            guard !areOthersExpected else { return }
            // Asks the holders again, because they may have been busy.
            guard let repetitions = download.manifestSearch.repetitions else { return askForManifest(file) }
            let rest = pause(Constants.firstPause, afterFailures: repetitions, longest: Constants.longestPause)
            downloads[file]?.manifestSearch.rest(until: now + rest)
            return scheduleDownloadCheck(file, at: now + rest)
        }
        for publisher in download.publishers { downloads.manifestFound(PostingKey(file: file, publisher: publisher)) }
        // The posting in the offer only claims a length. The piece hashes in the manifest prove the true length.
        prove(manifest)
        if manifest.geometry != download.swarm.geometry, !adopt(manifest.geometry, for: file) { return abandon(file) }
        insert(answer.part { _ in manifest.posting }, into: file)
        // This node may know a later posting than the holder that sent the manifest, so it chooses among all postings
        // that it knows.
        guard let entry = files[file],
            let postingToHold = postingToHold(entry, preferring: manifest.posting.publisher, if: mayTakeSpace)
        else { return abandon(file) }
        let verified = postingToHold.part { Manifest(posting: $0, pieces: manifest.pieces) }
        let holding = Holding(
            manifest: verified, pieces: Bitfield(count: manifest.geometry.count), sha256: nil,
            isOwn: postingToHold.value.publisher == own)
        files[file]?.holding = StoredCopy(holding)
        downloads[file]?.stage = .preparing
        markRouteChanged(file)
        turn.actions.append(.persist([.holding(holding)], then: [.prepare(verified.value)]))
    }

    /// Handles a manifest which proves that the accepted posting has the wrong length. Returns whether the download can
    /// continue: another known posting must allow this node to hold the file, and there must be room for the file.
    private mutating func adopt(_ geometry: PieceGeometry, for file: FileID) -> Bool {
        guard let entry = files[file], let download = downloads[file],
            let postingToHold = postingToHold(entry, preferring: nil, if: mayTakeSpace),
            rules.policy.allows(postingToHold.value), objection(toLength: geometry.length, of: file) == nil
        else { return false }
        var swarm = swarm(geometry, download.swarm.group, download.manifestSearch.holders)
        for heard in entry.holders { swarm.add(heard.holder, isWhole: heard.isWhole, at: now) }
        downloads[file]?.swarm = swarm
        return true
    }

    /// Continues a download after a restart, or starts again after the copy turned out to be damaged.
    mutating func resume(_ holding: StoredCopy) {
        let file = holding.file
        var swarm = SwarmDownload(
            own: own, group: [own], geometry: holding.posting.value.geometry, have: holding.pieces, at: now)
        for heard in files[file]?.holders ?? [] { swarm.add(heard.holder, isWhole: heard.isWhole, at: now) }
        var download = ReplicaDownload(stage: .preparing, swarm: swarm, at: now)
        download.saved = holding.pieces.setCount
        downloads.begin(download, of: file)
        turn.actions.append(.reopen(file))
    }

    mutating func prepared(_ file: FileID) {
        guard let download = downloads[file], case .preparing = download.stage else { return }
        // If this node had to wait long for the manifest, the other members that fetch the file probably waited too,
        // and start only now. So this node restarts the time-out within which they must say which pieces they have.
        if now >= download.began + Constants.manifestHedge { downloads[file]?.swarm.restart(at: now) }
        downloads[file]?.stage = .fetching
        if download.swarm.geometry.count > 1 || downloads.order.count <= Constants.manyDownloads
            || files[file]?.heard(from: own) != nil
        {
            announce(file)
        }
        continueDownload(file)
    }

    // MARK: Ending

    /// Gives up a file of which nothing is on disk yet. This node has announced no copy and might not know the holders.
    /// So it forgets the file at once, and looks it up when the next client requests it.
    mutating func abandon(_ file: FileID) {
        guard downloads[file] != nil else { return }
        downloads.end(file)
        treatAsLookedUp(file, for: .zero)
    }

    /// Stops holding the file, for example because there is no room or the disk cannot store it.
    mutating func giveUp(_ file: FileID) {
        downloads.end(file)
        guard files[file]?.holding != nil else { return treatAsLookedUp(file) }
        let isWanted = files[file]?.revalidation?.isWanted == true
        files[file]?.revalidation = nil
        files[file]?.holding = nil
        files[file]?.awaitsSuccessorUntil = nil
        markRouteChanged(file)
        downloads.discarding.insert(file)
        turn.actions.append(.persist([.removed(file)], then: [.discard(file)]))
        announce(file)
        treatAsLookedUp(file)
        if isWanted { wanted(file) }
    }
}
