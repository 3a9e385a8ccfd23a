internal import Primitives

/// Keeps the copies of a publisher's files while the publisher renews its identity. A holder can learn that the old
/// posting has ended before it learns of the new one.
extension FileCatalogue {
    /// Returns whether this node keeps its copy for now, although no posting allows it to hold the file. Meanwhile, the
    /// node does not serve the copy, and asks the trackers for a posting by the publisher's successor.
    mutating func awaitSuccessor(of file: FileID) -> Bool {
        guard let entry = files[file], let holding = entry.holding, !holding.isOwn, !rules.isDenied(file),
            hasSuccessor(holding.posting.value.publisher, for: entry)
        else { return false }
        if let end = entry.awaitsSuccessorUntil { return now < end }
        files[file]?.awaitsSuccessorUntil = now + Constants.successionPatience
        files[file]?.awaitsTrackers = true
        for pause in Constants.successionLookUps + [Constants.successionPatience] {
            timers.add(.succession(file), at: now + pause)
        }
        return true
    }

    /// Asks the trackers for the successor's posting, or gives the file up if the waiting time is over.
    mutating func lookForSuccessor(of file: FileID) {
        guard let end = files[file]?.awaitsSuccessorUntil else { return }
        guard now < end else { return review(file) }
        if !lookUps.isFull { lookUp(file, isWanted: false) }
    }

    private func hasSuccessor(_ publisher: NodeID, for entry: FileEntry) -> Bool {
        let known = withdrawals[entry.file].map(\.statement.value) + entry.withdrawals.map(\.value)
        return rules.revoked.contains(publisher) || known.contains { $0.publisher == publisher && $0.isForGood }
    }
}
