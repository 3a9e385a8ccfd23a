public import Primitives

/// What a node can spend on copies of its own files in this period.
public struct CopyMeans: Equatable, Sendable {
    /// What copies may still take, and what they have taken.
    var (room, spent): (ByteCount, ByteCount)
    let share: ByteCount
    /// What members have sent to this node's readers.
    let borrowed: ByteCount
    /// What readers will not take before the period ends.
    let expiring: ByteCount

    public static let unlimited = CopyMeans(room: .max / 2, share: .max / 2)

    public init(
        room: ByteCount, spent: ByteCount = .zero, share: ByteCount, borrowed: ByteCount = .zero,
        expiring: ByteCount = .zero
    ) {
        (self.room, self.spent, self.share, self.borrowed, self.expiring) = (room, spent, share, borrowed, expiring)
    }
}

/// Why a publisher does not send a file to a member now.
public enum CopyDelay: Sendable {
    /// Too few read it, and the part of the share for such files is spent.
    case unread
    /// The rest of the share would not pay for the copy to its end.
    case unpayable
}

/// Decides which copies of its own files a node pays for. See Sources/Design/Copies.md#placement.
///
/// It goes by the ledger, so a restart gives it nothing more to spend.
struct CopyBudget: Sendable {
    private(set) var means = CopyMeans.unlimited
    /// The copies that have begun: the member that has asked first, and when this node gives up on it.
    private(set) var promises: [FileID: (member: NodeID, cost: ByteCount, until: Instant)] = [:]
    /// What they will still cost.
    private(set) var owed = ByteCount.zero

    /// Files that nobody reads are copied until copies have taken one of so many parts of the share.
    static let unreadParts: Int64 = 20
    /// Readers never get this part (`AllowanceLimits.replicationPercent`), so copies within it cost them nothing.
    private static let freeParts: Int64 = 10
    /// Members that lend this many times the share can serve all readers of a file.
    private static let ampleShares: Int64 = 4
    /// With this many, they will not all run dry later in the period. Then unread files may take one of `ampleParts`.
    private static let boundlessShares: Int64 = 64
    private static let ampleParts: Int64 = 4
    /// With so many readers, a copy is worth its cost whatever others have cost.
    private static let crowd = 3.5

    /// So much of a download is more than a preview.
    static let beginning = 0.05

    mutating func update(_ means: CopyMeans) {
        owed = max(.zero, owed - max(.zero, means.spent - self.means.spent))
        self.means = means
    }

    mutating func promise(_ posting: Posting, to member: NodeID, until: Instant) {
        let cost = posting.length.withPackets
        promises[posting.file] = (member, cost, until)
        owed += cost
    }

    mutating func endPromises(_ files: [FileID]) {
        for file in files { promises[file] = nil }
        owed = min(owed, promises.values.reduce(.zero) { $0 + $1.cost })
    }

    func canPay(for length: ByteCount) -> Bool { owed + length.withPackets <= means.room }

    /// Whether a file's readers justify its copy. A copy is a bet that as many will come again.
    /// - Parameters:
    ///   - reads: its recent downloads.
    ///   - lent: what all members lend together.
    func isEarned(by reads: Double, of length: ByteCount, lent: () -> ByteCount) -> Bool {
        // The next readers of a large file may leave too little for the copy.
        if isHuge(length) { return reads >= Self.beginning }
        guard reads >= (length > means.share / 50 ? 0.5 : 1.5) else { return false }
        let loss = means.spent + owed + length.withPackets - means.borrowed - means.share / Self.freeParts
        return reads >= Self.crowd || loss <= length.withPackets * Int64(reads.rounded()) || isAmple(lent())
    }

    /// Whether a file that nobody reads can be copied.
    /// - Parameters:
    ///   - earlier: the cost of those that come before it.
    ///   - lent: what all members lend together.
    func hasSpare(for length: ByteCount, after earlier: ByteCount = .zero, lent: () -> ByteCount) -> Bool {
        let (before, cost) = (owed + earlier, length.withPackets)
        let (total, ample) = (means.spent + before + cost, means.share / Self.ampleParts)
        return total - cost < means.share / Self.unreadParts && total <= means.share / Self.freeParts
            || before + cost <= means.expiring
            || total <= (isHuge(length) ? ample * 2 : ample) && means.room - before - cost >= ample
                && (isHuge(length) ? isAmple(lent()) : lent() / Self.boundlessShares >= means.share)
    }

    /// Whether readers could take what its copy needs.
    private func isHuge(_ length: ByteCount) -> Bool { length > means.share / Self.freeParts }

    private func isAmple(_ lent: ByteCount) -> Bool { lent / Self.ampleShares >= means.share }
}
