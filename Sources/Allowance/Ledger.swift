public import Primitives

/// Manages the allowance record on disk. Decides when a new period begins, and how many bytes to lease: leased bytes
/// are recorded as spent before they are sent.
///
/// The driver passes the result of `AllowanceMeter.takeRenewal` to the ledger, and performs the ledger's actions in
/// order. A `persist` action contains further actions, which are performed once its record is durable. Between a
/// renewal and its `extend`, the event loops go on spending the old lease.
public struct Ledger: Sendable {
    /// The record on disk once every action so far has been performed.
    public private(set) var state: LedgerState
    public private(set) var limits: AllowanceLimits
    private var isStopped = false
    /// Increases whenever `AllowanceMeter.periodNumber` does, so that usage from an earlier period is recognised.
    public private(set) var periodNumber: UInt32 = 0
    private var throughput = LeaseSizer()
    /// Whether limits may still wait for the disk on their way to the meter. Newer ones must not overtake them.
    private var areLimitsUnderWay = false
    /// See `Event.borrowed`.
    private var borrowed: ByteCount?

    /// The smallest lease, except near the end of the allowance (`finalLease`). A smaller one would not be worth its
    /// write to disk.
    public static let smallestLease = ByteCount.kibibytes(256)
    /// A lease is at most 1/`leasesInRemainder` of the remaining allowance, so that a crash wastes little.
    public static let leasesInRemainder: Int64 = 64
    /// The smallest lease near the end of the allowance: without it, the last megabyte would need a disk write for
    /// every packet.
    public static let finalLease = ByteCount.kibibytes(16)
    /// The extra bytes in each lease of the class `answers`. The whole lease is still limited by `leasesInRemainder`.
    /// If no more leases can be written to disk, these bytes pay for about 1,500 error responses that tell clients
    /// about the failure. This number assumes that each response needs its own connection.
    public static let errorReserve = ByteCount.mebibytes(1)

    public enum Event: Equatable, Sendable {
        /// The result of `AllowanceMeter.takeRenewal` or `takeLeaseReduction`; no other usage may be reported.
        case usage(AllowanceSnapshot)
        /// The calendar's current period. It may be reported repeatedly.
        case period(Period)
        /// The owner has named another day on which periods begin. What was spent stays.
        case periodMoved(ends: WallTime)
        /// The calendar's current day, and the usage when the day began or a little earlier. If a new period begins
        /// with the day, the period must be reported first.
        case day(Period, AllowanceSnapshot)
        /// The usage when the next period or day may have begun; nil once it is certain that it has not.
        case overlap(AllowanceSnapshot?)
        case limits(AllowanceLimits)
        /// What other nodes have sent to this node's readers in the period; nil if it offers no file. It may be reported repeatedly.
        case borrowed(ByteCount?)
        /// The result of `AllowanceMeter.close`: nothing is sent after it.
        case stop(AllowanceSnapshot)
    }

    public enum Action: Equatable, Sendable {
        indirect case persist(LedgerState, then: [Action])
        /// `AllowanceMeter.extend`
        case extend(ClassTotals)
        /// `AllowanceMeter.end`
        case end
        /// `AllowanceMeter.begin`, with the leases that count in both periods.
        case begin(AllowanceLimits, ClassTotals)
        /// `AllowanceMeter.amend`: new limits, or a new day.
        case amend(AllowanceLimits)
        /// The bytes that may still be promised to clients. The node sends this number to other nodes in its status.
        case remaining(ByteCount)
    }

    /// Continues the stored record. Begins a new one if there is none, or if the stored period has ended. The caller
    /// then creates `AllowanceMeter(limits: limits, spent: state.leased, durable: state.leased)`.
    /// - Parameter day: the calendar's current day, if it is certain.
    public init(limits: AllowanceLimits, period: Period, restored: LedgerState?, day: Period? = nil) {
        self.limits = limits
        if let restored {
            state = period.starts < restored.period.ends ? restored : restored.next(period)
        } else {
            state = LedgerState(period: period, leased: .zero)
        }
        if let day, state.day.map({ day.starts >= $0.period.ends }) ?? true {
            state.day = LedgerDay(day, before: spent(before: day, state.leased))
        }
        self.limits.day = state.day
        throughput.spent = state.leased
    }

    public mutating func handle(_ event: Event, at now: Instant, into actions: inout [Action]) {
        guard !isStopped else { return }
        switch event {
        case .usage(let usage): renew(usage, at: now, into: &actions)
        case .period(let period): turn(to: period, into: &actions)
        case .periodMoved(let ends): move(endTo: ends, into: &actions)
        case .day(let day, let usage): begin(day, after: usage, into: &actions)
        case .overlap(let usage): noteOverlap(after: usage, into: &actions)
        case .limits(let limits): amend(limits, into: &actions)
        case .borrowed(let size):
            borrowed = size
            amend(limits, into: &actions)
        case .stop(let usage): settle(usage, into: &actions)
        }
    }

    static func errorReserve(of kind: TrafficClass) -> ByteCount { kind == .answers ? errorReserve : .zero }

