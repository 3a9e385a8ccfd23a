public import Primitives

// Which holders can serve a client, and which of them are preferred.
extension Router {
    func select(_ query: RoutingQuery, of file: RoutingFile, at now: Instant, drawing generator: inout SeededGenerator)
        -> HolderSelection
    {
        let needsStandardPort =
            query.port == .standard || query.port == .ofOwnURL && hasStandardPort
        var selection = HolderSelection(
            query, for: file, from: query.client.flatMap { coordinateEstimator.estimatedCoordinate(of: $0) },
            own: own, needsStandardPort: needsStandardPort, among: nodes.entries,
            partOfPeriodLeft: withheld.partOfPeriodLeft, at: now)
        considerOwn(of: file, for: query, at: now, in: &selection)
        for holder in file.holders where holder.id != own {
            consider(holder, of: file, for: query, at: now, in: &selection)
        }
        for holder in outsideHolders(of: file, for: query) {
            consider(holder, of: file, for: query, at: now, in: &selection)
        }
        let canServeHere = selection.hasCandidate(own)
        if !canServeHere { preferSender(of: file, for: query, in: &selection) }
        let isLastResort = selection.isEmpty && considerLastResorts(of: file, for: query, in: &selection)
        selection.compareEstimates()
        if file.isSegment { selection.sparePublisher() }
        let callsWitness = query.comesBackFrom.map(selection.isSuspected) == true && canServeHere
        if callsWitness { selection.prefer(.witness) { $0.id == own } }
        if !query.avoided.isEmpty { selection.prefer(.untried) { !query.avoided.contains($0.id.short) } }
        if query.hasWaited { selection.prefer(.answering) { $0.isTrusted(at: now) } }
        selection.avoidUnlikelyHolders()
        if let node = query.staysAt { selection.prefer(.staying) { $0.id.short == node } }
        if !isLastResort {
            let ownRemaining = query.ownRemaining - withheld(from: file)
            selection.preferSureHolders(
                ownRemaining: ownRemaining, ownLasts: file.publisher == own && withheld.lastsForOwnReaders)
            if !query.mirrors.isEmpty { selection.preferMirrors(ownRemaining: ownRemaining) }
            if query.tried.isEmpty, selection.size >= Self.largeResponse, canServeHere, !callsWitness {
                let offered = wayBackOffers.open(at: now)
                selection.offersWayBack = ownRemaining >= (offered + selection.size * WayBackOffers.margin).withPackets
                if !selection.offersWayBack, offered > .zero { selection.prefer(.unpromised) { $0.id != own } }
            }
        }
        (selection.canServeHere, selection.isLastResort, selection.callsWitness) = (
            canServeHere, isLastResort, callsWitness
        )
        selection.choose(drawing: &generator)
        return selection
    }

    /// The client has one redirect left, and the status of a third holder may be as stale as this node's was. A publisher that can
    /// serve its reader must not lose it that way.
    private func preferSender(of file: RoutingFile, for query: RoutingQuery, in selection: inout HolderSelection) {
        guard let sender = willingSender(of: file, for: query), query.hasHadItsPart || sender == file.publisher.short,
            let holder = file.holders.first(where: { $0.id.short == sender && $0.id != own }),
            let position = nodes.position(of: holder.id), case let entry = nodes.entries[position],
            reason(against: entry, holder, of: file, for: query, size: selection.size, remaining: entry.node.share)
                == nil
        else { return }
        if !selection.hasCandidate(holder.id) {
            selection.forgetExclusion(of: holder.id)
            selection.admit(at: position, remaining: entry.node.remaining)
        }
        selection.prefer(.sender) { $0.id == holder.id }
    }

    /// Most links lead to the publisher, and one whose status shows anything can probably afford a small response.
    private func willingSender(of file: RoutingFile, for query: RoutingQuery) -> ShortID? {
        guard let sender = query.sender, sender.canServe else { return nil }
        let isAffordable =
            Self.size(of: query, in: file) < Self.largeResponse && nodes[file.publisher]?.node.remaining != .zero
        return sender.node ?? (isAffordable ? file.publisher.short : nil)
    }

    /// Admits the holders that may have more for this file than they lend to everybody. Returns whether there are any.
    private func considerLastResorts(of file: RoutingFile, for query: RoutingQuery, in selection: inout HolderSelection)
        -> Bool
    {
        for holder in file.holders where holder.id != own {
            guard let position = nodes.position(of: holder.id), case let entry = nodes.entries[position],
                mayHaveMore(entry.node, for: file, query)
            else { continue }
            switch reason(
                against: entry, holder, of: file, for: query, size: selection.size, remaining: entry.node.share)
            {
            case nil:
                selection.forgetExclusion(of: holder.id)
                selection.admit(at: position, remaining: entry.node.remaining)
            case let reason? where [.unproven, .passedOver].contains(reason.shortage):
                selection.forgetExclusion(of: holder.id)
                selection.exclude(holder.id, reason)
            case .some: break
            }
        }
        return !selection.isEmpty
    }

