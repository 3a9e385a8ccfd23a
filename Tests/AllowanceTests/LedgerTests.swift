import Allowance
import Primitives
import Testing

final class LedgerTests {
    private let limits = AllowanceLimits(share: .megabytes(40))
    private let may = Period(starts: WallTime(milliseconds: 1_000_000), ends: WallTime(milliseconds: 2_000_000))
    private let june = Period(starts: WallTime(milliseconds: 2_000_000), ends: WallTime(milliseconds: 3_000_000))

    private var ledger: Ledger
    private let meter: MeteredLedger

    init() {
        ledger = Ledger(limits: limits, period: may, restored: nil)
        meter = MeteredLedger(AllowanceMeter(limits: limits, spent: .zero, durable: .zero))
    }

    private func handle(_ event: Ledger.Event, at milliseconds: Int64 = 0) -> [Ledger.Action] {
        var actions: [Ledger.Action] = []
        ledger.handle(event, at: Instant(nanoseconds: milliseconds * 1_000_000), into: &actions)
        return actions
    }

    /// Renews the leases, on a disk that takes no time.
    @discardableResult
    private func renew() throws -> AllowanceSnapshot {
        let usage = try #require(meter.takeRenewal())
        _ = handle(.usage(usage))
        meter.extend(to: ledger.state.leased)
        return usage
    }

