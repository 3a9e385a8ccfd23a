public import Primitives

/// The copies of one borrower on a disk.
public struct DiskUse: Sendable {
    public var files = 0
    public var size = ByteCount.zero

    public init(files: Int = 0, size: ByteCount = .zero) { (self.files, self.size) = (files, size) }
}

/// A copy that a member or a supporter can give up without the file being lost.
public struct ReplaceableCopy: Sendable {
    /// A holder's allowance is ample if it covers this many downloads. The number is a guess.
    public static let ampleDownloads: Int64 = 16

    public let posting: Posting
    let reads: Double
    /// Whether a holder with ample allowance, other than the publisher, will keep the file if this one does not.
    let isDuplicate: Bool

    public init(posting: Posting, reads: Double, isDuplicate: Bool = false) {
        (self.posting, self.reads, self.isDuplicate) = (posting, reads, isDuplicate)
    }
}

extension [ReplaceableCopy] {
    /// Those that lie beyond their borrowers' shares, and have to yield to another borrower, the least read first.
    /// - Parameter needed: the space that this one would then have; nil if that is within its share.
    public func borrowed<Borrower>(
        of spaces: [Borrower: DiskUse], beyond share: ByteCount, needed: ByteCount?, borrower: (Posting) -> Borrower
    ) -> Self {
        var spaces = spaces
        return sorted { ($0.reads, $1.posting.postedAt) < ($1.reads, $0.posting.postedAt) }.filter { copy in
            let borrower = borrower(copy.posting)
            // Borrowers only even out, so that two of them do not take the same space from each other in turn.
            guard let space = spaces[borrower], space.files > 1, space.size > share,
                needed.map({ space.size - copy.posting.length >= $0 }) ?? true
            else { return false }
            spaces[borrower] = DiskUse(files: space.files - 1, size: space.size - copy.posting.length)
            return true
        }
    }

    /// Those that yield to a file of the same publisher: duplicates, and those that are read clearly less. A copy costs its
    /// publisher a download, so a small difference is not worth it. None if they do not free enough.
    public func replaced(byFileWith reads: Double, freeing size: ByteCount) -> Self {
        let least = sorted { ($0.isDuplicate ? 0 : 1, $0.reads) < ($1.isDuplicate ? 0 : 1, $1.reads) }.prefix(
            freeing: size)
        return least.allSatisfy { $0.isDuplicate || reads >= 1.5 * $0.reads + 2 } ? least : []
    }

    /// As many as it takes; none if all together are too small.
    public func prefix(freeing size: ByteCount) -> Self {
        var freed = ByteCount.zero
        for (index, copy) in enumerated() {
            freed += copy.posting.length
            if freed >= size { return Array(self[...index]) }
        }
        return []
    }
}
