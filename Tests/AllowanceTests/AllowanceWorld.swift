import Allowance
import Primitives
import Testing

/// A node's allowance with its disk, and responses that use it in random order. Whatever the order, the bytes actually
/// sent stay within the share, and the disk never records fewer.
struct AllowanceWorld {
    private var generator: SeededGenerator
    private let limits: AllowanceLimits
    private let isCalm: Bool
    private var ledger: Ledger
    private var meter: AllowanceMeter
    private var disk: LedgerState
    /// Actions under way, in order; lost in a crash.
    private var pending: [Ledger.Action] = []
    private var responses: [Response] = []
    private var now = Instant.zero
    private var reviewed = Instant.zero
    /// The period that the meter counts for. When a new period begins, the disk is briefly ahead of it.
    private var counted: Period
    /// The bytes that the provider counted in this period.
    private var sent = ClassTotals.zero
    /// Credits that the disk does not know of yet, before and after the last renewal; a crash may waste them.
    private var credited = (asked: ClassTotals.zero, since: ClassTotals.zero)
    /// The calendar's period, which the ledger may not know yet.
    private var calendar: Period

    /// Whether unpaid packets are retransmitted. Without them, the allowance is exact to the byte.
    private let hasExcess: Bool
    /// Bytes sent without being paid for: in this period, and since the last lease was requested and granted.
    private var recorded = (all: ClassTotals.zero, asked: ClassTotals.zero, since: ClassTotals.zero)

    private let largestDebit = ByteCount(400_000)