    private mutating func renew(_ usage: AllowanceSnapshot, at now: Instant, into actions: inout [Action]) {
        guard usage.periodNumber == periodNumber else { return }
        if usage.limits == limits { areLimitsUnderWay = false }
        throughput.learn(from: usage, at: now)
        let leased = grant(to: usage)
        if leased == state.leased, leased == usage.durable {
            // The meter already has this lease, so the lease is on disk and there is nothing to write.
            actions.append(.extend(leased))
        } else {
            // The meter does not have this lease yet. Even if `state` already contains the lease, the write to disk
            // might not be complete. So the state is written again.
            state.leased = leased
            actions.append(.persist(state, then: [.extend(leased)]))
        }
        actions.append(.remaining(usage.promise))
    }

    /// Begins a period. Does nothing if the period starts before the stored one ends, which means that the clock went
    /// back or the calendar changed.
    private mutating func turn(to period: Period, into actions: inout [Action]) {
        guard period.starts >= state.period.ends else { return }
        state = state.next(period)
        limits.bill.caps = limits.bill.nextCaps
        limits.day = state.day
        periodNumber &+= 1
        throughput.spent = state.leased
        areLimitsUnderWay = true
        // The old period ends at once: from now on, the hosting provider counts all bytes towards the next one.
        actions += [.end, .persist(state, then: [.begin(limits, state.leased)])]
    }

    private mutating func noteOverlap(after usage: AllowanceSnapshot?, into actions: inout [Action]) {
        guard (usage == nil) != (state.settled == nil), usage?.periodNumber ?? periodNumber == periodNumber else {
            return
        }
        state.settled = usage?.spent
        actions.append(.persist(state, then: []))
    }

    private mutating func move(endTo ends: WallTime, into actions: inout [Action]) {
        guard ends > state.period.starts else { return }
        state.period = Period(starts: state.period.starts, ends: ends)
        actions.append(.persist(state, then: []))
    }

    /// The part of `spent` that was spent before this day; zero if the day began with the period or earlier.
    private func spent(before day: Period, _ spent: ClassTotals) -> ClassTotals {
        day.starts <= state.period.starts ? .zero : spent - (spent - (state.settled ?? spent)).max(.zero)
    }

    /// Begins a day. Bytes sent earlier count towards the period, but not towards this day. Does nothing if the day
    /// starts before the last one has ended, which means that the clock went back. The only exception is a change of
    /// the time zone.
    private mutating func begin(_ day: Period, after usage: AllowanceSnapshot, into actions: inout [Action]) {
        // If a new period has begun since `usage` was read, nothing is spent in it yet.
        var before = usage.periodNumber == periodNumber ? spent(before: day, usage.spent) : .zero
        if let last = state.day, day.starts < last.period.ends {
            // The time zone has changed, so the current day ends later. Bytes already sent today still count.
            guard day.starts > last.period.starts, day.ends > last.period.ends else { return }
            before = last.before
        }
        state.day = LedgerDay(day, before: before)
        state.leased = state.leased.max(before)
        let older = limits
        limits.day = state.day
        if limits.invalidatesRefunds(from: older) { periodNumber &+= 1 }
        areLimitsUnderWay = true
        actions.append(.persist(state, then: [.amend(limits)]))
    }

    private mutating func amend(_ limits: AllowanceLimits, into actions: inout [Action]) {
        var limits = limits
        limits.day = state.day
        limits.whole.releasedReserve =
            borrowed.map { limits.whole.unearnedReserve(copied: state.leased.replication, borrowed: $0) } ?? .zero
        guard limits != self.limits else { return }
        if limits.invalidatesRefunds(from: self.limits) { periodNumber &+= 1 }
        self.limits = limits
        actions.append(areLimitsUnderWay ? .persist(state, then: [.amend(limits)]) : .amend(limits))
    }

    private mutating func settle(_ usage: AllowanceSnapshot, into actions: inout [Action]) {
        isStopped = true
        guard usage.periodNumber == periodNumber, state.leased != usage.spent else { return }
        state.leased = usage.spent
        actions.append(.persist(state, then: []))
    }

    /// Computes each class's new lease, which covers more bytes than the class has spent. Bytes that the class has
    /// already reserved can always be leased. More bytes are leased only if the allowance has room for them in addition
    /// to the leases of the other classes. While the allowance is suspended, clients get no files, so the class
    /// `serving` gets no lease. The allowance is suspended if another process spends it too.
    private func grant(to usage: AllowanceSnapshot) -> ClassTotals {
        var leased = usage.durable
        let claims = usage.spent + usage.reserved
        for kind in TrafficClass.allCases {
            guard kind != .serving || !usage.isSuspended else {
                leased[kind] = max(leased[kind], usage.spent[kind])
                continue
            }
            // Answers rarely exceed their guarantee, so a crash should waste only a part of that.
            let most = kind == .answers ? limits.most.percent(AllowanceLimits.answersPercent) : .max
            let remainder = min(most, limits.room(for: kind, beside: usage.spent))
            let asked =
                usage.diskDelay.lease(insteadOf: throughput.lease[kind], for: kind) + Self.errorReserve(of: kind)
            let lease = min(asked, max(remainder / Self.leasesInRemainder, Self.finalLease))
            let target = usage.spent[kind] + max(lease, usage.wanted[kind])
            var others = leased.max(claims)
            others[kind] = claims[kind]
            let limit = claims[kind] + limits.room(for: kind, beside: others)
            leased[kind] = max(leased[kind], min(target, limit))
        }
        return leased
    }
}
