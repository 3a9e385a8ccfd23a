internal import Primitives

/// Limits how much of this node's disk the files of one publisher may take (Sources/Design/Fairness.md#disk). A member
/// that declined a publisher's file for this reason is offered only smaller files of this publisher for some hours.
///
/// The publishers of one branch (see `InviteTree`) have one share together.
extension FileCatalogue {
    /// The disk space that one publisher's files may take: a percentage of the space that this node has for other
    /// publishers' files, as last measured.
    var publisherShare: ByteCount { capacity.forOthers.percent(rules.policy.publisherPercent) }

    mutating func measured(replication: ByteCount, freeDisk: ByteCount) {
        let (forOthers, isBeyond) = freeDisk.bytes.addingReportingOverflow(files.heldForOthers.bytes)
        capacity.replication = replication
        capacity.serving = replication
        capacity.freeDisk = freeDisk
        capacity.forOthers = isBeyond ? .max : ByteCount(forOthers)
        countIdleCopies()
    }

    /// Whether the file fits into its publisher's share of the disk, in addition to the publisher's other files that
    /// this node holds or has accepted. The first file of a publisher may exceed the share. Otherwise a node with a
    /// small disk could not hold large files of any publisher.
    func isWithinShare(_ posting: Posting) -> Bool {
        let (files, size) = taken(by: posting.publisher, beside: posting.file)
        return files == 0 || posting.length <= publisherShare - size
    }

    /// Whether the files of these publishers count towards the same share.
    func sharesQuota(_ publisher: NodeID?, with other: NodeID) -> Bool {
        publisher.map { members.quotaGroup(of: $0) == members.quotaGroup(of: other) } ?? false
    }

    /// The disk space that the files of a publisher's branch take now or will take after their downloads, not counting
    /// this file.
    func taken(by publisher: NodeID, beside file: FileID) -> (files: Int, size: ByteCount) {
        var taken = (files: 0, size: ByteCount.zero)
        for (other, use) in files.occupied where sharesQuota(other, with: publisher) {
            taken.files += use.files
            taken.size += use.size
        }
        if let holding = files[file]?.holding, !holding.isOwn,
            sharesQuota(holding.posting.value.publisher, with: publisher)
        {
            taken.files -= 1
            taken.size -= holding.posting.value.length
        }
        for other in downloads.order where other != file && files[other]?.holding == nil {
            guard let download = downloads[other], sharesQuota(download.publishers.first, with: publisher) else {
                continue
            }
            taken.files += 1
            taken.size += download.swarm.geometry.length
        }
        return taken
    }

    /// Tells the operator that a publisher has used up its share. The notice is repeated only if a file of this
    /// publisher was accepted in between.
    mutating func noteShareTaken(by posting: Posting) {
        guard publisherShares.noteExhausted(posting.publisher) else { return }
        let size = taken(by: posting.publisher, beside: posting.file).size
        turn.actions.append(.shareTaken(posting.publisher, size))
    }

    // MARK: As a tracker

    /// Notes that a member declined the file because the publisher has used up its share of the member's disk.
    mutating func noteDecline(_ member: NodeID, with file: FileID, of publisher: NodeID) {
        guard member != own || rules.policy.lendsSpareDisk,
            let posting = files[file]?.postings.first(where: { $0.value.publisher == publisher })
        else { return }
        publisherShares.noteDecline(
            of: posting.value, by: member, asFirstCopy: lacksFirstCopy(posting.value),
            until: now + Constants.shareDeclineRest, at: now)
        if publisherShares.needsTimer(at: now) { timers.add(.room, at: now + Constants.shareDeclineRest) }
    }

    /// Whether the member is known to decline this posting because of its publisher's share.
    func hasDeclined(_ member: NodeID, with posting: Posting) -> Bool {
        if member == own, !rules.policy.lendsSpareDisk, !isWithinShare(posting) { return true }
        return publisherShares.hasDeclined(member, posting, asFirstCopy: false, at: now)
            || publisherShares.hasDeclined(member, posting, asFirstCopy: true, at: now) && lacksFirstCopy(posting)
    }

    private func lacksFirstCopy(_ posting: Posting) -> Bool {
        files[posting.file]?.holders.contains { $0.isWhole && $0.holder != posting.publisher } != true
    }
}
