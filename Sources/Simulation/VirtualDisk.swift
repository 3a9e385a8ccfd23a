internal import Allowance
internal import Catalogue
internal import Membership
internal import Overlay
@_spi(Verification) internal import Primitives

/// The disk of one node, with its pending writes. After a crash, the node has only the data that was durable.
///
/// The virtual disk gives the same guarantees as `Storage`. A transaction is written as a whole or not at all. It is
/// durable before the node performs the actions that depend on it. Pieces are reported to the node once they are
/// durable. Pieces that were written but not reported are found at the next start, unless the power failed. A full disk
/// refuses all transactions except the allowance record, which has a file of its own.
struct VirtualDisk {
    /// The records to write, and the actions that wait until these records are durable.
    struct Entry {
        var records: [StoredChange]
        var then: [OverlayNode.Action]

        /// The entry contains only the allowance record.
        var isLedger: Bool { !records.isEmpty && records.allSatisfy { if case .ledger = $0 { true } else { false } } }
    }

    private(set) var holdings: [FileID: Holding] = [:]
    private(set) var withdrawals: [FileID: [NodeID: RememberedWithdrawal]] = [:]
    private var archive: [FileID: [NodeID: RememberedWithdrawal]] = [:]
    private var holderLists = FileTable<Verified<HolderList>>()
    private(set) var owed: [FileID: Withdrawal] = [:]
    private(set) var denials: [DenyRule: DenialReason] = [:]
    private(set) var misbehaviour: [NodeID: MisbehaviourCounts] = [:]
    private(set) var ledger: LedgerState?
    private var ownDemand = OwnDemand()
    private var debts = Debts()
    private var speeds = StoredSpeeds()
    /// The bytes that the disk records as spent in each allowance period. The keys are the starts of the periods. Some
    /// bytes are recorded before they are sent (the lease). A period's entry is kept after the period ends, because the
    /// node can still use that period's lease for a moment.
    private(set) var meter: [WallTime: ClassTotals] = [:]
    /// For each file that this node posted, the highest sequence number of its durable postings (signed offers).
    private(set) var accepted: [FileID: UInt64] = [:]
    /// The files that were ever whole on this disk.
    private(set) var heldOnce: Set<FileID> = []
    /// The pieces whose bytes are on this disk, whether or not the records list them.
    private(set) var bytes: [FileID: Bitfield] = [:]
    /// The members' contact cards that were on this disk from the beginning. Many disks share one list, to save memory.
    private var installed: [Verified<MemberNews>] = []
    /// Member news that was written to this disk during the simulation. A forgotten member's card is stored as nil.
    private var news: [ShortID: [NewsKey: Verified<MemberNews>?]] = [:]
    private var statements: [NetworkStatement.Key: Verified<NetworkStatement>] = [:]
    private var ownVersion: UInt64 = 0

    /// Pieces that were written, but are not durable yet.
    private var unsynchronised: [(file: FileID, pieces: Range<Int>)] = []
    /// The number of pieces that were torn by crashes.
    private(set) var tornPieces = 0
    /// When all written pieces will be durable.
    var synchronisedAt = Instant.zero
    /// Entries that wait while another transaction is being written.
    private var waiting: [Entry] = []
    private(set) var writing: [Entry] = []
    private(set) var isWriting = false
    /// The disk refused the last transaction.
    private(set) var isRefusing = false
    /// Whether all records are written. A full disk has pending records even between two attempts to write them.
    var isIdle: Bool { !isWriting && waiting.isEmpty }

    // MARK: Writing

    /// Returns true if the disk was idle and starts to write.
    mutating func persist(_ records: [StoredChange], then: [OverlayNode.Action]) -> Bool {
        waiting.append(Entry(records: records, then: then))
        return !isWriting && !isRefusing && beginNext()
    }

    /// Ends the current transaction and returns the actions that may be performed now. A refused transaction is put
    /// back into the queue, except for the allowance record, which even a full disk accepts.
    mutating func finish(isRefused: Bool) -> [OverlayNode.Action] {
        let entries = writing
        writing = []
        isWriting = false
        isRefusing = isRefused
        guard isRefused else {
            for entry in entries { for record in entry.records { apply(record) } }
            return entries.flatMap(\.then)
        }
        var put: [Entry] = []
        var then: [OverlayNode.Action] = []
        for entry in entries {
            for record in entry.records { if case .ledger = record { apply(record) } }
            if entry.isLedger { then += entry.then } else { put.append(entry) }
        }
        waiting = put + waiting
        return then
    }