    private struct Response {
        let kind: TrafficClass
        let periodNumber: UInt32
        var unsent: ByteCount
        /// Debited, and perhaps still in the kernel.
        var debited: ByteCount = .zero
    }

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
        // Small shares run out often, and large ones keep many leases in use. Half of the worlds are calm, so that
        // responses accumulate.
        let largestShare: Int64 = Bool.random(using: &generator) ? 80_000_000 : 3_000_000
        limits = AllowanceLimits(share: ByteCount(Int64.random(in: 100_000...largestShare, using: &generator)))
        isCalm = Bool.random(using: &generator)
        hasExcess = Bool.random(using: &generator)
        counted = Period(starts: WallTime(milliseconds: 0), ends: WallTime(milliseconds: 1000))
        calendar = counted
        ledger = Ledger(limits: limits, period: counted, restored: nil)
        meter = AllowanceMeter(limits: limits, spent: .zero, durable: .zero)
        disk = ledger.state
    }

    mutating func step() {
        now = now + .milliseconds(Int64.random(in: 0...200, using: &generator))
        switch Int.random(in: 0..<(isCalm ? 96 : 100), using: &generator) {
        case 0..<15: begin()
        case 15..<55: debit()
        case 55..<62: end()
        case 62..<74: spend()
        case 74 where hasExcess: record()
        case 74: spend()
        case 75..<94: perform()
        case 94: meter.cannotLease.toggle()
        case 95: review()
        case 96..<98: crash()
        case 98: stop()
        default: turn()
        }
        if let usage = meter.takeRenewal() { renew(usage) }
        check()
    }

    private mutating func review() {
        if let usage = meter.takeLeaseReduction(after: now - reviewed) { renew(usage) }
        reviewed = now
    }

    private mutating func renew(_ usage: AllowanceSnapshot) {
        credited = (credited.asked + credited.since, .zero)
        recorded.asked = recorded.since
        recorded.since = .zero
        handle(.usage(usage))
    }

    private func check() {
        let usage = meter.usage
        for kind in TrafficClass.allCases {
            #expect(sent[kind] <= usage.spent[kind])
            #expect(usage.spent[kind] <= usage.durable[kind] + recorded.asked[kind] + recorded.since[kind])
            if disk.period == counted {
                #expect(usage.durable[kind] <= disk.leased[kind], "a lease is on disk before it is used")
            }
        }
        #expect(sent.sum <= limits.share + recorded.all.sum)
    }

    private mutating func begin() {
        let kind = TrafficClass.random(using: &generator)
        let size = ByteCount(Int64.random(in: 0...max(1, limits.share.bytes / 6), using: &generator))
        guard meter.reserve(size, for: kind) else { return }
        responses.append(Response(kind: kind, periodNumber: meter.periodNumber, unsent: size))
    }

    private mutating func debit() {
        guard let index = responses.indices.randomElement(using: &generator) else { return }
        let size = min(responses[index].unsent, ByteCount(Int64.random(in: 0...largestDebit.bytes, using: &generator)))
        let kind = responses[index].kind
        guard meter.debit(size, from: kind) else { return }
        #expect(counted == calendar, "nothing is sent between two periods")
        responses[index].unsent -= size
        responses[index].debited += size
        sent[kind] += size
    }

    /// Ends a response; some of the debited bytes may never have left the kernel.
    private mutating func end() {
        guard let index = responses.indices.randomElement(using: &generator) else { return }
        let response = responses.remove(at: index)
        meter.release(response.unsent, of: response.kind)
        guard Bool.random(using: &generator) else { return }
        let back = ByteCount(Int64.random(in: 0...response.debited.bytes, using: &generator))
        meter.credit(back, to: response.kind, debitedIn: response.periodNumber)
        guard response.periodNumber == meter.periodNumber else { return }
        sent[response.kind] -= back
        credited.since[response.kind] += back
    }

    private mutating func spend() {
        let kind = TrafficClass.random(using: &generator)
        let size = ByteCount(Int64.random(in: 1...1200, using: &generator))
        guard meter.spend(size, for: kind) else { return }
        #expect(counted == calendar, "nothing is sent between two periods")
        sent[kind] += size
    }

    /// Packets are retransmitted.
    private mutating func record() {
        let kind = TrafficClass.random(using: &generator)
        let size = ByteCount(Int64.random(in: 1...100_000, using: &generator))
        let counted = meter.record(size, likely: size, for: kind, in: meter.periodNumber)
        #expect(counted == size || counted == size + size && meter.usage.spent.sum <= limits.share)
        sent[kind] += size
        recorded.all[kind] += size
        recorded.since[kind] += counted
    }

    private mutating func perform() {
        // While the disk accepts nothing, no action is completed.
        guard !meter.cannotLease, !pending.isEmpty else { return }
        switch pending.removeFirst() {
        case .persist(let state, let then):
            disk = state
            credited.asked = .zero
            pending.insert(contentsOf: then, at: 0)
        case .extend(let totals):
            meter.extend(to: totals)
            recorded.asked = .zero
        case .end: meter.end()
        case .begin(let limits, let durable):
            meter.begin(limits: limits, durable: durable)
            sent = .zero
            credited = (.zero, .zero)
            recorded = (.zero, .zero, .zero)
            counted = disk.period
            meter.isOver = counted != calendar
        case .amend(let limits): meter.amend(limits)
        case .remaining(let size): #expect(size <= limits.ceiling(.serving))
        }
    }

    private mutating func crash() {
        let lease = max(limits.share / Ledger.leasesInRemainder, largestDebit)
        for kind in TrafficClass.allCases where disk.period == counted {
            let wasted = disk.leased[kind] - meter.usage.spent[kind] - credited.asked[kind] - credited.since[kind]
            #expect(wasted <= lease, "a crash wastes one lease at most, and what was credited since")
        }
        restart()
    }

    private mutating func stop() {
        meter.cannotLease = false
        while !pending.isEmpty { perform() }
        for response in responses { meter.release(response.unsent, of: response.kind) }
        responses = []
        handle(.stop(meter.close()))
        while !pending.isEmpty { perform() }
        let kept = disk.period == counted ? disk.leased : .zero
        #expect(kept == meter.usage.spent, "a graceful stop wastes nothing")
        restart()
    }

    private mutating func restart() {
        credited = (.zero, .zero)
        pending = []
        responses = []
        ledger = Ledger(limits: limits, period: calendar, restored: disk)
        if ledger.state.period != counted { (sent, recorded.all) = (.zero, .zero) }
        counted = ledger.state.period
        for kind in TrafficClass.allCases {
            let forgotten = max(.zero, sent[kind] - ledger.state.leased[kind])
            #expect(forgotten <= recorded.asked[kind] + recorded.since[kind])
            sent[kind] -= forgotten
        }
        recorded = (recorded.all, .zero, .zero)
        meter = AllowanceMeter(limits: limits, spent: ledger.state.leased, durable: ledger.state.leased)
    }

    /// Reads the calendar. Usually the period is the same, sometimes it is nonsense, and sometimes a new one has begun.
    /// In this case the ledger may be told late.
    private mutating func turn() {
        switch Int.random(in: 0..<3, using: &generator) {
        case 0: handle(.period(calendar))
        case 1: handle(.period(Period(starts: WallTime(milliseconds: -5), ends: WallTime(milliseconds: -1))))
        default:
            let starts = max(calendar.ends, ledger.state.period.ends)
            calendar = Period(starts: starts, ends: starts + .seconds(1))
            meter.isOver = true
            if Bool.random(using: &generator) { handle(.period(calendar)) }
        }
    }

    private mutating func handle(_ event: Ledger.Event) {
        ledger.handle(event, at: now, into: &pending)
    }
}

struct AllowanceProperties {
    @Test(arguments: 0..<20 as Range<UInt64>)
    func `nothing is ever overspent whatever happens in whatever order`(fifty: UInt64) {
        for seed in fifty * 50..<(fifty + 1) * 50 {
            var world = AllowanceWorld(seed: seed)
            for _ in 0..<400 { world.step() }
        }
    }
}

extension TrafficClass {
    /// Serving is the most frequent class, as in practice.
    static func random(using generator: inout SeededGenerator) -> TrafficClass {
        (allCases + [.serving, .serving, .serving]).randomElement(using: &generator) ?? .serving
    }
}
