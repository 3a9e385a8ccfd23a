internal import Primitives

/// Keeps the last reading of the wall clock, and the time at which the next posting or withdrawal ends. A posting ends
/// when it expires. A withdrawal ends when nodes may forget it.
struct ExpiryClock: Sendable {
    private var reading: (wall: WallTime, at: Instant)?
    /// Whether another member confirmed the wall clock. Also true if there is no other member to ask.
    private(set) var isConfirmed = false
    /// How far the wall clock can be ahead of the true time even if it is confirmed.
    private(set) var lead = Duration.zero
    /// When this node was started.
    private(set) var began = WallTime(milliseconds: .max)
    private var nextEnd: WallTime?
    /// When the catalogue last checked which postings and withdrawals have ended.
    private var checkedAt: Instant?

    /// False until the catalogue is started.
    var isRunning: Bool { reading != nil }

    /// The current time, computed from the last reading. `nil` before the first reading.
    func wall(at now: Instant) -> WallTime? { reading.map { $0.wall + (now - $0.at) } }

    mutating func read(_ wall: WallTime, isConfirmed: Bool, lead: Duration, at now: Instant) {
        if !isRunning { began = wall }
        reading = (wall, now)
        self.isConfirmed = isConfirmed
        self.lead = lead
    }

    // MARK: Expiry

    /// Notes when a posting or a withdrawal ends.
    mutating func noteEnd(_ end: WallTime) { nextEnd = min(nextEnd ?? end, end) }

    func hasEndPassed(at now: Instant) -> Bool {
        guard let wall = wall(at: now), let nextEnd else { return false }
        return nextEnd <= wall
    }

    /// When to check for postings and withdrawals that have ended. `nil` if none ends soon: the check can then wait
    /// until the wall clock is read again.
    func nextCheck(at now: Instant) -> Instant? {
        guard let wall = wall(at: now), let nextEnd, nextEnd < wall + FileCatalogue.Constants.expiryTimerReach else {
            return nil
        }
        return max(now + max(nextEnd - wall, .zero), earliestCheck ?? now)
    }

    private var earliestCheck: Instant? { checkedAt.map { $0 + FileCatalogue.Constants.expiryCheckPause } }

    /// Begins a check for postings and withdrawals that have ended. The caller must call `noteEnd` again for those that
    /// end later. Returns false if the last check is too recent.
    mutating func beginCheck(at now: Instant) -> Bool {
        guard now >= earliestCheck ?? now else { return false }
        (checkedAt, nextEnd) = (now, nil)
        return true
    }
}
