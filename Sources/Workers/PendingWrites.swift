import Catalogue
import Membership
import Overlay
import Primitives

/// The queue of records that wait to be written, with the closures to call afterwards.
///
/// The queue stays bounded even if the database refuses writes for days. If a newer record replaces an older one, only
/// the newer one is kept. So the number of records is limited by the number of known members, files and withdrawals.
/// Some closures answer other nodes. Only the newest of these are kept (`replies`), since older requests have timed out
/// long ago. There are few other closures, because no files are accepted while the database refuses writes.
struct PendingWrites {
    struct Entry {
        var records: [StoredChange]
        /// Whether the closure only sends answers to other nodes.
        var isReply = false
        var then: (@Sendable () -> Void)?
    }

    /// The most answers that `compact` keeps. Even a busy node takes a few seconds to get this many requests, so a
    /// dropped answer has waited at least that long.
    static let replies = 1_024
    /// The queue is compacted when it reaches this many entries, and again whenever it has doubled since the last
    /// compaction.
    static let compactionThreshold = 4_096

    private(set) var entries: [Entry] = []
    private var tidyAt = Self.compactionThreshold

    var records: [StoredChange] { entries.flatMap(\.records) }

    mutating func append(_ entry: Entry) {
        entries.append(entry)
        if entries.count >= tidyAt { compact() }
    }

    /// Puts entries back at the front of the queue after a failed write.
    mutating func putBack(_ earlier: PendingWrites) {
        entries = earlier.entries + entries
        compact()
    }

    mutating func compact() {
        var isKnown = Set<Key>()
        var forgotten: [ShortID: Int] = [:]
        var replies = 0
        for index in entries.indices.reversed() {
            var kept: [StoredChange] = []
            for record in entries[index].records.reversed() {
                if case .member(.forget(let id)) = record { forgotten[id.short, default: 0] += 1 }
                if isKnown.insert(Key(record, forgotten)).inserted { kept.append(record) }
            }
            entries[index].records = kept.reversed()
            guard entries[index].isReply, entries[index].then != nil else { continue }
            replies += 1
            if replies > Self.replies { entries[index].then = nil }
        }
        entries.removeAll { $0.records.isEmpty && $0.then == nil }
        tidyAt = max(Self.compactionThreshold, 2 * entries.count)
    }

    /// Identifies the subject of a record. A later record replaces an earlier one with the same key, even if other
    /// records were added in between.
    private enum Key: Hashable {
        case ledger
        case ownDemand
        case debts
        case speeds
        case ownVersion
        /// Forgetting a member deletes all news about it. News from before the deletion and news from after it have
        /// different generations, so that they do not replace each other.
        case news(ShortID, kind: Int, issuer: ShortID?, generation: Int)
        case forgotten(ShortID, generation: Int)
        case statement(NetworkStatement.Key)
        case holding(FileID)
        case posting(FileID)
        case pieces(FileID)
        case complete(FileID)
        case removed(FileID)
        case withdrawal(FileID, NodeID)
        case archived(FileID, NodeID, sequence: UInt64)
        case holders(FileID)
        case owed(FileID)
        case denial(DenyRule)
        case misbehaviour(NodeID)

        init(_ record: StoredChange, _ forgotten: [ShortID: Int]) {
            switch record {
            case .ledger: self = .ledger
            case .ownDemand: self = .ownDemand
            case .debts: self = .debts
            case .speeds: self = .speeds
            case .member(.ownVersion): self = .ownVersion
            case .member(.statement(let statement)): self = .statement(statement.value.key)
            case .member(.statementForgotten(let key)): self = .statement(key)
            case .member(.forget(let id)): self = .forgotten(id.short, generation: forgotten[id.short] ?? 0)
            case .member(.news(let news)):
                let subject = news.value.subject
                let generation = forgotten[subject] ?? 0
                switch news.value {
                case .card: self = .news(subject, kind: 1, issuer: nil, generation: generation)
                case .status: self = .news(subject, kind: 2, issuer: nil, generation: generation)
                case .vote(let vote): self = .news(subject, kind: 3, issuer: vote.issuer, generation: generation)
                case .departure: self = .news(subject, kind: 4, issuer: nil, generation: generation)
                }
            case .holding(.holding(let holding)): self = .holding(holding.file)
            case .holding(.posting(let posting, _)): self = .posting(posting.value.file)
            case .holding(.pieces(let file, _)): self = .pieces(file)
            case .holding(.complete(let file, _)): self = .complete(file)
            case .holding(.removed(let file)): self = .removed(file)
            case .holding(.withdrawal(let withdrawal)):
                self = .withdrawal(withdrawal.file, withdrawal.publisher)
            case .holding(.withdrawalForgotten(let file, let publisher)): self = .withdrawal(file, publisher)
            case .holding(.withdrawalArchived(let withdrawal, _)):
                self = .archived(withdrawal.file, withdrawal.publisher, sequence: withdrawal.sequence)
            case .holding(.holders(let file, _)): self = .holders(file)
            case .holding(.withdrawalToSign(let withdrawal)): self = .owed(withdrawal.file)
            case .holding(.withdrawalToSignRemoved(let file)): self = .owed(file)
            case .holding(.denial(let denial, _)), .holding(.denialLifted(let denial)): self = .denial(denial)
            case .holding(.misbehaviour(let member, _)): self = .misbehaviour(member)
            }
        }
    }
}
