public import Primitives

/// The members of a network that has merged into the present one.
public struct Circle: Equatable, Sendable {
    /// In ascending order.
    let nodes: [NodeID]
    let mergedAt: WallTime

    public init(_ nodes: [NodeID], mergedAt: WallTime) { (self.nodes, self.mergedAt) = (nodes.sorted(), mergedAt) }

    func contains(_ node: NodeID) -> Bool { nodes.sortedIndex(of: node) { $0 } != nil }

    fileprivate func divides(_ posting: Posting) -> Bool {
        posting.file.isPrivate && posting.audience == .network && posting.postedAt <= mergedAt
    }
}

/// What changes for files when a whole network moves.
extension FileCatalogue {
    // MARK: Private files

    /// A file's route says which members may download it, so the routes have to follow.
    mutating func confineFiles(to circles: [Circle]) {
        self.circles = circles
        if clock.isRunning { sweep(.circles) }
    }

    /// Holders can read a private file. One that was posted in an earlier network is treated as if it had that network as its
    /// list. The holders see to this, since the publisher may be away.
    func audience(of posting: Posting) -> PermittedHolders {
        circles.first { $0.divides(posting) && $0.contains(posting.publisher) }.map { .named($0.nodes) }
            ?? posting.audience
    }

    /// Whether a copy at this member would take a private file out of the network in which it was posted, in either direction.
    func wouldLeaveCircle(_ posting: Posting, at member: NodeID) -> Bool {
        circles.contains { $0.divides(posting) && $0.contains(posting.publisher) != $0.contains(member) }
    }

    /// The circle to which a file is confined; nil if it is not.
    func confinement(of postings: [Verified<Posting>]) -> PermittedHolders? {
        guard !circles.isEmpty, let posting = postings.first?.value else { return nil }
        let audience = audience(of: posting)
        return audience == posting.audience ? nil : audience
    }

    // MARK: Members on their way

    mutating func expect(arriving nodes: [NodeID]) {
        arrivals = (Set(nodes), now + Constants.returnPatience)
    }

    /// Whether the node has yet to follow into this network. Members that have not moved either still send readers there.
    func isOnItsWay(_ node: NodeID) -> Bool {
        now < arrivals.until && arrivals.nodes.contains(node) && members[node] == nil
    }

    /// For each member that moves with the file's publisher, and has not said yet whether it has a copy: until when it counts
    /// as a holder.
    func awaitedArrivals(for entry: FileEntry) -> [Instant] {
        guard now < arrivals.until, entry.postings.contains(where: { arrivals.nodes.contains($0.value.publisher) })
        else {
            return []
        }
        // A node that has moved remembers the announcements of those that have not.
        func isSettled(_ node: NodeID) -> Bool {
            entry.heard(from: node).map { !$0.isWhole || members[node] != nil } ?? false
        }
        return arrivals.nodes.filter { $0 != own && !isSettled($0) && !entry.isPublisher($0) }
            .map { members[$0].map { min($0.since + Constants.renewalPatience, arrivals.until) } ?? arrivals.until }
            .filter { now < $0 }.sorted()
    }
}
