public import Allowance
public import Primitives
internal import Synchronization

/// Limits what all nodes together send to the readers of a file in its publisher's period. Each holder counts what it
/// sends, and exchanges counts with the publisher. So no reader waits for another node, and the limit is approximate.
/// While the publisher is away, the holders exchange counts with each other.
public final class FileBudgets: Sendable {
    /// The most files with a budget that one publisher can have at a node.
    public static let limitOfPublisher = 256
    /// Beyond this many budgets, those of other publishers are refused.
    private static let limit = 4096
    private static let messagesAtOnce = 32

    private let own: NodeID
    private let budgets: Mutex<[FileID: FileBudget]>

    /// - Parameter stored: an earlier value of `stored`.
    public init(own: NodeID, stored: [UInt8] = []) {
        self.own = own
        var (reader, budgets) = (WireReader(stored), [FileID: FileBudget]())
        // After a renewal of the identity, this node's budgets are stored under its earlier ID.
        let storedBy = try? reader.nodeID()
        while var budget = try? FileBudget(from: &reader) {
            if budget.publisher == storedBy { budget.publisher = own }
            budgets[budget.own.file] = budget
        }
        self.budgets = Mutex(budgets)
    }

    public var stored: [UInt8] {
        own.bytes.array + budgets.withLock { $0 }.sorted { $0.key < $1.key }.flatMap(\.value.wireBytes)
    }

    public var isEmpty: Bool { budgets.withLock { $0.isEmpty } }

    /// The budgets of this node's files, with what all nodes have sent.
    public var posted: [BudgetCount] {
        budgets.withLock {
            $0.values.filter { $0.publisher == own && $0.own.limit < BudgetCount.unlimited }.map(\.total)
        }
    }

    public func isLimited(_ file: FileID) -> Bool {
        budgets.withLock { $0[file].map { $0.own.limit < BudgetCount.unlimited } ?? false }
    }

    /// Sets the budget of a file that is posted here, or lifts it. What was sent in this period still counts.
    /// - Returns: false if too many files have a budget.
    public func set(_ limit: ByteCount?, for file: FileID, in period: Period) -> Bool {
        let limit = min(limit ?? .max, BudgetCount.unlimited)
        return budgets.withLock { budgets in
            if budgets[file]?.publisher == own {
                budgets[file]?.own.limit = limit
            } else if limit == BudgetCount.unlimited {
                budgets[file] = nil
            } else {
                guard budgets.values.count(where: { $0.publisher == own }) < Self.limitOfPublisher else { return false }
                budgets[file] = FileBudget(file, of: own, limit: limit, in: period)
            }
            return true
        }
    }

    /// Lets a budget of this node go on from what has been counted under another ID.
    public func raiseCount(of file: FileID, to sent: ByteCount) {
        budgets.withLock { budgets in
            guard let counted = budgets[file]?.total.sent, counted < sent else { return }
            budgets[file]?.add((sent - counted).bytes)
        }
    }

    /// Whether all these files can have a budget.
    public func hasRoom(for files: Set<FileID>) -> Bool {
        budgets.withLock { files.union($0.filter { $1.publisher == own }.keys).count <= Self.limitOfPublisher }
    }

    /// The other members whose budgets are kept here.
    public var publishers: Set<NodeID> { budgets.withLock { Set($0.values.map(\.publisher)).subtracting([own]) } }

    /// The files of other members whose period is over.
    public func ended(at now: WallTime) -> [FileID] {
        budgets.withLock { $0.filter { $1.publisher != own && now >= $1.own.period.ends }.map(\.key) }
    }

    /// Begins budgets anew whose period has changed, and forgets them if they were lifted or their file is gone.
    /// - Parameter period: this node's.
    public func review(in period: Period, at now: WallTime, isPosted: (FileID, _ by: NodeID) -> Bool) {
        budgets.withLock { budgets in
            budgets = budgets.compactMapValues { budget in
                let count = budget.own
                let current = budget.publisher == own ? period : count.period.repeated(until: now)
                guard count.period != current else { return budget }
                guard count.limit < BudgetCount.unlimited, isPosted(count.file, budget.publisher) else { return nil }
                var next = FileBudget(count.file, of: budget.publisher, limit: count.limit, in: current)
                next.own.terms = count.terms
                return next
            }
        }
    }

    // MARK: Readers

