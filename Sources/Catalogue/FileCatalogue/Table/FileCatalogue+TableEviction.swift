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
        var counted = files.publisherCounts.flatMap { $0.until > now ? $0 : nil } ?? count()
        files.publisherCounts = nil
        defer { files.publisherCounts = counted }
        let wanted = counted.counts[publisher, default: 0] + 1
        while let file = counted.displaceable.last {
            guard let entry = files[file], isDisplaceable(entry) else {
                counted.displaceable.removeLast()
                continue
            }
            // The publisher that loses a file must have more files than `publisher` will have afterwards. Otherwise the
            // two would displace each other's files in turn.
            guard counted.standing(of: entry) > wanted else { return false }
            counted.displaceable.removeLast()
            for posting in entry.postings { counted.counts[posting.value.publisher, default: 1] -= 1 }
            counted.counts[publisher] = wanted
            files[file] = nil
            markRouteChanged(file)
            return true
        }
        return false
    }

    private func isDisplaceable(_ entry: FileEntry) -> Bool {
        entry.placement != nil && entry.holding == nil && downloads[entry.file] == nil
    }

    /// Counts the files of each publisher. This goes through the whole table.
    private func count() -> PublisherFileCounts {
        let lifetime = Constants.fileCountsLifetime * max(1, files.count / 5_000)
        var fileCounts = PublisherFileCounts(until: now + lifetime, counts: [:], displaceable: [])
        let entries = files.ids.lazy.compactMap { files[$0] }
        for entry in entries {
            for posting in entry.postings { fileCounts.counts[posting.value.publisher, default: 0] += 1 }
        }
        // The publisher with the most files loses its latest ones first.
        fileCounts.displaceable = entries.filter { isDisplaceable($0) }
            .map { [fileCounts] in
                (standing: fileCounts.standing(of: $0), number: $0.placement?.number ?? 0, file: $0.file)
            }
            .sorted { ($0.standing, $0.number) < ($1.standing, $1.number) }
            .map(\.file)
        return fileCounts
    }
}

/// How many files each publisher has. The files are counted at most once a second (`fileCountsLifetime`).
struct PublisherFileCounts: Sendable {
    let until: Instant
    /// The number of files of each publisher.
    var counts: [NodeID: Int]
    /// Tracked files that may be displaced. The last one is displaced first.
    var displaceable: [FileID]

    /// How many files the entry's publisher has. If there are several publishers, the one with the fewest files counts.
    /// Files without a publisher get the highest number, so that they are displaced first.
    func standing(of entry: FileEntry) -> Int {
        entry.postings.map { counts[$0.value.publisher, default: 0] }.min() ?? .max
    }
}
