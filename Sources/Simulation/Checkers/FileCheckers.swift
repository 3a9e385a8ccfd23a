internal import Catalogue
internal import Primitives

/// Checks that no accepted file is lost. A node never gives up the last whole copy of an offered file, and a publisher
/// never gives up its copy of a file that it offers.
///
/// A file is accepted once its posting is durable on the publisher's disk. From then on, no node may delete the last
/// whole copy. If the last node with a whole copy is lost for good, or its disk loses the bytes, no node is at fault.
struct NoDataLoss {
    /// A deletion that is not durable on the node's disk yet.
    struct PendingDeletion {
        let isOffered: Bool
        /// The other nodes that had a whole copy when the deletion began.
        let others: [Int]
    }

    /// Files that were lost without any node's fault.
    private(set) var lost: Set<FileID> = []
    private var partings: [Int: [FileID: PendingDeletion]] = [:]

    mutating func excuse(_ file: FileID) { lost.insert(file) }

    /// A node begins to give up a file.
    mutating func parts(_ node: Int, with file: FileID, _ pendingDeletion: PendingDeletion) {
        partings[node, default: [:]][file] = pendingDeletion
    }

    /// The files that a node is giving up, sorted by ID.
    func pendingDeletion(_ node: Int) -> [(file: FileID, pendingDeletion: PendingDeletion)] {
        (partings[node] ?? [:]).sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    /// The file is gone from the node's disk.
    mutating func parted(_ node: Int, from file: FileID) { partings[node]?[file] = nil }

    /// A crash undoes the deletions that are not durable yet.
    mutating func crashed(_ node: Int) { partings[node] = nil }

    /// Checks whether a node may give up a file.
    /// - Parameters:
    ///   - isOffered: whether a publisher offers the file, as far as the simulation knows.
    ///   - others: how many other nodes have a whole copy on disk and are not lost for good.
    func check(_ file: FileID, isOffered: Bool, isOwn: Bool, others: Int) -> String? {
        guard isOffered, !lost.contains(file) else { return nil }
        if isOwn { return "gives up \(file.brief), which it offers itself" }
        return others == 0 ? "gives up the last whole copy of \(file.brief)" : nil
    }
}

/// Checks that a node serves a file to clients only if a posting permits it, because clients do not verify the bytes.
struct PermittedServing {
    /// For each file, the signed postings that were not replaced, withdrawn or lost in a crash.
    private(set) var postings: [FileID: [Posting]] = [:]
    /// The postings that are not durable on their publisher's disk yet.
    private var fresh: [Posting] = []
    /// Postings that the publisher's operator has asked to withdraw. The withdrawal may take effect at any time.
    private(set) var unwanted: [FileID: [Posting]] = [:]
    /// Postings that were replaced or withdrawn. Each still counts until the news of its replacement or withdrawal has
    /// had time to reach all nodes.
    private var replaced: [FileID: [(posting: Posting, until: Instant)]] = [:]
    /// The nodes that are allowed to know of a file: its publishers, and all nodes that it was ever posted for. A file
    /// that was ever posted for the whole network has no entry.
    private var informed: [FileID: Set<NodeID>] = [:]
    /// The number of faults that now partition the network. `partedSince` is the time at which the partition began.
    private var partings = 0
    private var partedSince: Instant?
    /// Publishers that are down or paused, and since when.
    private var silent: [NodeID: Instant] = [:]

    /// How long a node may still redirect or serve clients because of a posting that was replaced or withdrawn. Nodes
    /// cache the results of look-ups, so this is a little longer than `settledLifetime`.
    static let patience = FileCatalogue.Constants.settledLifetime + .seconds(60)

    mutating func posted(_ posting: Posting) {
        let isNew = postings[posting.file] == nil
        postings[posting.file, default: []].append(posting)
        fresh.append(posting)
        if case .named(let nodes) = posting.audience, isNew || informed[posting.file] != nil {
            informed[posting.file, default: []].formUnion(nodes + [posting.publisher])
        } else {
            informed[posting.file] = nil
        }
    }

    /// Returns a complaint if the node must not know of the file.
    func check(knowing file: FileID, _ node: NodeID) -> String? {
        guard let informed = informed[file], !informed.contains(node) else { return nil }
        return "knows \(file.brief), which was posted only for others"
    }

