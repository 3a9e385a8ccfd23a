import NodeSettings
import ServiceLifecycle
import Synchronization

/// How long work may continue after the node was told to stop. All services share one deadline, counted from the first
/// read of `rest`.
final class ShutdownDeadline: Sendable {
    static let limit = TestTimeout.shutdown.value ?? .seconds(10)

    private let ends = Mutex<ContinuousClock.Instant?>(nil)

    /// The time that is left.
    var rest: Duration {
        let now = ContinuousClock.now
        return ends.withLock { ends in
            if ends == nil { ends = now + Self.limit }
            return max(.zero, (ends ?? now) - now)
        }
    }
}

/// Runs a service, and cancels it if it takes too long to stop.
struct TimeLimitedService<Kind: Service>: Service {
    let service: Kind
    let shutdownDeadline: ShutdownDeadline

    func run() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await service.run() }
            group.addTask {
                try await gracefulShutdown()
                try await Task.sleep(for: shutdownDeadline.rest)
            }
            defer { group.cancelAll() }
            try await group.next()
        }
    }
}
