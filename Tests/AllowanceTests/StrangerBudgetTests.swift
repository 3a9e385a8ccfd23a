import Primitives
import Testing

@testable import Allowance

struct StrangerBudgetTests {
    /// Answers are guaranteed 1.2 MB of this share.
    private let limits = AllowanceLimits(share: .megabytes(40))
    private let answer = ByteCount(700)

    /// Answers strangers until there are no answers left. Returns how many they got.
    private func useUp(_ budget: inout StrangerBudget, _ limits: AllowanceLimits) -> Int64 {
        var count: Int64 = 0
        while budget.use(answer, within: limits) { count += 1 }
        return count
    }

    @Test func `strangers get an eighth of the answers and then nothing`() {
        var budget = StrangerBudget(limits, spent: .zero)
        #expect(budget.shortage(within: limits) == nil)
        #expect(useUp(&budget, limits) == 150_000 / answer.bytes)
        let hasRoomForLess = budget.use(ByteCount(1), within: limits)
        #expect(!hasRoomForLess)
        #expect(budget.shortage(within: limits) == StrangerShortage(part: ByteCount(150_000), endsWithDay: false))
        let larger = AllowanceLimits(share: .megabytes(80))
        #expect(budget.shortage(within: larger) == nil)
        #expect(useUp(&budget, larger) == 150_000 / answer.bytes)
    }

    @Test func `each day has a part of its own until the period's is used up`() {
        let limits = AllowanceLimits(share: .megabytes(40), daily: .megabytes(16))
        var budget = StrangerBudget(limits, spent: .zero)
        for _ in 0..<2 {
            #expect(useUp(&budget, limits) == 60_000 / answer.bytes)
            #expect(budget.shortage(within: limits) == StrangerShortage(part: ByteCount(60_000), endsWithDay: true))
            budget.beginDay()
            #expect(budget.shortage(within: limits) == nil)
        }
        #expect(useUp(&budget, limits) == 30_000 / answer.bytes)
        #expect(budget.shortage(within: limits) == StrangerShortage(part: ByteCount(150_000), endsWithDay: false))
    }

    @Test func `strangers never use up the answers however often the node is restarted`() {
        let whole = limits.guaranteed(.answers)
        var spent = ClassTotals.zero
        for _ in 0..<30 {
            var budget = StrangerBudget(limits, spent: spent)
            let used = answer * useUp(&budget, limits)
            #expect(used <= (whole - spent.answers) / StrangerBudget.divisor)
            spent.answers += used
        }
        #expect(spent.answers > whole / 2 && spent.answers < whole)
    }

    @Test func `without an allowance there are no answers and nothing is reported`() {
        let limits = AllowanceLimits(share: .zero)
        var budget = StrangerBudget(limits, spent: .zero)
        #expect(useUp(&budget, limits) == 0)
        #expect(budget.shortage(within: limits) == nil)
    }

    @Test func `a new day and a new period bring new answers`() {
        func limits(onDay number: Int64) -> AllowanceLimits {
            var limits = AllowanceLimits(share: .megabytes(400), daily: .megabytes(40))
            let starts = WallTime(milliseconds: 1000 * number)
            limits.day = LedgerDay(Period(starts: starts, ends: starts + .seconds(1)), before: .zero)
            return limits
        }
        let meter = MeteredLedger(AllowanceMeter(limits: limits(onDay: 1), spent: .zero, durable: .zero))
        while meter.admitAnswerToStranger(answer) {}
        #expect(meter.strangerShortage?.endsWithDay == true && meter.canAnswerRequests)
        meter.amend(limits(onDay: 1))
        #expect(!meter.admitAnswerToStranger(answer))
        meter.amend(limits(onDay: 2))
        #expect(meter.strangerShortage == nil && meter.admitAnswerToStranger(answer))
        while meter.admitAnswerToStranger(answer) {}
        meter.begin(limits: limits(onDay: 2), durable: .zero)
        #expect(meter.strangerShortage == nil && meter.admitAnswerToStranger(answer))
    }
}
