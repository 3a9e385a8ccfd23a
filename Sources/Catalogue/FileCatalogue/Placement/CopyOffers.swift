internal import Primitives

/// An offer of a file to a member.
struct CopyOffer: Sendable {
    enum Stage: Sendable {
        case asked(at: Instant)
        /// The member accepted. It should announce its copy by this time.
        case accepted(until: Instant)
        /// The member declined or did not answer. It is not asked again before this time.
        case resting(until: Instant)
    }

    let member: NodeID
    /// The publisher whose posting was offered.
    let publisher: NodeID
    var stage: Stage
    /// Whether the offer is for an extra copy that readers need, beyond the number that the posting asks for.
    let isForReaders: Bool
    /// Why the member declined, if it did.
    var refusal: CatalogueAnswer.Refusal?

    var mayBecomeHolder: Bool { if case .resting = stage { false } else { true } }
}

/// The offers that a tracker has made for one file, the oldest first. There is one for each member and publisher, so
/// that a member can be offered the file under the postings of several publishers.
struct CopyOffers: Sendable {
    private(set) var all: [CopyOffer] = []
    /// When sending offers began to fail; nil if the last offer was sent.
    private var unsentSince: Instant?
    /// When a member first declined because it was busy.
    private var busySince: Instant?

    var isBlank: Bool { all.isEmpty && unsentSince == nil && busySince == nil }

    /// Whether a member may soon take a copy.
    var areUnderWay: Bool { all.contains { $0.mayBecomeHolder || $0.refusal == .busy } }

    mutating func begin(_ member: NodeID, under posting: Posting, at now: Instant, isForReaders: Bool = false) {
        all.removeAll { $0.member == member && $0.publisher == posting.publisher }
        all.append(
            CopyOffer(
                member: member, publisher: posting.publisher, stage: .asked(at: now), isForReaders: isForReaders))
    }

    /// The offer that this member has not answered yet.
    func unanswered(by member: NodeID, _ publisher: NodeID) -> CopyOffer? {
        all.first { offer in
            guard offer.member == member, offer.publisher == publisher, case .asked = offer.stage else { return false }
            return true
        }
    }

    /// Notes the member's answer, or that there was none.
    mutating func end(
        _ member: NodeID, _ publisher: NodeID, _ stage: CopyOffer.Stage, refusal: CatalogueAnswer.Refusal? = nil
    ) {
        for index in all.indices where all[index].member == member && all[index].publisher == publisher {
            all[index].stage = stage
            all[index].refusal = refusal
        }
    }

    mutating func noteSent() { unsentSince = nil }

    /// How long to wait after an offer that could not be sent. If none could be sent for some time, this node may have
    /// used up its allowance for requests, so the pause grows.
    mutating func restAfterUnsent(at now: Instant) -> Duration {
        let since = unsentSince ?? now
        unsentSince = since
        return min(
            max(FileCatalogue.Constants.untriedRest, (now - since) / 2), FileCatalogue.Constants.declinedRest)
    }

    /// Removes the offers to a member that has become a holder or is gone.
    mutating func remove(_ member: NodeID) {
        all.removeAll { $0.member == member }
        if all.isEmpty { busySince = nil }
    }

    /// How long to wait for a member that fetches too many files. Small ones take seconds, so the pause begins short.
    mutating func restAfterBusy(at now: Instant) -> Duration {
        let since = busySince ?? now
        busySince = since
        return min(max(FileCatalogue.Constants.untriedRest, now - since), FileCatalogue.Constants.declinedRest)
    }

    func concern(_ member: NodeID) -> Bool { all.contains { $0.member == member } }

    /// Pauses offers to members that accepted but did not announce a copy in time. Removes the offers to members whose
    /// pause is over, so that they can be asked again.
    mutating func age(at now: Instant) {
        for index in all.indices {
            if case .accepted(let until) = all[index].stage, until <= now {
                all[index].stage = .resting(until: now + FileCatalogue.Constants.unansweredRest)
            }
        }
        all.removeAll { offer in
            if case .resting(let until) = offer.stage { return until <= now }
            return false
        }
    }

    /// The members that may still become holders under this posting. A member that accepted the file only under another
    /// publisher's posting does not count, because that posting may be false. The member can be offered this posting
    /// too, and still fetches the file only once.
    func prospectiveHolders(for posting: Posting) -> [NodeID] {
        all.filter { $0.mayBecomeHolder && $0.publisher == posting.publisher }.map(\.member)
    }
}
