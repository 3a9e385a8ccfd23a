import Allowance
import Primitives

/// The audits that this node was asked to perform. They run one at a time.
///
/// In each audit, the holder has to send one block. So each branch (a member and its invitees) may cause only a few
/// audits that fail to confirm its accusation. False accusations against holders therefore cost little, and cannot
/// displace the accusations from other branches.
struct AuditQueue: Sendable {
    struct Entry: Sendable {
        let request: AuditRequest
        let asker: NodeID
        /// The asker's branch; nil if it belongs to none.
        let branch: NodeID?
    }

    /// The most waiting audits. Further requests are ignored.
    static let limit = 256
    /// The most waiting audits of one branch.
    static let branchLimit = 64
    /// Limits how often one branch may ask for audits that find nothing.
    static let fruitlessRate = TokenRate(burst: 8, every: .seconds(3_600))
    /// The most passed audits that are remembered. If there are more, the oldest is forgotten.
    static let passedLimit = 1_024
    /// The approximate cost of passing an accusation on to all neighbours.
    private static let accusationBytes: Int64 = 12_000

    private(set) var running: Entry?
    private var waiting: [Entry] = []
    private var fruitless: [NodeID?: TokenBucket] = [:]
    /// Holders that have passed an audit. Before `until`, the branch that asked cannot have the holder audited again.
    private var passed: [(holder: NodeID, branch: NodeID?, until: Instant)] = []
    private var accusations = TokenBucket()

    var canBegin: Bool { running == nil && !waiting.isEmpty }

    mutating func add(_ entry: Entry, at now: Instant) {
        guard waiting.count < Self.limit, waiting.count(where: { $0.branch == entry.branch }) < Self.branchLimit,
            isAllowed(entry, at: now)
        else { return }
        // Several neighbours pass on the same accusation.
        if waiting.contains(where: { $0.request == entry.request && isAllowed($0, at: now) }) { return }
        waiting.append(entry)
    }

    /// Begins the next audit for which `isNeeded` is true. Returns nil if there is none, or one is running.
    mutating func begin(at now: Instant, where isNeeded: (AuditRequest) -> Bool) -> AuditRequest? {
        while canBegin {
            let entry = waiting.removeFirst()
            guard isAllowed(entry, at: now), isNeeded(entry.request) else { continue }
            running = entry
            return entry.request
        }
        return nil
    }

    /// Ends the running audit.
    /// - Parameter pause: if the holder has passed, how long the same branch must wait for another audit of it.
    mutating func end(_ outcome: AuditOutcome, pause: Duration, at now: Instant) {
        guard let entry = running else { return }
        running = nil
        guard outcome != .wrongBytes else { return }
        fruitless = fruitless.filter { !$0.value.isFull(at: now) }
        _ = fruitless[entry.branch, default: TokenBucket()].spend(Self.fruitlessRate, at: now)
        guard outcome == .passed else { return }
        passed = passed.filter { now < $0.until }.suffix(Self.passedLimit - 1)
        passed.append((entry.request.holder, entry.branch, now + pause))
    }

    /// Pays for passing on an accusation, and returns false if that is not affordable. Accusations may take a quarter
    /// of the allowance for messages between nodes.
    mutating func affordAccusation(share: ByteCount, at now: Instant) -> Bool {
        let overlay = max(share.bytes / 100, AllowanceLimits.smallestOverlay.bytes)
        return accusations.spend(TokenRate(monthly: overlay / 4 / Self.accusationBytes), at: now)
    }

    private func isAllowed(_ entry: Entry, at now: Instant) -> Bool {
        fruitless[entry.branch]?.left(of: Self.fruitlessRate, at: now) ?? 1 > 0
            && !passed.contains { $0.holder == entry.request.holder && $0.branch == entry.branch && now < $0.until }
    }
}
