import Primitives

/// Writes the `HolderLists`, and goes through the `Resumption` after a start.
extension FileCatalogue {
    // MARK: Writing

    /// Results of look-ups have no list.
    mutating func noteListChange(of entry: FileEntry) {
        guard entry.freshUntil == nil else { return }
        // A copy is stored with one posting. Without the others, a withdrawal after a restart would delete it.
        if !holderLists.areKept, entry.holding != nil, entry.postings.count > 1 { holderLists.beginKeeping(files.ids) }
        holderLists.noteChange(of: entry.file)
    }

    mutating func arrangeSavingLists() {
        // These nodes could not pay for announcing all their files again after a restart.
        if !holderLists.areKept, files.count - files.lookedUpCount > limits.announcedAgain || isExhausted(own),
            clock.isRunning
        {
            holderLists.beginKeeping(files.ids)
        }
        if !holderLists.areSaved { timers.addOnce(.saveLists, at: now + Constants.listPause) }
    }

    mutating func saveLists(limit: Int) {
        guard !holderLists.areSaved, resumption?.stage != .reading else { return }
        let changes = holderLists.takeChanges(limit: limit, from: files.entries)
        turn.actions.append(.persist(changes, then: []))
        if changes.count == limit { timers.addOnce(.saveLists, at: now + Constants.stepPause) }
    }

    // MARK: Starting

    mutating func restore(_ lists: [Verified<HolderList>]) {
        guard resumption?.stage == .reading else { return }
        for list in lists { restore(list) }
        if let last = lists.last { return turn.actions.append(.readHolderLists(after: last.value.file)) }
        beginComparing()
    }

    mutating func beginComparing() {
        let awaited = (resumption?.awaited ?? []).filter(members.isAlive)
        resumption?.stage = .comparing
        resumption?.awaited = awaited
        for member in awaited.sorted() { compare(with: member, asksBack: true) }
        timers.addOnce(.compare, at: now)
        resumeIfCompared()
    }

    /// What has arrived since the start is newer than the list.
    private mutating func restore(_ list: Verified<HolderList>) {
        let file = list.value.file
        files.unpack(file)
        var entry = files[file] ?? FileEntry(file: file)
        if files[file] == nil { entry.revalidation = .notBegun }
        if entry.revalidation != nil || entry.holding?.isOwn == true {
            let others = list.parts(\.postings).filter { !entry.isPublisher($0.value.publisher) && !isVoid($0.value) }
            entry.postings += others.prefix(max(0, limits.postings - entry.postings.count))
        }
        guard entry.freshUntil == nil, !entry.postings.isEmpty else { return holderLists.noteChange(of: file) }
        let isServed = entry.holding?.isComplete == true && !rules.isBlocked(file)
        for announcement in list.parts(\.announcements) where entry.heard(from: announcement.value.holder) == nil {
            let holder = announcement.value.holder
            if holder == own {
                guard isServed, announcement.value.state == .complete, entry.ownVersion == 0 else { continue }
                entry.ownVersion = announcement.value.version
                entry.trackers = members.trackers(
                    of: file, among: PermittedHolders(knowing: entry.postings.map(\.value)))
            }
            guard members[holder] != nil else { continue }
            let position = entry.heard.partitioningIndex { $0.holder >= holder }
            entry.heard.insert(FileEntry.ReceivedAnnouncement(announcement: announcement, at: now), at: position)
        }
        files[file] = entry
        for posting in entry.postings { noteEnd(posting.value.expires) }
        for party in FileParties(entry, own: own).members { resumption?.awaited.insert(party.id) }
        if entry.revalidation == nil { markRouteChanged(file) }
    }

    mutating func stopAwaiting(_ member: NodeID, _ outcome: Resumption.Outcome) {
        guard resumption?.awaited.remove(member) != nil else { return }
        resumption?.outcomes[member] = outcome
        resumeIfCompared()
    }

    private mutating func resumeIfCompared() {
        guard resumption?.stage == .comparing, resumption?.awaited.isEmpty == true else { return }
        resumption?.stage = .resuming
        sweep(.resume)
    }

    /// Returns false if the file has to be confirmed or announced.
    mutating func resumeIfUnchanged(_ entry: FileEntry) -> Bool {
        guard resumption?.stage == .resuming, entry.revalidation == .notBegun || entry.holding?.isOwn == true,
            resumption?.isUnchanged(entry, among: members) == true
        else { return false }
        if entry.revalidation != nil { markRouteChanged(entry.file) }
        files[entry.file]?.revalidation = nil
        if entry.holding == nil || entry.trackers.contains(own) { resumeTracking(entry.file) }
        if entry.holding != nil, entry.trackers != trackers(of: entry.file), !isWorthWaiting(for: entry.trackers) {
            tellTrackers(of: entry.file, onlyNew: true)
        }
        return true
    }

    mutating func resumeTracking(_ file: FileID) {
        track(file)
        updateCopies(of: file)
        treatAsLookedUp(file)
    }

    /// Confirming a file does not correct its list of holders, so another comparison follows.
    mutating func endResumption() {
        for member in (resumption.take()?.allDissenters ?? []).sorted() {
            timers.add(.compareAgain(member), at: now + Constants.renewalPatience)
        }
    }
}
