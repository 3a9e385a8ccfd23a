import CDispatch
import CLinux
import CoreFoundation
import Foundation
import Glibc
import Overlay
public import Primitives

/// This machine's clocks, in the types of `Primitives`.
public struct SystemClock: Sendable {
    private let origin = Self.nanosecondsSinceBoot

    public init() {}

    /// The time since this clock was made. It includes periods in which the machine was suspended, since the other
    /// nodes keep running meanwhile.
    public var now: Instant {
        Instant(nanoseconds: Self.nanosecondsSinceBoot - origin)
    }

    /// The machine's calendar time, which may be wrong.
    public static var wallTime: WallTime {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return WallTime(milliseconds: Int64(time.tv_sec) * 1000 + Int64(time.tv_nsec) / 1_000_000)
    }

    /// Whether the system says that its clock is synchronised (NTP).
    public static var isSynchronised: Bool { clinux_clock_is_synchronised() != 0 }

    /// How far `wallTime` can be ahead of the true time before any neighbour was heard; nil if that is not known.
    public static func lead(hasNeighbours: Bool = true) -> Duration? {
        TrustedClock.leadAtStart(isSynchronised: isSynchronised, hasNeighbours: hasNeighbours)
    }

    public func sleep(until instant: Instant) async throws {
        try await Task.sleep(for: instant - now)
    }

    private static var nanosecondsSinceBoot: Int64 {
        var time = timespec()
        clock_gettime(CLOCK_BOOTTIME, &time)
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }
}
