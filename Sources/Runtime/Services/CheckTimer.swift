import Synchronization

/// A timer for the pauses between repeated checks. When an operator asks for the node's status, the pause ends early,
/// but no sooner than `shortest` after the last check.
final class CheckTimer: Sendable {
    private struct State {
        /// The current pause.
        var pause: Task<Void, Never>?
        var isHastened = false
        /// The earliest time at which a check may begin at an operator's request.
        var earliest = ContinuousClock.now
        /// How many checks have been made.
        var checks = 0
    }

    private let shortest: Duration
    private let state = Mutex(State())

    init(shortest: Duration) {
        self.shortest = shortest
    }

    /// Returns after the pause. Returns earlier if an operator waits for a check, but not before `shortest` has passed
    /// since the last check.
    /// - Returns: whether an operator waits; nil if the task was cancelled.
    func next(after pause: Duration) async -> Bool? {
        let sleep = Task { _ = try? await Task.sleep(for: pause) }
        state.withLock {
            $0.pause = sleep
            if $0.isHastened { sleep.cancel() }
        }
        await withTaskCancellationHandler {
            await sleep.value
        } onCancel: {
            sleep.cancel()
        }
        let isHastened = state.withLock { state in
            defer { (state.pause, state.isHastened) = (nil, false) }
            return state.isHastened
        }
        guard isHastened else { return Task.isCancelled ? nil : false }
        return (try? await Task.sleep(until: state.withLock(\.earliest), clock: .continuous)) == nil ? nil : true
    }

    /// Call this after each check.
    func checked() {
        state.withLock {
            $0.checks += 1
            $0.earliest = .now + shortest
        }
    }

    /// Requests the next check as early as allowed.
    func wake() {
        state.withLock {
            $0.isHastened = true
            $0.pause?.cancel()
        }
    }

    /// Requests the next check as early as allowed, and waits for it, but no longer than `limit`.
    func hasten(within limit: Duration) async {
        let end = ContinuousClock.now + limit
        let (before, earliest) = state.withLock { ($0.checks, $0.earliest) }
        wake()
        guard earliest < end else { return }
        while state.withLock({ $0.checks }) == before, ContinuousClock.now < end {
            guard (try? await Task.sleep(for: .milliseconds(20))) != nil else { return }
        }
    }
}

/// The timers of the checks that an operator can have repeated.
struct CheckTimers {
    let reachability = CheckTimer(shortest: DialBackService.pause)
    let proxy = CheckTimer(shortest: .seconds(1))
    let networkName = CheckTimer(shortest: DialBackService.pause)
}
