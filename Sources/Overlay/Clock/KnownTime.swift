public import Membership
public import Primitives

/// A time that has certainly come: the last one that NTP or a neighbour has confirmed, plus the node's uptime since, also in later runs.
/// Only what has expired by then is deleted. See Sources/Design/Allowance.md#clocks.
public struct KnownTime: Sendable {
    /// A clock that nobody can confirm, and that nobody has corrected for so long, is taken for right.
    static let probation = Duration.seconds(7 * 86_400)
    /// A node is more likely to have a wrong clock than to have been stopped for longer.
    private static let longestPause = Duration.month * 2

    private var known: (time: WallTime, at: Instant)
    private let began: Instant

    /// - Parameter stored: from the last run.
    public init(_ stored: WallTime, at now: Instant) { (known, began) = ((stored, now), now) }

    public func time(at now: Instant) -> WallTime { known.time + (now - known.at) }

    public func isPlausible(_ wall: WallTime, at now: Instant) -> Bool { wall - time(at: now) < Self.longestPause }

    /// Returns how far the reading may be ahead, for what cannot be undone. It grows in whole minutes, and so changes rarely.
    public mutating func follow(_ reading: TrustedClock.Reading, _ peers: PeerClockReadings, at now: Instant)
        -> Duration
    {
        let isWitnessed =
            peers.time.map { reading.time - $0 <= StartupClockCheck.tolerance } ?? (now - began >= Self.probation)
        if reading.lead == .zero || isWitnessed && reading.isConfirmed { known = (reading.time, now) }
        return reading.lead + .seconds(max(0, (reading.time - time(at: now)).components.seconds / 60 * 60))
    }
}
