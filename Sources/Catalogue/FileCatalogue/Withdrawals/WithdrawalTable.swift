internal import DequeModule
internal import Primitives

/// The withdrawals that this node has in memory. Those that are displaced go to the archive on disk, from which the
/// runtime brings them back when a member speaks of their files.
///
/// The number of withdrawals is limited for each publisher, so a publisher that signs too many only displaces its own.
/// When the table is full, the publisher with the most withdrawals loses one. That publisher loses its oldest
/// withdrawal of a posting that this node never knew or, if it has none, its oldest withdrawal. This node loses one of
/// its own only if the table has no other publisher.
struct WithdrawalTable: Sendable {
    private struct Tombstone: Sendable {
        /// In ascending order of the publishers.
        var kept: [RememberedWithdrawal] = []
        /// The trackers that know of the withdrawals, as far as this node knows.
        var told: [NodeID] = []
    }

    /// Of a publisher's withdrawals, the least is forgotten first.
    private struct Worth: Comparable, Sendable {
        let effect: Int
        let at: WallTime
        let file: FileID

        init(_ kept: RememberedWithdrawal) {
            (effect, at, file) = (kept.isEffective ? 1 : 0, kept.statement.value.at, kept.file)
        }

        static func < (left: Self, right: Self) -> Bool {
            (left.effect, left.at, left.file) < (right.effect, right.at, right.file)
        }
    }

    private let own: NodeID
    private let limits: FileCatalogue.Limits
    private var tombstones = FileTable<Tombstone>()
    /// In ascending order.
    private var byPublisher: [NodeID: Deque<Worth>] = [:]
    private(set) var count = 0
    /// Archived withdrawals that are in use. They do not count against the limits.
    private(set) var lingering = FileTable<[RememberedWithdrawal]>()
    private var lingeringAfterRelease = 0
    /// The members that held a file when it was withdrawn, and have not been back from an absence since.
    var formerHolders: Set<NodeID> = []
    /// Withdrawals that this node has yet to sign. If this node posts a file again with an earlier expiry, or drops a
    /// permitted holder, it withdraws the old posting.
    var toSign = FileTable<Withdrawal>()
    /// For each withdrawal in `toSign`, the permitted holders of the withdrawn posting. These lists are kept only in
    /// memory. If the node restarts before it signs a withdrawal, any member may be told of that withdrawal.
    var audiencesToSign: [FileID: PermittedHolders] = [:]
    /// This node's withdrawals that might not be on disk yet, by file. The next announcement of the file is signed only
    /// once the withdrawal is on disk. The value is the version of that announcement.
    var unsaved = FileTable<UInt64>()

    init(own: NodeID, limits: FileCatalogue.Limits) {
        self.own = own
        self.limits = limits
    }

    /// The files with withdrawals, in ascending order.
    func files(after last: FileID? = nil, limit: Int = .max) -> [FileID] {
        tombstones.ids(after: last, limit: limit) { _, _ in true }
    }

    /// The withdrawals of a file, in ascending order of the publishers.
    subscript(file: FileID) -> [RememberedWithdrawal] {
        let kept = tombstones[file]?.kept ?? []
        guard lingering.count > 0, let archived = lingering[file] else { return kept }
        let all = (kept + archived).sorted { ($0.publisher, $1.sequence) < ($1.publisher, $0.sequence) }
        return all.indices.filter { $0 == 0 || all[$0 - 1].publisher != all[$0].publisher }.map { all[$0] }
    }

    /// The highest sequence number among this publisher's withdrawn postings of the file.
    func sequence(of file: FileID, by publisher: NodeID) -> UInt64? {
        self[file].first { $0.publisher == publisher }?.sequence
    }

    /// The members that may learn of the file's withdrawals; all members if the file has no withdrawal.
    func audience(of file: FileID) -> PermittedHolders {
        self[file].flatMap(\.informed).reduce(nil) { $0?.union($1) ?? $1 } ?? .network
    }

    func told(of file: FileID) -> [NodeID] { tombstones[file]?.told ?? [] }

    mutating func setTold(_ trackers: [NodeID], of file: FileID) { tombstones[file]?.told = trackers }

    mutating func forgetTelling(_ tracker: NodeID) {
        for file in tombstones.ids(where: { $1.told.contains(tracker) }) {
            tombstones[file]?.told.removeAll { $0 == tracker }
        }
    }

    /// Stores the withdrawal if there is room. If a withdrawal of the file by the same publisher is stored already, the
    /// new one must have a higher sequence number.
    /// - Returns: the withdrawal as it was stored, and the withdrawals that it displaced. `kept` is `nil` if the
    ///   withdrawal was not stored.
    mutating func insert(
        _ new: RememberedWithdrawal
    ) -> (kept: RememberedWithdrawal?, forgotten: [RememberedWithdrawal]) {
        let (file, publisher) = (new.file, new.publisher)
        if let known = sequence(of: file, by: publisher), known >= new.sequence { return (nil, []) }
        var forgotten: [RememberedWithdrawal] = []
        var tombstone = tombstones[file] ?? Tombstone()
        if let index = tombstone.kept.firstIndex(where: { $0.publisher == publisher }) {
            let known = tombstone.kept[index]
            let kept = new.including(known)
            tombstone.kept[index] = kept
            unlist(known)
            list(kept)
            tombstones[file] = tombstone
            return (kept, [])
        }
        if tombstone.kept.count >= limits.withdrawalsPerFile {
            let isUrgent = new.isEffective || publisher == own
            guard isUrgent, let victim = leastNeeded(of: tombstone) else { return (nil, []) }
            forgotten.append(remove(file, victim.publisher))
        }
        if byPublisher[publisher]?.count ?? 0 >= limits.withdrawalsPerPublisher {
            forgotten += removeLeast(of: publisher)
        }
        if count >= limits.withdrawals { forgotten += removeLeast(of: mostNumerous) }
        tombstone = tombstones[file] ?? Tombstone()
        let position = tombstone.kept.partitioningIndex { $0.publisher >= publisher }
        tombstone.kept.insert(new, at: position)
        tombstones[file] = tombstone
        list(new)
        count += 1
        return (new, forgotten)
    }

