import Primitives
import Testing

@testable import Workers

struct WriteDelaysTests {
    @Test(arguments: [(pause: 5, isSlow: true), (pause: 1800, isSlow: false)])
    func `a disk that only wakes up slowly gets long leases, and no alert`(pause: Int, isSlow: Bool) {
        var (delays, now) = (WriteDelays(), Instant.zero)
        for _ in 0..<5 {
            now = now + .seconds(pause)
            delays.note(from: now - Duration.seconds(2), to: now)
        }
        #expect(delays.usual == .seconds(2))
        #expect(delays.isSlow(at: now) == isSlow)
        #expect(!delays.isSlow(at: now + .seconds(3600)))
    }
}
