import Synchronization

/// A value behind a lock, whose change can be awaited.
public final class Watched<Value: Sendable>: Sendable {
    private struct Waiter {
        let condition: @Sendable (Value) -> Bool
        let signal: AsyncStream<Void>.Continuation
    }

    private let state: Mutex<(value: Value, waiters: [UInt64: Waiter])>

    public init(_ value: Value) { state = Mutex((value, [:])) }

    public var value: Value { state.withLock(\.value) }

    public func withLock<Result: Sendable>(_ body: (inout Value) -> Result) -> Result {
        state.withLock { state in
            let result = body(&state.value)
            for waiter in state.waiters.values where waiter.condition(state.value) { waiter.signal.finish() }
            return result
        }
    }

    /// For frequent changes that nobody waits for.
    public func changeQuietly<Result: Sendable>(_ body: (inout Value) -> Result) -> Result {
        state.withLock { body(&$0.value) }
    }

    /// Returns when the condition has held, when the time is over, or when the task is cancelled.
    public func wait(atMost limit: Duration, until condition: @escaping @Sendable (Value) -> Bool) async {
        await wait(until: condition) { try await Task.sleep(for: limit) }
    }

    /// The same with any clock.
    public func wait(
        until condition: @escaping @Sendable (Value) -> Bool,
        orAfter timeout: @escaping @Sendable () async throws -> Void
    ) async {
        guard !state.withLock({ condition($0.value) }) else { return }
        let ((signals, signal), number) = (AsyncStream.makeStream(of: Void.self), UInt64.random(in: 0 ... .max))
        state.withLock {
            if condition($0.value) {
                signal.finish()
            } else {
                $0.waiters[number] = Waiter(condition: condition, signal: signal)
            }
        }
        let timer = Task {
            try? await timeout()
            signal.finish()
        }
        for await _ in signals {}
        timer.cancel()
        state.withLock { $0.waiters[number] = nil }
    }
}
