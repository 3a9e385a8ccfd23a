internal import Primitives

/// Decisions that depend on the wall clock. If no other member has confirmed this node's clock since the start, the
/// clock may be ahead. This node then stops offering and serving the files that have expired by its clock, but deletes
/// nothing, because the clock may be corrected within the hour. Without NTP, even a confirmed clock may be a few
/// minutes ahead, so the deletion is delayed by that time.
extension FileCatalogue {
    /// The current time by the last reading of the wall clock.
    var wall: WallTime? { clock.wall(at: now) }

    /// The earliest possible true time if the clock is confirmed, otherwise `nil`. Used for decisions that cannot be
    /// undone.
    var confirmedWall: WallTime? { clock.isConfirmed ? wall.map { $0 + (.zero - clock.lead) } : nil }

    /// Whether the posting has expired by a confirmed clock.
    func isOver(_ posting: Posting) -> Bool {
        guard let expires = posting.expires, let confirmedWall else { return false }
        return confirmedWall >= expires
    }

    /// Whether any posting allows this node to hold the file and has not expired by a confirmed clock.
    func mayKeepCopy(_ entry: FileEntry) -> Bool { entry.postings.contains { mayHold($0.value) && !isOver($0.value) } }

    mutating func read(_ wall: WallTime, isConfirmed: Bool, lead: Duration) {
        let isNew = isConfirmed && (!clock.isConfirmed || lead < clock.lead)
        clock.read(wall, isConfirmed: isConfirmed, lead: lead, at: now)
        if isNew {
            // Deletes the files that have expired by the confirmed clock. Files that only seemed to have expired are
            // offered again.
            for file in files.ids where files[file]?.postings.contains(where: { $0.value.expires != nil }) == true {
                review(file)
            }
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

    /// Sets a timer for the next posting or withdrawal that ends, if that is soon. Those that end later are handled
    /// when the clock is read again.
    mutating func arrangeExpiry() {
        if let check = clock.nextCheck(at: now) { timers.addOnce(.expire, at: check) }
    }

    /// Handles postings and withdrawals that have ended. Runs at most once in `expiryCheckPause`, even if more of them
    /// end in that time.
    mutating func expire() {
        guard let wall, clock.beginCheck(at: now) else { return }
        for file in files.ids {
            guard let entry = files[file] else { continue }
            let ends = entry.postings.compactMap(\.value.expires)
            let deletions = ends.map { $0 + clock.lead }
            if let next = (ends + deletions).filter({ $0 > wall }).min() { clock.noteEnd(next) }
            if ends.contains(where: { $0 <= wall }) { review(file) }
        }
        guard let confirmedWall else { return }
        let forgotten = withdrawals.purge(at: confirmedWall)
        if !forgotten.isEmpty { turn.actions.append(.persist(forgotten.map { $0.forgetting }, then: [])) }
        for withdrawal in forgotten { markRouteChanged(withdrawal.value.file) }
        if let end = withdrawals.soonestEnd { clock.noteEnd(end + clock.lead) }
    }
}

extension Verified<Withdrawal> {
    var forgetting: StoredCatalogueChange { .withdrawalForgotten(value.file, value.publisher) }
}
