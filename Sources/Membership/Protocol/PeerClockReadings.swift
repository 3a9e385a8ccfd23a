public import Primitives

/// The time according to the members. Each pulse contains its sender's wall-clock time in whole minutes. No other node
/// can change this time, because pulses are encrypted and authenticated.
public struct PeerClockReadings: Equatable, Sendable {
    /// The number of present members that have reported the time since this node started.
    public var count: Int
    /// The number of present members, whether or not they have reported the time.
    public var possible: Int
    /// The median of the reported times, extrapolated to now. If two are in the middle, it is the earlier one. Nil if
    /// no member reported the time.
    public var time: WallTime?

    /// No readings, for callers that do not ask members for the time.
    public static let none = PeerClockReadings(count: 0, possible: 0, time: nil)
    /// The largest error of a correct report: half a minute, because pulses carry whole minutes.
    public static let precision = Duration.seconds(30)

    public init(count: Int, possible: Int, time: WallTime?) {
        self.count = count
        self.possible = possible
        self.time = time
    }
}

extension MembershipProtocol {
    /// The times that the present members have reported since this node started.
    public func peerClocks(at now: Instant) -> PeerClockReadings {
        let times = table.told.map { $0.time + (now - $0.at) }.sorted()
        return PeerClockReadings(
            count: times.count, possible: table.members.presentCount,
            time: times.isEmpty ? nil : times[(times.count - 1) / 2])
    }

    /// Brings forward the pulses whose replies have the missing times. With a small allowance, they are minutes away.
    mutating func askForTime(at now: Instant) {
        for id in view.members {
            if let index = table.index(of: id), table[link: index].told == nil { hasten(index, at: now) }
        }
    }
}

/// The time in a member's last pulse.
struct PeerClockReading: Equatable, Sendable {
    let time: WallTime
    let at: Instant

    /// Nil if the member has not read its wall clock yet.
    init?(minute: UInt32, at now: Instant) {
        guard minute > 0 else { return nil }
        time = WallTime(milliseconds: Int64(minute) * 60_000) + PeerClockReadings.precision
        at = now
    }
}
