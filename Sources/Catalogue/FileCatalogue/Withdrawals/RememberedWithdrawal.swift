public import Primitives

/// A withdrawal that this node remembers, as stored on disk.
public struct RememberedWithdrawal: Equatable, Sendable {
    public let statement: Verified<Withdrawal>
    /// Whether the withdrawal applied to a posting that this node knew. If room is needed, withdrawals of unknown
    /// postings are forgotten first. This value has to be stored, because postings do not survive a restart.
    public let isEffective: Bool
    /// The permitted holders of each withdrawn posting, the latest first. Only these members and the publisher may
    /// learn of the withdrawal.
    public let audiences: [PermittedHolders]

    /// The maximum number of entries in `audiences`. If there are more, those of the oldest postings are dropped.
    public static let audienceLimit = 4

    public init(_ statement: Verified<Withdrawal>, isEffective: Bool, audiences: [PermittedHolders] = [.network]) {
        self.statement = statement
        self.isEffective = isEffective
        self.audiences = audiences
    }

    public var file: FileID { statement.value.file }
    public var publisher: NodeID { statement.value.publisher }
    public var sequence: UInt64 { statement.value.sequence }

    /// Whether this member may learn of the withdrawal.
    func isVisible(to member: NodeID) -> Bool {
        publisher == member || audiences.contains { $0.permits(member) }
    }

    /// For each withdrawn posting, the members that could know of it.
    var informed: [PermittedHolders] {
        audiences.map { $0.union(.named([publisher])) }
    }

    /// Merges an earlier withdrawal by the same publisher into this one. The result covers the postings of both.
    func including(_ earlier: RememberedWithdrawal) -> RememberedWithdrawal {
        let all = audiences + earlier.audiences.filter { !audiences.contains($0) }
        return RememberedWithdrawal(
            statement, isEffective: isEffective || earlier.isEffective,
            audiences: Array(all.prefix(Self.audienceLimit)))
    }
}
