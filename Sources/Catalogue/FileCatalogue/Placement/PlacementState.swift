internal import Primitives

/// A tracker's state for the copies of a file.
struct PlacementState: Sendable {
    var offers = CopyOffers()
    var demand: ReaderDemand
    /// The file's number in the order in which this node began to track files.
    var number: UInt64
    /// No offers are made before this time.
    var notBefore: Instant
    /// Whether the file may have holders that this node does not know, because the file was not new when this node
    /// began to track it. If so, the other trackers are asked for holders before another copy is made.
    var needsOtherTrackers: Bool
    /// Whether the other trackers were asked because no known holder could serve the file.
    var hasSoughtHolders = false
    /// When the number of copies is checked next. `nil` if no check is scheduled.
    var nextCheckAt: Instant?
    /// Whether there were fewer copies than wanted at the last check.
    var isShort = false
    /// Whether the file waits in a `PlacementQueue`.
    var isQueued = false
    /// The time since which too few members have been available to take a copy.
    var shortSince: Instant?
    /// If copies are still missing at this time, this node tells the file's first tracker what it knows of the file.
    var nudgeAt: Instant?
    /// If copies are still missing at this time, this node offers the file to members, although it is not the first
    /// tracker.
    var takeoverAt: Instant?
    /// The member that last sent this node an announcement of the file, and when. A tracker that sent one recently
    /// counts as active, even if it does not answer over HTTP.
    var toldBy: (member: NodeID, at: Instant)?
    /// When the holders of a withdrawn file are told of the withdrawal again.
    var recallAt: Instant?
    /// The earliest time for asking the next holder for the piece hashes, which prove the file's length. This is
    /// necessary if postings state different lengths.
    var proofAt: Instant
    /// How many times a holder was asked for the piece hashes.
    var proofs = 0
    /// When this node stops tracking the file, unless it becomes a tracker again before that time.
    var retiresAt: Instant?

    init(notBefore: Instant, number: UInt64, needsOtherTrackers: Bool) {
        self.notBefore = notBefore
        self.needsOtherTrackers = needsOtherTrackers
        self.number = number
        proofAt = notBefore
        demand = ReaderDemand(at: notBefore)
    }
}
