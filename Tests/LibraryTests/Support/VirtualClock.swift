import Primitives
import Synchronization

@testable import Library

/// Time that passes only when a test says so.
final class VirtualClock: Sendable {
    static let startSecond: Int64 = 1_800_000_000

    private let state = Mutex<(now: Instant, sleepers: [(until: Instant, waiter: CheckedContinuation<Void, Never>)])>(
        (.zero + .seconds(1), []))

    var now: Instant { state.withLock(\.now) }
    var second: Int64 { Self.startSecond + (now - .zero).components.seconds }
    var sleepers: Int { state.withLock(\.sleepers.count) }

    var clock: SourceClock {
        SourceClock(now: { self.now }, wallTime: { WallTime(milliseconds: self.second * 1000) }) { end in
            await withCheckedContinuation { waiter in
                self.state.withLock { if end <= $0.now { waiter.resume() } else { $0.sleepers.append((end, waiter)) } }
            }
            try Task.checkCancellation()
        }
    }

    func advance(by time: Duration) {
        state.withLock { state in
            state.now = state.now + time
            for (end, waiter) in state.sleepers where end <= state.now { waiter.resume() }
            state.sleepers.removeAll { [now = state.now] in $0.until <= now }
        }
    }

    deinit { advance(by: .month) }
}
