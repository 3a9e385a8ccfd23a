import Primitives
import Synchronization
import Testing

@testable import Runtime

struct SuspensionWatchTests {
    @Test func `a long gap is reported once, and doubted for a minute`() {
        let reports = Mutex(0)
        let watch = SuspensionWatch { reports.withLock { $0 += 1 } }
        let seconds = [100, 101, 110, 130, 130, 129] + Array(stride(from: 135, through: 195, by: 10))
        let doubted = seconds.filter { watch.look(at: .zero + .seconds($0)) }
        #expect(doubted == [130, 130, 129, 135, 145, 155, 165, 175, 185])
        #expect(reports.withLock { $0 } == 1)
    }
}
