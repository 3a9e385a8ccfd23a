import Allowance
import Primitives
import Testing

@Suite("The provider's bill") struct BillTests {
    private static let period = Period(starts: time(0), ends: time(720))
    private var terms = BillingTerms(allowance: .gigabytes(10), share: .gigabytes(8), period: period)
    private var bill = Bill(periodStarts: period.starts)

    private var vnstatSince = time(-1000)

    private static func time(_ hour: Double) -> WallTime {
        WallTime(milliseconds: 1_800_000_000_000) + .seconds(hour * 3600)
    }

    /// Amounts are megabytes.
    private mutating func read(
        _ sent: Int64, in received: Int64 = 0, own: Int64 = 0, boot: Double = 0, at hour: Double, vnstat: Int64? = nil
    ) {
        let counters = TwoWayTraffic(sent: .megabytes(sent), received: .megabytes(received))
        let reading = MachineReading(
            boot: "\(boot)", bootedAt: Self.time(boot),
            cards: [NetworkCard(name: "eth0", index: 2, kind: .hardware, counters: counters)], at: Self.time(hour))
        bill.update(
            own: ClassTotals(serving: .megabytes(own)), reading: reading, counts: terms.counts, at: reading.at
        ) { [vnstatSince] _, _ in
            vnstat.map { RecordedTraffic(TwoWayTraffic(sent: .megabytes($0)), since: vnstatSince, until: reading.at) }
        }
    }

    /// What readers of other publishers' files may take.
    private func lent(at hour: Double, beside used: ClassTotals = .zero) -> ByteCount {
        max(.zero, limits(at: hour).room(for: .serving, beside: used) - limits(at: hour).roomForOthers(beside: used))
    }

    private func limits(at hour: Double) -> AllowanceLimits {
        var limits = AllowanceLimits(share: terms.share)
        limits.bill = bill.limits(terms, at: Self.time(hour))
        return limits
    }

    private var total: Int64 { bill.total(terms.counts).bytes / 1_000_000 }

    @Test func `changes nothing without settings`() { #expect(limits(at: 100) == AllowanceLimits(share: terms.share)) }

    @Test mutating func `follows counters that wrap, start again, and go on while the node is stopped`() throws {
        read(4000, at: 1)
        read(100, at: 2)
        #expect(total == 4394)
        read(30, at: 3)
        #expect(total == 4424)
        bill = try Bill(wireBytes: bill.wireBytes)
        read(530, at: 100)
        read(600, boot: 110, at: 120)
        #expect(total == 5524)
        read(10, boot: 130, at: 131, vnstat: 6000)
        #expect(total == 6000)
    }

    @Test mutating func `takes the time before from the owner, or vnstat, or the counters since boot`() {
        let new = bill
        read(4000, boot: -300, at: 100)
        #expect(total == 1250)
        bill = new
        read(4000, boot: -300, at: 100, vnstat: 700)
        #expect(total == 700)
        bill.declared = .megabytes(900)
        read(4100, boot: -300, at: 101)
        #expect(total == 1000)
        bill.turn(to: Self.period.ends)
        #expect(total == 0)
    }

    @Test(arguments: [BilledDirections.out, .both])
    mutating func `leaves room for a site with busy days, however much others' readers want`(counts: BilledDirections) {
        terms.counts = counts
        var (site, own): (Int64, Int64) = (0, 0)
        for hour in 0..<720 {
            site += hour % 24 < 8 ? 3 : 11
            let received = counts == .both ? site / 2 : 0
            read(site - received + own, in: received, own: own, at: Double(hour))
            guard hour >= 24 else { continue }
            own += lent(at: Double(hour), beside: ClassTotals(serving: .megabytes(own))).bytes / 1_000_000
        }
        #expect(site == 6000)
        #expect((9500...10_000).contains(site + own))
    }

    @Test mutating func `does not take the years of another machine for the site's pace`() {
        read(0, at: 0)
        read(50_000, boot: -50_000, at: 1)
        #expect(lent(at: 1) > .gigabytes(6))
    }

    @Test mutating func `prefers vnstat to an old figure of the owner`() {
        bill.declared = .gigabytes(1)
        read(9000, boot: -300, at: 480, vnstat: 5000)
        #expect(total == 5000)
    }

    @Test mutating func `remembers the site when the interface is gone`() {
        read(0, at: 1)
        read(9000, at: 2)
        bill.update(own: .zero, at: Self.time(3))
        #expect(limits(at: 3).bill.caps?.overlay == .gigabytes(1))
    }

    @Test mutating func `expects a site that has grown to stay so`() {
        for hour in 0...240 { read(Int64(max(hour, 168 + (hour - 168) * 10)), at: Double(hour)) }
        #expect(lent(at: 240) < .megabytes(10_000 - 888 - 4800))
    }

    @Test mutating func `sees the site while the node counts more than the interface`() {
        for hour in Int64(0)...96 {
            let own = max(0, hour - 48) * 50
            read(hour * 5 + own, own: own + own / 10, at: Double(hour))
        }
        #expect(
            lent(at: 96, beside: ClassTotals(serving: .megabytes(2640)))
                < .megabytes(10_000 - 2880 - 3120))
    }

    @Test mutating func `does not take one backup for the site's pace`() {
        for hour in 0..<130 { read(Int64(hour) + (hour > 100 ? 1000 : 0), at: Double(hour)) }
        #expect(lent(at: 130) == limits(at: 130).ceiling(.serving))
    }

    @Test(arguments: [10, 150]) mutating func `serves own readers during a burst in its first minute`(rate: Int64) {
        for second in Int64(0)...20 { read(second * rate, at: 240 + Double(second) / 3600) }
        #expect(limits(at: 240.006).room(for: .serving, beside: .zero) > .megabytes(1500))
        #expect(rate > 10 || lent(at: 240.006) > .gigabytes(6))
    }

