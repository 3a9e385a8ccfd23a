import Allowance
import Membership
import Overlay
import Primitives
import Testing

/// A node without NTP, which sends as much as it may from two minutes before the end of a period or day.
private struct Sender {
    static let boundary = WallTime(milliseconds: 86_400_000 * 1000)
    static let most = ByteCount.megabytes(1000)

    let limits: AllowanceLimits
    var ledger: Ledger
    var meter: AllowanceMeter

    init(isDaily: Bool, _ stored: LedgerState?, certain: WallTime) {
        limits = isDaily ? AllowanceLimits(share: Self.most * 9, daily: Self.most) : AllowanceLimits(share: Self.most)
        let (period, day) = Self.calendar(at: certain, limits)
        ledger = Ledger(limits: limits, period: period, restored: stored, day: day)
        meter = AllowanceMeter(limits: ledger.limits, spent: ledger.state.leased, durable: ledger.state.leased)
    }

    static func calendar(at time: WallTime, _ limits: AllowanceLimits) -> (period: Period, day: Period?) {
        let starts = time < boundary ? boundary + .seconds(-86_400) : boundary
        let day = Period(starts: starts, ends: starts + .seconds(86_400))
        return limits.daily == nil ? (day, nil) : (Period(starts: boundary + .month * -1, ends: boundary + .month), day)
    }

    mutating func follow(_ reading: TrustedClock.Reading, certain: WallTime) {
        if let overlaps = PeriodState.overlaps(ledger.state, at: reading, by: { Self.calendar(at: $0, limits) }) {
            handle(.overlap(overlaps ? meter.usage : nil))
        }
        let (period, day) = Self.calendar(at: certain, limits)
        handle(.period(period))
        if let day { handle(.day(day, meter.usage)) }
    }

    mutating func send(_ size: ByteCount) -> Bool {
        if meter.spend(size, for: .serving) { return true }
        if let usage = meter.takeRenewal() { handle(.usage(usage)) }
        return meter.spend(size, for: .serving)
    }

    mutating func handle(_ event: Ledger.Event) {
        var actions: [Ledger.Action] = []
        ledger.handle(event, at: .zero, into: &actions)
        while !actions.isEmpty {
            switch actions.removeFirst() {
            case .persist(_, let then): actions += then
            case .extend(let totals): meter.extend(to: totals)
            case .end: meter.end()
            case .begin(let limits, let totals): meter.begin(limits: limits, durable: totals)
            case .amend(let limits): meter.amend(limits)
            case .remaining: break
            }
        }
    }
}

struct PeriodOverlapTests {
    @Test(arguments: [false, true], [-140, 0, 140])
    func `readers are served around the change, and no true period exceeds its limit across kills`(
        isDaily: Bool, error: Int
    ) {
        var node = Sender(isDaily: isDaily, nil, certain: Sender.boundary + .seconds(-999))
        var (sentAfter, firstRefusal) = (ByteCount.zero, Int.max)
        for second in -120..<1500 {
            let reading = TrustedClock.Reading(time: Sender.boundary + .seconds(second + error))
            let certain = reading.time + reading.lead * -1
            if second.isMultiple(of: 23), second < 340 {
                node = Sender(isDaily: isDaily, node.ledger.state, certain: certain)
            }
            node.follow(reading, certain: certain)
            if !node.send(.megabytes(1)) {
                firstRefusal = min(firstRefusal, second)
            } else if second >= 0 {
                sentAfter += .megabytes(1)
            }
        }
        #expect(firstRefusal > 400 && sentAfter <= Sender.most.percent(86) && node.ledger.state.settled == nil)
    }

    @Test func `where no period begins after all, nothing is counted twice`() {
        let early = Sender.boundary + .seconds(-9999)
        var node = Sender(isDaily: false, nil, certain: early)
        node.follow(.init(time: Sender.boundary + .month, doubt: .unheard, isConfirmed: false), certain: early)
        let isSent = node.send(.megabytes(1))
        node.follow(.init(time: early), certain: early)
        node.follow(.init(time: Sender.boundary, lead: .zero), certain: Sender.boundary)
        #expect(isSent && node.meter.usage.spent == .zero)
    }

    @Test func `a slow disk has a lease ready for a download, and keeps it while the node is idle`() throws {
        var node = Sender(isDaily: false, nil, certain: Sender.boundary)
        _ = node.send(.kibibytes(1))
        node.meter.diskDelay = DiskDelay(.seconds(1))
        let renewal = node.meter.takeRenewal()
        node.handle(.usage(try #require(renewal)))
        let further = [node.meter.takeLeaseReduction(after: .seconds(1)), node.meter.takeRenewal()]
        #expect(
            (.megabytes(13)...Sender.most / 64).contains(node.meter.usage.covered(for: .serving))
                && further == [nil, nil])
    }
}
