public import Membership
public import Primitives

/// Checks the wall clock and decides which time to use. After a start, the wall clock is compared with the neighbours'
/// clocks; while the node runs, with the machine's uptime.
public struct TrustedClock: Sendable {
    public enum Doubt: Equatable, Sendable {
        /// Too few neighbours have sent their times yet.
        case unheard
        /// According to `count` neighbours, the wall clock is ahead by `gap`. If `gap` is negative, the wall clock is
        /// behind.
        case neighbours(gap: Duration, count: Int)
        /// The wall clock was set ahead by this much while the node ran; if negative, it was set back.
        case jump(Duration)
    }

    public struct Reading: Equatable, Sendable {
        public var time: WallTime
        public var doubt: Doubt?
        /// Whether files that have expired by `time` may be deleted. This is false only after a start, until the wall
        /// clock was compared with the neighbours' clocks: `time` may then be far ahead of the true time.
        public var isConfirmed: Bool
        /// How far the wall clock can be ahead of the true time even if it is believed.
        public var lead: Duration

        public init(
            time: WallTime, doubt: Doubt? = nil, isConfirmed: Bool = true, lead: Duration = StartupClockCheck.tolerance
        ) {
            self.time = time
            self.doubt = doubt
            self.isConfirmed = isConfirmed
            self.lead = lead
        }

        /// The earliest possible true time; nil if it is not known. A new period of the allowance begins only when this
        /// time has reached the period's start. A jump of the wall clock does not make this value less reliable,
        /// because `time` never exceeds the last believed reading plus the elapsed uptime.
        public var certain: WallTime? { isConfirmed ? time + (.zero - lead) : nil }

        /// How far the true time can be ahead of `time` before the next reading; nil if it is not known. One neighbour with a wrong
        /// year must not make a whole period count twice, so neighbours add at most an hour.
        var lag: Duration? {
            guard isConfirmed else { return nil }
            let gap: Duration =
                if case .neighbours(let gap, _) = doubt { min(max(gap, .zero - gap), .seconds(3600)) } else { .zero }
            return lead == .zero ? .zero : lead + gap + TrustedClock.interval
        }
    }

    /// The interval between readings of the clock. The free disk space is measured at the same interval. The interval
    /// is short enough for that: this node reports its free space in steps of 19 %, and even the fastest disk does not
    /// fill by a whole step in ten seconds.
    public static let interval = Duration.seconds(10)
    /// The interval between readings while something is wrong, and after a start.
    public static let troubledInterval = Duration.seconds(2)

    /// Nil once the wall clock was believed after the start.
    private var startup: StartupClockCheck?
    private var uptime: ClockJumpCheck

    /// - Parameter isPlausible: see `KnownTime.isPlausible`.
    public init(wall: WallTime, at now: Instant, isPlausible: Bool = true) {
        startup = StartupClockCheck(at: now, isPlausible: isPlausible)
        uptime = ClockJumpCheck(wall: wall, at: now)
    }

    /// True until the wall clock is believed for the first time after the start.
    public var isStarting: Bool { startup != nil }

    /// How long to wait until the next reading of the clock. The clock is read at `end` at the latest: the calendar's
    /// period or day ends then, and bytes sent later belong to the next one.
    public func pause(_ interval: Duration, isTroubled: Bool, until end: WallTime, from wall: WallTime) -> Duration {
        let interval = isStarting || isTroubled ? Self.troubledInterval : interval
        return min(interval, max(.milliseconds(1), end - wall))
    }

    public mutating func read(
        _ wall: WallTime, _ peerClocks: PeerClockReadings, at now: Instant, isSynchronised: Bool
    ) -> Reading {
        var reading = judge(wall, peerClocks, at: now, isSynchronised: isSynchronised)
        reading.lead = Self.lead(isSynchronised: isSynchronised)
        return reading
    }

    /// How far the wall clock can be ahead of the true time before any neighbour was heard; nil if that is not known.
    public static func leadAtStart(isSynchronised: Bool, hasNeighbours: Bool) -> Duration? {
        StartupClockCheck.believesAtOnce(isSynchronised: isSynchronised, hasNeighbours: hasNeighbours)
            ? lead(isSynchronised: isSynchronised) : nil
    }

    private static func lead(isSynchronised: Bool) -> Duration { isSynchronised ? .zero : StartupClockCheck.tolerance }

    private mutating func judge(
        _ wall: WallTime, _ peerClocks: PeerClockReadings, at now: Instant, isSynchronised: Bool
    ) -> Reading {
        let (time, gap) = uptime.read(wall, at: now, isSynchronised: isSynchronised)
        let jump = gap.map { Doubt.jump($0) }
        switch startup?.read(wall, peerClocks, at: now, isSynchronised: isSynchronised) {
        case nil: return Reading(time: time, doubt: jump)
        case .believed:
            startup = nil
            // A jump since the start is accepted only if the neighbours confirm the new time.
            if jump != nil, peerClocks.time == nil { return Reading(time: time, doubt: jump) }
            uptime = ClockJumpCheck(wall: wall, at: now)
            return Reading(time: wall)
        case .open: return Reading(time: time, doubt: jump ?? .unheard, isConfirmed: false)
        case .doubted(let gap, let count):
            return Reading(time: min(wall, peerClocks.time ?? wall), doubt: .neighbours(gap: gap, count: count))
        }
    }
}
