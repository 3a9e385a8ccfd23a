internal import OrderedCollections
internal import Primitives

/// After a restart, this node does not serve other publishers' files before the publisher or a tracker has confirmed
/// that they are still offered. So a file that was withdrawn in the meantime is not served again. If there is no other
/// tracker, this node serves the files at once.
///
/// A tracker that remembers a withdrawal may have restarted itself and forgotten that other publishers offer the file
/// too. So this node gives up a file only after asking every tracker that it can reach.
///
/// Trackers may be alive and still never answer, because they have used up their share of the allowance or their HTTP
/// server does not respond. If this node has the last copy of a file, no client could get the file until a tracker
/// answers. That is worse than serving a withdrawn file a little longer. So this node stops waiting once
/// `confirmationPatience` has passed and it has asked each tracker `confirmationTries` times. It then serves the file,
/// unless it knows of a withdrawal. A tracker that remembers a withdrawal sends it in response to this node's
/// announcement. This node then gives the file up after all.
extension FileCatalogue {
    /// Does nothing if it was called for the file before, or if the file has arrived since the start.
    mutating func resumeAfterRestart(_ file: FileID) {
        guard let entry = files[file], !resumeIfUnchanged(entry) else { return }
        if entry.revalidation == .notBegun {
            let patience = resumption?.patience ?? Constants.confirmationPatience
            files[file]?.revalidation = RestartRevalidation(waiting: [], patientUntil: now + patience)
            confirm(file)
        } else if let holding = entry.holding, holding.isOwn, holding.isComplete {
            if entry.ownVersion == 0 || resumption != nil { announce(file) }
        } else if let holding = entry.holding, holding.isOwn, downloads[file] == nil {
            resume(holding)
        }
    }

    mutating func confirm(_ file: FileID) {
        let trackers = trackers(of: file).filter { $0 != own }
        guard !trackers.isEmpty else { return endRevalidation(file) }
        guard var revalidation = files[file]?.revalidation else { return }
        let isPatienceOver = now >= revalidation.patientUntil
        if isPatienceOver, trackers.allSatisfy({ revalidation.asked[$0, default: 0] >= Constants.confirmationTries }) {
            return endRevalidation(file)
        }
        let asked = revalidation.asked
        revalidation.asked = [:]
        for tracker in trackers { revalidation.asked[tracker] = asked[tracker] }
        revalidation.waiting = witnesses(of: file, trackers).reversed()
        revalidation.wasAnswered = false
        revalidation.wasSilent = false
        files[file]?.revalidation = revalidation
        inquireNext(file)
    }

    /// Whom to ask, in this order. The publisher knows best, and a tracker may have been away itself.
    private func witnesses(of file: FileID, _ trackers: [NodeID]) -> OrderedSet<NodeID> {
        guard let entry = files[file] else { return OrderedSet(trackers) }
        let dissenter = (trackers + entry.holders.map(\.holder)).first { $0.short == resumption?.dissenters[file] }
        let first = [mainPosting(entry)?.value.publisher, dissenter].compactMap(\.self).filter {
            $0 != own && members.isAlive($0) && members[$0]?.isSilent == false
        }
        return OrderedSet(first + trackers)
    }

    private mutating func inquireNext(_ file: FileID) {
        guard let revalidation = files[file]?.revalidation else { return }
        if let tracker = revalidation.waiting.last {
            files[file]?.revalidation?.waiting.removeLast()
            files[file]?.revalidation?.underWay += 1
            files[file]?.revalidation?.asked[tracker, default: 0] += 1
            inquiries[tracker, default: ConfirmationQueue()].files.append(file)
            if revalidation.isWanted { inquiries[tracker]?.hurry(file) }
            turn.inquired.append(tracker)
        } else if revalidation.underWay > 0 {
            return
        } else if revalidation.wasAnswered, !revalidation.wasSilent || stands(file) {
            // Trackers remember withdrawals. If the trackers that answered know of no withdrawal of this file, the file
            // is served. If they know of a withdrawal, and no other publisher offers the file, `endRevalidation`
            // applies the withdrawal, and this node gives the file up.
            endRevalidation(file)
        } else {
            let rest = min(
                Constants.firstPause * (1 << min(revalidation.failures, 10)), Constants.longestConfirmationPause)
            files[file]?.revalidation?.failures += 1
            timers.add(.confirm(file), at: now + rest)
        }
    }

    mutating func confirmAgain(_ file: FileID) {
        guard let revalidation = files[file]?.revalidation, revalidation.underWay == 0 else { return }
        confirm(file)
    }

