internal import Primitives

/// All files known to a node, and the disk space that the copies of each publisher's files take. These sums are updated
/// with every change, so that this node need not go through all files whenever it is offered a copy.
struct KnownFiles: Sendable {
    private var table = SortedFileDictionary<FileEntry>()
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
    /// How many files each publisher has in the table. They are counted when the table is full, and the counts are
    /// valid for only a second (`fileCountsLifetime`).
    var publisherCounts: PublisherFileCounts?

    struct DiskUse: Sendable {
        var files = 0
        var size = ByteCount.zero
    }

    var count: Int { table.count }
    /// In ascending order.
    var ids: [FileID] { table.ids }

    /// Setting `nil` removes the entry.
    subscript(file: FileID) -> FileEntry? {
        get { table[file] }
        _modify {
            let (copyBefore, wasLookedUp) = (Self.copy(table[file]), table[file]?.freshUntil != nil)
            let wasOwn = table[file]?.holding?.isOwn == true
            yield &table[file]
            if wasOwn != (table[file]?.holding?.isOwn == true) { ownCount += wasOwn ? -1 : 1 }
            let (copy, isLookedUp) = (Self.copy(table[file]), table[file]?.freshUntil != nil)
            if isLookedUp != wasLookedUp { lookedUpCount += isLookedUp ? 1 : -1 }
            guard copyBefore != copy else { return }
            if let copyBefore { count(copyBefore, files: -1, size: .zero - copyBefore.length) }
            if let copy { count(copy, files: 1, size: copy.length) }
        }
    }

    /// Counts one more tracked file, and returns its number.
    mutating func countTracked() -> UInt64 {
        trackedCount += 1
        return trackedCount
    }

    /// The publisher and length of a copy, as stated in the posting that is stored with the copy.
    private struct Copy: Equatable {
        let publisher: NodeID
        let length: ByteCount
    }

    private static func copy(_ entry: FileEntry?) -> Copy? {
        guard let holding = entry?.holding, !holding.isOwn else { return nil }
        let posting = holding.manifest.value.posting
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
