public import Primitives

/// How many bytes this node may send in a period, such as a month, and in a day. These bytes are divided among four
/// classes of traffic: files for clients (serving), files for other nodes (replication), messages between nodes
/// (overlay), and redirects and errors (answers).
///
/// Replication, overlay and answers each have a guaranteed part. Serving and replication may use everything that is not
/// guaranteed to others. Answers may use all but the overlay's part, since a redirect is the best use of a byte. The
/// overlay may not exceed its part. A day's limit is divided in the same way, and applies in addition to the period's.
public struct AllowanceLimits: Hashable, Sendable {
    var whole: ClassBudgets
    let ofDay: ClassBudgets?
    /// The bytes of each period that are only for readers of this node's own files; nil if `OwnDemand` decides.
    public let keep: ByteCount?
    /// The current day, whether or not it has a limit; set by the ledger.
    public internal(set) var day: LedgerDay?
    public var bill = BillLimits()

    /// One exbibyte. Larger shares are reduced to this size, so that no sum of counts overflows.
    public static let largestShare = ByteCount(1 << 60 as Int64)
    /// The part kept for replication. Without it, downloads could use up the allowance, and a file that becomes popular
    /// could not be copied to more nodes.
    public static let replicationPercent: Int64 = 10
    /// The part kept for redirects and errors: enough for 40 redirects of 750 bytes per megabyte served.
    public static let answersPercent: Int64 = 3
    /// The part kept for the overlay, or `smallestOverlay` if that is more.
    public static let overlayPercent: Int64 = 1
    /// The bytes that gossip between nodes needs in a month, however small the share is. A shorter period gets the same
    /// number, since a node may need all these bytes at once to start or to catch up. Each node limits how often it
    /// sends gossip, so that a month needs no more.
    public static let smallestOverlay = ByteCount.megabytes(3)
    /// The overlay never gets more than this part of the share, even if `smallestOverlay` is more.
    public static let largestOverlayPercent: Int64 = 10

    /// A negative share counts as zero.
    /// - Parameter daily: the limit for a day; nil if there is none.
    public init(share: ByteCount, daily: ByteCount? = nil, keep: ByteCount? = nil) {
        self.keep = keep
        whole = ClassBudgets(share)
        ofDay = daily.map { ClassBudgets($0) }
    }

    /// The bytes that this node may send for Potluck in a period.
    public var share: ByteCount { whole.total }
    /// The bytes that this node may send for Potluck in a day; nil if the day has no limit.
    public var daily: ByteCount? { ofDay?.total }

    /// The smaller of the period's limit and the day's limit.
    public var most: ByteCount { min(share, daily ?? share) }

    /// The bytes that a class is guaranteed in a period.
    public func guaranteed(_ kind: TrafficClass) -> ByteCount { whole.guarantees[kind] }

    /// The most a class may send in a period if the others send nothing.
    public func ceiling(_ kind: TrafficClass) -> ByteCount { whole.ceiling(kind) }

    /// The bytes that a class may send in addition to `used`, within the period's limit and the day's limit. The result
    /// is the most that can be reserved, leased, or spent without a reservation.
    public func room(for kind: TrafficClass, beside used: ClassTotals) -> ByteCount {
        min(roomInPeriod(for: kind, beside: used), roomToday(for: kind, beside: used) ?? .max)
    }

    /// The bytes that a class may send in addition to `used`, if only the period's limit counts.
    public func roomInPeriod(for kind: TrafficClass, beside used: ClassTotals) -> ByteCount {
        min(whole.room(for: kind, beside: used), roomInBill(for: kind, beside: used))
    }

    /// Whether the bill leaves readers less than the share does.
    public func isBoundByBill(beside used: ClassTotals) -> Bool {
        roomInBill(for: .serving, beside: used) < whole.room(for: .serving, beside: used)
    }

    /// What readers of other publishers' files must leave of `room`, for the machine's other programs.
    public func roomForOthers(beside used: ClassTotals) -> ByteCount {
        bill.lendingCap.map { max(.zero, room(for: .serving, beside: used) - max(.zero, $0 - used.sum)) } ?? .zero
    }

    /// The longest copy that is worth receiving. If that costs allowance, enough has to remain to send it twice, and
    /// copies that nobody reads must not take more than a third of the share.
    public func longestCopy(lendable: ByteCount, beside used: ClassTotals) -> ByteCount {
        guard bill.counts == .both else { return bill.receivable?.percent(90) ?? .max }
        return max(.zero, min(lendable / 3, share / 3 - used.replication))
    }

    private func roomInBill(for kind: TrafficClass, beside used: ClassTotals) -> ByteCount {
        bill.caps.map { max(.zero, $0[kind] - used.sum) } ?? .max
    }

    /// The bytes that a class may send in addition to `used`, if only the day's limit counts; nil if the day has no
    /// limit.
    /// - Parameter used: the bytes used in the period.
    public func roomToday(for kind: TrafficClass, beside used: ClassTotals) -> ByteCount? {
        // Until the current day is known, all used bytes count as sent today.
        ofDay?.room(for: kind, beside: usedToday(of: used) ?? used)
    }

    /// Whose connections can still be paid for, if only to refuse them.
    func callers(beside used: ClassTotals) -> Callers {
        let canAnswer =
            whole.canAnswer(beside: used) && ofDay?.canAnswer(beside: usedToday(of: used) ?? used) != false
            && roomInBill(for: .answers, beside: used) >= ClassBudgets.fewestAnswers
        return canAnswer
            ? .everybody : fits(ClassBudgets.fewestAnswers, for: .overlay, beside: used) ? .members : .nobody
    }

    /// The smallest share with which this node could answer clients again, for example with a redirect to another copy.
    /// Nil if the node can answer clients now.
    /// - Parameter used: the bytes used in the period.
    public func leastShareToAnswer(beside used: ClassTotals) -> ByteCount? { whole.leastToAnswer(beside: used) }

    /// The smallest daily limit with which this node could answer clients again. Nil if the day has no limit, or if its
    /// limit permits answers now.
    public func leastDailyToAnswer(beside used: ClassTotals) -> ByteCount? {
        ofDay?.leastToAnswer(beside: usedToday(of: used) ?? used)
    }

    /// The part of `used` that was sent today; nil until the current day is known.
    public func usedToday(of used: ClassTotals) -> ClassTotals? { day.map { (used - $0.before).max(.zero) } }

    /// Whether bytes that were debited under the `older` limits, but not sent, may no longer be refunded. This is so
    /// when a daily limit is introduced, and when a new day with a limit begins. A refund of bytes from an earlier day
    /// would enlarge today's limit.
    func invalidatesRefunds(from older: AllowanceLimits) -> Bool {
        guard daily != nil, let day else { return false }
        return older.daily == nil || older.day?.period != day.period
    }

    /// Whether a class may send this many bytes in addition to `used`.
    public func fits(_ size: ByteCount, for kind: TrafficClass, beside used: ClassTotals) -> Bool {
        size <= room(for: kind, beside: used)
    }

    /// Whether the limits still cover the bytes that a class has reserved, in addition to `used`.
    public func pays(_ reserved: ByteCount, for kind: TrafficClass, beside used: ClassTotals) -> Bool {
        let today = ofDay?.room(for: kind, beside: usedToday(of: used) ?? used, isNew: false) ?? .max
        // A download is cut off only for what the provider has counted, not for a forecast.
        return reserved
            <= min(whole.room(for: kind, beside: used, isNew: false), today, roomInBill(for: .answers, beside: used))
    }
}
