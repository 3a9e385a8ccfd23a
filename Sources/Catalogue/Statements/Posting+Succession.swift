public import Primitives

// When a publisher renews its identity, it posts each file again with its new key, and withdraws the old posting
// permanently with its old key.

extension Posting {
    /// An unsigned draft of the same posting by the publisher's new key.
    public func draft(bySuccessor successor: NodeID) -> Posting {
        let audience: PermittedHolders =
            switch self.audience {
            case .network: .network
            case .named(let nodes): .named(nodes.map { $0 == publisher ? successor : $0 })
            }
        let draft = Posting(
            file: file, publisher: successor, length: length, name: name, mediaType: mediaType, sha256: sha256,
            audience: audience, keyHash: keyHash, replicas: replicas, postedAt: postedAt, expires: expires,
            sequence: sequence)
        guard let draft else { preconditionFailure("the limits of a posting do not depend on its publisher") }
        return draft
    }
}

extension Withdrawal {
    /// The sequence number of a permanent withdrawal. It is far above the numbers of postings, which are taken from the
    /// clock. It is also low enough not to overflow.
    private static let finalSequence: UInt64 = 1 << 62

    /// A draft that withdraws all postings of the file by this posting's publisher, even those signed by a duplicate
    /// node with the same key. It makes the trackers pass the successor's posting on to the holders.
    public init(forGood posting: Posting, at now: WallTime) {
        self.init(
            file: posting.file, publisher: posting.publisher, sequence: Self.finalSequence, at: now, keptUntil: nil)
    }

    /// Whether the publisher has probably handed the file over to its successor.
    var isForGood: Bool { sequence == Self.finalSequence }
}
