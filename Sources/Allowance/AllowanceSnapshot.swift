public import Primitives

/// Who gets a connection from another machine.
public enum Callers: Sendable { case everybody, members, nobody }

/// The state of the allowance in memory at one moment.
public struct AllowanceSnapshot: Hashable, Sendable {
    public let limits: AllowanceLimits
    /// Bytes that were handed to the kernel, minus those that are known not to have been sent.
    public let spent: ClassTotals
    /// For each class, the highest value of `spent` in this period. `spent` may be lower now, because the meter
    /// subtracts bytes that turn out not to have been sent. Tests check that this value stays within the limits.
    public let mostSpent: ClassTotals
    /// Bytes reserved for responses in progress.
    public let reserved: ClassTotals
    /// The bytes recorded on disk as spent. Never less than `spent`, except for bytes that `AllowanceMeter.record` has
    /// added since the last write.
    public let durable: ClassTotals
    /// For each class, the size of the largest debit (for a response or datagram) that the current lease did not cover.
    /// The next lease should cover this size.
    public let wanted: ClassTotals
    /// Identifies the period that the counts belong to. Copied from `AllowanceMeter.periodNumber`.
    public let periodNumber: UInt32
    /// Whether leases cannot be written to disk at the moment.
    public let cannotLease: Bool
    /// Whether clients get no files, however much allowance is left.
    public let isSuspended: Bool
    let diskDelay: DiskDelay

    public init(
        limits: AllowanceLimits, spent: ClassTotals, reserved: ClassTotals, durable: ClassTotals, wanted: ClassTotals,
        periodNumber: UInt32,
        cannotLease: Bool = false, isSuspended: Bool = false, mostSpent: ClassTotals? = nil,
        diskDelay: DiskDelay = .none
    ) {
        self.diskDelay = diskDelay
        self.limits = limits
        self.spent = spent
        self.reserved = reserved
        self.durable = durable
        self.wanted = wanted
        self.periodNumber = periodNumber
        self.cannotLease = cannotLease
        self.isSuspended = isSuspended
        self.mostSpent = mostSpent ?? spent
    }

    /// The bytes that a class may still reserve.
    public func remaining(for kind: TrafficClass) -> ByteCount {
        limits.room(for: kind, beside: spent + reserved)
    }

    /// How much of the first half of the guarantee for answers is left. Only these bytes may pay for what is less
    /// important than a redirect.
    public var spareForAnswers: ByteCount {
        let half = limits.guaranteed(.answers) / 2
        return max(.zero, min(half - spent.answers - reserved.answers, remaining(for: .answers) - half))
    }

    public var callers: Callers { limits.callers(beside: spent + reserved) }

    /// The bytes that a class may still reserve and spend without another lease.
    public func covered(for kind: TrafficClass) -> ByteCount {
        max(.zero, durable[kind] - spent[kind] - reserved[kind])
    }

    /// The part of `spent` that was spent today; nil until the current day is known.
    public var today: ClassTotals? { limits.usedToday(of: spent) }

    /// The bytes that may still be sent to clients now: those left for the period or for today, whichever is less.
    public var remaining: ByteCount { remaining(for: .serving) }

    /// The bytes that may be promised to clients now. The router reads this number before it decides to serve a file
    /// from this node. While no new lease can be written to disk, only the bytes left in the last lease may be
    /// promised. While the allowance is suspended, no bytes may be promised.
    public var promise: ByteCount {
        if isSuspended { return .zero }
        return cannotLease ? min(remaining, covered(for: .serving)) : remaining
    }
}
