internal import Primitives

/// Nodes that are banned from the network. Their postings are not in force, and they count as absent members.
extension FileCatalogue {
    /// Replaces the list of banned nodes.
    mutating func ban(_ nodes: [NodeID], revoked: [NodeID]) {
        let changed = rules.banned.symmetricDifference(nodes)
        rules.banned = Set(nodes)
        rules.revoked = Set(revoked)
        // `start` reviews all files anyway.
        guard !changed.isEmpty, clock.isRunning else { return }
        sweep(.bans(changed))
    }

    mutating func followBans(of publishers: Set<NodeID>, for file: FileID) {
        guard files[file]?.postings.contains(where: { publishers.contains($0.value.publisher) }) == true else { return }
        review(file)
        // The trackers may know another publisher, such as the successor of a revoked key.
        if files[file].map(isBanned) ?? false { files[file]?.awaitsTrackers = true }
    }

    /// Called when other members accept this node's requests again. This node announces its files again with higher
    /// version numbers, as it does after a start. Members that have given up their copies in the meantime then tell
    /// this node so.
    mutating func readmitted() {
        for tracker in outboxes.keys {
            for lane in Outbox.Lane.allCases { outboxes[tracker]?.endRest(of: lane) }
        }
        sweep(.readmitted)
    }

    /// Whether the file has a posting by a banned publisher, and no posting in force.
    func isBanned(_ entry: FileEntry) -> Bool {
        entry.postings.contains { rules.banned.contains($0.value.publisher) } && inForce(entry).isEmpty
    }
}
