internal import Primitives

/// When the table of files is full, its entries are shared fairly among publishers. A new file of a publisher with few
/// tracked files displaces a file of a publisher with more. This continues until each publisher has either as many
/// entries as the others, or all that it needs.
///
/// A file with several publishers counts for the one that has the fewest files. So a small publisher's file does not
/// become easier to displace when a large publisher also posts it. Two nodes gain nothing by posting the same files,
/// because each file counts for both. Files that this node holds, fetches or posted are never displaced.
extension FileCatalogue {
    /// Makes room for one more file of this publisher. Returns false if no file can be displaced. A file can be
    /// displaced only if it is neither held nor fetched here. In addition, that file's publisher must have more files
    /// than `publisher` will have once the new file is added.
    mutating func makeTableRoom(for file: FileID, by publisher: NodeID?) -> Bool {
        if files[file] != nil || files.count < limits.files { return true }
        if forgetStalest() { return true }
        return publisher.map { displace(for: $0) } ?? false
    }

    private mutating func displace(for publisher: NodeID) -> Bool {
        var ranking = files.evictionRanking.take().flatMap { $0.until > now ? $0 : nil } ?? rankForEviction()
        defer { files.evictionRanking = ranking }
        let wanted = files.publisherCounts[publisher, default: 0] + 1
        while let file = ranking.files.last {
            guard let entry = files[file], isDisplaceable(entry) else {
                ranking.files.removeLast()
                continue
            }
            // The publisher that loses a file must have more files than `publisher` will have afterwards. Otherwise the
            // two would displace each other's files in turn.
            guard standing(of: entry) > wanted else { return false }
            ranking.files.removeLast()
            if ranking.files.isEmpty { ranking.until = now }
            drop(file)
            return true
        }
        return false
    }

    private func isDisplaceable(_ entry: FileEntry) -> Bool {
        entry.placement != nil && entry.holding == nil && downloads[entry.file] == nil
    }

    /// How many files the entry's publisher has. If there are several publishers, the one with the fewest files counts.
    /// Files without a publisher get the highest number, so that they are displaced first.
    private func standing(of entry: FileEntry) -> Int {
        entry.postings.map { files.publisherCounts[$0.value.publisher, default: 0] }.min() ?? .max
    }

    /// The publisher with the most files loses its latest ones first, as far as a large sample shows them.
    private func rankForEviction() -> EvictionRanking {
        let ranked = files.sample(.tracked, atLeast: 4 * limits.filesPerStep, at: now).compactMap { files[$0] }.filter(
            isDisplaceable
        )
        .map { (standing: standing(of: $0), number: $0.placement?.number ?? 0, file: $0.file) }
        .sorted { ($0.standing, $0.number) < ($1.standing, $1.number) }
        // A smaller publisher must not be next just because the sample has no more files of the largest.
        let first = ranked.filter { !hasManyFiles || $0.standing == ranked.last?.standing }
        return EvictionRanking(until: now + Constants.evictionRankingLifetime, files: first.map(\.file))
    }
}

struct EvictionRanking: Sendable {
    var until: Instant
    /// Tracked files that may be displaced. The last one is displaced first.
    var files: [FileID]
}
