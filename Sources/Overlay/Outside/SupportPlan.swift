import Allowance
import Catalogue
import Primitives

/// Which files a supporter should fetch next, and which it should give up for them.
///
/// The rules are the members': `CopyNeed`, `ReplicaCandidate` and `ReplaceableCopy`. But members copy from each other, while
/// each copy at a supporter costs the publisher a download. So copies of unread files have a budget, and a crowd's copies are made
/// while the publisher can still pay.
///
/// A plan gives each file at most one more copy, at any supporter, and returns the part of one. So plans that are made at the same
/// time agree.
struct SupportPlan {
    private typealias Constants = FileCatalogue.Constants

    struct File {
        var own: OwnFile
        var isNew = false
        var areReadersWaiting = false
        var areLinesFull = false
    }

    /// One that answers.
    struct Supporter {
        let id: NodeID
        var report: OutsideHolder.Report
        let copies: OutsideCopies
        var coming: Set<FileID>
        /// Includes those that are coming.
        var fileCount: Int

        init(_ id: NodeID, _ report: OutsideHolder.Report, _ copies: OutsideCopies) {
            (self.id, self.report, self.copies) = (id, report, copies)
            (coming, fileCount) = (Set(copies.offered.map(\.file)), copies.held.count + copies.offered.count)
        }

        func has(_ file: FileID) -> Bool { copies.held.contains(file) || coming.contains(file) }
        func hasRoom(for length: ByteCount) -> Bool { length <= report.room && fileCount < OutsideHolder.fileLimit }
    }

    /// The publisher's allowance.
    struct Means {
        let share: ByteCount
        /// What is left for readers, and how much of that they will probably not need.
        let remaining: ByteCount
        var lendable: ByteCount
        /// What is left for copies, and what those have cost in this period, including the copies for members.
        var forCopies: ByteCount
        var copied: ByteCount

        /// What running downloads have yet to take.
        var reserved = ByteCount.zero

        var guaranteed: ByteCount { share.percent(AllowanceLimits.replicationPercent) }
        /// Copies within this take nothing from readers. The other half is kept for later copies, however many were made.
        var onlyForCopies: ByteCount { guaranteed / 2 }

        mutating func spend(_ size: ByteCount) {
            (lendable, forCopies, copied) = (lendable - size, forCopies - size, copied + size)
        }
    }

    /// What a further copy is for.
    private enum Purpose { case unread, replica, allowance, speed, nearness }

    /// A first copy can pay from so many downloads on.
    private static let leastReads = 2.0
    /// Chance alone hardly gives so many to a file of an archive. Measured with a hundred equally popular files.
    private static let crowdReads = 8.0
    /// A publisher that is running out provides for a crowd that takes so many times what it has taken. The number is a guess.
    private static let crowdGrowth = 32.0
    /// Anybody can begin downloads, so they count for at most so many times the bytes that were really sent.
    private static let runningFactor = 16.0
    /// Unread files leave the other offers free for a crowd.
    private static let unreadOfferLimit = OutsideHolder.offerLimit * 3 / 4

    private(set) var take: [Posting] = []
    private(set) var drop: [FileID] = []
    private let id: NodeID
    private var supporters: [Supporter]
    private var means: Means
    /// The bytes that supporters have sent lately.
    private let saved: Double
    private let now: Instant
    private let permits: SupportNeeds.Permission
    private let lookUp: (FileID) -> File?
    /// Whether too much is new to guess which of it will be read.
    private var isArchiveNew = false
    /// Nil until space is needed.
    private var replaceable: [ReplaceableCopy]?

    init(
        for id: NodeID, among supporters: [Supporter], _ means: Means, at now: Instant,
        permits: @escaping SupportNeeds.Permission, files: @escaping (FileID) -> File?
    ) {
        (self.id, self.supporters, self.means, self.now) = (id, supporters, means, now)
        (self.permits, lookUp) = (permits, files)
        saved = supporters.reduce(0) { $0 + $1.copies.demand.taken(at: now) }
        for posting in supporters.flatMap(\.copies.offered) { self.means.spend(posting.length) }
    }

