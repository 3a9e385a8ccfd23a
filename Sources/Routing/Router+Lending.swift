public import Primitives

/// Nodes keep allowance for their own files, and their statuses show only what they lend.
extension Router {
    /// The bytes of this node's allowance that readers of this file must leave.
    public func withheld(from file: RoutingFile) -> ByteCount {
        guard file.publisher != own else { return withheld(fromOwn: file) + withheld.promised }
        return max(withheld.kept, forVouching) + withheld.promised
            + (withheld.heldBack.isEmpty ? .zero : withheld.heldBack[branch(of: file.publisher)] ?? .zero)
    }

    /// The bytes of this node's allowance that copies of this file must leave.
    public func withheld(fromCopiesOf file: RoutingFile) -> ByteCount {
        file.publisher == own ? withheld(fromOwn: file) : max(withheld.kept, forVouching)
    }

    /// Holders outside the network go on sending a release when this node cannot, but never its checksums.
    private var forVouching: ByteCount {
        supporters.all.isEmpty || ownVouchingFiles == 0 && !hasSources ? .zero : withheld.forVouching
    }

    private func withheld(fromOwn file: RoutingFile) -> ByteCount {
        guard file.vouchesForOthers else { return forVouching }
        // One reader of a large index takes as much as thousands who check a signature.
        return file.length > .mebibytes(1) ? forVouching / 2 : .zero
    }

    /// What other nodes were asked to send of this node's files since the last call, in ascending order of the nodes.
    public mutating func takeBorrowed() -> [BorrowedTraffic] {
        guard !borrowed.isEmpty else { return [] }
        defer { borrowed = [:] }
        return borrowed.sorted { $0.key < $1.key }.map(\.value)
    }

    /// About when a holder will lend enough for this request, because it keeps less as its period ends; nil if no holder
    /// is known to keep anything. A node that hardly has readers releases a quarter of its share in a month.
    public func untilLent(_ query: RoutingQuery) -> Duration? {
        guard let file = files[query.file] else { return nil }
        let size = Self.size(of: query, in: file)
        let holders = file.holders.map(\.id) + (file.own == .none ? [] : [own])
        return holders.compactMap { id -> Duration? in
            guard id != file.publisher, file.isPermitted(id), let node = nodes[id]?.node, node.isAlive,
                node.remaining > .zero, node.remaining < size, size < node.share / 4,
                id == own ? withheld.kept > .zero : node.remaining <= LendingSignal.someBorrowers || postings[id] != nil
            else { return nil }
            return max(.seconds(3600), Duration.month * (size - node.remaining).fraction(of: node.share / 4))
        }.min()
    }

    /// Whether a holder may serve the file although its status shows too little.
    func mayHaveMore(_ node: RoutingNode, for file: RoutingFile, _ query: RoutingQuery) -> Bool {
        guard node.id == file.publisher else {
            return node.remaining == LendingSignal.someBorrowers && query.tried.isEmpty
        }
        // A publisher that has just sent a reader here may have begun a new period since its status.
        return node.remaining > .zero
            || query.sender?.canServe == true && [nil, node.id.short].contains(query.sender?.node)
    }

    /// Whether a redirect would hide from this node that allowance is short. A publisher does not learn whether a holder
    /// of last resort refuses its reader. And a holder's status goes on promising the bytes that it holds back from a
    /// branch, until it learns that this branch has readers again.
    func isShortageHidden(of file: RoutingFile, for query: RoutingQuery, isLastResort: Bool) -> Bool {
        if file.publisher == own { return isLastResort }
        guard !withheld.heldBack.isEmpty, !query.tried.isEmpty, file.own != .none else { return false }
        let size = Self.size(of: query, in: file)
        return query.ownRemaining - withheld.kept >= size && query.ownRemaining - withheld(from: file) < size
    }

    /// Whether a crowd fills this node's line, or a few more readers of a file would take the rest of its share.
    /// - Parameter remaining: what it can still promise to readers.
    public func needsHelp(withFileOf length: ByteCount, remaining: ByteCount) -> Bool {
        nodes[own]?.node.line.report.load.downloads ?? 0 >= 3 || remaining - withheld.needed < length * 4
    }

    mutating func noteBorrowed(_ size: ByteCount, of file: borrowing RoutingFile, from lender: NodeID) {
        let before = borrowed[lender] ?? BorrowedTraffic(lender: lender, size: .zero)
        borrowed[lender] = BorrowedTraffic(
            lender: lender, size: min(before.size + size, .max / 2), length: max(before.length, file.length))
    }

    func branch(of member: NodeID) -> NodeID? {
        (invitations ?? InviteTree(founder: own)).branch(of: member, seenFrom: own)
    }
}
