internal import Primitives

/// A branch may borrow disk space beyond its share. It gives the space back when a branch with less needs it, and within
/// its space, files that are read replace those that are not.
extension FileCatalogue {
    /// The space that branches take beyond their shares.
    var borrowedSpace: ByteCount {
        guard rules.policy.lendsSpareDisk else { return .zero }
        return spaceByBranch.values.reduce(.zero) { $1.files > 1 ? $0 + max(.zero, $1.size - publisherShare) : $0 }
    }

    /// Whether the file fits into its publisher's share, or may borrow space.
    func mayTakeSpace(_ posting: Posting) -> Bool { rules.policy.lendsSpareDisk || isWithinShare(posting) }

    /// Whether a tracker's offer may borrow space. A first copy may not if its publisher needs all its allowance for
    /// readers: copies of an archive that nobody reads would use it up.
    func mayBorrowSpace(for offer: FileOffer) -> Bool {
        let posting = offer.posting
        return rules.policy.lendsSpareDisk
            && (!offer.isFirstCopy || members[posting.publisher].map { $0.remaining >= posting.length } ?? false)
    }

    /// Makes room for the file with space that other branches have borrowed.
    mutating func takeBackSpace(for posting: Posting) {
        let missing = missingSpace(for: posting)
        guard rules.policy.lendsSpareDisk, missing > .zero else { return }
        var spaces = spaceByBranch
        let needed = (spaces[members.quotaGroup(of: posting.publisher)]?.size ?? .zero) + posting.length
        let isEntitled = isWithinShare(posting)
        guard spaces.values.contains(where: { $0.size > (isEntitled ? publisherShare : needed) }) else { return }
        // A file that is still arriving cannot be given back yet, and an older one must not go in its place.
        let candidates = sampleOfCopies(freeing: missing)
        for file in candidates {
            guard let holding = files[file]?.holding, !holding.isComplete, !holding.isOwn else { continue }
            let branch = members.quotaGroup(of: holding.posting.value.publisher)
            spaces[branch]?.files -= 1
            spaces[branch]?.size -= length(of: file)
        }
        let copies = replaceableCopies(among: candidates) { !sharesQuota($0.publisher, with: posting.publisher) }
        let borrowed = copies.borrowed(of: spaces, beyond: publisherShare, needed: isEntitled ? nil : needed) {
            members.quotaGroup(of: $0.publisher)
        }
        for copy in borrowed.prefix(freeing: missing) { release(copy.posting.file) }
    }

    /// Makes room for the first copy of a file, by giving up copies of the same publisher.
    mutating func replaceCopies(by posting: Posting, reads: Int) {
        var missing = missingSpace(for: posting)
        if !mayTakeSpace(posting) {
            missing = max(
                missing, taken(by: posting.publisher, beside: posting.file).size + posting.length - publisherShare)
        }
        guard missing > .zero else { return }
        let copies = replaceableCopies(among: sampleOfCopies(freeing: missing)) { $0.publisher == posting.publisher }
        for copy in copies.replaced(byFileWith: Double(reads), freeing: missing) { release(copy.posting.file) }
    }

    // MARK: -

    private var spaceByBranch: [NodeID?: DiskUse] {
        files.occupied.reduce(into: [:]) { spaces, publisher in
            let branch = members.quotaGroup(of: publisher.key)
            spaces[branch, default: DiskUse()].files += publisher.value.files
            spaces[branch, default: DiskUse()].size += publisher.value.size
        }
    }

    private func missingSpace(for posting: Posting) -> ByteCount {
        posting.length + downloads.promised() - capacity.freeDisk
    }

    /// The copies that can go without the file being lost: its publisher has it, or a holder that ranks higher.
    private func replaceableCopies(among candidates: [FileID], where isIncluded: (Posting) -> Bool) -> [ReplaceableCopy]
    {
        candidates.compactMap { file in
            guard let entry = files[file], let holding = entry.holding, holding.isComplete, !holding.isOwn,
                entry.revalidation == nil, downloads[file] == nil, isIncluded(holding.posting.value)
            else { return nil }
            let (posting, staying) = (holding.posting.value, stayingHolders(of: entry))
            let isAtPublisher =
                entry.heard(from: posting.publisher)?.state == .complete && members.isAlive(posting.publisher)
            guard isAtPublisher || !staying.isEmpty else { return nil }
            return ReplaceableCopy(
                posting: posting, reads: entry.readership?.reads.count(at: now) ?? 0,
                isDuplicate: staying.contains {
                    (members[$0]?.remaining ?? .zero) / ReplaceableCopy.ampleDownloads >= posting.length
                })
        }
    }
}