    /// When the file may be sent again; nil if it may be sent now.
    func renewal(of file: FileID, by publisher: NodeID) -> WallTime? {
        budgets.withLock { $0[file].flatMap { $0.publisher == publisher && $0.isSpent ? $0.own.period.ends : nil } }
    }

    /// Counts a response in full. If the file has a budget, returns a closure to call with the bytes that were sent.
    func begin(_ size: Int64, of file: FileID) -> ((Int64) -> Void)? {
        let period = budgets.withLock { budgets in
            budgets[file]?.add(size)
            return budgets[file]?.own.period
        }
        guard let period else { return nil }
        return { sent in self.budgets.withLock { if $0[file]?.own.period == period { $0[file]?.add(sent - size) } } }
    }

    /// The publisher counts the readers whom it sends to a holder that does not keep the budget, such as a mirror.
    func redirected(_ size: Int64, of file: FileID, to holder: NodeID) {
        budgets.withLock { if $0[file]?.publisher == own, $0[file]?.others[holder] == nil { $0[file]?.add(size) } }
    }

    // MARK: Other nodes

    /// The counts to send now. The caller must sign the terms of this node, and report each outcome to `delivered`.
    /// - Parameter absent: the publishers that are known to be away.
    public func takeDue(at now: Instant, absent: Set<NodeID>, holders: (FileID) -> [NodeID])
        -> [(count: BudgetCount, to: NodeID)]
    {
        var due: [(count: BudgetCount, to: NodeID)] = []
        let states = budgets.withLock { $0.mapValues { ($0.publisher, $0.isPublisherSilent(at: now)) } }
        for (file, (publisher, isSilent)) in states {
            let tellsAll = publisher == own || isSilent || absent.contains(publisher)
            let nodes = (tellsAll ? holders(file).filter { $0 != publisher } : []) + [publisher]
            for node in nodes where node != own && due.count < Self.messagesAtOnce {
                guard let count = budgets.withLock({ $0[file]?.takeDue(for: node, from: own, at: now) }) else {
                    continue
                }
                due.append((count, node))
            }
        }
        return due
    }

    public enum Delivery: Sendable {
        case accepted, failed
        /// The receiver keeps no such budget.
        case unknown
    }

    public func delivered(_ count: BudgetCount, to node: NodeID, _ outcome: Delivery, at now: Instant) {
        budgets.withLock { budgets in
            guard let budget = budgets[count.file], budget.own.period.isAbout(count.period) else { return }
            // It was lifted while this node could not be told.
            if outcome == .unknown, node == budget.publisher { return budgets[count.file] = nil }
            budgets[count.file]?.delivered(count, to: node, isAccepted: outcome == .accepted, at: now)
        }
    }

    /// Takes a count from the file's publisher or from one of its holders. The caller has checked the terms' signature.
    /// - Parameter publisher: nil if the file is unknown here.
    func accept(_ count: BudgetCount, from member: NodeID, isHolder: Bool, publisher: NodeID?, at now: WallTime) -> Bool
    {
        budgets.withLock { budgets in
            let known = budgets[count.file]
            let isCurrent = known?.own.period.isAbout(count.period) == true
            if known?.publisher == own {
                guard isCurrent, isHolder || known?.others[member] != nil else { return false }
                budgets[count.file]?.note(count.sent, of: member)
                return true
            }
            guard let publisher, publisher != own, isHolder || member == publisher,
                count.terms.map({ $0.file == count.file && $0.publisher == publisher }) != false,
                known != nil || hasRoom(for: publisher, beside: budgets)
            else { return false }
            if member == publisher {
                if !isCurrent || known?.publisher != publisher {
                    budgets[count.file] = FileBudget(count.file, of: member, limit: count.limit, in: count.period)
                }
                budgets[count.file]?.take(fromPublisher: count)
                return true
            }
            if known == nil, let terms = count.terms {
                budgets[count.file] = FileBudget(
                    count.file, of: publisher, limit: min(terms.limit, BudgetCount.unlimited),
                    in: terms.period.repeated(until: now))
                budgets[count.file]?.own.terms = terms
            }
            guard budgets[count.file]?.own.period.isAbout(count.period) == true else { return false }
            budgets[count.file]?.take(count, fromOtherHolder: member)
            return true
        }
    }

    private func hasRoom(for publisher: NodeID, beside budgets: [FileID: FileBudget]) -> Bool {
        budgets.count < Self.limit && budgets.values.count { $0.publisher == publisher } < Self.limitOfPublisher
    }
}
