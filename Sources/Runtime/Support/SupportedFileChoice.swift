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

    /// Those of these files that a supporter of this account may hold now; nil if the node is stopping.
    func permitted(among files: [FileID], for account: String?) async -> [Posting]? {
        await inbox.ask { overlay in
            var postings: [Posting] = []
            for file in files { if let posting = overlay.catalogue.posting(here: file) { postings.append(posting) } }
            return postings
        }?.filter { mayHold($0, for: account) }
    }

    /// Those of these files that this node has not withdrawn, and yet lacks, as after the restore of an older backup. A
    /// supporter may have the last copy. Nil if that cannot be told now.
    func stranded(among files: [FileID]) async -> Set<FileID>? {
        guard
            let lacking = await inbox.ask({ overlay in
                var lacking: [(file: FileID, isPosted: Bool)] = []
                for file in files {
                    let isPosted = overlay.catalogue.isPosted(here: file)
                    if isPosted
                        ? overlay.catalogue.route(of: file)?.own != .complete : !overlay.catalogue.hasWithdrawn(file)
                    {
                        lacking.append((file, isPosted))
                    }
                }
                return lacking
            }), let archived = try? await archive.withdrawals(of: lacking.filter { !$0.isPosted }.map(\.file))
        else { return nil }
        return Set(lacking.map(\.file)).subtracting(archived.map(\.file))
    }

    /// - Parameter resting: files whose copies have failed lately.
    func plan(for supporter: Supporter, holding held: Set<FileID>, resting: Set<FileID>, _ report: SupportReport) async
        -> SupportPlan?
    {
        let day = SystemClock.wallTime.day - Self.days
        guard let totals = try? await library.database.perform({ try $0.exchangeByFile(since: day) }),
            let (entries, own, kept) = await inbox.ask({ ($0.catalogue.entries, $0.catalogue.own, $0.kept) })
        else { return nil }
        var read: [FileID: ByteCount] = [:]
        for (id, total) in totals { read[library.file(countedAs: id), default: .zero] += total.own + total.received }
        let files = entries.stored.compactMap { id -> SupportPlan.File? in
            guard let posting = entries.posting(of: id), posting.publisher == own, !resting.contains(id),
                mayHold(posting, for: supporter.terms.account)
            else { return nil }
            return SupportPlan.File(
                id: id, length: posting.length, read: read[id] ?? .zero, postedAt: posting.postedAt,
                isHeld: held.contains(id),
                supporters: read[id] == nil ? 0 : roster.holderCount(of: id))
        }
        let (usage, promised) = (allowance.usage, roster.offeredSize)
        // A tenth of the share in a period, with the copies for members, and nothing that this node's readers will need.
        let spare = min(usage.limits.share / 10 - usage.spent[.replication], usage.remaining - kept)
        // The allowance pays for packet headers too.
        let forCopies = usage.remaining(for: .replication).percent(90)
        return SupportPlan(
            for: files,
            with: .init(
                room: report.room, lendable: report.lendable, forCopies: forCopies - promised,
                forUnread: spare - promised))
    }

    private func mayHold(_ posting: Posting, for account: String?) -> Bool {
        // A supporter is not told how much of a budget is spent.
        posting.isForSupporters && !budgets.isLimited(posting.file) && posting.expires ?? .latest > SystemClock.wallTime
            && library.maySupport(posting.file, for: account)
    }
}

extension Posting {
    var isForSupporters: Bool { audience == .network && !file.isPrivate && replicas > 0 && length > .zero }
}
