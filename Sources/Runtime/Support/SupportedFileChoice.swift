import Allowance
import Catalogue
import Edge
import Library
import Operations
import Overlay
import Primitives
import Storage
import Transport

/// Reads which of this node's files a supporter may hold, and plans its next copies.
struct SupportedFileChoice: Sendable {
    let inbox: Inbox
    let library: Library
    let allowance: LockedAllowance
    let roster: SupporterRoster
    let budgets: FileBudgets
    let archive: WithdrawalArchive

    /// Downloads count for so many days.
    private static let days = 30
    /// So many readers can come before their downloads are counted and a copy is made.
    private static let fewDownloads: Int64 = 16

    /// Those of these files that a supporter of this account may hold now; nil if the node is stopping.
    func permitted(among files: [FileID], for account: String?) async -> [Posting]? {
        await inbox.ask { overlay in
            var postings: [Posting] = []
            for file in files { if let posting = overlay.catalogue.posting(here: file) { postings.append(posting) } }
            return postings
        }?.filter { mayHold($0, for: account) }
    }

    /// Those of a supporter's copies that this node lacks although it has not ended their postings, as after the restore of
    /// an older backup. The supporter may have the last copy. Nil if that cannot be told now.
    /// - Parameter copies: with the sequence numbers of their postings.
    func stranded(among copies: [FileID: UInt64]) async -> Set<FileID>? {
        guard
            let (unknown, incomplete) = await inbox.ask({ overlay in
                var (unknown, incomplete) = (Set<FileID>(), Set<FileID>())
                for (file, sequence) in copies {
                    if overlay.catalogue.isPosted(here: file) {
                        if overlay.catalogue.route(of: file)?.own != .complete { incomplete.insert(file) }
                    } else if overlay.catalogue.lastKnownSequence(of: file) < sequence {
                        unknown.insert(file)
                    }
                }
                return (unknown, incomplete)
            }), let archived = try? await archive.withdrawals(of: Array(unknown))
        else { return nil }
        let ended = archived.filter { $0.statement.value.lastKnownSequence >= copies[$0.file] ?? 0 }
        return unknown.subtracting(ended.map(\.file)).union(incomplete)
    }

    /// - Parameters:
    ///   - start: files from before this time have had their chance to find readers.
    ///   - resting: files whose copies have failed lately.
    func plan(
        for supporter: Supporter, since start: WallTime, holding held: Set<FileID>, resting: Set<FileID>,
        _ report: OutsideHolder.Report
    )
        async
        -> SupportPlan?
    {
        let day = SystemClock.wallTime.day - Self.days
        guard let totals = try? await library.database.perform({ try $0.exchangeByFile(since: day) }),
            let (entries, own, kept) = await inbox.ask({ ($0.catalogue.entries, $0.catalogue.own, $0.kept) })
        else { return nil }
        let (usage, promised) = (allowance.usage, roster.offeredSize)
        var read: [FileID: ByteCount] = [:]
        for (id, total) in totals { read[library.file(countedAs: id), default: .zero] += total.own + total.received }
        let files = entries.stored.compactMap { id -> SupportPlan.File? in
            guard let posting = entries.posting(of: id), posting.publisher == own, !resting.contains(id),
                mayHold(posting, for: supporter.terms.account)
            else { return nil }
            let isNew = posting.postedAt >= start && SystemClock.wallTime - posting.postedAt < .seconds(86_400)
            return SupportPlan.File(
                id: id, length: posting.length, read: read[id] ?? .zero, postedAt: posting.postedAt,
                isHeld: held.contains(id),
                supporters: read[id] == nil && !isNew ? 0 : roster.holderCount(of: id),
                isUrgent: isNew && posting.length > usage.remaining / Self.fewDownloads)
        }
        // A tenth of the share in a period, with the copies for members, and nothing that this node's readers will need.
        let spare = min(usage.limits.share / 10 - usage.spent[.replication], usage.remaining - kept)
        // The allowance pays for packet headers too.
        let forCopies = usage.remaining(for: .replication).percent(90)
        return SupportPlan(
            for: files,
            with: .init(
                room: report.room, lendable: report.lendable, forCopies: forCopies - promised,
                forUnread: spare - promised, forUrgent: usage.limits.share / 3 - usage.spent[.replication] - promised))
    }

    private func mayHold(_ posting: Posting, for account: String?) -> Bool {
        // A supporter is not told how much of a budget is spent.
        posting.isForSupporters && !budgets.isLimited(posting.file) && posting.expires ?? .latest > SystemClock.wallTime
            && !posting.vouchesForOthers && library.maySupport(posting.file, for: account)
            && !library.vouchesForOthers(posting.file, length: posting.length)
    }
}

extension Posting {
    var isForSupporters: Bool { audience == .network && !file.isPrivate && replicas > 0 && length > .zero }
}
