public import Primitives

/// What a node's latest readers need of other members' lines.
public struct LineDemand: Equatable, Sendable {
    /// A holder of a file that was read.
    public struct Holder: Equatable, Sendable {
        public let id: NodeID
        public let file: FileID
        /// The downloads that are probably running there.
        public let downloads: Int
        /// Whether readers were sent there.
        public let isChosen: Bool
    }

    public internal(set) var holders: [Holder] = []
    /// The files whose readers keep finding the lines of all holders full.
    public internal(set) var crowded: [FileID] = []
    public internal(set) var readers: [ReaderNews] = []

    public var isEmpty: Bool { holders.isEmpty && crowded.isEmpty && readers.isEmpty }
}

/// Collects the decisions from which a `LineDemand` is made.
struct RecentDecisions: Sendable {
    private(set) var files: [FileID] = []
    private(set) var chosen: [NodeID] = []
    /// The readers who have found all lines full, by file.
    private var waits: [(file: FileID, count: Int, since: Instant)] = []

    /// The most entries in each list. Further ones are ignored; what is read much comes again.
    private static let limit = 32
    /// A file is crowded if this many readers find all lines full within `crowdTime`.
    private static let crowd = 3
    private static let crowdTime = Duration.seconds(60)

    mutating func note(_ file: FileID, sentTo holder: NodeID, areLinesFull: Bool, at now: Instant) {
        if files.count < Self.limit, !files.contains(file) { files.append(file) }
        if chosen.count < Self.limit, !chosen.contains(holder) { chosen.append(holder) }
        guard areLinesFull else { return }
        waits.removeAll { now - $0.since > Self.crowdTime }
        if let index = waits.firstIndex(where: { $0.file == file }) {
            waits[index].count += 1
        } else if waits.count < Self.limit {
            waits.append((file, 1, now))
        }
    }

    /// Returns the crowded files, and begins anew.
    mutating func reset() -> [FileID] {
        (files, chosen) = ([], [])
        defer { waits.removeAll { $0.count >= Self.crowd } }
        return waits.filter { $0.count >= Self.crowd }.map(\.file)
    }
}

extension Router {
    /// What the readers since the last call need. The caller should keep its knowledge of these lines fresh.
    public mutating func takeLineDemand(at now: Instant) -> LineDemand {
        var demand = LineDemand()
        var seen: Set = [own]
        for file in recentDecisions.files {
            for holder in files[file]?.holders ?? [] {
                guard let entry = nodes[holder.id], entry.isReachable,
                    holder.isComplete || entry.node.servesWhileFilling,
                    seen.insert(holder.id).inserted
                else { continue }
                let downloads = Int(entry.line.load(isOwn: false, at: now).downloads.rounded(.up))
                let isChosen = recentDecisions.chosen.contains(holder.id)
                demand.holders.append(.init(id: holder.id, file: file, downloads: downloads, isChosen: isChosen))
            }
        }
        demand.crowded = recentDecisions.reset()
        demand.readers = exchange(&readerNews, with: [])
        return demand
    }
}