    @Test mutating func `lends nothing beside a site that will need everything, but serves own readers, and says so`() {
        for hour in Int64(0)...240 { read(hour * 20, at: Double(hour)) }
        #expect(lent(at: 240) == .zero && limits(at: 240).room(for: .serving, beside: .zero) > .gigabytes(4))
        #expect((4300...4500).contains(bill.expectedExcess(terms, at: Self.time(240)).bytes / 1_000_000))
    }

    @Test mutating func `trusts vnstat only for the time that it has run`() {
        vnstatSince = Self.time(75)
        read(4000, boot: -300, at: 100, vnstat: 100)
        #expect(total == 100 + 937 && bill.isEstimate)
    }

    @Test mutating func `follows the provider's figure up and down, also after a restart`() throws {
        read(0, at: 0)
        read(5000, own: 1000, at: 100)
        for shown in [Int64(9000), 2000] {
            bill.show(.megabytes(shown), at: Self.time(100))
            #expect(total == shown)
        }
        bill = try Bill(wireBytes: bill.wireBytes)
        read(5300, own: 1000, at: 101)
        #expect(total == 2300)
        bill.declared = nil
        #expect(total == 5300)
    }

    @Test mutating func `takes only the others' part of the provider's figure off the share, without an interface`() {
        bill.update(own: ClassTotals(serving: .gigabytes(2)), at: Self.time(1))
        bill.show(.gigabytes(3), at: Self.time(1))
        let room = limits(at: 1).room(for: .serving, beside: ClassTotals(serving: .gigabytes(2)))
        #expect((4500..<5000).contains(room.bytes / 1_000_000))
    }

    @Test mutating func `forgets the time before a corrected first day`() {
        for hour in Int64(200)...400 { read(4000 + hour * 10, boot: -200, at: Double(hour)) }
        #expect(total == 3750 + 2000)
        bill.count(from: Self.time(100))
        #expect(total == 1875 + 2000)
        bill.count(from: Self.time(300))
        #expect((999...1001).contains(total))
        bill.count(from: Self.time(250))
        #expect((1499...1501).contains(total))
    }

    @Test mutating func `goes on from the record of version 0.3`() throws {
        var writer = WireWriter()
        writer.write(UInt8(1))
        writer.write(Self.period.starts)
        writer.write(false)
        for megabytes in [Int64(0), 70, 70, 100, 10, 500, 50] { writer.write(ByteCount.megabytes(megabytes)) }
        writer.write(true)
        for text in ["eth0", "0.0"] { writer.write(text) }
        writer.write(Self.time(0))
        writer.write(TwoWayTraffic(sent: .megabytes(600), received: .megabytes(60)))
        writer.write(Self.time(5))
        for _ in 0..<2 { writer.write(TrafficHistory()) }
        bill = try Bill(wireBytes: writer.bytes)
        #expect(total == 600)
        read(900, in: 60, own: 70, at: 6)
        #expect(total == 900 && bill.doubt == nil)
    }

    @Test mutating func `cuts a download off for counted bytes, but not for a forecast`() {
        var meter = AllowanceMeter(limits: limits(at: 0), spent: .zero, durable: .zero)
        let isReserved = meter.reserve(.gigabytes(1), for: .serving)
        for hour in 0...10 { read(Int64(hour) * 100, at: Double(hour)) }
        meter.amend(limits(at: 10))
        #expect(isReserved && lent(at: 10) == .zero && !meter.exceedsLimits(.megabytes(1), of: .serving))
        #expect(meter.usage.remaining(for: .answers) > .gigabytes(1))
        read(9950, at: 11)
        meter.amend(limits(at: 11))
        #expect(meter.exceedsLimits(.megabytes(1), of: .serving) && meter.usage.remaining(for: .overlay) == .zero)
    }

    @Test mutating func `is never ahead of an allowance that accrues, not even as the period turns`() {
        terms.accrues = true
        let hourly = terms.share / 672
        #expect([0, 1.9, 336, 672].map { limits(at: $0).bill.caps?.overlay } == [hourly, hourly, hourly * 336, nil])
        #expect(terms.grant(of: hourly * 3, after: Self.time(10.5)) == Self.time(13))
        #expect(terms.grant(of: hourly * 3, after: Self.time(670)) == nil)
        var (ledger, actions) = (Ledger(limits: limits(at: 719), period: Self.period, restored: nil), [Ledger.Action]())
        ledger.handle(.period(Period(starts: Self.time(720), ends: Self.time(1440))), at: .zero, into: &actions)
        #expect(ledger.limits.room(for: .overlay, beside: .zero) == hourly)
    }

    @Test mutating func `limits copies if the provider bills what arrives`() {
        bill.update(own: .zero, received: .gigabytes(6), at: Self.time(1))
        let longest = BilledDirections.allCases.map { counts in
            terms.counts = counts

            return limits(at: 1).longestCopy(lendable: .gigabytes(3), beside: .zero)
        }
        #expect(longest == [.max, .gigabytes(1), .megabytes(720)])
    }

    @Test mutating func `is refused or harmless if a stored byte is damaged`() {
        for hour in 0..<5 { read(Int64(hour) * 100, own: Int64(hour), at: Double(hour)) }
        let bytes = bill.wireBytes
        for index in bytes.indices {
            var damaged = bytes
            damaged[index] ^= 0x7F
            guard let stored = try? Bill(wireBytes: damaged) else { continue }
            bill = stored
            read(600, at: 6)
            #expect(limits(at: 6).room(for: .serving, beside: .zero) <= terms.share)
        }
    }
}
