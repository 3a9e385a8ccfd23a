import Synchronization

/// Lets callers wait for a value that other code provides later. A key says which value a caller waits for.
public final class PendingReplies<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private struct State {
        var waiters: [Key: [UInt64: CheckedContinuation<Value?, Never>]] = [:]
        var count: UInt64 = 0
    }

    private let state = Mutex(State())

    public init() {}

    /// A number that no other caller gets, for use in a key.
    public func newNumber() -> UInt64 {
        state.withLock { state in
            state.count += 1
            return state.count
        }
    }

    /// Waits until `fulfil` provides a value for `key`. Returns nil after `limit`, or if the task is cancelled. Calls
    /// `start` once the caller is registered, so that the value cannot come too early.
    /// - Parameter extra: how much longer to wait; it is asked when `limit` has passed.
    public func value(
        for key: Key, within limit: Duration, plus extra: @escaping @Sendable () -> Duration = { .zero },
        start: () -> Void
    ) async -> Value? {
        let number = newNumber()
        let timer = Task {
            try await Task.sleep(for: limit)
            try await Task.sleep(for: extra())
            giveUp(key, number)
        }
        defer { timer.cancel() }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                state.withLock { $0.waiters[key, default: [:]][number] = continuation }
                if Task.isCancelled { giveUp(key, number) }
                start()
            }
        } onCancel: {
            giveUp(key, number)
        }
    }

    /// Gives `value` to all callers that wait for `key`.
    public func fulfil(_ key: Key, with value: Value) {
        let waiters = state.withLock { $0.waiters.removeValue(forKey: key) }
        for waiter in (waiters ?? [:]).values { waiter.resume(returning: value) }
    }

    private func giveUp(_ key: Key, _ number: UInt64) {
        let waiter = state.withLock { state in
            let waiter = state.waiters[key]?.removeValue(forKey: number)
            if state.waiters[key]?.isEmpty == true { state.waiters[key] = nil }
            return waiter
        }
        waiter?.resume(returning: nil)
    }
}