    /// Asks the tracker, in one request, about all files that wait for its confirmation.
    mutating func inquire(at tracker: NodeID) {
        guard var inquiry = inquiries[tracker], !inquiry.isUnderWay else { return }
        let asked = Array(inquiry.files.prefix(CatalogueRequest.confirmLimit))
        inquiry.files.removeFirst(asked.count)
        inquiry.isUnderWay = !asked.isEmpty
        inquiries[tracker] = asked.isEmpty ? nil : inquiry
        guard !asked.isEmpty else { return }
        let id = call(.confirm(asked), .confirm(asked), to: tracker)
        timers.add(.hedgeInquiry(id), at: now + Constants.hedgeDelay)
    }

    /// Asks the next trackers too, because the call has been unanswered for a while.
    mutating func hedgeInquiry(_ id: CallID) {
        guard let call = calls[id], case .confirm(let asked) = call.purpose else { return }
        for file in asked where files[file]?.revalidation?.waiting.isEmpty == false { inquireNext(file) }
    }

    mutating func inquired(_ asked: [FileID], at tracker: NodeID, _ answer: Verified<CatalogueAnswer>?) {
        inquiries[tracker]?.isUnderWay = false
        turn.inquired.append(tracker)
        for file in asked { files[file]?.revalidation?.underWay -= 1 }
        guard let answer, case .confirmed(let postings, let withdrawn, let unknown) = answer.value else {
            for file in asked {
                if trackers(of: file).contains(tracker) { files[file]?.revalidation?.wasSilent = true }
                inquireNext(file)
            }
            return
        }
        // Stores the postings first, so that a file is not given up when only one of its publishers withdrew it.
        let (isAsked, limits) = (Set(asked), limits)
        for posting in postings where isAsked.contains(posting.file) {
            insert(answer.part { _ in posting }, into: posting.file)
        }
        for withdrawal in withdrawn where isAsked.contains(withdrawal.file) {
            files[withdrawal.file]?.revalidation?.note(
                answer.part { _ in withdrawal }, limit: limits.withdrawalsPerFile)
        }
        let isUnknown = Set(unknown)
        for file in asked {
            if !isUnknown.contains(file), stands(file) {
                endRevalidation(file)
            } else {
                files[file]?.revalidation?.wasAnswered = true
                inquireNext(file)
            }
        }
    }

    /// Whether the file has a posting that allows this node to hold it, and that is not known to be withdrawn.
    private func stands(_ file: FileID) -> Bool {
        guard let entry = files[file] else { return false }
        let heard = entry.revalidation?.withdrawals ?? []
        return inForce(entry).map(\.value).contains { posting in
            (entry.holding == nil || mayHold(posting)) && !heard.contains { $0.value.voids(posting) }
        }
    }

    private mutating func endRevalidation(_ file: FileID) {
        guard let revalidation = files[file]?.revalidation else { return }
        files[file]?.revalidation?.isWanted = false
        for withdrawal in revalidation.withdrawals { keep(withdrawal) }
        defer { if revalidation.isWanted { wanted(file) } }
        guard files[file]?.revalidation != nil else { return believeGone(file) }
        files[file]?.revalidation = nil
        markRouteChanged(file)
        guard let holding = files[file]?.holding else { return resumeTracking(file) }
        if holding.isComplete { announce(file) } else if downloads[file] == nil { resume(holding) }
    }

    /// Answers a holder's question whether files are still offered.
    func revalidation(of asked: [FileID], for asker: NodeID) -> CatalogueAnswer {
        var postings: [Posting] = []
        var withdrawn: [Withdrawal] = []
        var unknown: [FileID] = []
        for file in asked.prefix(CatalogueRequest.confirmLimit) {
            let kept = withdrawals(of: file, for: asker).prefix(CatalogueAnswer.withdrawalLimit)
            let entry = files[file].flatMap { entry in
                entry.freshUntil == nil && entry.revalidation == nil && audience(of: file).permits(asker) ? entry : nil
            }
            let known = entry?.postings.map(\.value).filter { $0.isVisible(to: asker) }
            let isOffered = known.map { kept.isEmpty || $0.contains(where: isInForce) } ?? false
            if !isOffered { unknown.append(file) }
            guard !kept.isEmpty else { continue }
            withdrawn += kept
            postings += (known ?? []).prefix(CatalogueAnswer.postingLimit)
        }
        return .confirmed(postings, withdrawn, unknown: unknown)
    }
}
