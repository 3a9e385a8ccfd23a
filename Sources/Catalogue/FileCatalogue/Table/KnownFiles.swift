public import Primitives

/// All files known to a node, and the disk space that the copies of each publisher's files take. These sums are updated
/// with every change, so that this node need not go through all files whenever it is offered a copy.
public struct KnownFiles: Sendable {
    public private(set) var entries: FileEntries
    private let limits: FileCatalogue.Limits
    /// The files that have changed since entries were last packed.
    private var unpacked: Set<FileID> = []
    /// The disk space taken by the copies of each publisher's files. Files that are still being fetched count with
    /// their full length. Publishers without copies are not included.
    private(set) var occupied: [NodeID: DiskUse] = [:]
    /// The total of `occupied`.
    private(set) var heldForOthers = ByteCount.zero
    /// How many of the files on this disk were posted here.
    private(set) var ownCount = 0
    /// How many files are known only from a look-up.
    private(set) var lookedUpCount = 0
    /// How many files this node has begun to track since its start.
    private(set) var trackedCount: UInt64 = 0
    /// How many files each publisher has in the table.
    private(set) var publisherCounts: [NodeID: Int] = [:]
    /// Only while the table is full.
    var evictionRanking: EvictionRanking?

    public init(own: NodeID, limits: FileCatalogue.Limits = FileCatalogue.Limits()) {
        entries = FileEntries(own: own)
        self.limits = limits
    }

    /// Adds a file that was read from the disk.
    public mutating func restore(_ holding: Holding) {
        var entry = FileEntry(file: holding.file)
        entry.holding = StoredCopy(holding)
        entry.postings = [holding.manifest.part(\.posting)]
        entry.provenLength = holding.manifest.value.geometry.length
        // Until a tracker has confirmed that the file is still offered, other members are not told of this copy.
        if !holding.isOwn { entry.revalidation = .notBegun }
        self[holding.file] = entry
    }

    var count: Int { entries.count }
    /// In ascending order.
    var ids: [FileID] { entries.ids([]) }

    func marked(_ marks: FileMarks) -> [FileID] { entries.ids(marks) }

    /// The marked files in ascending order, or a sample if there are many. IDs are hashes, so those that follow an
    /// arbitrary one are as good as a random choice.
    /// - Parameter least: raises the size of the sample.
    func sample(_ marks: FileMarks, atLeast least: Int = 0, at now: Instant) -> [FileID] {
        let start = FileID(Bytes32(SeededGenerator.mix(UInt64(bitPattern: now.nanoseconds)), 0, 0, 0))
        let size = max(least, limits.filesPerStep)
        guard count > size else { return marked(marks) }
        let later = entries.ids(marks, after: start, limit: size)
        return entries.ids(marks, limit: size - later.count).filter { $0 <= start } + later
    }

    func availability(of file: FileID) -> FileAvailability? { entries.availability(of: file) }

    mutating func setAvailability(_ availability: FileAvailability?, of file: FileID) {
        unpack(file)
        entries.setAvailability(availability, of: file)
    }

    /// For an entry that is about to be read several times and changed.
    mutating func unpack(_ file: FileID) {
        let (entry, wasUnpacked) = entries.take(file)
        put(entry, for: file, wasUnpacked: wasUnpacked)
    }

    /// Call this between events, when few entries are about to change again.
    public mutating func packIfMany() {
        guard unpacked.count > limits.unpacked else { return }
        for file in unpacked { entries.pack(file) }
        unpacked.removeAll(keepingCapacity: true)
    }

    /// Setting `nil` removes the entry.
    subscript(file: FileID) -> FileEntry? {
        get { entries[file] }
        _modify {
            var (entry, wasUnpacked) = entries.take(file)
            let (copyBefore, wasLookedUp) = (Self.copy(entry), entry?.freshUntil != nil)
            let (wasOwn, postings) = (entry?.fields.holding?.isOwn == true, entry?.fields.postings ?? [])
            yield &entry
            recount(from: postings, to: entry?.fields.postings ?? [])
            wasUnpacked = wasUnpacked && !postings.isEmpty
            put(entry, for: file, wasUnpacked: wasUnpacked)
            if wasOwn != (entry?.fields.holding?.isOwn == true) { ownCount += wasOwn ? -1 : 1 }
            let (copy, isLookedUp) = (Self.copy(entry), entry?.freshUntil != nil)
            if isLookedUp != wasLookedUp { lookedUpCount += isLookedUp ? 1 : -1 }
            guard copyBefore != copy else { return }
            if let copyBefore { count(copyBefore, files: -1, size: .zero - copyBefore.length) }
            if let copy { count(copy, files: 1, size: copy.length) }
        }
    }

    private mutating func recount(from old: [Verified<Posting>], to new: [Verified<Posting>]) {
        // Nearly always, both are the same array.
        guard old != new else { return }
        for posting in new { publisherCounts[posting.value.publisher, default: 0] += 1 }
        for posting in old {
            let left = publisherCounts[posting.value.publisher, default: 1] - 1
            publisherCounts[posting.value.publisher] = left > 0 ? left : nil
        }
    }

    /// Counts one more tracked file, and returns its number.
    mutating func countTracked() -> UInt64 {
        trackedCount += 1
        return trackedCount
    }

    private mutating func put(_ entry: FileEntry?, for file: FileID, wasUnpacked: Bool) {
        if !wasUnpacked, unpacked.count > 2 * limits.unpacked { packIfMany() }
        entries.put(entry, for: file)
        if entry == nil {
            unpacked.remove(file)
        } else if !wasUnpacked {
            unpacked.insert(file)
        }
    }

    /// The publisher and length of a copy, as stated in the posting that is stored with the copy.
    private struct Copy: Equatable {
        let publisher: NodeID
        let length: ByteCount
    }

    private static func copy(_ entry: FileEntry?) -> Copy? {
        guard let holding = entry?.holding, !holding.isOwn else { return nil }
        let posting = holding.posting.value
        return Copy(publisher: posting.publisher, length: posting.length)
    }

    private mutating func count(_ copy: Copy, files: Int, size: ByteCount) {
        heldForOthers += size
        var occupied = occupied[copy.publisher] ?? DiskUse()
        occupied.files += files
        occupied.size += size
        self.occupied[copy.publisher] = occupied.files == 0 ? nil : occupied
    }
}
