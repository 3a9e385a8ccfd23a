public import Dispatch

extension DispatchQueue {
    /// Does work that may block a thread, such as reading a file. The calling task waits without blocking a thread.
    public func perform<Value: Sendable, Failure: Error>(
        _ work: @escaping @Sendable () throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        try await withCheckedContinuation { continuation in
            async { continuation.resume(returning: Result(catching: work)) }
        }.get()
    }
}