    /// Starts to write the next transaction. Returns false if no transaction waits, or if the last one is still being
    /// written.
    mutating func beginNext() -> Bool {
        guard !isWriting, !waiting.isEmpty else {
            // A full disk still accepts the allowance record. If the refused transaction had no other records, the
            // queue is empty now, and the next call of `persist` tries to write again.
            if !isWriting { isRefusing = false }
            return false
        }
        (writing, waiting) = (waiting, [])
        isWriting = true
        return true
    }

    /// Loses everything that was not durable.
    /// - Parameters:
    ///   - isWritten: whether the current transaction was written. A transaction is never written in part.
    ///   - isPowerLost: whether the whole machine lost power. If so, pieces that were not durable can be torn.
    mutating func crash(keepingLast isWritten: Bool, isPowerLost: Bool, using generator: inout SeededGenerator) {
        if isWritten, isWriting { _ = finish(isRefused: isRefusing) }
        (writing, waiting) = ([], [])
        (isWriting, isRefusing) = (false, false)
        for write in unsynchronised {
            for piece in write.pieces {
                // A torn piece counts as missing.
                if isPowerLost, Bool.random(using: &generator) {
                    tornPieces += 1
                } else {
                    bytes[write.file]?[piece] = true
                }
            }
        }
        unsynchronised = []
        synchronisedAt = .zero
    }

    private mutating func apply(_ record: StoredChange) {
        switch record {
        case .member(.news(let item)): news[item.value.subject, default: [:]][NewsKey(item.value)] = .some(item)
        case .member(.forget(let id)):
            let nothing: Verified<MemberNews>? = nil
            news[id.short] = [NewsKey(cardOf: id.short): nothing]
        case .member(.statement(let statement)): statements[statement.value.key] = statement
        case .member(.statementForgotten(let key)): statements[key] = nil
        case .member(.ownVersion(let version)): ownVersion = max(ownVersion, version)
        case .holding(.holding(let holding)):
            holdings[holding.file] = holding
            if holding.isOwn { accepted[holding.file] = holding.manifest.value.posting.sequence }
            if hasWhole(holding.file) { heldOnce.insert(holding.file) }
        case .holding(.posting(let posting, let isOwn)):
            if let known = holdings[posting.value.file] {
                apply(.holding(.holding(known.under(posting, isOwn: isOwn))))
            }
        case .holding(.pieces(let file, let pieces)): holdings[file]?.pieces = pieces
        case .holding(.complete(let file, let sha256)):
            holdings[file]?.sha256 = sha256
            if hasWhole(file) { heldOnce.insert(file) }
        case .holding(.removed(let file)): (holdings[file], holderLists[file]) = (nil, nil)
        case .holding(.withdrawal(let withdrawal)):
            withdrawals[withdrawal.file, default: [:]][withdrawal.publisher] = withdrawal
            holderLists[withdrawal.file] = nil
        case .holding(.withdrawalArchived(let withdrawal, _)):
            archive[withdrawal.file, default: [:]].merge([withdrawal.publisher: withdrawal]) {
                $0.sequence < $1.sequence ? $1 : $0
            }
        case .holding(.holders(let file, let list)): holderLists[file] = list
        case .holding(.withdrawalForgotten(let file, let publisher)): withdrawals[file]?[publisher] = nil
        case .holding(.withdrawalToSign(let withdrawal)): owed[withdrawal.file] = withdrawal
        case .holding(.withdrawalToSignRemoved(let file)): owed[file] = nil
        case .holding(.denial(let denial, let reason)): denials[denial] = reason
        case .holding(.denialLifted(let denial)): denials[denial] = nil
        case .holding(.misbehaviour(let member, let counts)): misbehaviour[member] = counts
        case .ownDemand(let demand): ownDemand = demand
        case .debts(let stored): debts = stored
        case .speeds(let stored): speeds = stored
        case .ledger(let state):
            ledger = state
            meter[state.period.starts] = state.leased
        }
    }

    /// Stores the cards of the members that the node knows from the beginning.
    mutating func install(_ cards: [Verified<MemberNews>]) { installed = cards }

    // MARK: Files

    mutating func prepare(_ manifest: Manifest) {
        if bytes[manifest.file] == nil { bytes[manifest.file] = Bitfield(count: manifest.geometry.count) }
    }

    func isPrepared(_ file: FileID) -> Bool { bytes[file] != nil }

