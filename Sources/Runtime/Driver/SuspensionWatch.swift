import Catalogue
import Primitives
import Synchronization

/// Notices that this process has not run for a while, as in a suspended or migrated machine. Readers' requests may be the
/// first thing to run afterwards, so whoever looks first tells the overlay.
final class SuspensionWatch: Sendable {
    private struct State {
        var lastLook: Instant?
        var resumedAt: Instant?
    }

    /// By then, the overlay has withheld all copies that it is not sure of.
    static let doubt = Duration.seconds(60)

    private let state = Mutex(State())
    private let report: @Sendable () -> Void

    /// - Parameter report: called once for each suspension, before any `look` says so.
    init(report: @escaping @Sendable () -> Void) { self.report = report }

    /// Must be called about every second.
    /// - Returns: whether a suspension has just ended.
    @discardableResult
    func look(at now: Instant) -> Bool {
        state.withLock { state in
            let last = state.lastLook ?? now
            state.lastLook = max(last, now)
            if now - last > FileCatalogue.Constants.shortestSuspension {
                state.resumedAt = now
                report()
            }
            return state.resumedAt.map { now - $0 < Self.doubt } ?? false
        }
    }
}
