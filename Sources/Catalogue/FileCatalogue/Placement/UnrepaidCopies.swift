internal import Primitives

/// What each publisher has paid within a month for first copies at this node, less what this node has sent to its readers.
/// Without a limit on that, copies of an archive would take the share with which the publisher could have served its readers alone.
struct UnrepaidCopies: Sendable {
    private var balances: [NodeID: (size: ByteCount, until: Instant)] = [:]

    /// A file with so many recent readers is likely to repay its copy.
    private static let enoughReads = 2
    /// A file is never declined because of fewer others of its size, since large files need their copies most.
    private static let leastFiles: Int64 = 4
    private static let partsOfShare: Int64 = 3

    /// - Parameters:
    ///   - share: the publisher's, for a month; nil if it is unknown.
    ///   - lendable: the most that this node could send in return.
    func admits(_ offer: FileOffer, reads: Int, share: ByteCount?, lendable: ByteCount, at now: Instant) -> Bool {
        guard offer.isFirstCopy, reads < Self.enoughReads, let share, let balance = balances[offer.posting.publisher],
            now < balance.until
        else { return true }
        return balance.size / Self.leastFiles < offer.posting.length
            || balance.size < min(lendable, share / Self.partsOfShare)
    }

    mutating func add(_ size: ByteCount, paidBy publisher: NodeID, at now: Instant) {
        if balances[publisher].map({ now >= $0.until }) ?? true {
            balances = balances.filter { now < $0.value.until }
            balances[publisher] = (.zero, now + .month)
        }
        balances[publisher]?.size += size
    }

    mutating func repay(_ size: ByteCount, to publisher: NodeID) { balances[publisher]?.size -= size }
}

extension FileOffer {
    /// Whether only the publisher can send the file.
    var isFirstCopy: Bool { holders.allSatisfy { $0 == posting.publisher } }
}
