import Allowance
import Primitives
import Testing

struct DayTests {
    private let limits = AllowanceLimits(share: .megabytes(400), daily: .megabytes(100))
    private let may = Period(starts: WallTime(milliseconds: 1000), ends: WallTime(milliseconds: 4000))
    private let june = Period(starts: WallTime(milliseconds: 4000), ends: WallTime(milliseconds: 7000))

    /// A period has three days.
    private func day(_ number: Int64) -> Period {
        let starts = WallTime(milliseconds: 1000 * number)
        return Period(starts: starts, ends: starts + .seconds(1))
    }

    private func handle(_ event: Ledger.Event, in ledger: inout Ledger) -> [Ledger.Action] {
        var actions: [Ledger.Action] = []
        ledger.handle(event, at: .zero, into: &actions)
        return actions
    }

    private func usage(serving: ByteCount, periodNumber: UInt32 = 0) -> AllowanceSnapshot {
        let spent = ClassTotals(serving: serving)
        return AllowanceSnapshot(
            limits: limits, spent: spent, reserved: .zero, durable: spent, wanted: .zero, periodNumber: periodNumber)
    }

    @Test func `a day's limit binds beside the period's`() {
        var ledger = Ledger(limits: limits, period: may, restored: nil, day: day(1))
        let ceiling = ledger.limits.room(for: .serving, beside: .zero)
        #expect(ceiling == .megabytes(84), "10 % are for copies, 3 MB for the overlay, 3 % for answers")
        #expect(ledger.limits.room(for: .serving, beside: ClassTotals(serving: .megabytes(80))) == .megabytes(4))
        _ = handle(.day(day(2), usage(serving: .megabytes(80))), in: &ledger)
        #expect(ledger.limits.room(for: .serving, beside: ClassTotals(serving: .megabytes(80))) == .megabytes(84))
        // Of 400 MB, serving has all but 40, 4 and 12 MB for the others.
        #expect(ledger.limits.room(for: .serving, beside: ClassTotals(serving: .megabytes(320))) == .zero)
        let late = AllowanceLimits(share: .megabytes(400), daily: .megabytes(400))
        #expect(late.room(for: .serving, beside: ClassTotals(serving: .megabytes(320))) == .megabytes(24))
    }

