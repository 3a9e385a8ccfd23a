internal import Primitives

/// Stores postings and announcements, up to the numbers that `limits` allows for each file.
extension FileCatalogue {
    /// Stores the posting if it is newer than the stored one by the same publisher. Returns whether the file is known
    /// afterwards.
    @discardableResult
    mutating func insert(_ posting: Verified<Posting>, into file: FileID) -> Bool {
        guard posting.value.file == file, var entry = files[file] else { return files[file] != nil }
        guard !isVoid(posting.value), !misbehaviourLog.isRefused(posting.value) else { return true }
        if let proven = entry.provenLength, proven != posting.value.length {
            note(.falseLength, by: posting.value.publisher, of: file)
            return true
        }
        // Ignores a posting with another key hash than the file held here, whose piece hashes prove its key hash right.
        if let holding = entry.holding, holding.posting.value.keyHash != posting.value.keyHash { return true }
        if let known = entry.holding?.sha256, known != posting.value.sha256, posting.value.publisher != own {
            refuse(posting.value)
            return true
        }
        if let index = entry.postings.firstIndex(where: { $0.value.publisher == posting.value.publisher }) {
            guard entry.postings[index].value.sequence < posting.value.sequence else { return true }
            entry.postings[index] = posting
        } else {
            if entry.postings.count >= limits.postings {
                guard let index = displaceable(for: posting.value, in: entry) else { return true }
                entry.postings.remove(at: index)
            }
            entry.postings.append(posting)
        }
        entry.goneUntil = nil
        noteListChange(of: entry)
        files[file] = entry
        noteEnd(posting.value.expires)
        if entry.holding != nil || downloads[file] != nil { review(file) } else { markRouteChanged(file) }
        return true
    }

    /// The index of the posting that a new one replaces when the file has the maximum number of postings. `nil` if the
    /// new posting is ignored instead. An expired posting is replaced first. If none has expired, the new posting must
    /// be by this node or by a holder of the file. It then replaces the last posting whose publisher does not have the
    /// file. If all publishers have the file, a posting by this node replaces the last one, and any other is ignored.
    private func displaceable(for posting: Posting, in entry: FileEntry) -> Int? {
        if let over = entry.postings.firstIndex(where: { isOver($0.value) }) { return over }
        func isHolder(_ id: NodeID) -> Bool { id == own || entry.heard(from: id)?.isWhole ?? false }
        guard isHolder(posting.publisher) else { return nil }
        let absent = entry.postings.lastIndex { !isHolder($0.value.publisher) }
        return absent ?? (posting.publisher == own ? entry.postings.indices.last : nil)
    }

    /// The effect of an announcement on this node's data.
    enum AnnouncementChange: Hashable, Sendable {
        /// The announcement was already known or outdated, or there was no room for it.
        case stale
        /// The announcement has a higher version than the stored one, but the same state. The holder has restarted, or
        /// has learned that its earlier version was too low.
        case renewed
        case changed
    }

    /// Stores the announcement if it is newer than the stored one by the same holder.
    @discardableResult
    mutating func insert(_ announcement: Verified<HolderAnnouncement>, into file: FileID) -> AnnouncementChange {
        let holder = announcement.value.holder
        guard announcement.value.file == file, var entry = files[file] else { return .stale }
        if holder == own, announcement.value.version > entry.ownVersion {
            // This node signed the announcement before a restart, while the node's clock was ahead. A new announcement
            // with a higher version replaces it.
            files[file]?.ownVersion = announcement.value.version
            announce(file)
            return .stale
        }
        let position = entry.heard.partitioningIndex { $0.holder >= holder }
        if position < entry.heard.count, entry.heard[position].holder == holder {
            let known = entry.heard[position].announcement.value
            guard known.version < announcement.value.version else { return .stale }
            entry.heard[position] = FileEntry.ReceivedAnnouncement(announcement: announcement, at: now)
            files[file] = entry
            guard known.state != announcement.value.state else { return .renewed }
        } else {
            guard entry.heard.count < limits.holders || dropUseless(from: &entry) else { return .stale }
            let place = entry.heard.partitioningIndex { $0.holder >= holder }
            entry.heard.insert(FileEntry.ReceivedAnnouncement(announcement: announcement, at: now), at: place)
            files[file] = entry
        }
        markRouteChanged(file)
        noteListChange(of: entry)
        holderChanged(file, holder, announcement.value.state)
        return .changed
    }