    /// The posting is durable, and replaces the publisher's earlier posting of the file. A posting that is lost in a
    /// crash replaces nothing.
    mutating func accepted(_ posting: Posting, at now: Instant) {
        fresh.removeAll { $0 == posting }
        retire(posting.file, by: posting.publisher, at: now) { $0.sequence < posting.sequence }
    }

    /// Records that a publisher starts, and drops those of its postings that never reached its disk.
    mutating func began(_ publisher: NodeID) {
        for posting in fresh where posting.publisher == publisher {
            postings[posting.file]?.removeAll { $0 == posting }
        }
        fresh.removeAll { $0.publisher == publisher }
    }

    mutating func asked(toWithdraw file: FileID, by publisher: NodeID) {
        unwanted[file, default: []] += postings[file]?.filter { $0.publisher == publisher } ?? []
    }

    /// Postings that have not expired, and that no operator has asked to withdraw.
    func wanted(_ file: FileID, at time: WallTime) -> [Posting] {
        (postings[file] ?? []).filter { posting in
            posting.expires.map { $0 > time } ?? true && unwanted[file]?.contains(posting) != true
        }
    }

    mutating func withdrew(_ withdrawal: Withdrawal, at now: Instant) {
        guard postings[withdrawal.file]?.contains(where: { withdrawal.voids($0) }) == true else { return }
        retire(withdrawal.file, by: withdrawal.publisher, at: now) { _ in true }
    }

    private mutating func retire(
        _ file: FileID, by publisher: NodeID, at now: Instant, where isOld: (Posting) -> Bool
    ) {
        let old = postings[file]?.filter { $0.publisher == publisher && isOld($0) } ?? []
        guard !old.isEmpty else { return }
        postings[file]?.removeAll(where: old.contains)
        let earlier = (replaced[file] ?? []).filter { counts($0, until: $1, at: now) }
        replaced[file] = earlier + old.map { ($0, now + Self.patience) }
    }

    /// A fault begins that separates some nodes, so news might not reach them.
    mutating func parted(at now: Instant) {
        partings += 1
        partedSince = partedSince ?? now
    }

    /// A fault that separated nodes has ended.
    mutating func reunited(at now: Instant) {
        guard let since = partedSince else { return }
        prolong(since: since, at: now) { _ in true }
        partings -= 1
        if partings == 0 { partedSince = nil }
    }

    /// A publisher is down or paused, so it cannot send news to other nodes.
    mutating func fellSilent(_ publisher: NodeID, at now: Instant) {
        if silent[publisher] == nil { silent[publisher] = now }
    }

    /// The publisher can send its news again.
    mutating func speaks(_ publisher: NodeID, at now: Instant) {
        guard let since = silent.removeValue(forKey: publisher) else { return }
        prolong(since: since, at: now) { $0.publisher == publisher }
    }

    /// News can spread again after an outage. Replaced postings that still counted when the outage began get a new
    /// grace period (`patience`).
    private mutating func prolong(since: Instant, at now: Instant, where isConcerned: (Posting) -> Bool) {
        replaced = replaced.mapValues { old in
            old.map { posting, until in
                let mustWait = until >= since && isConcerned(posting)
                return (posting, mustWait ? max(until, now + Self.patience) : until)
            }
        }
    }

    private func counts(_ old: Posting, until: Instant, at now: Instant) -> Bool {
        until >= min(partedSince ?? now, silent[old.publisher] ?? now)
    }

    /// - Parameter node: the node that serves the file, or to which a client is redirected.
    func check(_ file: FileID, by node: NodeID, at now: Instant) -> String? {
        if postings[file]?.contains(where: { $0.permits(node) }) ?? false { return nil }
        if replaced[file]?.contains(where: { $0.permits(node) && counts($0, until: $1, at: now) }) ?? false {
            return nil
        }
        if postings[file]?.isEmpty ?? true { return nil }
        return "is to serve \(file.brief), but no publisher of the file vouches for this node"
    }
}

extension Posting {
    /// Whether the node is the publisher, or the publisher vouches for it.
    func permits(_ node: NodeID) -> Bool { publisher == node || audience.permits(node) }
}

extension FileID {
    /// Enough of the ID to tell files apart in a report.
    var brief: String { String(description.prefix(8)) }
}
