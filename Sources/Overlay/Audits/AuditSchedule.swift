import Catalogue
import Membership
import Primitives

/// Decides when this node requests an audit of another holder, and which copy is audited.
struct AuditSchedule: Sendable {
    typealias Copy = (posting: Posting, announcement: HolderAnnouncement)

    /// The pause before a new holder is audited. A file's holders choose different pauses, so the first audit that
    /// fails makes the others unnecessary.
    static let firstPause = Duration.seconds(120)...Duration.seconds(240)
    /// The pause between audits while further holders are due for an audit.
    static let shortPause = Duration.seconds(5)...Duration.seconds(15)
    /// The pause if no holder is due for an audit.
    static let longPause = Duration.seconds(1_800)...Duration.seconds(5_400)
    /// The shortest time between two audits of one holder.
    static let shortestInterval = Duration.seconds(12 * 3_600)
    /// A node begins one audit a month for every 8 MB of its share. An audit costs about 30 kB in all, which is 0.4 %
    /// of those 8 MB.
    static let sharePerAudit = ByteCount.megabytes(8)
    /// Limits a burst of audits to one day's budget. Otherwise a small publisher would spend two weeks' budget on
    /// auditing the new holders after one flash crowd.
    static let burstsPerMonth = 30
    /// The usual number of nodes that audit a holder: the publisher and the other holders of a file.
    static let auditors: Int64 = 4

    private(set) var due: Instant?
    /// The copy that is about to be audited. It is set while the runtime makes the Merkle proof of the chosen block.
    var sampled: Copy?
    /// When each holder is audited again.
    private var nextAudits: [NodeID: Instant] = [:]
    private var budget = TokenBucket()
    var generator: SeededGenerator

    init(generator: SeededGenerator) { self.generator = generator }

    /// The time between two audits of a holder. It is longer if the holder's share is small, because the holder pays
    /// for sending the blocks.
    static func interval(for holder: Member) -> Duration {
        let monthly = holder.card.value.monthlyShare.bytes / sharePerAudit.bytes / auditors
        return max(shortestInterval, .month / Int(max(1, monthly)))
    }

    /// Called when the holders of a file may have changed.
    mutating func note(_ route: FileRoute, at now: Instant) {
        guard route.isAuditable, due.map({ $0 > now + Self.firstPause.upperBound }) ?? true,
            route.holders.contains(where: { nextAudits[$0.id] == nil })
        else { return }
        pause(Self.firstPause, at: now)
    }

    /// Chooses the next copy to audit, and sets `due`. Holders that were never audited come first, and half of the
    /// budget is reserved for them.
    /// - Parameter share: this node's monthly share.
    mutating func choose(from copies: [Copy], share: ByteCount, at now: Instant) -> Copy? {
        let monthly = Int(max(2, share.bytes / Self.sharePerAudit.bytes))
        let rate = TokenRate(burst: max(2, monthly / Self.burstsPerMonth), every: .month / monthly)
        var open = copies.filter { nextAudits[$0.announcement.holder] == nil }
        if open.isEmpty, !budget.isLow(rate, at: now) {
            open = copies.filter { nextAudits[$0.announcement.holder].map { $0 <= now } ?? true }
        }
        guard let copy = open.randomElement(using: &generator), budget.spend(rate, at: now) else {
            pause(Self.longPause, at: now)
            return nil
        }
        pause(Self.shortPause, at: now)
        return copy
    }

    mutating func noteAudit(of holder: Member, at now: Instant) {
        nextAudits[holder.id] = now + Self.interval(for: holder)
    }

    mutating func forget(_ member: NodeID) { nextAudits[member] = nil }

    private mutating func pause(_ range: ClosedRange<Duration>, at now: Instant) {
        let nanoseconds = range.lowerBound.wholeNanoseconds...range.upperBound.wholeNanoseconds
        due = now + .nanoseconds(Int64.random(in: nanoseconds, using: &generator))
    }
}
