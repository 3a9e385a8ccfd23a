import Allowance
import Primitives
import Testing

@Suite("What others can make a node send besides files") struct SideUseTests {
    private let share = ByteCount.gigabytes(8)

    private func percent(of kind: TrafficClass) -> Int64 {
        SideUse.allCases.filter { $0.limit.paidBy == kind }.reduce(0) { $0 + $1.limit.percent }
    }

    @Test func `leaves copies some of their part, and readers most of the share`() {
        #expect(percent(of: .replication) < AllowanceLimits.replicationPercent)
        #expect(percent(of: .answers) == 14)
        #expect(percent(of: .serving) == 0 && percent(of: .overlay) == 0)
    }

    @Test(arguments: SideUse.allCases) func `takes its burst at once, and its part in each month`(use: SideUse) {
        var uses = SideUses()
        func drain(at now: Instant) -> Int64 {
            var count: Int64 = 0
            while uses.take(share / 10_000, for: use, of: share, atOnce: share, at: now) { count += 1 }
            return count
        }
        #expect(abs(drain(at: .zero) - use.limit.percent * use.limit.burst) <= 1)
        let later = (1...30).reduce(0) { $0 + drain(at: .zero + Duration.month * (Double($1) / 30)) }
        #expect(abs(later - use.limit.percent * 100) <= 1)
    }

    @Test func `takes no more at once than its part of a daily limit`() {
        var uses = SideUses()
        let fitting = [3, 2].map {
            uses.take(.megabytes($0), for: .nameServer, of: share, atOnce: .megabytes(100), at: .zero)
        }
        #expect(fitting == [false, true])
    }
}
