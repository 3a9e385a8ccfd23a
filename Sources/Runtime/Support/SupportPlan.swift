import Primitives
import Transport

/// Which files a supporter should fetch next, and which it should give up for them.
///
/// A copy costs the publisher as much as one reader. It pays if readers have taken twice that lately, for each supporter that
/// has the file. Other files are copied only from a small budget, the latest first, so that they are there when readers come.
struct SupportPlan: Equatable {
    struct File: Equatable, Sendable {
        let id: FileID
        let length: ByteCount
        /// What all nodes have sent of it lately.
        var read = ByteCount.zero
        var postedAt = WallTime(milliseconds: 0)
        var isHeld = false
        /// The supporters that have it already.
        var supporters = 0
        /// Whether it is new, and so large that its first readers could leave no allowance for a copy.
        var isUrgent = false

        fileprivate var pays: Bool { read / Int64(2 * (supporters + 1)) >= length }
        fileprivate var downloads: Double { Double(read.bytes) / Double(length.bytes) }
    }

    struct Means {
        /// The supporter's free disk, and the allowance that it lends.
        var room: ByteCount
        var lendable: ByteCount
        /// What the publisher can still spend on copies, and how much of that on copies that do not pay yet.
        var forCopies: ByteCount
        var forUnread: ByteCount
        /// The same for the first copy of an urgent file.
        var forUrgent = ByteCount.zero
    }

    private(set) var take: [FileID] = []
    private(set) var drop: [FileID] = []

    /// - Parameter files: all that the supporter may hold; none is empty.
    init(for files: [File], with means: Means) {
        var means = means
        var held = files.filter(\.isHeld).sorted {
            ($0.downloads, $0.postedAt, $0.id) < ($1.downloads, $1.postedAt, $1.id)
        }[...]
        let wanted = files.filter { !$0.isHeld }.sorted {
            ($0.read, $0.postedAt, $0.id) > ($1.read, $1.postedAt, $1.id)
        }
        for file in wanted where take.count < SupportOrder.offerLimit {
            guard file.length <= means.lendable / 2, file.length <= means.forCopies,
                file.pays || file.length <= means.forUnread
                    || file.isUrgent && file.supporters == 0 && file.length <= means.forUrgent
            else { continue }
            var (room, rest) = (means.room, held)
            func fits() -> Bool { file.length <= room && rest.count + take.count < SupportOrder.fileLimit }
            // The margin keeps two files from replacing each other again and again.
            while !fits(), file.pays, let least = rest.first, least.downloads < file.downloads / 2 {
                room += rest.removeFirst().length
            }
            guard fits() else { continue }
            drop += held.dropLast(rest.count).map(\.id)
            take.append(file.id)
            (held, means.room) = (rest, room - file.length)
            means.forCopies -= file.length
            means.forUnread -= file.length
            means.forUrgent -= file.length
        }
    }
}
