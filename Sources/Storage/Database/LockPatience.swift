import Glibc
import Synchronization

/// Decides how long a write waits while another program has locked the database. The time counts from when the lock was first met, so
/// a long lock holds up one write, and not each of them.
final class LockPatience: Sendable {
    /// A lock that has not been met for this long counts as a new one.
    private static let memory = Duration.seconds(3)
    private static let pauseInMicroseconds: UInt32 = 10_000

    private struct State {
        var limit = Duration.seconds(Database.patienceSeconds)
        var met: ClosedRange<ContinuousClock.Instant>?
    }

    private let state = Mutex(State())

    /// SQLite's busy handler: pauses and returns true, or gives up.
    func waits() -> Bool {
        let waits = state.withLock { state in
            let now = ContinuousClock.now
            let since = state.met.flatMap { now - $0.upperBound < Self.memory ? $0.lowerBound : nil } ?? now
            state.met = since...now
            return now - since < state.limit
        }
        if waits { usleep(Self.pauseInMicroseconds) }
        return waits
    }

    /// Call this on the database's queue.
    /// - Parameter write: begins and ends a transaction that writes.
    func perform(waitingAtMost limit: Duration?, _ write: () throws -> Void) rethrows {
        if let limit { state.withLock { $0.limit = limit } }
        defer { state.withLock { $0.limit = State().limit } }
        try write()
        state.withLock { $0.met = nil }
    }
}
