import CLinux
import Foundation
import Primitives

/// This machine's clocks, in the types of `Primitives`.
struct SystemClock: Sendable {
    private let origin = ContinuousClock().now

    /// The time since this clock was made. It includes periods in which the machine was suspended, since the other
    /// nodes keep running meanwhile.
    var now: Instant {
        Instant.zero + origin.duration(to: ContinuousClock().now)
    }

    /// The machine's calendar time, which may be wrong.
    static var wallTime: WallTime {
        WallTime(milliseconds: Int64((Date().timeIntervalSince1970 * 1000).rounded(.down)))
    }

    /// Whether the system says that its clock is synchronised (NTP).
    static var isSynchronised: Bool { clinux_clock_is_synchronised() != 0 }

    func sleep(until instant: Instant) async throws {
        try await Task.sleep(until: origin + (instant - .zero), clock: ContinuousClock())
    }
}
