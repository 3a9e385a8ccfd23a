import Primitives

/// Divides a number of bytes among the traffic classes.
struct ClassBudgets: Hashable, Sendable {
    let total: ByteCount
    /// For each class, the bytes that are set aside for it.
    let guarantees: ClassTotals
    /// The part of the reserve for future copies that readers may take; see `unearnedReserve`.
    var releasedReserve = ByteCount.zero

    /// A negative total counts as zero.
    init(_ total: ByteCount) {
        let total = min(max(total, .zero), AllowanceLimits.largestShare)
        self.total = total
        let overlay = max(total.percent(AllowanceLimits.overlayPercent), AllowanceLimits.smallestOverlay)
        guarantees = ClassTotals(
            replication: total.percent(AllowanceLimits.replicationPercent),
            overlay: min(overlay, total.percent(AllowanceLimits.largestOverlayPercent)),
            answers: total.percent(AllowanceLimits.answersPercent))
    }

    func ceiling(_ kind: TrafficClass) -> ByteCount {
        switch kind {
        case .overlay: guarantees.overlay
        case .answers: total - guarantees.overlay
        case .serving, .replication: total - (guarantees.sum - guarantees[kind])
        }
    }

    /// How much a class may still send. All classes together stay within the total. Each class stays within its
    /// `ceiling`, the most that it may send if the others send nothing. A class that exceeds its own guarantee cannot
    /// use the guarantees of other classes, except that answers may use that of replication. Within its guarantee, a
    /// class may send as long as any of the total is left, apart from `lastOfOverlay`. So a node that has spent everything
    /// else can still tell clients that its allowance is exhausted.
    /// - Parameter isNew: whether the bytes are for a response that has not begun. New responses to readers may not use
    ///   the bytes kept for future copies (`aheadPercent`). Those bytes are kept even if many copies were already made,
    ///   so that files posted later can still be copied to other nodes and served from there.
    func room(for kind: TrafficClass, beside used: ClassTotals, isNew: Bool = true) -> ByteCount {
        let spared = kind == .overlay ? .zero : min(Self.lastOfOverlay, max(.zero, guarantees.overlay - used.overlay))
        let unused = total - used.sum - spared
        var guarantees = guarantees
        // Answers beyond their guarantee first take what replication has not used.
        guarantees.replication -= min(guarantees.replication, max(.zero, used.answers - guarantees.answers))
        var kept = used.max(guarantees)
        if kind == .answers { kept.replication = used.replication }
        if isNew, kind == .serving || kind == .replication {
            kept.answers = max(kept.answers, used.answers + guarantees.answers.percent(Self.aheadPercent))
        }
        if isNew, kind == .serving {
            kept.replication = max(kept.replication, used.replication + max(.zero, reserveForCopies - releasedReserve))
        }
        let unclaimed = total - (kept.sum - kept[kind]) - used[kind]
        let own = guarantees[kind] - used[kind]
        return max(.zero, min(unused, ceiling(kind) - used[kind], max(own, unclaimed)))
    }

    /// The part of the reserve for future copies with which a publisher's readers would get less than they would without members.
    /// - Parameters:
    ///   - copied: what copies have cost so far.
    ///   - borrowed: what other nodes have sent to these readers in return.
    func unearnedReserve(copied: ByteCount, borrowed: ByteCount) -> ByteCount {
        let loss = max(.zero, copied + reserveForCopies - guarantees.replication - borrowed)
        // Whole steps, so that the limits do not change with every download.
        let step = max(1, reserveForCopies.bytes / 10)
        return min(reserveForCopies, ByteCount((loss.bytes + step - 1) / step * step))
    }

    private var reserveForCopies: ByteCount { guarantees.replication.percent(Self.aheadPercent) }

    /// The part of their guarantees that is kept for future copies and answers, however many were sent.
    private static let aheadPercent: Int64 = 50

    /// If a crash or a lower limit has left less than the guarantees, the overlay gets this much first, for withdrawals.
    private static let lastOfOverlay = ByteCount.kibibytes(256)

    /// If fewer bytes than this are left for answers, readers get no response at all, not even a redirect.
    static let fewestAnswers = Ledger.finalLease

    /// Whether readers can still get a response. Connections that are reset are counted beyond all limits, so they have to stop before they
    /// reach what the overlay has left.
    func canAnswer(beside used: ClassTotals) -> Bool {
        let free = total - used.sum - max(.zero, guarantees.overlay - used.overlay)
        return min(free, room(for: .answers, beside: used)) >= Self.fewestAnswers
    }

    /// The smallest total with which the node can keep all guarantees and still answer requests, after the classes have
    /// spent `used`. Nil while the current total is enough.
    func leastToAnswer(beside used: ClassTotals) -> ByteCount? {
        guard !canAnswer(beside: used) else { return nil }
        // The guarantees grow more slowly than the total. So if a total is enough, every larger total is enough too,
        // and a binary search finds the smallest one.
        var (tooLittle, enough) = (ByteCount.zero, AllowanceLimits.largestShare)
        while enough - tooLittle > ByteCount(1 as Int64) {
            let middle = tooLittle + (enough - tooLittle) / 2
            if ClassBudgets(middle).keepsAnswers(beside: used) { enough = middle } else { tooLittle = middle }
        }
        return enough
    }

    private func keepsAnswers(beside used: ClassTotals) -> Bool {
        var kept = used.max(guarantees)
        kept.answers = max(kept.answers, used.answers + Self.fewestAnswers)
        return kept.sum <= total
    }
}
