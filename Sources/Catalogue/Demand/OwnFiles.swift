public import Primitives

/// A complete file that this node offers, with what it knows of the readers and of the copies at members.
public struct OwnFile: Sendable {
    public let posting: Posting
    /// See `RecentBytes` and `ReadCount`.
    public var (taken, reads) = (0.0, 0.0)
    /// What each member with a copy lends.
    public var lent: [ByteCount] = []
    /// Of the holders, including this node.
    public var places: [Place] = []

    public init(_ posting: Posting) { self.posting = posting }
}

/// A snapshot that is cheap to make, so that many files can be read without holding up the catalogue.
public struct OwnFiles: Sendable {
    private let own: NodeID
    private let entries: FileEntries
    private let members: KnownMembers

    public init(in catalogue: FileCatalogue) {
        (own, entries, members) = (catalogue.own, catalogue.entries, catalogue.members)
    }

    /// In ascending order.
    public var ids: [FileID] { entries.ids(.postedHere) }

    public func file(_ id: FileID, at now: Instant) -> OwnFile? {
        guard let entry = entries[id], let holding = entry.holding, holding.isOwn, holding.isComplete, !entry.isUnsaved
        else { return nil }
        var file = OwnFile(holding.posting.value)
        file.taken = max(entry.readership?.taken.amount(at: now) ?? 0, entry.placement?.demand.taken(at: now) ?? 0)
        file.reads = entry.readership?.reads.count(at: now) ?? 0
        let others = entry.holders.map(\.holder).filter { $0 != own && members.isAlive($0) }
        file.lent = others.compactMap { members[$0]?.remaining }
        file.places = (others + [own]).compactMap { members[$0]?.place }
        return file
    }
}
