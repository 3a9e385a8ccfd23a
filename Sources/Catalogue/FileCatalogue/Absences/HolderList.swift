public import Primitives

/// What a node with many files keeps on disk of each, so that nobody has to announce it again after a restart. A list may
/// be outdated or missing; the comparison with the members finds that out.
public struct HolderList: Hashable, Sendable {
    public let file: FileID
    /// Without the posting that is stored with this node's copy.
    let postings: [Posting]
    let announcements: [HolderAnnouncement]

    /// So many lists are read from the disk at a time.
    public static let pageSize = 500

    public init(of file: FileID, postings: [Posting], announcements: [HolderAnnouncement]) {
        (self.file, self.postings, self.announcements) = (file, postings, announcements)
    }
}

extension HolderList: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(file)
        writer.write(list: postings)
        writer.write(list: announcements)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        file = try reader.fileID()
        postings = try reader.list(limit: CatalogueRequest.postingLimit, what: "postings of a file")
        announcements = try reader.list(limit: CatalogueRequest.announcementLimit, what: "holders of a file")
    }
}

/// Knows which lists on the disk are behind. They are written late, when most new files have all their copies.
struct HolderLists: Sendable {
    /// False until the node has many files, holds one for several publishers, or runs short of allowance for requests.
    private(set) var areKept: Bool
    private var changed = FileTable<Void>()

    init(areKept: Bool) { self.areKept = areKept }

    var areSaved: Bool { changed.count == 0 }

    mutating func beginKeeping(_ files: [FileID]) {
        areKept = true
        for file in files { noteChange(of: file) }
    }

    mutating func noteChange(of file: FileID) { if areKept { changed[file] = () } }

    mutating func takeChanges(limit: Int, from entries: FileEntries) -> [StoredCatalogueChange] {
        changed.ids(limit: limit) { _, _ in true }.map { file in
            changed[file] = nil
            guard let entry = entries[file], entry.freshUntil == nil else { return .holders(file, nil) }
            let list = HolderList(
                of: file, postings: entry.postings.map(\.value).filter { $0 != entry.holding?.posting.value },
                announcements: entry.holders.map(\.announcement.value))
            return .holders(file, entry.postings.first?.part { _ in list })
        }
    }
}
