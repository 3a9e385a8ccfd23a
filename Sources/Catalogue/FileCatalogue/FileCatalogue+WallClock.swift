internal import Primitives

/// Decisions that depend on the wall clock. If no other member has confirmed this node's clock since the node started,
/// the clock may be ahead. This node then stops offering and serving the files that have expired according to its
/// clock, but deletes nothing, because the clock may be corrected within the hour. Without NTP, even a confirmed clock
/// may be a few minutes ahead, so the node waits for that long before it deletes an expired file.
extension FileCatalogue {
    /// The current time, derived from the last reading of the wall clock.
    var wall: WallTime? { clock.wall(at: now) }

    /// A lower bound for the true time; `nil` if the clock is not confirmed. Used for decisions that cannot be undone.
    var confirmedWall: WallTime? { clock.isConfirmed ? wall.map { $0 + (.zero - clock.lead) } : nil }

    /// Whether the clock is confirmed and shows that the posting has expired.
    func isOver(_ posting: Posting) -> Bool {
        guard let expires = posting.expires, let confirmedWall else { return false }
        return confirmedWall >= expires
    }

    /// Whether any posting allows this node to hold the file. A posting counts until a confirmed clock shows that it
    /// has expired.
    func mayKeepCopy(_ entry: FileEntry) -> Bool { entry.postings.contains { mayHold($0.value) && !isOver($0.value) } }

    mutating func read(_ wall: WallTime, isConfirmed: Bool, lead: Duration) {
        let wasSetBack = self.wall.map { $0 - wall > .seconds(60) } == true
        let isNew = wasSetBack || isConfirmed && (!clock.isConfirmed || lead < clock.lead)
        clock.read(wall, isConfirmed: isConfirmed, lead: lead, at: now)
        if isNew {
            // Deletes the files that have expired according to the confirmed clock. Files that only seemed to have
            // expired are offered again.
            sweep(.confirmedClock)
            clock.noteEnd(wall)
        }
        if isConfirmed { endExclusions(at: wall) }
        if clock.hasEndPassed(at: now) { expire() }
        arrangeExpiry()
    }

    // MARK: Expiry

    /// Notes when a posting expires, or when a withdrawal may be forgotten.
    mutating func noteEnd(_ end: WallTime?) {
        guard let end else { return }
        clock.noteEnd(end)
        arrangeExpiry()
    }

    /// Sets a timer if a posting or withdrawal expires soon. Later expiry times are handled when the clock is read
    /// again.
    mutating func arrangeExpiry() {
        if let check = clock.nextCheck(at: now) { timers.addOnce(.expire, at: check) }
    }

    /// Handles postings and withdrawals that have expired. Runs at most once per `expiryCheckPause`, however many of
    /// them expire.
    mutating func expire() {
        guard clock.isRunning, clock.beginCheck(at: now) else { return }
        sweep(.expiry)
        guard let confirmedWall else { return }
        let forgotten = withdrawals.purge(at: confirmedWall)
        if !forgotten.isEmpty { turn.actions.append(.persist(forgotten.map { $0.forgetting }, then: [])) }
        for withdrawal in forgotten { markRouteChanged(withdrawal.value.file) }
        if let end = withdrawals.soonestEnd { clock.noteEnd(end + clock.lead) }
    }

    mutating func expire(_ file: FileID) {
        guard let wall, let ends = files[file]?.postings.compactMap(\.value.expires) else { return }
        let deletions = ends.map { $0 + clock.lead }
        if let next = (ends + deletions).filter({ $0 > wall }).min() { clock.noteEnd(next) }
        if ends.contains(where: { $0 <= wall }) { review(file) }
    }
}

extension Verified<Withdrawal> {
    var forgetting: StoredCatalogueChange { .withdrawalForgotten(value.file, value.publisher) }
}
