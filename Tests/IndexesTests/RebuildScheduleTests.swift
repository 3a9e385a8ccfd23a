import Indexes
import Primitives
import Testing

@Suite("Versions of a vault at a share of 8 GB") struct RebuildScheduleTests {
    private let cost = ByteCount(60_000)

    /// The seconds at which versions are made, after one at the start.
    private func versions(for seconds: Int, changes: (Int) -> Bool, urgent: Set<Int> = []) -> [Int] {
        var schedule = RebuildSchedule(waitingAtMost: .seconds(10), resting: .seconds(4) ... .seconds(30))
        var (count, canWait, times) = (0, false, [Int]())
        for second in 0..<seconds {
            let now = Instant.zero + .seconds(second)
            if changes(second) || urgent.contains(second) { count += 1 }
            if urgent.contains(second) { canWait = false }
            guard schedule.isDue(after: count, canWait: canWait, at: now) else { continue }
            schedule.charge(cost, of: .gigabytes(8), couldWait: canWait, at: now)
            schedule.note(built: count, from: now, until: now)
            canWait = true
            times.append(second)
        }
        return Array(times.dropFirst())
    }

    @Test func `follow a change at once if there are few`() {
        #expect(versions(for: 40_000, changes: { $0 > 0 && $0 % 10_000 == 0 }) == [10_001, 20_001, 30_001])
    }

    @Test(arguments: [2, 60, 600]) func `take a hundredth of the share for a job that never ends`(pause: Int) {
        let times = versions(for: 30 * 86_400, changes: { $0 % pause == 0 })
        #expect((ByteCount.megabytes(76) ... .megabytes(82)).contains(cost * Int64(times.count)))
        #expect(zip(times, times.dropFirst()).allSatisfy { $1 - $0 < 6 * 3600 })
    }

    @Test func `follow within minutes when a person has finished a series`() {
        let times = versions(for: 5000, changes: { $0 % 60 == 0 && $0 <= 1800 })
        #expect(times.count < 10 && (1800...1980).contains(times.last ?? 0))
    }

    @Test func `never wait with a withdrawal`() {
        #expect(versions(for: 2000, changes: { $0 % 60 == 0 }, urgent: [1510]).contains(1510))
    }
}
