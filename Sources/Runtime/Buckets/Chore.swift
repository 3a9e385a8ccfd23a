import Synchronization

/// Work that is repeated: after an interval if it has succeeded, after growing pauses if not, and at once when its trigger
/// changes while it rests.
final class Chore: Sendable {
    private struct State {
        var task: Task<Void, Never>?
        var next = ContinuousClock.now
        var pause = Duration.zero
        var seen: [String] = []
    }

    private let interval: Duration
    private let longestPause: Duration
    private let trigger: @Sendable () -> [String]
    private let work: @Sendable () async -> Bool
    private let state = Mutex(State())

    init(
        every interval: Duration, longestPause: Duration = .zero, trigger: @escaping @Sendable () -> [String] = { [] },
        work: @escaping @Sendable () async -> Bool
    ) {
        (self.interval, self.longestPause, self.trigger, self.work) = (interval, longestPause, trigger, work)
    }

    func beginIfDue() {
        let (now, began) = (trigger(), ContinuousClock.now)
        state.withLock { state in
            guard state.task == nil, state.next <= began || state.seen != now else { return }
            state.seen = now
            state.task = Task {
                let hasSucceeded = await work()
                self.state.withLock {
                    $0.pause = hasSucceeded ? .zero : min(max($0.pause * 1.5, .seconds(1)), longestPause)
                    ($0.task, $0.next) = (nil, hasSucceeded ? began + interval : .now + $0.pause)
                }
            }
        }
    }

    func cancel() { state.withLock(\.task)?.cancel() }
}
