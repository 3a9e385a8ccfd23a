internal import Primitives

/// Permission to send bytes of a file to a member that makes a copy.
public struct CopyGrant: Equatable, Sendable {
    fileprivate let key: CopyQuotas.Key
    fileprivate let size: ByteCount
    fileprivate let length: ByteCount
}

/// Limits how much of each file this node sends to the members of one branch (see `InviteTree`). Without the limit, a
/// member could download copies until the allowance of every holder is gone.
///
/// Honest members need much less: new holders fetch most pieces from each other, and each holder fetches each piece
/// only once.
struct CopyQuotas: Sendable {
    fileprivate struct Key: Hashable, Sendable {
        let file: FileID
        /// Nil for all members that belong to no branch.
        let branch: NodeID?
    }

    /// A whole copy costs this many tokens. A file has fewer pieces than this, so rounding costs little.
    private static let tokensPerCopy = 1 << 18
    /// A branch may get four copies at once, and one more each week. The numbers are a guess.
    private static let rate = TokenRate(burst: 4 * tokensPerCopy, every: .seconds(7 * 86_400) / tokensPerCopy)
    /// The most quotas that are kept; each is for one file and one branch. At this limit, the less used half of them is
    /// forgotten.
    static let limit = 16_384

    private var buckets = HeaviestEntries<Key, TokenBucket>(limit: limit)

    var count: Int { buckets.values.count }

    /// Returns nil if the branch has already received too much of the file.
    mutating func take(
        _ size: ByteCount, of file: FileID, length: ByteCount, for branch: NodeID?, at now: Instant
    ) -> CopyGrant? {
        let key = Key(file: file, branch: branch)
        let fits = buckets.change(key, new: TokenBucket()) {
            $0.spend(Self.rate, count: Self.tokens(size, of: length), at: now)
        }
        return fits ? CopyGrant(key: key, size: size, length: length) : nil
    }

    /// Gives back the part of the grant that was not sent.
    mutating func settle(_ grant: CopyGrant, sent: ByteCount) {
        let unused = Self.tokens(grant.size, of: grant.length) - Self.tokens(sent, of: grant.length)
        if unused > 0 { buckets.change(grant.key, new: TokenBucket()) { $0.giveBack(Self.rate, count: unused) } }
    }

    private static func tokens(_ size: ByteCount, of length: ByteCount) -> Int {
        guard length > .zero else { return 0 }
        return Int((min(max(size, .zero), length).bytes * Int64(tokensPerCopy) + length.bytes - 1) / length.bytes)
    }
}
