internal import DequeModule
internal import OrderedCollections
internal import Primitives

/// Lets a tracker attend to a few files at a time. If it offered thousands at once, members would decline most of them.
struct PlacementQueue: Sendable {
    /// The files whose turn it is, and when it ends at the latest.
    private var turns = FileTable<Instant>()
    /// By publisher, so that nobody waits behind another's archive.
    private var waiting: OrderedDictionary<NodeID, Deque<FileID>> = [:]

    var isWaiting: Bool { !waiting.isEmpty }

    /// Large or stuck copies hold others up for no longer than this.
    static let longestTurn = Duration.seconds(60)

    /// Whether it is the file's turn, or can be now.
    mutating func admit(_ file: FileID, limit: Int, at now: Instant) -> Bool {
        guard turns[file] == nil else { return true }
        guard !isWaiting, hasRoom(limit: limit, at: now) else { return false }
        turns[file] = now + Self.longestTurn
        return true
    }

    mutating func wait(_ file: FileID, by publisher: NodeID) { waiting[publisher, default: []].append(file) }

    /// Returns whether another file may follow.
    mutating func endTurn(of file: FileID) -> Bool { turns[file].take() != nil && isWaiting }

    /// Begins the turn of a waiting file.
    mutating func next(limit: Int, at now: Instant) -> FileID? {
        guard isWaiting, hasRoom(limit: limit, at: now) else { return nil }
        var line = waiting.removeFirst()
        let file = line.value.removeFirst()
        if !line.value.isEmpty { waiting[line.key] = line.value }
        turns[file] = now + Self.longestTurn
        return file
    }

    private mutating func hasRoom(limit: Int, at now: Instant) -> Bool {
        if turns.count >= limit {
            for file in turns.ids(where: { $1 <= now }) { turns[file] = nil }
        }
        return turns.count < limit
    }
}

// A file's first tracker has one queue, and the others have another. Both queues have about the same order, so the
// others watch the files that the first one works on, and do not take over those that only wait.
extension FileCatalogue {
    /// Whether to attend now to a tracked file that lacks copies. Files that have readers never wait, nor do segments, which
    /// get copies only while their stream has viewers.
    mutating func takeTurn(for entry: FileEntry, isFirst: Bool, _ placement: inout PlacementState) -> Bool {
        guard placement.demand.isEmpty, let posting = entry.postings.first?.value, !posting.isSegment else {
            return true
        }
        if hasManyFiles, !hasCandidate(for: entry) {
            // Many files would need as many timers. Members that join or get more room cause a check anyway.
            placement.shortSince = placement.shortSince ?? now
            timers.addOnce(.shortage, at: now + Constants.longestShortagePause)
            return false
        }
        let queue = isFirst ? 0 : 1
        if isFirst && now < placement.notBefore
            || placements[queue].admit(entry.file, limit: limits.placements, at: now)
        {
            return true
        }
        if !placement.isQueued { placements[queue].wait(entry.file, by: posting.publisher) }
        (placement.isQueued, placement.shortSince) = (true, nil)
        timers.addOnce(.overdueTurns, at: now + PlacementQueue.longestTurn / 4)
        return false
    }

    mutating func endTurnIfIdle(of file: FileID) {
        if let entry = files[file], let placement = entry.placement {
            let isWatching = placement.nudgeAt != nil && placement.takeoverAt.map { now < $0 } ?? true
            guard !isWatching, !placement.offers.areUnderWay, !entry.heard.contains(where: { $0.state == .filling })
            else { return }
        }
        for queue in placements.indices where placements[queue].endTurn(of: file) {
            timers.addOnce(.turns, at: now + Constants.turnPause)
        }
    }

    mutating func beginTurns() {
        for queue in placements.indices {
            for _ in 0..<limits.placements {
                guard let file = placements[queue].next(limit: limits.placements, at: now) else { break }
                files[file]?.placement?.isQueued = false
                updateCopies(of: file)
            }
            if placements[queue].isWaiting { timers.addOnce(.overdueTurns, at: now + PlacementQueue.longestTurn / 4) }
        }
    }

    private func hasCandidate(for entry: FileEntry) -> Bool {
        inForce(entry).contains { posting in
            members.contains { isOpen($0, to: posting.value) && entry.heard(from: $0.id)?.state ?? .gone == .gone }
        }
    }
}