    /// Forgets the withdrawals that are no longer needed.
    mutating func purge(at wall: WallTime) -> [Verified<Withdrawal>] {
        var forgotten: [Verified<Withdrawal>] = []
        for file in tombstones.ids {
            for kept in tombstones[file]?.kept ?? [] {
                guard let until = kept.statement.value.keptUntil, until <= wall else { continue }
                forgotten.append(remove(file, kept.publisher).statement)
            }
        }
        return forgotten
    }

    /// The earliest time at which a withdrawal may be forgotten.
    var soonestEnd: WallTime? {
        var soonest: WallTime?
        for file in tombstones.ids {
            for kept in tombstones[file]?.kept ?? [] {
                guard let until = kept.statement.value.keptUntil else { continue }
                soonest = min(soonest ?? until, until)
            }
        }
        return soonest
    }

    /// All withdrawals, ordered by file and publisher.
    var all: [Verified<Withdrawal>] { tombstones.ids.flatMap { tombstones[$0]?.kept.map(\.statement) ?? [] } }

    /// The files that this node has withdrawn last.
    func latestOwn(_ count: Int) -> Set<FileID> { Set((byPublisher[own] ?? []).suffix(count).map(\.file)) }

    // MARK: Archived withdrawals

    /// Whether so many have come since the last `release` that another one is due.
    var areManyLingering: Bool { lingering.count > 2 * lingeringAfterRelease + limits.withdrawals }

    mutating func linger(_ withdrawal: RememberedWithdrawal) {
        let known = lingering[withdrawal.file] ?? []
        let others = known.filter { $0.publisher != withdrawal.publisher }
        guard others.count < limits.postings,
            !known.contains(where: { $0.publisher == withdrawal.publisher && $0.sequence >= withdrawal.sequence })
        else { return }
        lingering[withdrawal.file] = others + [withdrawal]
    }

    mutating func release(_ files: [FileID]) {
        for file in files { lingering[file] = nil }
        lingeringAfterRelease = lingering.count
        if files.count > count { gather() }
    }

    /// Copies the withdrawals to adjacent memory. The few that stay of many are spread over all the pages that the others had, and
    /// the system takes back only empty pages.
    private mutating func gather() {
        var gathered = FileTable<Tombstone>()
        tombstones.visit { file, tombstone in
            let kept = tombstone.kept.map {
                RememberedWithdrawal($0.statement, isEffective: $0.isEffective, audiences: $0.audiences.map(\.self))
            }
            gathered[file] = Tombstone(kept: kept, told: tombstone.told.map(\.self))
        }
        tombstones = gathered
    }

    // MARK: Making room

    /// The withdrawal to displace. Withdrawals that voided no posting known here come first, then the one that may be
    /// forgotten soonest, then the oldest.
    private func leastNeeded(of tombstone: Tombstone) -> RememberedWithdrawal? {
        func rank(_ kept: RememberedWithdrawal) -> (Int, WallTime, WallTime) {
            (kept.isEffective ? 1 : 0, kept.statement.value.keptUntil ?? .latest, kept.statement.value.at)
        }
        return tombstone.kept.filter { $0.publisher != own }.min { rank($0) < rank($1) }
    }

    private mutating func remove(_ file: FileID, _ publisher: NodeID) -> RememberedWithdrawal {
        guard var tombstone = tombstones[file],
            let index = tombstone.kept.firstIndex(where: { $0.publisher == publisher })
        else {
            preconditionFailure("only stored withdrawals are removed")
        }
        let removed = tombstone.kept.remove(at: index)
        tombstones[file] = tombstone.kept.isEmpty ? nil : tombstone
        unlist(removed)
        count -= 1
        return removed
    }

    /// The publisher with the most withdrawals. If several have equally many, it is the one with the lowest ID. It is
    /// this node only if there is no other publisher.
    private var mostNumerous: NodeID {
        byPublisher.lazy.filter { $0.key != own }.max { ($0.value.count, $1.key) < ($1.value.count, $0.key) }?.key
            ?? own
    }

    private mutating func removeLeast(of publisher: NodeID) -> [RememberedWithdrawal] {
        guard let least = byPublisher[publisher]?.first else { return [] }
        return [remove(least.file, publisher)]
    }

    private func position(of kept: RememberedWithdrawal) -> Int {
        let worth = Worth(kept)
        return byPublisher[kept.publisher]?.partitioningIndex { $0 >= worth } ?? 0
    }

    private mutating func list(_ kept: RememberedWithdrawal) {
        let position = position(of: kept)
        byPublisher[kept.publisher, default: []].insert(Worth(kept), at: position)
    }

    private mutating func unlist(_ kept: RememberedWithdrawal) {
        let position = position(of: kept)
        byPublisher[kept.publisher]?.remove(at: position)
        if byPublisher[kept.publisher]?.isEmpty == true { byPublisher[kept.publisher] = nil }
    }
}
