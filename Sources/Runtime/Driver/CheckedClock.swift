import Allowance
import Membership
import Overlay
import Primitives
import Storage
import Synchronization
import Workers

/// The time for what a wrong clock must not cause.
final class CheckedClock: Sendable {
    private struct State {
        var known: KnownTime
        var believed: (time: WallTime, at: Instant)?
    }

    /// The beginning of 2026. An earlier time is that of a machine without a battery, whose clock has not been set yet.
    private static let unsetUntil = WallTime(milliseconds: 1_767_225_600_000)

    /// Whether the machine's clock at the start fits the last run.
    let isPlausible: Bool
    private let clock: SystemClock
    private let state: Mutex<State>

    init(_ clock: SystemClock, in database: Database, _ ledger: LedgerState?) throws {
        let (wall, now) = (SystemClock.wallTime, clock.now)
        let stored = try database.setting(.knownTime).flatMap { Int64($0) }.map { WallTime(milliseconds: $0) }
        let last = stored ?? ledger.map { ($0.day?.period ?? $0.period).starts }
        let known = KnownTime(SystemClock.isSynchronised ? wall : last ?? wall, at: now)
        (self.clock, isPlausible) = (clock, known.isPlausible(wall, at: now))
        state = Mutex(State(known: known))
    }

    /// For deleting. Without NTP and members, it lacks the times for which the node was stopped.
    var known: WallTime { min(SystemClock.wallTime, state.withLock { $0.known.time(at: clock.now) }) }

    /// For the beginning of a time for which something is kept.
    var latest: WallTime { max(SystemClock.wallTime, state.withLock { $0.known.time(at: clock.now) }) }

    /// For what must not be late, such as a scheduled episode.
    var believed: WallTime {
        state.withLock(\.believed).map { min(SystemClock.wallTime, $0.time + (clock.now - $0.at)) } ?? known
    }

    /// See `KnownTime.follow`.
    func follow(_ reading: TrustedClock.Reading, _ peers: PeerClockReadings) -> Duration {
        state.withLock { state in
            if reading.isConfirmed { state.believed = (reading.time, clock.now) }
            return state.known.follow(reading, peers, at: clock.now)
        }
    }

    func save(in database: Database) throws {
        guard SystemClock.wallTime > Self.unsetUntil else { return }
        try database.set("\(known.milliseconds)", for: .knownTime)
    }
}