    private func considerOwn(
        of file: RoutingFile, for query: RoutingQuery, at now: Instant, in selection: inout HolderSelection
    ) {
        guard file.own != .none else { return }
        let isCovered = file.own.covers(Self.range(of: query, in: file))
        // For a few bytes, a redirect takes less time than a whole piece.
        let mayWait = file.own.isGrowing && (selection.size >= Self.smallResponse || !query.tried.isEmpty)
        let source = !isCovered && mayWait ? source(of: file, for: query) : nil
        if let reason = reasonAgainstOwn(
            of: file, for: query, size: selection.size, hasBytes: isCovered || source != nil)
        {
            selection.exclude(own, reason)
        } else if let position = nodes.position(of: own) {
            selection.admit(
                at: position, remaining: nodes.entries.span[position].remaining(at: now),
                spare: file.publisher == own ? query.ownRemaining - withheld.needed : nil, fillingFrom: source)
        } else {
            selection.exclude(own, .notMember)
        }
    }

    private func reasonAgainstOwn(of file: RoutingFile, for query: RoutingQuery, size: ByteCount, hasBytes: Bool)
        -> Exclusion.Reason?
    {
        if !file.isPermitted(own) || query.isCrawler && file.publisher != own { return .notPermitted }
        if !hasBytes { return .incomplete }
        let remaining = max(.zero, query.ownRemaining - withheld(from: file))
        if remaining < size { return .cannotAfford(remaining: remaining) }
        return nil
    }

    private func consider(
        _ holder: RoutingHolder, of file: RoutingFile, for query: RoutingQuery, at now: Instant,
        in selection: inout HolderSelection
    ) {
        guard let position = nodes.position(of: holder.id) else { return selection.exclude(holder.id, .notMember) }
        let remaining = nodes.entries.span[position].remaining(at: now)
        guard
            let reason = reason(
                against: nodes.entries.span[position], holder, of: file, for: query, size: selection.size,
                remaining: remaining)
        else { return selection.admit(at: position, remaining: remaining) }
        // Only the holder knows whether its copy grows, so its reader needs a redirect to spare.
        guard reason == .incomplete, query.tried.isEmpty, case let entry = nodes.entries[position],
            entry.node.servesWhileFilling, let source = source(of: file, for: query),
            self.reason(
                against: entry, RoutingHolder(id: holder.id, isComplete: true), of: file, for: query,
                size: selection.size, remaining: remaining) == nil
        else { return selection.exclude(holder.id, reason) }
        selection.admit(at: position, remaining: remaining, fillingFrom: source)
    }

    /// How many members take readers of a file; nil if none has accepted it.
    public func helpers(with file: FileID) -> Int? {
        let others = files[file]?.holders.filter { $0.id != own } ?? []
        return others.isEmpty ? nil : others.count { $0.isComplete || nodes[$0.id]?.node.servesWhileFilling == true }
    }

    /// The position of the fastest holder that can fill copies; nil if this client must not wait for a copy.
    private func source(of file: RoutingFile, for query: RoutingQuery) -> Int? {
        guard query.takesFillingCopy else { return nil }
        let others = file.holders.filter { $0.isComplete && $0.id != own && nodes[$0.id]?.node.isAlive == true }
        return ((file.own == .complete ? [own] : []) + others.map(\.id)).compactMap { nodes.position(of: $0) }
            .max { nodes.entries[$0].line.speed < nodes.entries[$1].line.speed }
    }

    @inline(__always)
    private func reason(
        against entry: borrowing NodeEntry, _ holder: RoutingHolder, of file: RoutingFile, for query: RoutingQuery,
        size: ByteCount,
        remaining: ByteCount
    ) -> Exclusion.Reason? {
        if !entry.node.isAlive { return entry.node.isSuspected ? .suspected : .dead }
        if entry.node.isOutdated { return .outdated }
        if !file.isPermitted(holder.id) || query.isCrawler && file.publisher != holder.id { return .notPermitted }
        if query.hasTried(holder.id) { return .alreadyTried }
        if !holder.isComplete { return .incomplete }
        if remaining < size { return .cannotAfford(remaining: remaining) }
        if !entry.entrances.contains(where: query.accepts) { return query.isSecure ? .withoutHTTPS : .onlyHTTPS }
        if query.tried.count >= Self.mostRedirects { return .redirectedEnough }
        // The following reasons can be temporary, so a client may wait for the node. They are checked last: if another
        // reason excludes the node, waiting would not help.
        if !entry.node.isProven { return entry.node.isUnreached ? .unreached : .unproven }
        if entry.node.isPassedOver { return .passedOver }
        if entry.node.isSilent { return .silent }
        return nil
    }

    private static func range(of query: RoutingQuery, in file: RoutingFile) -> Range<Int64> {
        let whole = 0..<max(0, file.length.bytes)
        return query.bytes.map { $0.clamped(to: whole) } ?? whole
    }

    static func size(of query: RoutingQuery, in file: RoutingFile) -> ByteCount {
        let range = range(of: query, in: file)
        return ByteCount(range.upperBound - range.lowerBound)
    }
}
