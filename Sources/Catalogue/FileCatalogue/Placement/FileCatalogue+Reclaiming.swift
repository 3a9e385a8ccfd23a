internal import OrderedCollections
public import Primitives

/// Gives up idle copies: extra copies of a file that hardly any reader needs any more. Idle copies stay as long as
/// there is room. If a file offered to this node needs the room, idle copies are given up. Only copies beyond the
/// number that the publisher asks for can be idle.
extension FileCatalogue {
    /// The disk space that can at least be given up for other files: that of idle copies, or what publishers have
    /// borrowed. It is counted once in ten minutes, or once a minute while the disk is filling up.
    public var reclaimable: ByteCount { max(capacity.idleCopies, capacity.borrowed) }

    mutating func countIdleCopies() {
        let isFillingUp = capacity.freeDisk < files.heldForOthers && capacity.freeDisk != capacity.freeWhenCounted
        let pause = (isFillingUp ? Self.countingPause : Self.longCountingPause) * max(1, files.count / 10_000)
        guard capacity.idleCopiesCountedAt.map({ now - $0 >= pause }) ?? true else { return }
        capacity.idleCopiesCountedAt = now
        capacity.freeWhenCounted = capacity.freeDisk
        capacity.borrowed = borrowedSpace
        if sweeps[.idleCopies] == nil { sweep(.idleCopies) }
    }

    /// The pauses between two counts. They are long, because copies become idle over days and each count goes through
    /// all files.
    private static let countingPause = Duration.seconds(60)
    private static let longCountingPause = Duration.seconds(600)

    /// Gives up idle copies until there is room for a file of this length.
    /// - Parameter promised: the space reserved for files that are still being fetched.
    mutating func makeRoom(for length: ByteCount, promised: ByteCount) {
        guard capacity.freeDisk - promised < length else { return }
        for file in idleCopies(freeing: length) {
            guard capacity.freeDisk - promised < length else { return }
            giveUpIdleCopy(file)
        }
    }

    /// Gives up idle copies in the publisher's share of the disk until the posted file fits into that share.
    mutating func makeRoom(for posting: Posting) {
        guard !isWithinShare(posting) else { return }
        for file in idleCopies(freeing: posting.length)
        where sharesQuota(files[file]?.holding?.posting.value.publisher, with: posting.publisher) {
            guard !isWithinShare(posting) else { return }
            giveUpIdleCopy(file)
        }
    }

    private mutating func giveUpIdleCopy(_ file: FileID) {
        capacity.idleCopies = max(.zero, capacity.idleCopies - length(of: file))
        release(file)
    }

    /// Gives up a copy, and counts its space as free before the disk is measured again.
    mutating func release(_ file: FileID) {
        capacity.freeDisk += length(of: file)
        giveUp(file)
    }

    /// The idle copies, in ascending order of the bytes that readers took from them.
    private func idleCopies(freeing size: ByteCount) -> [FileID] {
        sampleOfCopies(freeing: size).lazy.filter { isIdleCopy($0) }.map {
            ($0, files[$0]?.readership?.taken.amount(at: now) ?? 0)
        }
        .sorted { ($0.1, $0.0) < ($1.1, $1.0) }.map(\.0)
    }

    /// Whether hardly any reader needs this copy and enough other copies will stay. A copy is assumed to stay only if
    /// its holder ranks higher for the file than this node does (`Rendezvous`). All holders compute the same ranking,
    /// so they do not all give up their copies at once.
    func isIdleCopy(_ file: FileID) -> Bool {
        guard let entry = files[file], let holding = entry.holding, holding.isComplete, !holding.isOwn,
            entry.revalidation == nil, downloads[file] == nil, entry.placement?.isShort != true
        else { return false }
        let taken = entry.readership?.taken.amount(at: now) ?? 0
        guard taken < Double(length(of: file).bytes) * Constants.idlePart else { return false }
        let wanted = inForce(entry).map { Int($0.value.replicas) }.max() ?? 0
        return stayingHolders(of: entry).count >= wanted
    }

    /// The holders of complete copies that rank higher for the file than this node, without its publishers.
    func stayingHolders(of entry: FileEntry) -> [NodeID] {
        let rank = Rendezvous.Rank(of: own, for: entry.file)
        return entry.heard.filter { heard in
            heard.state == .complete && heard.holder != own && !entry.isPublisher(heard.holder)
                && members.isAlive(heard.holder) && isBelieved(heard.holder, of: entry)
                && Rendezvous.Rank(of: heard.holder, for: entry.file) > rank
        }.map(\.holder)
    }

    func length(of file: FileID) -> ByteCount {
        files[file]?.holding?.posting.value.geometry.length ?? .zero
    }

    /// The copies to choose from when this much space is needed: all, or enough to take sixteen times that space.
    func sampleOfCopies(freeing size: ByteCount) -> [FileID] {
        let part = min(1, 16 * size.fraction(of: max(files.heldForOthers, ByteCount(1 as Int64))))
        return files.sample(.copy, atLeast: Int(part * Double(files.count)), at: now)
    }
}
