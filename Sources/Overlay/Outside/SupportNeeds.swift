public import Allowance
public import Catalogue
public import Primitives
import Routing

/// A snapshot of a publisher, from which its supporters' next copies are chosen.
public struct SupportNeeds: Sendable {
    /// Whether the publisher lets a supporter hold a file, as far as the posting does not tell.
    public typealias Permission = (Posting, NodeID) -> Bool

    private let files: OwnFiles
    private let withheld: WithheldAllowance
    private let busy: RecentFiles
    private let crowded: RecentFiles
    private let refusals: [FileID: Instant]

    public init(of overlay: OverlayNode) {
        (files, withheld) = (OwnFiles(in: overlay.catalogue), overlay.lending.withheld)
        (busy, crowded, refusals) = (overlay.busyFiles, overlay.crowdedFiles, overlay.lending.refusals)
    }

    /// Carries out the step `plan` of one of the `supporters`.
    /// - Parameter start: files from before this time have had their chance to find readers.
    public func plan(
        _ scope: OutsideCopies.Scope, for id: NodeID, among supporters: [NodeID: OutsideHolder],
        _ usage: AllowanceSnapshot,
        since start: WallTime, at wall: WallTime, _ now: Instant, permits: @escaping Permission
    ) -> (take: [Posting], drop: [FileID]) {
        let helpers = supporters.sorted { $0.key < $1.key }.compactMap { id, holder in
            holder.hasSentWrongBytes ? nil : holder.report.map { SupportPlan.Supporter(id, $0, holder.copies) }
        }
        let ids =
            switch scope {
            case .allFiles: files.ids
            case .busyFiles: Set(busy.all(at: now) + helpers.flatMap { $0.copies.demand.busy.all(at: now) }).sorted()
            }
        var plan = SupportPlan(for: id, among: helpers, SupportPlan.Means(usage, withheld), at: now, permits: permits) {
            id in
            // The viewers of a segment are gone by the time that a supporter has it.
            guard let own = files.file(id, at: now), own.posting.isForSupporters, !own.posting.isSegment,
                own.posting.expires ?? .latest > wall
            else { return nil }
            return SupportPlan.File(
                own: own, isNew: own.posting.postedAt >= start && wall - own.posting.postedAt < .seconds(3600),
                areReadersWaiting: refusals[id].map { now - $0 < FileCatalogue.Constants.readersPatience } ?? false,
                areLinesFull: crowded.notedAt[id].map { now - $0 < CopyNeed.fullLinesMemory } ?? false)
        }
        plan.place(ids)
        return (plan.take, plan.drop)
    }
}

extension SupportPlan.Means {
    fileprivate init(_ usage: AllowanceSnapshot, _ withheld: WithheldAllowance) {
        self.init(
            share: usage.limits.share, remaining: usage.remaining, lendable: usage.remaining - withheld.kept,
            forCopies: usage.remaining(for: .replication), copied: usage.spent[.replication],
            reserved: usage.reserved[.serving])
        // A copy would break off where it reaches what is kept for checksums.
        if remaining > .zero {
            forCopies = min(
                forCopies, max(.zero, remaining - withheld.forVouching) + max(.zero, onlyForCopies - copied))
        }
        // The allowance pays for packet headers too.
        forCopies = forCopies.percent(90)
    }
}

extension Posting {
    /// Whether a node outside the network may know of the file, and its publisher wants copies.
    public var isForSupporters: Bool { audience == .network && !file.isPrivate && replicas > 0 && length > .zero }
}
