internal import Primitives

/// Tells the router which nodes can serve each file, or why the file is no longer offered.
extension FileCatalogue {
    /// Tells the router the file's state, if that state has changed since the router was last told.
    mutating func publishRoute(_ file: FileID) {
        let (before, snapshot) = (files.availability(of: file), snapshot(of: file))
        guard snapshot != before else { return }
        countCopies(in: snapshot, by: 1)
        countCopies(in: before, by: -1)
        files.setAvailability(snapshot, of: file)
        switch snapshot {
        case .offered(let route): turn.actions.append(.route(route))
        case .ended(let ending): turn.actions.append(.routeEnding(file, ending))
        case nil: turn.actions.append(.unroute(file))
        }
    }

    private mutating func countCopies(in availability: FileAvailability?, by change: Int) {
        guard case .offered(let route)? = availability else { return }
        for holder in route.holders where holder.isComplete {
            let count = routedCopies[holder.id, default: 0] + change
            routedCopies[holder.id] = count > 0 ? count : nil
        }
    }

    func snapshot(of file: FileID) -> FileAvailability? {
        let denied = rules.denials[.file(file)].map { FileAvailability.ended(.denied($0)) }
        guard let entry = files[file] else { return denied }
        guard entry.revalidation == nil else { return nil }
        guard !entry.isUnconfirmed else { return denied }
        let availability = snapshot(entry)
        if case .ended? = availability, !trackersToCrossCheck(file).isEmpty { return denied }
        return availability
    }

    /// The state of the file according to this entry, even if the trackers have yet to be asked about the file.
    func snapshot(_ entry: FileEntry) -> FileAvailability? {
        let (file, inForce) = (entry.file, inForce(entry))
        guard !inForce.isEmpty else {
            if let reason = rules.denials[.file(file)] { return .ended(.denied(reason)) }
            if !entry.postings.isEmpty { return .ended(isBanned(entry) ? .banned : .expired) }
            // A withdrawal ends only one publisher's posting, and a tracker may know a posting by another publisher. So
            // the trackers are asked before clients are told that the file was withdrawn.
            return isWithdrawalKnown(file) && entry.goneUntil.map { now < $0 } ?? false ? .ended(.withdrawn) : nil
        }
        let shown = inForce.filter { $0.value.publisher == own || !rules.isDenied($0.value) }
        guard let first = shown.first else { return .ended(.denied(rules.reason(against: inForce))) }
        let posting = entry.holding.map(\.posting.value) ?? first.value
        let audience = confinement(of: shown) ?? Self.audience(of: shown)
        var route = entry.route(posting, audience: audience, isBlocked: rules.isBlocked(file)) {
            $0 == own || isExcluded($0)
        }
        route.isClaimedByMember =
            posting.publisher == own && shown.contains { $0.value.publisher != own && mayHold($0.value) }
        route.isGrowing = route.own != .none && route.own != .complete && downloads[file]?.isGrowing == true
        return .offered(route)
    }

    /// The nodes that at least one of the publishers allows to serve the file.
    private static func audience(of postings: [Verified<Posting>]) -> PermittedHolders {
        guard postings.count > 1 else { return postings.first?.value.audience ?? .network }
        var nodes: [NodeID] = []
        for posting in postings {
            guard case .named(let named) = posting.value.audience else { return .network }
            nodes += named + [posting.value.publisher]
        }
        return .named(Set(nodes).sorted())
    }
}

/// The state of a file, as the router needs it.
enum FileAvailability: Equatable, Sendable {
    indirect case offered(FileRoute)
    case ended(DelistingReason)
}

extension FileEntry {
    func route(_ posting: Posting, audience: PermittedHolders, isBlocked: Bool, without isLeftOut: (NodeID) -> Bool)
        -> FileRoute
    {
        var holders: [FileRoute.Holder] = []
        holders.reserveCapacity(heard.count)
        for heard in self.holders where !isLeftOut(heard.holder) && !fields.liars.contains(heard.holder) {
            let holder = FileRoute.Holder(id: heard.holder, isComplete: heard.isWhole)
            if holder.id == posting.publisher { holders.insert(holder, at: 0) } else { holders.append(holder) }
        }
        // After a restart, a copy is served a moment before its other holders are known.
        if holders.isEmpty, fields.holding?.isComplete == true, heard(from: posting.publisher) == nil,
            !isLeftOut(posting.publisher),
            !fields.liars.contains(posting.publisher)
        {
            holders = [FileRoute.Holder(id: posting.publisher, isComplete: true)]
        }
        let copy: FileRoute.OwnCopy
        switch fields.holding {
        case .some(let holding) where holding.isComplete: copy = .complete
        case .some(let holding): copy = .filling(holding.pieces)
        case .none: copy = .none
        }
        return FileRoute(
            posting: posting, audience: audience, holders: holders, own: copy, sha256: fields.holding?.sha256,
            isBlocked: isBlocked)
    }
}
