import Allowance
import Primitives
import Testing

@Suite struct LoweredLimitTests {
    private let slice = ByteCount.megabytes(1)

    /// An allowance of which 20 MB are spent, with downloads under way for another 40 MB.
    private func allowance(share: ByteCount = .megabytes(100), daily: ByteCount? = nil) -> MeteredLedger {
        let allowance = MeteredLedger(
            AllowanceMeter(limits: AllowanceLimits(share: share, daily: daily), spent: .zero, durable: .zero))
        _ = allowance.takeRenewal()
        allowance.extend(to: ClassTotals(serving: share, replication: share, overlay: share, answers: share))
        #expect(
            allowance.reserve(.megabytes(50), for: .serving) && allowance.reserve(.megabytes(10), for: .replication))
        #expect(allowance.debit(.megabytes(20), from: .serving))
        return allowance
    }

    @Test(arguments: [21, 30, 45, 59] as [Int64])
    func `downloads under way end before a lowered limit is overspent`(megabytes: Int64) {
        for isOfDay in [false, true] {
            let allowance = allowance()
            let limit = ByteCount.megabytes(megabytes)
            allowance.amend(
                isOfDay ? AllowanceLimits(share: .megabytes(100), daily: limit) : AllowanceLimits(share: limit))
            while allowance.debit(slice, from: .serving) {}
            #expect(allowance.exceedsLimits(slice, of: .serving))
            while allowance.usage.reserved.replication > .zero, allowance.debit(slice, from: .replication) {}
            #expect(allowance.usage.spent.sum <= limit)
            allowance.release(allowance.usage.reserved.serving, of: .serving)
            allowance.release(allowance.usage.reserved.replication, of: .replication)
            // Readers can still be redirected.
            if megabytes > 21 { #expect(allowance.reserve(ByteCount(1000), for: .answers)) }
        }
    }

    @Test func `a lowered limit with room for the downloads under way lets them finish`() {
        let allowance = allowance()
        allowance.amend(AllowanceLimits(share: .megabytes(80)))
        #expect(allowance.debit(.megabytes(30), from: .serving) && allowance.debit(.megabytes(10), from: .replication))
    }

    @Test func `a limit that is raised again lets downloads go on`() {
        let allowance = allowance()
        allowance.amend(AllowanceLimits(share: .megabytes(10)))
        #expect(!allowance.debit(slice, from: .serving))
        allowance.amend(AllowanceLimits(share: .megabytes(100)))
        #expect(allowance.debit(.megabytes(30), from: .serving))
    }

    @Test func `the most that was spent never falls within a period`() {
        let allowance = allowance()
        allowance.credit(.megabytes(2), to: .serving, debitedIn: allowance.periodNumber)
        #expect(allowance.usage.spent.serving == .megabytes(18) && allowance.usage.mostSpent.serving == .megabytes(20))
        #expect(allowance.debit(.megabytes(5), from: .serving))
        #expect(allowance.usage.mostSpent.serving == .megabytes(23))
        allowance.begin(limits: AllowanceLimits(share: .megabytes(100)), durable: .zero)
        #expect(allowance.usage.mostSpent == .zero)
    }
}
