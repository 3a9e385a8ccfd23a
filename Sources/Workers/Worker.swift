public import Library
public import Primitives

/// The time of a `Worker`, which tests replace.
public protocol WorkerClock: Sendable {
    var now: Instant { get }
    func sleep(until instant: Instant) async throws
}

extension SystemClock: WorkerClock {}

/// Repeats some work, one step at a time. Others can wake it, and wait for its next step.
public final class Worker: Sendable {
    private struct State {
        var isWoken = false
        /// The earliest time for a step that somebody has asked for.
        var earliest = Instant(nanoseconds: .min)
        var steps = 0
        var trigger: [String]?
    }

    private let clock: any WorkerClock
    private let spacing: Duration
    private let state = Watched(State())

    /// - Parameter spacing: waking it begins no step sooner than this after the last one.
    public init(spacing: Duration = .zero, clock: any WorkerClock = SystemClock()) {
        (self.spacing, self.clock) = (spacing, clock)
    }

    public var now: Instant { clock.now }

    /// Returns when the task is cancelled.
    /// - Parameter step: returns the pause before the next one, or nil to end.
    public func run(after first: Duration = .zero, _ step: () async -> Duration?) async {
        var pause: Duration? = first
        while let time = pause, await rest(for: time) != nil {
            pause = await step()
            noteStep()
        }
    }

    /// For work that can fail. It is then repeated after growing pauses, and `status` shows the error meanwhile.
    /// - Parameter what: completes “This node cannot”.
    public func run(
        _ what: String, in background: BackgroundWork, after first: Duration = .zero, retryingWithin longest: Duration,
        _ step: () async throws -> Duration
    ) async {
        var backoff = Backoff()
        await run(after: first) {
            var pause = Duration.zero
            guard await background.attempt(what, { pause = try await step() }) else {
                return backoff.next(upTo: longest)
            }
            backoff.reset()
            return pause
        }
    }

    /// A pause that ends early if the worker is woken.
    /// - Returns: whether it was; nil if the task is cancelled.
    public func rest(for pause: Duration) async -> Bool? {
        await wait(atMost: pause, until: \.isWoken)
        let before = state.value
        if before.isWoken {
            try? await clock.sleep(until: max(before.earliest, now))
            state.withLock { $0.isWoken = false }
        }
        return Task.isCancelled ? nil : before.isWoken
    }

    /// A pause within a step, which waking does not end.
    public func pause(for time: Duration) async throws { try await clock.sleep(until: now + time) }

    /// For a step that `run` has not made.
    public func noteStep() { state.withLock { ($0.steps, $0.earliest) = ($0.steps + 1, now + spacing) } }

    /// Has the next step begin as early as allowed. During a step, it causes another one.
    public func wake() { state.withLock { $0.isWoken = true } }

    /// Wakes it if the value differs from that of the last call.
    public func wake(ifChanged trigger: [String]) {
        state.withLock { if exchange(&$0.trigger, with: trigger) ?? trigger != trigger { $0.isWoken = true } }
    }

    /// Wakes it, and waits until a step has ended, but no longer than `limit`.
    public func hasten(within limit: Duration) async {
        let before = state.value
        wake()
        if before.earliest < now + limit { await wait(atMost: limit) { $0.steps > before.steps } }
    }

    private func wait(atMost limit: Duration, until condition: @escaping @Sendable (State) -> Bool) async {
        await state.wait(until: condition) { [clock, end = now + limit] in try await clock.sleep(until: end) }
    }
}
