public import Membership
public import Primitives

/// When the node starts, compares the wall clock with the times in the neighbours' pulses. The uptime cannot be used
/// for this, because it does not include the time for which the node was down. Until the wall clock is believed, no new
/// period of the allowance begins.
///
/// The wall clock is believed at once if it is synchronised (NTP), or if there is no neighbour to ask.
public struct StartupClockCheck: Sendable {
    /// How many neighbours must have sent their time. If there are fewer neighbours, all of them must have sent it. The
    /// median of three is right even if one neighbour lies.
    public static let quorum = 3
    /// The longest wait for the neighbours' times: ten times the usual pulse interval of a small network. After this
    /// wait, the times that have arrived are enough. If there are none, the wall clock is believed.
    public static let patience = Duration.seconds(600)
    /// The largest accepted difference from the neighbours' clocks. It is the tolerance for this machine's own clocks
    /// plus a rounding error, because pulses carry only whole minutes.
    public static let tolerance = ClockJumpCheck.tolerance + PeerClockReadings.precision

    public enum Finding: Equatable, Sendable {
        case believed
        /// Too few neighbours have sent their time yet.
        case open
        /// `gap` is how far the wall clock is ahead of the median of the neighbours' clocks; it is negative if the wall
        /// clock is behind. `by` is the number of neighbours that sent their time.
        case doubted(gap: Duration, by: Int)
    }

    private let began: Instant
    private let isPlausible: Bool

    /// - Parameter isPlausible: if false, even a node without neighbours waits, since NTP may be about to correct the clock.
    public init(at now: Instant, isPlausible: Bool = true) {
        (began, self.isPlausible) = (now, isPlausible)
    }

    static func believesAtOnce(isSynchronised: Bool, hasNeighbours: Bool) -> Bool { isSynchronised || !hasNeighbours }

    public func read(_ wall: WallTime, _ peerClocks: PeerClockReadings, at now: Instant, isSynchronised: Bool)
        -> Finding
    {
        if Self.believesAtOnce(isSynchronised: isSynchronised, hasNeighbours: peerClocks.possible > 0 || !isPlausible) {
            return .believed
        }
        let isOver = now - began >= Self.patience
        guard let time = peerClocks.time, isOver || peerClocks.count >= min(Self.quorum, peerClocks.possible) else {
            return isOver ? .believed : .open
        }
        let gap = wall - time
        return gap >= .zero - Self.tolerance && gap <= Self.tolerance
            ? .believed : .doubted(gap: gap, by: peerClocks.count)
    }
}