    /// Updates the file's placement and download after a holder's state has changed.
    private mutating func holderChanged(_ file: FileID, _ holder: NodeID, _ state: HolderAnnouncement.State) {
        files[file]?.placement?.offers.remove(holder)
        if state != .gone, files[file]?.isPublisher(holder) != true { downloads.absentPeers.remove(holder) }
        switch state {
        case .filling: downloads[file]?.swarm.add(holder, isWhole: false, at: now)
        case .complete, .leaving: downloads[file]?.swarm.add(holder, isWhole: true, at: now)
        case .gone: downloads[file]?.swarm.remove(holder)
        }
        continueDownload(file)
    }

    private func dropUseless(from entry: inout FileEntry) -> Bool {
        guard
            let index = entry.heard.firstIndex(where: {
                $0.holder != own && ($0.state == .gone || !members.isAlive($0.holder))
            })
        else { return false }
        entry.heard.remove(at: index)
        return true
    }

    // MARK: Forgetting

    mutating func forgetIfStale(_ file: FileID) {
        guard let until = files[file]?.freshUntil, until <= now, downloads[file] == nil else {
            return markRouteChanged(file)
        }
        let isBeingTold = outboxes.values.contains { $0[.withdrawn].failures == 0 && $0[.withdrawn].contains(file) }
        guard !isBeingTold else { return timers.add(.forget(file), at: now + Constants.unsettledLifetime) }
        drop(file)
    }

    /// Forgets the cached look-up result that would expire first.
    mutating func forgetStalest() -> Bool {
        guard files.lookedUpCount > 0 else { return false }
        var stalest: (until: Instant, file: FileID)?
        for file in files.sample(.lookedUp, at: now) {
            guard let until = files[file]?.freshUntil, downloads[file] == nil else { continue }
            if let stalest, stalest.until <= until { continue }
            stalest = (until, file)
        }
        guard let stalest else { return false }
        drop(stalest.file)
        return true
    }

    /// Sets a timer to forget a file that is no longer held, tracked or fetched. Until then, the file's entry counts as
    /// a cached look-up result. The default lifetime is enough to tell the trackers that this node gave the file up. Withdrawn
    /// files go sooner if they are many, since their entries cannot be packed. So do expired segments, to which nothing links.
    mutating func treatAsLookedUp(_ file: FileID, for lifetime: Duration? = nil) {
        guard let entry = files[file], entry.holding == nil, entry.placement == nil, entry.freshUntil == nil,
            entry.revalidation == nil, downloads[file] == nil
        else { return }
        noteListChange(of: entry)
        let isOver = inForce(entry).isEmpty
        let isSegment = !entry.postings.isEmpty && entry.postings.allSatisfy(\.value.isSegment)
        let hasEnded = isOver && !isSegment && !entry.postings.isEmpty && isNearTracker(own, of: file)
        let isCrowded = entry.postings.isEmpty && files.lookedUpCount > limits.filesPerStep
        let usual = isCrowded || isOver && isSegment ? Constants.unsettledLifetime : Constants.settledLifetime
        // The entry is kept at least until `goneUntil`, since clients are told until then that the file is gone.
        let until = max(
            now + (hasEnded ? Constants.endedLifetime : lifetime ?? usual), entry.goneUntil ?? now)
        files[file]?.freshUntil = until
        timers.add(.forget(file), at: until)
        markRouteChanged(file)
    }

    /// Keeps a file's entry permanently, so that it does not expire like a cached look-up result.
    mutating func keepPermanently(_ file: FileID) {
        lookUps.forgetFailure(of: file)
        if files[file] == nil { files[file] = FileEntry(file: file) }
        guard files[file]?.freshUntil != nil else { return }
        files[file]?.freshUntil = nil
        holderLists.noteChange(of: file)
    }

    /// Keeps the entry of a file whose posting another member sent without being asked. If the file is new to this node
    /// and this node is not one of its trackers, the trackers are asked before clients are told of the file. One
    /// member's claim is not enough.
    /// - Parameter posting: the posting that the member sent.
    mutating func keepUnsolicited(_ file: FileID, under posting: Posting) {
        let isNews = files[file].map { inForce($0).isEmpty } ?? true
        keepPermanently(file)
        let audience = PermittedHolders(knowing: (files[file]?.postings.map(\.value) ?? []) + [posting])
        if isNews, !members.trackers(of: file, among: audience).contains(own) { files[file]?.awaitsTrackers = true }
    }

    mutating func drop(_ file: FileID) {
        if let entry = files[file].take() { noteListChange(of: entry) }
        markRouteChanged(file)
    }
}
