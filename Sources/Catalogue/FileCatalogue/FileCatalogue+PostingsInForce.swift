internal import Primitives

/// Which postings are in force, and whether this node may hold a file under them.
extension FileCatalogue {
    /// Whether the posting has not expired, and its publisher is not banned. Withdrawals need no check here, because
    /// withdrawn postings are not kept.
    func isInForce(_ posting: Posting) -> Bool {
        guard !rules.banned.contains(posting.publisher) else { return false }
        guard let expires = posting.expires, let wall else { return true }
        return wall < expires
    }

    /// Whether this node remembers that the publisher withdrew the posting.
    public func isVoid(_ posting: Posting) -> Bool {
        if let sequence = withdrawals.sequence(of: posting.file, by: posting.publisher), posting.sequence <= sequence {
            return true
        }
        return files[posting.file]?.withdrawals.contains { $0.value.voids(posting) } ?? false
    }

    func inForce(_ entry: FileEntry) -> [Verified<Posting>] {
        entry.postings.allSatisfy { isInForce($0.value) }
            ? entry.postings : entry.postings.filter { isInForce($0.value) }
    }

    /// The posting to use when only one of the file's postings is needed. If this node holds the file, the result is
    /// the posting under which it holds the file. Otherwise the result is the valid posting that this node heard of
    /// first. That posting is probably by the original publisher, because others can post the file only later. Postings
    /// that were proved to state a wrong length are no longer in the list. `nil` if no posting is valid.
    func mainPosting(_ entry: FileEntry) -> Verified<Posting>? {
        if let holding = entry.holding { return holding.posting }
        return inForce(entry).first
    }

    /// Whether any publisher allows this member to hold the file and serve it to anyone.
    func isPermitted(_ id: NodeID, _ entry: FileEntry) -> Bool {
        inForce(entry).contains { $0.value.publisher == id || $0.value.audience.permits(id) }
    }

    /// Whether this node may hold the file under this posting.
    func mayHold(_ posting: Posting) -> Bool {
        guard posting.publisher != own else { return true }
        return posting.audience.permits(own) && !rules.isDenied(posting)
            && !misbehaviourLog.isRefused(posting)
    }

    /// The posting under which this node should hold the file: its own posting, otherwise that of the preferred
    /// publisher, otherwise any other. `nil` if no posting allows this node to hold the file.
    /// - Parameter isFit: an extra condition for postings of other publishers, such as room in the publisher's share of
    ///   the disk. Callers leave it out if this node already holds the file.
    func postingToHold(
        _ entry: FileEntry, preferring publisher: NodeID?, if isFit: (Posting) -> Bool = { _ in true }
    ) -> Verified<Posting>? {
        let usable = inForce(entry).filter { mayHold($0.value) && ($0.value.publisher == own || isFit($0.value)) }
        return usable.first { $0.value.publisher == own } ?? usable.first { $0.value.publisher == publisher }
            ?? usable.first
    }

    /// Checks whether this node may still hold the file, according to its postings, the operator's denials and the
    /// expiry times.
    mutating func review(_ file: FileID) {
        markRouteChanged(file)
        guard clock.isRunning, let entry = files[file] else { return }
        if var holding = entry.holding {
            let known = holding.posting.value
            let postingToHold = postingToHold(entry, preferring: known.publisher)
            guard postingToHold != nil || mayKeepCopy(entry) else {
                if !awaitSuccessor(of: file) { giveUp(file) }
                return
            }
            if entry.awaitsSuccessorUntil != nil { files[file]?.awaitsSuccessorUntil = nil }
            if let postingToHold, postingToHold.value != known {
                (holding.posting, holding.isOwn) = (postingToHold, postingToHold.value.publisher == own)
                files[file]?.holding = holding
                turn.actions.append(.persist([.posting(postingToHold, isOwn: holding.isOwn)], then: []))
            }
        } else if downloads[file] != nil, postingToHold(entry, preferring: nil) == nil {
            abandon(file)
        }
        if files[file]?.placement != nil { updateCopies(of: file) } else { treatAsLookedUp(file) }
    }
}