    @Test func `limits that change while a new day waits for the disk reach the meter after it`() throws {
        var ledger = Ledger(limits: limits, period: may, restored: nil, day: day(1))
        var meter = AllowanceMeter(limits: ledger.limits, spent: .zero, durable: .zero)
        let actions =
            handle(.day(day(2), meter.usage), in: &ledger)
            + handle(.limits(AllowanceLimits(share: .megabytes(50))), in: &ledger)
        for case .amend(let limits) in actions { meter.amend(limits) }
        for case .persist(_, let later) in actions {
            for case .amend(let limits) in later { meter.amend(limits) }
        }
        #expect(meter.usage.limits == ledger.limits && meter.periodNumber == ledger.periodNumber)
        let renewal = meter.takeRenewal()
        _ = handle(.usage(try #require(renewal)), in: &ledger)
        let atOnce = handle(.limits(limits), in: &ledger)
        #expect(atOnce == [.amend(ledger.limits)])
    }

    @Test func `ten days of gossip need a few writes a day`() {
        var ledger = Ledger(limits: AllowanceLimits(share: .gigabytes(8)), period: may, restored: nil)
        var meter = AllowanceMeter(limits: ledger.limits, spent: .zero, durable: .zero)
        var (writes, sent) = (0, 0)
        for minute in 0..<14_400 {
            if let usage = meter.takeRenewal() ?? meter.takeLeaseReduction(after: .seconds(60)) {
                var actions: [Ledger.Action] = []
                ledger.handle(.usage(usage), at: .zero + .seconds(60 * minute), into: &actions)
                meter.extend(to: ledger.state.leased)
                writes += 1
            }
            if meter.spendOnDatagram(ByteCount(1000)) == .overlay { sent += 1 }
        }
        #expect(sent == 14_400 && writes <= 30)
    }

    @Test func `a new day keeps what the period has spent`() {
        var ledger = Ledger(limits: limits, period: may, restored: nil, day: day(1))
        let actions = handle(.day(day(2), usage(serving: .megabytes(80))), in: &ledger)
        let spent = ClassTotals(serving: .megabytes(80))
        #expect(ledger.state == LedgerState(period: may, leased: spent, day: LedgerDay(day(2), before: spent)))
        #expect(actions == [.persist(ledger.state, then: [.amend(ledger.limits)])])
        #expect(handle(.day(day(2), usage(serving: .megabytes(90), periodNumber: 1)), in: &ledger) == [], "it goes on")
        #expect(
            handle(.day(day(1), usage(serving: .megabytes(90), periodNumber: 1)), in: &ledger) == [],
            "a clock gone back")
    }

    @Test func `in another time zone the same day goes on counting`() {
        var ledger = Ledger(limits: limits, period: may, restored: nil, day: day(1))
        let shifted = Period(starts: WallTime(milliseconds: 1500), ends: WallTime(milliseconds: 2500))
        _ = handle(.day(shifted, usage(serving: .megabytes(80))), in: &ledger)
        #expect(ledger.state.day == LedgerDay(shifted, before: .zero))
    }

    @Test func `a day goes on in a new period`() {
        let stored = LedgerState(
            period: may, leased: ClassTotals(serving: .megabytes(90)),
            day: LedgerDay(day(3), before: ClassTotals(serving: .megabytes(60))))
        let noon = Period(starts: WallTime(milliseconds: 3500), ends: WallTime(milliseconds: 4500))
        var ledger = Ledger(limits: limits, period: may, restored: stored)
        #expect(ledger.limits.usedToday(of: stored.leased)?.serving == .megabytes(30))
        // The new period begins during the day: nothing is spent in it, but the day's use still counts.
        _ = handle(.period(Period(starts: noon.ends, ends: june.ends)), in: &ledger)
        #expect(ledger.limits.usedToday(of: .zero)?.serving == .megabytes(30))
        // The same after a restart. A day that begins with the period carries nothing over.
        let next = Ledger(limits: limits, period: june, restored: stored)
        #expect(next.limits.usedToday(of: .zero)?.serving == .megabytes(30))
        let both = Ledger(limits: limits, period: june, restored: stored, day: day(4))
        #expect(both.limits.usedToday(of: .zero) == .zero)
    }

    @Test func `what is used stays used when the day's limit changes`() {
        var ledger = Ledger(limits: AllowanceLimits(share: .megabytes(400)), period: may, restored: nil, day: day(1))
        _ = handle(.day(day(2), usage(serving: .megabytes(20))), in: &ledger)
        let used = ClassTotals(serving: .megabytes(90))
        #expect(ledger.limits.roomToday(for: .serving, beside: used) == nil)
        _ = handle(.limits(limits), in: &ledger)
        #expect(ledger.limits.room(for: .serving, beside: used) == .megabytes(14), "70 of 84 were sent today")
        _ = handle(.limits(AllowanceLimits(share: .megabytes(400), daily: .megabytes(50))), in: &ledger)
        #expect(ledger.limits.room(for: .serving, beside: used) == .zero)
    }

    @Test func `gossip keeps half of the day's part`() {
        let ledger = Ledger(limits: limits, period: may, restored: nil, day: day(1))
        let all = ClassTotals(serving: .megabytes(50), overlay: .megabytes(50))
        let meter = MeteredLedger(AllowanceMeter(limits: ledger.limits, spent: .zero, durable: all))
        #expect(meter.spend(.megabytes(1), for: .overlay))
        #expect(meter.canSendRequests && meter.canAnswerRequests)
        #expect(meter.spend(ByteCount(500_000), for: .overlay))
        #expect(!meter.canSendRequests && !meter.canAnswerRequests, "half of the day's 3 MB")
        #expect(meter.spendOnDatagram(.megabytes(1)))
    }

    @Test(arguments: 0..<20 as Range<UInt64>)
    func `neither a day nor a period is ever overspent whatever happens`(fifty: UInt64) {
        for seed in fifty * 50..<(fifty + 1) * 50 {
            var world = DayWorld(seed: seed)
            for _ in 0..<400 { world.step() }
        }
    }
}

/// An allowance with limited days, its disk, and responses that use it in random order, with crashes, and days whose
/// end the ledger learns of late.
private struct DayWorld {
    private var generator: SeededGenerator
    private let limits: AllowanceLimits
    private var day = Period(starts: WallTime(milliseconds: 0), ends: WallTime(milliseconds: 1000))
    private var period = Period(starts: WallTime(milliseconds: 0), ends: WallTime(milliseconds: 4000))
    private var ledger: Ledger
    private var meter: AllowanceMeter
    private var disk: LedgerState
    private var pending: [Ledger.Action] = []
    private var responses:
        [(kind: TrafficClass, periodNumber: UInt32, day: WallTime, unsent: ByteCount, debited: ByteCount)] =
            []
    private var now = Instant.zero
    private var sentToday = ByteCount.zero
    private var sentInPeriod = ByteCount.zero
    private var isLate = false

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
        let share = Int64.random(in: 1_000_000...80_000_000, using: &generator)
        limits = AllowanceLimits(
            share: ByteCount(share), daily: ByteCount(Int64.random(in: 100_000...share, using: &generator)))
        ledger = Ledger(limits: limits, period: period, restored: nil, day: day)
        meter = AllowanceMeter(limits: ledger.limits, spent: .zero, durable: .zero)
        disk = ledger.state
    }

