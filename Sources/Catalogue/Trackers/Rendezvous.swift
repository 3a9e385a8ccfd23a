internal import Primitives

/// Rendezvous hashing (Thaler and Ravishankar, 1996): every node ranks the members for a file in the same way. When a
/// member leaves, only the files that it tracked get another tracker.
enum Rendezvous {
    static let trackerCount = 3
    /// Nodes know slightly different sets of members. So any of the `nearTrackerCount` members that rank highest here
    /// may be a tracker in another node's view.
    static let nearTrackerCount = 2 * trackerCount

    /// A member's weight for a file. The members with the highest weights are the file's trackers. The weight does not
    /// depend on the member's allowance, so a member gains no influence over files by claiming a large allowance.
    static func weight(of member: NodeID, for file: FileID) -> UInt64 {
        SeededGenerator.mix(file.bytes.words.0 ^ SeededGenerator.mix(member.short.word))
    }

    /// Whether a file's trackers change when this member appears or disappears.
    /// - Parameter trackers: the file's trackers so far.
    static func isConcerned(_ trackers: [NodeID], by id: NodeID, for file: FileID) -> Bool {
        trackers.count < trackerCount || trackers.contains(id)
            || trackers.contains { weight(of: $0, for: file) < weight(of: id, for: file) }
    }

    /// A member's rank for a file: by weight, then by ID.
    struct Rank: Comparable {
        let weight: UInt64
        let id: NodeID

        init(of id: NodeID, for file: FileID) {
            self.id = id
            weight = Rendezvous.weight(of: id, for: file)
        }

        static func < (left: Self, right: Self) -> Bool { (left.weight, left.id) < (right.weight, right.id) }
    }

    /// The eligible members that rank highest, at most `count`. `isEligible` is called only for members that rank high
    /// enough.
    static func first(
        _ count: Int, of members: some Sequence<NodeID>, for file: FileID,
        where isEligible: (NodeID) -> Bool = { _ in true }
    ) -> [NodeID] {
        var best: [Rank] = []
        for member in members {
            let rank = Rank(of: member, for: file)
            guard best.count < count || rank > best[count - 1], isEligible(member) else { continue }
            best.insert(rank, at: best.partitioningIndex { $0 < rank })
            if best.count > count { best.removeLast() }
        }
        return best.map(\.id)
    }
}