    mutating func place(_ ids: [FileID]) {
        let files = withRunningDownloads(ids.compactMap(lookUp)).map(withSupporters).map { file in
            let (posting, copies) = (file.own.posting, supporters.count { $0.has(file.own.posting.file) })
            let read = file.own.reads.rounded() * Double(posting.length.bytes)
            return (
                file: file,
                rank: (read / Double(copies + 1), -copies, isLarge(file) ? 1 : 0, posting.postedAt, posting.file)
            )
        }
        isArchiveNew =
            files.reduce(.zero) { $0 + ($1.file.isNew ? $1.file.own.posting.length : .zero) } > means.share / 3
        let isRunningOut = files.reduce(0) { $0 + $1.file.own.taken } >= Double(means.lendable.bytes) / 2
        for (file, _) in files.sorted(by: { $0.rank > $1.rank }) where file.own.posting.length <= means.forCopies {
            _ = purposes(of: file, isRunningOut: isRunningOut).contains { place(file, for: $0, leastDownloads: $1) }
        }
    }

    /// A crowd can reserve the whole allowance before its first download has ended.
    private func withRunningDownloads(_ files: [File]) -> [File] {
        let growth = min(Self.runningFactor, Double(means.reserved.bytes) / files.reduce(1) { $0 + $1.own.taken })
        return files.map { file in
            var file = file
            let running = file.own.taken * growth
            file.own.taken += running
            file.own.reads += running / Double(file.own.posting.length.bytes)
            return file
        }
    }

    /// With the readers whom supporters have served.
    private func withSupporters(_ file: File) -> File {
        var file = file
        let id = file.own.posting.file
        for supporter in supporters where supporter.has(id) {
            file.own.taken += supporter.copies.demand.taken(of: id, at: now)
            file.own.reads += supporter.copies.demand.reads(of: id, at: now)
            if let place = supporter.report.place { file.own.places.append(place) }
        }
        return file
    }

    /// Whether the first readers could leave no allowance for a copy.
    private func isLarge(_ file: File) -> Bool {
        file.own.posting.length > (file.isNew ? means.remaining / ReplaceableCopy.ampleDownloads : means.onlyForCopies)
    }

    // MARK: Whether

    /// The reasons for a further copy, each with the downloads that its holder has to lend.
    private func purposes(of file: File, isRunningOut: Bool) -> [(Purpose, Double)] {
        let (posting, reads) = (file.own.posting, file.own.reads.rounded())
        let holders = supporters.filter { $0.has(posting.file) }
        let able = holders.count { $0.report.lendable >= posting.length }
        let (need, length) = (need(of: file, at: holders), Double(posting.length.bytes))
        let paying = payingReads(of: file)
        var purposes: [(Purpose, Double)] = []
        if file.areLinesFull, need.forSpeed > 0 { purposes.append((.speed, Double(CopyNeed.downloadsForSpeed))) }
        if reads >= paying || file.areReadersWaiting, let (_, reason, least) = need.forReaders {
            purposes.append((reason == .nearness ? .nearness : .allowance, least / length))
        }
        if isRunningOut, reads >= paying, need.taken / length * Constants.copyPart >= Double(holders.count + 1),
            need.lent < need.taken * Self.crowdGrowth
        {
            purposes.append((.allowance, Constants.worthwhileDownloads))
        }
        guard able < posting.replicas, need.coming == 0 else { return purposes }
        if reads >= max(paying, min(paying, 1 / Constants.copyPart) + Double(holders.count) / Constants.copyPart) {
            purposes.append((.replica, Constants.leastDownloads))
        } else if canAfford(unread: file, isFirst: able == 0) {
            purposes.append((able == 0 && isLarge(file) && file.isNew ? .replica : .unread, Constants.leastDownloads))
        }
        return purposes
    }

    /// Most files of an archive that were read twice are not read again. So such copies are made only from the part of the share that
    /// readers cannot use, and from what supporters have saved.
    private func payingReads(of file: File) -> Double {
        let isCovered = Double((means.copied + file.own.posting.length - means.onlyForCopies).bytes) <= saved
        return isCovered || isLarge(file) ? Self.leastReads : Self.crowdReads
    }

    private func need(of file: File, at holders: [Supporter]) -> CopyNeed {
        let (posting, length) = (file.own.posting, Double(file.own.posting.length.bytes))
        // A holder's allowance is divided among its files as their readers have taken it.
        let lent = holders.map { holder in
            let demand = holder.copies.demand
            let part = (demand.taken(of: posting.file, at: now) + length) / (demand.taken(at: now) + length)
            return Double(holder.report.lendable.bytes) * (holder.coming.contains(posting.file) ? 1 : min(1, part))
        }
        var need = CopyNeed(of: posting)
        (need.taken, need.areReadersWaiting) = (file.own.taken, file.areReadersWaiting)
        need.copied = Double(max(0, holders.count - 1)) * length
        need.coming = holders.count { $0.coming.contains(posting.file) }
        need.whole = 1 + file.own.lent.count + holders.count - need.coming
        // The publisher's own allowance does not count, since the copies need it.
        need.lent = (lent + file.own.lent.map { Double($0.bytes) }).reduce(0) {
            $0 + ($1 / length).rounded(.down) * length
        }
        need.supply = need.lent
        return need
    }

