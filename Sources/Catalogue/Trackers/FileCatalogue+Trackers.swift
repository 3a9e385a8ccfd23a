public import Primitives

/// Which members track a file, and which may learn that it exists.
///
/// If a file is posted for a list of members, its trackers are chosen from that list, so no other member learns of the
/// file.
extension FileCatalogue {
    /// The members that may learn that the file exists, as far as this node knows.
    func audience(of file: FileID) -> PermittedHolders {
        guard let postings = files[file]?.postings, !postings.isEmpty else { return withdrawals.audience(of: file) }
        return confinement(of: postings) ?? PermittedHolders(knowing: postings.lazy.map(\.value))
    }

    /// The members that keep the list of a file's holders. The first tracker is responsible for the file's copies.
    public func trackers(of file: FileID) -> [NodeID] {
        if files[file]?.postings.isEmpty ?? true { return withdrawalTrackers(of: file) }
        return members.trackers(of: file, among: audience(of: file))
    }

    /// Whether this node is the first of the file's trackers that can receive messages.
    /// - Parameter other: a member that does not count.
    func isFirstTracker(of file: FileID, besides other: NodeID? = nil) -> Bool {
        members.isFirstTracker(of: file, among: audience(of: file), besides: other)
    }

    /// Whether the member is a tracker of the file, or might be one for a node that knows slightly different members.
    func isNearTracker(_ id: NodeID, of file: FileID) -> Bool {
        members.isNearTracker(id, of: file, among: audience(of: file))
    }

    /// Whether the member is entitled to offer this posting's file to others. Trackers chosen among all members are
    /// entitled too, because the file may have another posting for the whole network.
    func mayOffer(_ posting: Posting, _ tracker: NodeID) -> Bool {
        tracker == own || members.isNearTracker(tracker, of: posting.file, among: PermittedHolders(knowing: [posting]))
            || members.isNearTracker(tracker, of: posting.file)
            || !circles.isEmpty && members.isNearTracker(tracker, of: posting.file, among: audience(of: posting))
    }

    /// The members that have to remember the file's withdrawals: the trackers of each withdrawn posting. The trackers
    /// of the latest posting come first, since most holders got their copies for that posting.
    func withdrawalTrackers(of file: FileID) -> [NodeID] {
        let audiences = withdrawals[file].flatMap(\.informed)
        guard audiences.contains(where: { $0 != .network }) else { return members.trackers(of: file) }
        var trackers: [NodeID] = []
        for audience in audiences {
            trackers += members.trackers(of: file, among: audience).filter { !trackers.contains($0) }
        }
        return trackers
    }

    /// The file's withdrawals that this member may learn of.
    func withdrawals(of file: FileID, for member: NodeID) -> [Withdrawal] {
        let known = withdrawals[file]
        guard !known.isEmpty else { return [] }
        let isInformed = audience(of: file).permits(member)
        return known.filter { isInformed || $0.isVisible(to: member) }
            .map(\.statement.value)
    }
}

extension Posting {
    /// Whether this member may learn that the file was posted.
    func isVisible(to member: NodeID) -> Bool { publisher == member || audience.permits(member) }
}

extension PermittedHolders {
    /// The members that may learn of a file with these postings. If one posting is for the whole network, all members
    /// may. Otherwise only the publishers and the members on their lists may.
    init(knowing postings: some Sequence<Posting>) {
        var known = PermittedHolders.named([])
        for posting in postings {
            guard case .named(let nodes) = posting.audience else {
                self = .network
                return
            }
            known = known.union(.named(nodes + [posting.publisher]))
        }
        self = known
    }

    func union(_ other: PermittedHolders) -> PermittedHolders {
        guard case .named(let nodes) = self, case .named(let others) = other else { return .network }
        return .named(Set(nodes + others).sorted())
    }

    /// Whether all members on the other list are on this one.
    func contains(_ other: PermittedHolders) -> Bool {
        switch (self, other) {
        case (.network, _): true
        case (.named, .network): false
        case (.named(let nodes), .named(let others)): others.allSatisfy(nodes.contains)
        }
    }
}
