internal import Primitives

/// Sends what is known of files to other members, through an `Outbox` for each, and repeats it until it has arrived.
extension FileCatalogue {
    /// Sends another node what is known of the file.
    /// - Parameter everything: whether to send everything known of the file, or only the announcement of this node's
    ///   own copy.
    mutating func send(_ file: FileID, to receiver: NodeID, everything: Bool) {
        send(file, to: receiver, everything ? .everything : .holders([own]))
    }

    mutating func send(_ file: FileID, to receiver: NodeID, _ part: Outbox.Part) {
        enqueue(file, for: receiver, part)
        deliver(to: receiver)
    }

    mutating func enqueue(_ file: FileID, for receiver: NodeID, _ part: Outbox.Part) {
        let lane = lane(of: file, for: receiver)
        outboxes[receiver, default: Outbox()].add(file, part, to: lane)
    }

    func lane(of file: FileID, for receiver: NodeID) -> Outbox.Lane {
        guard !withdrawals(of: file, for: receiver).isEmpty else { return .offered }
        let postings = files[file].map(inForce) ?? []
        return postings.contains { $0.value.isVisible(to: receiver) } ? .offered : .withdrawn
    }

    mutating func deliverAll() {
        for receiver in outboxes.keys.sorted() { deliver(to: receiver) }
    }

    mutating func deliver(to receiver: NodeID) {
        while let lane = outboxes[receiver]?.readyLane(at: now) { deliver(lane, to: receiver) }
        if outboxes[receiver]?.isEmpty == true { outboxes[receiver] = nil }
    }

    /// Sends one request, or empties the lane if the member need not be told of its files any more.
    private mutating func deliver(_ lane: Outbox.Lane, to receiver: NodeID) {
        guard var outbox = outboxes.removeValue(forKey: receiver) else { return }
        var announcements: [HolderAnnouncement] = []
        var postings: [Posting] = []
        var withdrawn: [Withdrawal] = []
        var sent: [Outbox.Item] = []
        while sent.count < limits.announced, let (file, part) = outbox[lane].next {
            let entry = files[file]
            let heard: [FileEntry.ReceivedAnnouncement]
            let posted: [Verified<Posting>]
            switch part {
            case .everything:
                heard = entry?.heard ?? []
                posted = entry.map(inForce) ?? []
            case .holders(let holders):
                heard = holders.compactMap { entry?.heard(from: $0) }
                // A tracker may first hear of the file from this node's own announcement, so the posting is sent with
                // it. Nodes that are told of other holders know the posting already.
                posted = holders.contains(own) ? entry.flatMap(mainPosting).map { [$0] } ?? [] : []
            }
            // If there are very many holders, only some are named. The others announce themselves.
            let told = audience(of: file).permits(receiver) ? heard.prefix(CatalogueRequest.announcementLimit / 4) : []
            let visible = posted.map(\.value).filter { $0.isVisible(to: receiver) }
            let kept = withdrawals(of: file, for: receiver)
            guard announcements.count + told.count <= CatalogueRequest.announcementLimit,
                postings.count + visible.count <= CatalogueRequest.postingLimit,
                withdrawn.count + kept.count <= CatalogueRequest.withdrawalLimit
            else { break }
            outbox[lane].removeNext()
            guard !told.isEmpty || !kept.isEmpty else { continue }
            sent.append(Outbox.Item(file: file, part: part))
            announcements += told.map(\.announcement.value)
            postings += visible
            withdrawn += kept
        }
        outbox.underWay = sent.isEmpty ? nil : lane
        outboxes[receiver] = consume outbox
        guard !sent.isEmpty else { return }
        call(.announce(announcements, postings, withdrawn), .announce(sent), to: receiver)
        if sent.contains(where: { isUnsaved($0.file) }) { awaitDisk() }
    }

    /// Whether this node's own posting or withdrawal of the file might not be on disk yet.
    func isUnsaved(_ file: FileID) -> Bool { files[file]?.isUnsaved ?? false || withdrawals.unsaved[file] != nil }

    /// Delays the latest action until all records are durable, because the action tells other nodes something that is
    /// not yet on disk.
    mutating func awaitDisk() {
        guard let action = turn.actions.popLast() else { return }
        turn.actions.append(.persist([], then: [action]))
    }

    /// - Parameter isExhausted: whether the member has refused the request for lack of allowance.
    mutating func delivered(_ items: [Outbox.Item], to receiver: NodeID, isTaken: Bool, isExhausted: Bool) {
        guard let lane = outboxes[receiver]?.underWay, let before = outboxes[receiver]?[lane].failures else { return }
        outboxes[receiver]?.underWay = nil
        defer { deliver(to: receiver) }
        guard !isTaken else { return outboxes[receiver, default: Outbox()].endRest(of: lane) }
        let failures = before + 1
        // A dead member is told again when it is back.
        guard members.isAlive(receiver) || lane == .offered || failures < Constants.confirmationTries else {
            return outboxes[receiver] = nil
        }
        outboxes[receiver]?[lane].failures = failures
        // A member that is only busy refuses in the same way, but does not read the request. So it gets a few tries.
        let isRead = lane == .withdrawn && isExhausted && failures >= Constants.confirmationTries
        let limit = limits.withdrawalsPerPublisher
        for item in items {
            if isRead, self.lane(of: item.file, for: receiver) == .withdrawn {
                outboxes[receiver]?.park(item, limit: limit)
            } else {
                enqueue(item.file, for: receiver, item.part)
            }
        }
        if !isRead {
            let longest = lane == .withdrawn ? Constants.longestPause : Constants.longestDelivery
            let end = now + pause(Constants.firstPause, afterFailures: before, longest: longest)
            outboxes[receiver]?[lane].restsUntil = end
            timers.add(.deliver(receiver), at: end)
        }
        guard members.exhausted.contains(receiver) else { return }
        // The announcements that a tracker without allowance refuses go to the next tracker. They are sent there again
        // only after 2, 4, 8 … failures, since the next tracker rarely loses them.
        if lane == .offered, failures.nonzeroBitCount == 1 {
            handOff(outboxes[receiver]?[lane].items ?? [], refusedBy: receiver)
        } else if lane == .withdrawn, isRead {
            handOff(items, refusedBy: receiver)
            for item in items { bypassTracker(receiver, of: item.file) }
        }
    }

    /// Called when a member has answered any request, and so has allowance.
    mutating func resumeWithdrawals(to member: NodeID) {
        if outboxes[member]?.resumeWithdrawals() == true { deliver(to: member) }
    }

    /// Replaces an announcement that has not been sent yet by one with the current state.
    mutating func renewAnnouncement(_ id: CallID) {
        guard case .announce(let items)? = calls[id]?.purpose, let receiver = calls.end(id)?.to,
            outboxes[receiver] != nil
        else { return }
        outboxes[receiver]?.underWay = nil
        for item in items { enqueue(item.file, for: receiver, item.part) }
        deliver(to: receiver)
    }
}
