import Catalogue
import Edge
import Library
import Operations
import Overlay
import Primitives
import Storage
import Transport
import Workers

/// Reads which of this node's files a supporter may hold, and plans its next copies.
struct SupportedFileChoice: Sendable {
    let inbox: Inbox
    let library: Library
    let allowance: LockedAllowance
    let roster: SupporterRoster
    let budgets: FileBudgets
    let archive: WithdrawalArchive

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

    /// See `SupportNeeds.plan`.
    func plan(_ scope: OutsideCopies.Scope, for id: NodeID, since start: WallTime, at now: Instant) async
        -> OutsideHolder.Event?
    {
        guard let needs = await inbox.ask({ SupportNeeds(of: $0) }) else { return nil }
        let plan = needs.plan(
            scope, for: id, among: roster.holders, allowance.usage, since: start, at: SystemClock.wallTime, now
        ) { posting, id in
            roster[id].map { mayHold(posting, for: $0.terms.account) } ?? false
        }
        return .planned(take: plan.take, drop: plan.drop)
    }

    private func mayHold(_ posting: Posting, for account: String?) -> Bool {
        // A supporter is not told how much of a budget is spent.
        posting.isForSupporters && !budgets.isLimited(posting.file) && posting.expires ?? .latest > SystemClock.wallTime
            && !posting.vouchesForOthers && library.maySupport(posting.file, for: account)
            && !library.vouchesForOthers(posting.file, length: posting.length)
    }
}
