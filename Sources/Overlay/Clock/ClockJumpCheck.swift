public import Primitives

/// Compares the wall clock with the uptime, so that the node gains no allowance if the wall clock jumps while the node
/// runs.
///
/// If the two disagree, the node uses the earlier time, so that no period of the allowance begins early, and nothing
/// expires early. The wall clock is believed again when it agrees with the uptime, or when the machine reports that its
/// clock is synchronised (NTP). After a restart, the wall clock is compared with the neighbours' clocks instead
/// (`StartupClockCheck`).
public struct ClockJumpCheck: Sendable {
    /// If the wall clock differs from the uptime by more than this, it has jumped: no clock drifts so fast. A smaller
    /// jump does no harm, because a node without NTP begins each new period two and a half minutes late.
    public static let tolerance = Duration.seconds(120)

    /// The last reading of the wall clock that was believed. It was taken at `instant`.
    private var wall: WallTime
    private var instant: Instant

    public init(wall: WallTime, at now: Instant) {
        self.wall = wall
        instant = now
    }

    /// Returns the time to use. `gap` is how far the wall clock is ahead of the uptime, or behind it if negative; nil
    /// if the wall clock is believed.
    public mutating func read(
        _ wall: WallTime, at now: Instant, isSynchronised: Bool
    ) -> (time: WallTime, gap: Duration?) {
        let expected = self.wall + (now - instant)
        let gap = wall - expected
        guard isSynchronised || (gap >= .zero - Self.tolerance && gap <= Self.tolerance) else {
            return (min(wall, expected), gap)
        }
        self.wall = wall
        instant = now
        return (wall, nil)
    }
}