    mutating func step() {
        now = now + .milliseconds(Int64.random(in: 0...200, using: &generator))
        switch Int.random(in: 0..<100, using: &generator) {
        case 0..<15: begin()
        case 15..<55: debit()
        case 55..<62: end()
        case 62..<74: spend()
        case 74..<94: perform()
        case 94..<96: restart()
        case 96: ledger.handle(.limits(limits), at: now, into: &pending)
        case 97: if isLate { tellCalendar() }
        default: turn()
        }
        if let usage = meter.takeRenewal() { ledger.handle(.usage(usage), at: now, into: &pending) }
        #expect(sentToday <= limits.daily ?? .zero)
        #expect(sentInPeriod <= limits.share)
    }

    private mutating func begin() {
        let kind = TrafficClass.random(using: &generator)
        let size = ByteCount(Int64.random(in: 0...limits.share.bytes / 6, using: &generator))
        guard meter.reserve(size, for: kind) else { return }
        responses.append((kind, meter.periodNumber, day.starts, size, .zero))
    }

    private mutating func count(_ size: ByteCount) {
        #expect(!meter.isOver, "nothing is sent between two days")
        sentToday += size
        sentInPeriod += size
    }

    private mutating func debit() {
        guard let index = responses.indices.randomElement(using: &generator) else { return }
        let size = min(responses[index].unsent, ByteCount(Int64.random(in: 0...400_000, using: &generator)))
        guard meter.debit(size, from: responses[index].kind) else { return }
        responses[index].unsent -= size
        // Bytes of an earlier day are no longer given back.
        if responses[index].periodNumber != meter.periodNumber {
            (responses[index].periodNumber, responses[index].day, responses[index].debited) = (
                meter.periodNumber, day.starts, .zero
            )
        }
        responses[index].debited += size
        count(size)
    }

    private mutating func end() {
        guard let index = responses.indices.randomElement(using: &generator) else { return }
        let response = responses.remove(at: index)
        meter.release(response.unsent, of: response.kind)
        let back = ByteCount(Int64.random(in: 0...response.debited.bytes, using: &generator))
        meter.credit(back, to: response.kind, debitedIn: response.periodNumber)
        if response.day == day.starts { sentToday -= back }
        if response.day >= period.starts { sentInPeriod -= back }
    }

    private mutating func spend() {
        let size = ByteCount(Int64.random(in: 1...1200, using: &generator))
        if meter.spend(size, for: .random(using: &generator)) { count(size) }
    }

    private mutating func perform() {
        guard !pending.isEmpty else { return }
        let periodNumber = meter.periodNumber
        switch pending.removeFirst() {
        case .persist(let state, let then):
            disk = state
            pending.insert(contentsOf: then, at: 0)
        case .extend(let totals): meter.extend(to: totals)
        case .end: meter.end()
        case .begin(let limits, let durable): meter.begin(limits: limits, durable: durable)
        case .amend(let limits): meter.amend(limits)
        case .remaining: break
        }
        // As in the shared allowance: responses that waited for the calendar go on.
        if meter.periodNumber != periodNumber { meter.isOver = isLate }
    }

    /// Begins a day; every fourth time, a period ends too. The ledger may be told later.
    private mutating func turn() {
        guard !isLate, pending.isEmpty else { return }
        day = Period(starts: day.ends, ends: day.ends + .seconds(1))
        sentToday = .zero
        if day.starts >= period.ends {
            period = Period(starts: period.ends, ends: period.ends + .seconds(4))
            sentInPeriod = .zero
        }
        meter.isOver = true
        isLate = true
        if Bool.random(using: &generator) { tellCalendar() }
    }

    private mutating func tellCalendar() {
        isLate = false
        ledger.handle(.period(period), at: now, into: &pending)
        ledger.handle(.day(day, meter.usage), at: now, into: &pending)
    }

    /// After a crash, the calendar is read before anything is sent.
    private mutating func restart() {
        (pending, responses, isLate) = ([], [], false)
        ledger = Ledger(limits: limits, period: period, restored: disk, day: day)
        meter = AllowanceMeter(limits: ledger.limits, spent: ledger.state.leased, durable: ledger.state.leased)
    }
}