    private func canAfford(unread file: File, isFirst: Bool) -> Bool {
        let length = file.own.posting.length
        let (total, isSpare) = (means.copied + length, length <= means.lendable)
        guard isFirst, isLarge(file), file.isNew || file.own.lent.isEmpty else {
            return isSpare && total <= (isFirst && file.isNew && !isArchiveNew ? means.guaranteed : means.onlyForCopies)
        }
        return file.isNew ? (isSpare ? means.copied : total) <= means.share / 3 : isSpare && total <= means.share / 4
    }

    // MARK: Where

    /// Returns whether a supporter gets the file.
    private mutating func place(_ file: File, for purpose: Purpose, leastDownloads: Double) -> Bool {
        let posting = file.own.posting
        let offerLimit = purpose == .unread ? Self.unreadOfferLimit : OutsideHolder.offerLimit
        let open = supporters.enumerated().compactMap {
            index, supporter -> (index: Int, rank: (Int64, Int, Int, UInt64))? in
            guard supporter.coming.count < offerLimit, !supporter.has(posting.file),
                Double(supporter.report.lendable.bytes) >= leastDownloads * Double(posting.length.bytes),
                !supporter.copies.isResting(posting.file, at: now), permits(posting, supporter.id)
            else { return nil }
            return rank(of: supporter, for: file, purpose).map { (index, $0) }
        }
        guard !open.isEmpty, !posting.vouchesForOthers else { return false }
        var chosen = open.filter { supporters[$0.index].hasRoom(for: posting.length) }.max { $0.rank < $1.rank }?.index
        if chosen == nil, purpose != .unread, let own = open.first(where: { supporters[$0.index].id == id })?.index,
            makeRoom(for: file, at: own)
        {
            chosen = own
        }
        guard let chosen else { return false }
        supporters[chosen].coming.insert(posting.file)
        supporters[chosen].fileCount += 1
        supporters[chosen].report.room -= posting.length
        means.spend(posting.length)
        if supporters[chosen].id == id { take.append(posting) }
        return true
    }

    /// The highest is chosen. Nil if a copy there does not serve the purpose.
    private func rank(of supporter: Supporter, for file: File, _ purpose: Purpose) -> (Int64, Int, Int, UInt64)? {
        let report = supporter.report
        let (distance, spare, weight) = ReplicaCandidate(
            supporter.id, at: report.place, lending: report.lendable, for: file.own.posting, beside: file.own.places
        ).preference
        let merit: Int64? =
            switch purpose {
            // A large file may never get a second copy.
            case .unread, .replica: isLarge(file) ? report.lendable.bytes : 0
            case .allowance: report.lendable.bytes
            case .speed: Int64(report.line.speed.expected.bitsPerSecond)
            case .nearness: distance > 0 ? 0 : nil
            }
        return merit.map { ($0, distance, spare, weight) }
    }

    /// Returns whether enough copies have yielded to the file.
    private mutating func makeRoom(for file: File, at index: Int) -> Bool {
        let copies =
            replaceable
            ?? supporters[index].copies.held.sorted().compactMap(lookUp).map(withSupporters).map {
                ReplaceableCopy(posting: $0.own.posting, reads: worth(of: $0, adding: 0))
            }
        let gone = copies.replaced(
            byFileWith: worth(of: file, adding: 1), freeing: file.own.posting.length - supporters[index].report.room
        ).map(\.posting)
        let files = Set(gone.map(\.file))
        replaceable = copies.filter { !files.contains($0.posting.file) }
        drop += gone.map(\.file)
        supporters[index].fileCount -= gone.count
        supporters[index].report.room += gone.reduce(.zero) { $0 + $1.length }
        return !gone.isEmpty
    }

    /// The downloads for each copy at a supporter. A large new file counts as read.
    private func worth(of file: File, adding more: Int) -> Double {
        let copies = supporters.count { $0.has(file.own.posting.file) && $0.report.lendable >= file.own.posting.length }
        return max(file.own.reads.rounded(), file.isNew && isLarge(file) ? Self.leastReads : 0)
            / Double(max(1, copies + more))
    }
}