    mutating func write(_ pieces: Range<Int>, of file: FileID) { unsynchronised.append((file, pieces)) }

    mutating func synchronise(_ pieces: Range<Int>, of file: FileID) {
        if let place = unsynchronised.firstIndex(where: { $0.file == file && $0.pieces == pieces }) {
            unsynchronised.remove(at: place)
        }
        bytes[file]?.insert(pieces)
    }

    mutating func storeAll(of manifest: Manifest) {
        bytes[manifest.file] = Bitfield(count: manifest.geometry.count, full: true)
    }

    mutating func discard(_ file: FileID) { bytes[file] = nil }

    /// Whether the bytes of these pieces are on this disk.
    func has(_ pieces: Range<Int>, of file: FileID) -> Bool { bytes[file]?.contains(pieces) ?? false }

    /// Whether this disk has all bytes of the file, and a record that the copy is complete.
    func hasWhole(_ file: FileID) -> Bool {
        holdings[file]?.isComplete == true && bytes[file]?.isFull == true
    }

    /// The disk space taken by these publishers' files, including the pieces that have not been fetched yet.
    func taken(by publishers: Set<NodeID>) -> ByteCount {
        holdings.values.map(\.manifest.value.posting).reduce(.zero) { sum, posting in
            publishers.contains(posting.publisher) ? sum + posting.length : sum
        }
    }

    /// Runs at every start. Deletes the bytes of files that have no record. If a complete piece is missing from its
    /// file's record, adds it there.
    mutating func reconcile() {
        bytes = bytes.filter { holdings[$0.key] != nil }
        for (file, pieces) in bytes {
            for run in pieces.runs { holdings[file]?.pieces.insert(run) }
        }
    }

    // MARK: Restarting

    var restored: RestoredState {
        RestoredState(
            news: knownNews, statements: statements.sorted { $0.key < $1.key }.map(\.value), lastVersion: ownVersion,
            holdings: holdings.values.sorted { $0.file < $1.file },
            withdrawals: withdrawals.values.flatMap(\.values).sorted {
                ($0.file, $0.publisher) < ($1.file, $1.publisher)
            },
            owed: owed.values.sorted { $0.file < $1.file }, denials: denials, misbehaviour: misbehaviour,
            ledger: ledger, ownDemand: ownDemand, debts: debts, speeds: speeds, hasHolderLists: holderLists.count > 0)
    }

    func holderLists(after last: FileID?) -> [Verified<HolderList>] {
        holderLists.ids(after: last, limit: HolderList.pageSize) { _, _ in true }.compactMap { holderLists[$0] }
    }

    /// The latest one, whether or not it is archived.
    func withdrawal(of file: FileID, by publisher: NodeID) -> Withdrawal? {
        [withdrawals[file], archive[file]].compactMap { $0?[publisher]?.statement.value }.max {
            $0.sequence < $1.sequence
        }
    }

    /// What `WithdrawalArchive` finds for a request.
    func archivedWithdrawals(for request: PeerRequest) -> [RememberedWithdrawal] {
        guard !archive.isEmpty else { return [] }
        return request.offeredFiles.flatMap { file in
            [withdrawals[file], archive[file]].flatMap { $0?.values.sorted { $0.publisher < $1.publisher } ?? [] }
        }
    }

    private var knownNews: [Verified<MemberNews>] {
        guard !news.isEmpty else { return installed }
        let written = news.values.flatMap(\.self).sorted { $0.key < $1.key }.compactMap(\.value)
        return installed.filter { news[$0.value.subject]?[NewsKey($0.value)] == nil } + written
    }

    /// Files with pieces that are recorded as present, but are not on this disk.
    var lies: [FileID] {
        holdings.values.filter { holding in
            holding.pieces.runs.contains { !has($0, of: holding.file) }
        }.map(\.file).sorted()
    }
}

/// Identifies an item of member news. Newer news replaces older news with the same key.
private struct NewsKey: Hashable, Comparable {
    let subject: ShortID
    let kind: UInt8
    let issuer: ShortID

    /// The key of a member's card.
    init(cardOf member: ShortID) {
        (subject, kind, issuer) = (member, 0, member)
    }

    init(_ news: MemberNews) {
        subject = news.subject
        issuer = news.author
        kind =
            switch news {
            case .card: 0
            case .status: 1
            case .departure: 2
            case .vote: 3
            }
    }

    static func < (left: Self, right: Self) -> Bool {
        (left.subject, left.kind, left.issuer) < (right.subject, right.kind, right.issuer)
    }
}