    @Test func `the first lease is a small part of what remains`() throws {
        let usage = try #require(meter.takeRenewal())
        let leased = ClassTotals(
            serving: .kibibytes(256), replication: .kibibytes(256), overlay: ByteCount(46_875),
            answers: ByteCount(18_750))
        #expect(
            handle(.usage(usage)) == [
                .persist(LedgerState(period: may, leased: leased), then: [.extend(leased)]),
                .remaining(ByteCount(31_800_000)),
            ])
    }

    @Test func `what is leased already is not written again`() throws {
        try renew()
        #expect(
            handle(.usage(meter.usage)) == [.extend(ledger.state.leased), .remaining(ByteCount(31_800_000))])
    }

    /// If the leases got only the values that they know already, they would request a renewal again at once, without
    /// end.
    @Test func `what the leases do not know of is written once more and then theirs`() throws {
        let usage = try #require(meter.takeRenewal())
        let first = handle(.usage(usage))
        let leased = ledger.state.leased
        #expect(first.first == .persist(LedgerState(period: may, leased: leased), then: [.extend(leased)]))
        #expect(handle(.usage(usage)) == first)
    }

    @Test
    func `a suspended allowance promises and leases clients nothing from that moment on and all of it afterwards`()
        throws
    {
        #expect(meter.reserve(.megabytes(2), for: .serving) && !meter.debit(.megabytes(1), from: .serving))
        try renew()
        #expect(meter.debit(.kibibytes(900), from: .serving) && !meter.debit(.kibibytes(400), from: .serving))
        meter.isSuspended = true
        let before = ledger.state.leased
        let usage = try #require(meter.takeRenewal())
        #expect(handle(.usage(usage)).last == .remaining(.zero))
        #expect(ledger.state.leased.serving <= before.serving && ledger.state.leased.serving >= usage.spent.serving)
        meter.extend(to: ledger.state.leased)
        #expect(meter.takeRenewal() == nil, "it is told once")
        // Pulses and refusals go on, and do not change the promise.
        for (kind, part) in [(TrafficClass.overlay, 2), (.answers, 4)] as [(TrafficClass, Int64)] {
            let lease = ledger.state.leased[kind] - meter.usage.spent[kind]
            #expect(meter.spend(lease / part + ByteCount(2), for: kind))
            let leased = ledger.state.leased
            #expect(handle(.usage(try #require(meter.takeRenewal()))).last == .remaining(.zero))
            #expect(ledger.state.leased[kind] > leased[kind] && ledger.state.leased.serving <= leased.serving)
            meter.extend(to: ledger.state.leased)
        }
        // Bytes that were sent to clients anyway are recorded on disk.
        _ = meter.record(.megabytes(1), for: .serving)
        try renew()
        #expect(ledger.state.leased.serving == meter.usage.spent.serving)
        meter.isSuspended = false
        let resumed = try #require(meter.takeRenewal())
        #expect(handle(.usage(resumed)).last == .remaining(resumed.remaining))
        #expect(resumed.remaining > .zero && ledger.state.leased.serving > resumed.spent.serving)
    }

    @Test func `a suspension during a renewal is told after it`() throws {
        let usage = try #require(meter.takeRenewal())
        meter.isSuspended = true
        #expect(meter.takeRenewal() == nil)
        _ = handle(.usage(usage))
        meter.extend(to: ledger.state.leased)
        #expect(handle(.usage(try #require(meter.takeRenewal()))).last == .remaining(.zero))
    }

    @Test func `while the disk takes no leases no more is promised than the last one covers`() throws {
        try renew()
        meter.cannotLease = true
        #expect(handle(.usage(meter.usage)).last == .remaining(.kibibytes(256)))
    }

    @Test func `a lease grows while something waits for it however slow the disk`() throws {
        let limits = AllowanceLimits(share: .gigabytes(100))
        ledger = Ledger(limits: limits, period: may, restored: nil)
        let meter = MeteredLedger(AllowanceMeter(limits: limits, spent: .zero, durable: .zero))
        #expect(meter.reserve(.gigabytes(50), for: .serving))
        var leased: [ByteCount] = []
        // Each write takes two seconds, and each lease is spent at once.
        for write in 0..<8 as Range<Int64> {
            while meter.debit(.kibibytes(256), from: .serving) {}
            let usage = try #require(meter.takeRenewal())
            _ = handle(.usage(usage), at: write * 2000)
            leased.append(ledger.state.leased[.serving] - usage.spent[.serving])
            meter.extend(to: ledger.state.leased)
        }
        #expect(leased[7] >= .mebibytes(16), "\(leased)")
    }

    @Test func `a lease grows with the rate to a second of it and no further`() throws {
        let limits = AllowanceLimits(share: .gigabytes(100))
        ledger = Ledger(limits: limits, period: may, restored: nil)
        let meter = MeteredLedger(AllowanceMeter(limits: limits, spent: .zero, durable: .zero))
        #expect(meter.reserve(.gigabytes(50), for: .serving))
        var lease = ByteCount.zero
        // Ten megabytes a second, in steps of ten milliseconds.
        for step in 0..<2000 as Range<Int64> {
            _ = meter.debit(.kibibytes(100), from: .serving)
            guard let usage = meter.takeRenewal() else { continue }
            for case .persist(let state, then: _) in handle(.usage(usage), at: step * 10) {
                lease = state.leased[.serving] - usage.spent[.serving]
                meter.extend(to: state.leased)
            }
        }
        #expect((ByteCount.megabytes(9)...ByteCount.megabytes(11)).contains(lease))
    }

    @Test func `after a burst a lease is no more than was sent in a second and soon as small as before`() throws {
        for seed in 0..<50 as Range<UInt64> {
            var generator = SeededGenerator(seed: seed)
            let limits = AllowanceLimits(share: .gigabytes(100_000))
            ledger = Ledger(limits: limits, period: may, restored: nil)
            let meter = MeteredLedger(AllowanceMeter(limits: limits, spent: .zero, durable: .zero))
            #expect(meter.reserve(.gigabytes(50), for: .serving))
            var now: Int64 = 0
            func renew(_ usage: AllowanceSnapshot?) {
                guard let usage else { return }
                for case .persist(let state, then: _) in handle(.usage(usage), at: now) {
                    meter.extend(to: state.leased)
                }
            }
            // A few hundred clients fill their socket buffers within milliseconds of each other.
            let burst = Int.random(in: 50...1000, using: &generator)
            var sent = ByteCount.zero
            while sent < .mebibytes(Int64(burst)) {
                if meter.debit(.mebibytes(1), from: .serving) { sent += .mebibytes(1) }
                now += Int64.random(in: 0...1, using: &generator)
                renew(meter.takeRenewal())
            }
            #expect(ledger.state.leased[.serving] - sent <= sent + .mebibytes(1), "seed \(seed)")
            // Then only pulses for twenty seconds.
            for second in 1...20 {
                now += 1000
                _ = meter.spend(ByteCount(200), for: .overlay)
                renew(meter.takeRenewal())
                if second % 10 == 0 { renew(meter.takeLeaseReduction(after: .seconds(10))) }
            }
            #expect(ledger.state.leased[.serving] - sent <= Ledger.smallestLease, "seed \(seed)")
        }
    }

    @Test func `nothing is sent between a period's end and the durable beginning of the next`() throws {
        try renew()
        #expect(meter.spend(ByteCount(1000), for: .overlay))
        #expect(handle(.period(june)).first == .end)
        meter.end()
        #expect(!meter.spend(ByteCount(1000), for: .overlay))
        meter.extend(to: ClassTotals(overlay: .megabytes(1)))
        #expect(!meter.spend(ByteCount(1000), for: .overlay), "a lease of the old period pays for nothing")
        #expect(meter.takeRenewal() == nil)
        meter.begin(limits: limits, durable: .zero)
        #expect(try renew().spent == .zero)
        #expect(meter.spend(ByteCount(1000), for: .overlay))
        #expect(ledger.state.leased[.overlay] >= ByteCount(1000))
    }

    @Test func `a debit larger than a lease is leased whole`() throws {
        #expect(meter.reserve(.megabytes(10), for: .serving))
        #expect(!meter.debit(.megabytes(10), from: .serving))
        try renew()
        #expect(ledger.state.leased[.serving] == .megabytes(10))
    }

    @Test func `what is reserved is leased to the last byte`() throws {
        var unsent = limits.ceiling(.serving)
        #expect(meter.reserve(unsent, for: .serving))
        var writes = 0
        while unsent > .zero {
            let size = min(unsent, .kibibytes(100))
            if meter.debit(size, from: .serving) { unsent -= size }
            guard let usage = meter.takeRenewal() else { continue }
            for case .persist(let state, then: _) in handle(.usage(usage), at: Int64(writes)) {
                meter.extend(to: state.leased)
                writes += 1
            }
            #expect(writes < 1000)
        }
        #expect(meter.usage.remaining == .zero)
        #expect(meter.spend(ByteCount(1000), for: .answers), "an exhausted node still answers")
    }

    @Test func `a restart counts everything leased as spent`() {
        let stored = LedgerState(period: may, leased: ClassTotals(serving: .megabytes(5), overlay: .megabytes(1)))
        let ledger = Ledger(limits: limits, period: may, restored: stored)
        #expect(ledger.state == stored)
    }

    @Test func `a restart in the next period starts from nothing`() {
        let stored = LedgerState(period: may, leased: ClassTotals(serving: .megabytes(5)))
        let ledger = Ledger(limits: limits, period: june, restored: stored)
        #expect(ledger.state == LedgerState(period: june, leased: .zero))
    }

    @Test func `a new period begins once it is on disk`() {
        let stored = LedgerState(period: may, leased: ClassTotals(serving: .megabytes(5)))
        ledger = Ledger(limits: limits, period: may, restored: stored)
        #expect(
            handle(.period(june)) == [
                .end, .persist(LedgerState(period: june, leased: .zero), then: [.begin(limits, .zero)]),
            ])
        #expect(handle(.period(june)) == [])
    }

    @Test func `a clock that goes back grants nothing`() {
        let stored = LedgerState(period: june, leased: ClassTotals(serving: .megabytes(5)))
        ledger = Ledger(limits: limits, period: may, restored: stored)
        #expect(ledger.state == stored)
        #expect(handle(.period(may)) == [])
        let overlapping = Period(starts: WallTime(milliseconds: 2_999_999), ends: WallTime(milliseconds: 9_000_000))
        #expect(handle(.period(overlapping)) == [])
        #expect(ledger.state == stored)
    }

    @Test func `a renewal asked for in the old period leases nothing in the new`() throws {
        let usage = try #require(meter.takeRenewal())
        _ = handle(.period(june))
        #expect(handle(.usage(usage)) == [])
        #expect(ledger.state == LedgerState(period: june, leased: .zero))
    }

    @Test func `a graceful stop settles to what was sent and ends the allowance`() throws {
        let usage = try renew()
        #expect(meter.spend(ByteCount(1000), for: .overlay))
        let spent = ClassTotals(overlay: ByteCount(1000))
        #expect(
            handle(.stop(meter.close())) == [.persist(LedgerState(period: may, leased: spent), then: [])])
        #expect(handle(.usage(usage)) == [])
        #expect(handle(.period(june)) == [])
    }

    @Test func `new terms keep what is spent`() {
        let stored = LedgerState(period: may, leased: ClassTotals(serving: .megabytes(5)))
        ledger = Ledger(limits: limits, period: may, restored: stored)
        let smaller = AllowanceLimits(share: .megabytes(20))
        #expect(handle(.limits(smaller)) == [.amend(smaller)])
        #expect(handle(.limits(smaller)) == [])
        #expect(ledger.state == stored)
    }

    @Test func `the lease for answers has room for last words within a sixty-fourth of what remains`() throws {
        for (share, lease) in [
            (ByteCount.gigabytes(8), Ledger.smallestLease + Ledger.errorReserve),
            (.gigabytes(1), ByteCount(30_000_000 / 64)),
        ] {
            ledger = Ledger(limits: AllowanceLimits(share: share), period: may, restored: nil)
            let meter = MeteredLedger(
                AllowanceMeter(limits: AllowanceLimits(share: share), spent: .zero, durable: .zero))
            _ = handle(.usage(try #require(meter.takeRenewal())))
            #expect(ledger.state.leased.answers == lease)
        }
    }

    @Test func `an allowance ends where the calendar's next period begins after its own end`() {
        #expect(may.end(beside: may) == may.ends)
        #expect(may.end(beside: june) == june.starts)
        #expect(june.end(beside: may) == nil, "a period from the future outlasts this one")
        let overlapping = Period(starts: WallTime(milliseconds: 1_500_000), ends: WallTime(milliseconds: 2_500_000))
        #expect(may.end(beside: overlapping) == overlapping.ends)
    }

    @Test func `advice to come back lasts until the period ends`() {
        #expect(may.retryAdvice(at: WallTime(milliseconds: 1_500_000)) == .seconds(500))
        #expect(may.retryAdvice(at: WallTime(milliseconds: 1_999_999)) == .seconds(1))
        #expect(may.retryAdvice(at: WallTime(milliseconds: 5_000_000)) == .seconds(1))
    }

    @Test(
        arguments: [(40, 0, 860), (100, 0, 860), (100, 20, 840), (100, 500, 810), (100, nil, 810), (200, 0, 760)]
            as [(Int64, Int64?, Int64)])
    func `readers leave something for later copies only as far as earlier ones have paid off`(
        copied: Int64, borrowed: Int64?, forReaders: Int64
    ) {
        let (limits, spent) = (AllowanceLimits(share: .gigabytes(1)), ClassTotals(replication: .megabytes(copied)))
        ledger = Ledger(limits: limits, period: may, restored: LedgerState(period: may, leased: spent))
        let actions = handle(.borrowed(borrowed.map { .megabytes($0) }))
        #expect(actions == (ledger.limits == limits ? [] : [.amend(ledger.limits)]))
        #expect(handle(.limits(limits)).isEmpty)
        #expect(ledger.limits.room(for: .serving, beside: spent) == .megabytes(forReaders))
    }
}
