internal import Primitives

/// Fetches the pieces of accepted files from many holders and makes them durable, until each copy is complete.
extension FileCatalogue {
    /// Continues to fetch a file as far as that is possible now, and schedules the next check.
    mutating func continueDownload(_ file: FileID) {
        guard let download = downloads[file] else { return }
        if let nextCheckAt = download.nextCheckAt, nextCheckAt <= now { downloads[file]?.nextCheckAt = nil }
        switch download.stage {
        case .awaitingManifest:
            if !download.isManifestLate(at: now) { askPeers(file) }
            askForManifest(file)
        case .preparing, .completing:
            return
        case .fetching:
            if download.swarm.isFull { return complete(file) }
            fetchMore(file)
            askPeers(file)
            searchIfStuck(file)
            let isGrowing = download.restsUntil <= now && download.swarm.hasSource(members.isAlive)
            if isGrowing != download.isGrowing { markRouteChanged(file) }
            downloads[file]?.isGrowing = isGrowing
        }
        if let download = downloads[file], !download.isManifestLate(at: now),
            let next = download.swarm.nextChange(after: now)
        {
            scheduleDownloadCheck(file, at: next)
        }
    }

    mutating func readerWaits(at offset: Int64, of file: FileID) {
        downloads[file]?.swarm.readerWaits(at: offset, now)
        continueDownload(file)
    }

    mutating func scheduleDownloadCheck(_ file: FileID, at moment: Instant) {
        if let nextCheckAt = downloads[file]?.nextCheckAt, nextCheckAt <= moment { return }
        downloads[file]?.nextCheckAt = moment
        timers.add(.download(file), at: moment)
    }

    private mutating func fetchMore(_ file: FileID) {
        guard let (restsUntil, publishers) = downloads[file].map({ ($0.restsUntil, $0.publishers) }) else { return }
        guard restsUntil <= now else { return scheduleDownloadCheck(file, at: restsUntil) }
        downloads[file]?.swarm.skipClosedRuns()
        while !downloads.areFetchesFull || downloads[file]?.swarm.starvesReaders(at: now) == true,
            let (pieces, source) = downloads[file]?.swarm.next(
                at: now, sparing: publishers, member: { members[$0] })
        {
            let id = PieceFetchID(calls.nextNumber())
            downloads.begin(id, of: file)
            downloads[file]?.swarm.begin(id, pieces, from: source)
            turn.actions.append(.fetch(id, file, pieces: pieces, from: source))
        }
    }

    private mutating func askPeers(_ file: FileID) {
        let members = members
        guard let peers = downloads[file]?.swarm.peersToAsk(at: now, isAlive: { members[$0]?.isAlive == true }) else {
            return
        }
        for peer in peers { call(.pieces(file), .pieces(file), to: peer) }
    }

    /// If no source is left, asks the trackers for other holders.
    private mutating func searchIfStuck(_ file: FileID) {
        guard let download = downloads[file], download.swarm.pieceFetches.isEmpty,
            !download.swarm.hasSource(members.isAlive)
        else { return }
        if download.searchAt <= now {
            let rest = pause(Constants.firstSearch, afterFailures: download.searches, longest: Constants.longestSearch)
            downloads[file]?.searches += 1
            downloads[file]?.searchAt = now + rest
            scheduleDownloadCheck(file, at: now + rest)
            lookUp(file, isWanted: false)
        } else {
            scheduleDownloadCheck(file, at: download.searchAt)
        }
    }

    mutating func piecesAnswered(_ file: FileID, by peer: NodeID, _ answer: CatalogueAnswer?) {
        switch answer {
        case .pieces(let pieces):
            downloads.absentPeers.remove(peer)
            downloads[file]?.swarm.note(pieces, of: peer, at: now)
        case .unknown: downloads[file]?.swarm.missed(peer, at: now)
        case .noted, .found, .withdrawn, .accepted, .declined, .manifest, .confirmed, .differing, nil:
            downloads[file]?.swarm.failed(peer, at: now)
        }
        continueDownload(file)
    }

    mutating func stored(_ pieces: Range<Int>, by fetch: PieceFetchID) {
        guard let file = downloads.file(of: fetch), downloads[file] != nil else { return }
        downloads[file]?.swarm.stored(pieces, by: fetch, at: now)
        downloads[file]?.searches = 0
        guard let have = downloads[file]?.swarm.have else { return }
        files[file]?.holding?.pieces = have
        markRouteChanged(file)
        if downloads[file]?.saveAt == nil {
            downloads[file]?.saveAt = now + Constants.saveInterval
            timers.add(.save(file), at: now + Constants.saveInterval)
        }
    }

    /// Records on disk which pieces have arrived since the last call.
    mutating func save(_ file: FileID) {
        guard let download = downloads[file], let saveAt = download.saveAt, saveAt <= now else { return }
        downloads[file]?.saveAt = nil
        let have = download.swarm.have
        guard case .fetching = download.stage, have.setCount > download.saved else { return }
        downloads[file]?.saved = have.setCount
        turn.actions.append(.persist([.pieces(file, have)], then: []))
    }

    mutating func fetchEnded(_ fetch: PieceFetchID, _ outcome: PieceFetchOutcome) {
        let wereOthersWaiting = downloads.areFetchesFull
        guard let file = downloads.end(fetch) else { return }
        if let flight = downloads[file]?.swarm.ended(fetch, outcome, at: now) {
            switch outcome {
            case .corrupt: exclude(flight.source, from: file)
            case .unwritable: downloads[file]?.restsUntil = now + Constants.diskPause
            case .finished, .unavailable, .failed: break
            }
        }
        continueDownload(file)
        guard wereOthersWaiting else { return }
        for other in downloads.order where other != file && !downloads.areFetchesFull { continueDownload(other) }
    }

    mutating func exclude(_ source: NodeID, from file: FileID) {
        note(.wrongPiece, by: source, of: file)
        guard var liars = files[file]?.liars, !liars.contains(source) else { return }
        liars.insert(source, at: liars.partitioningIndex { $0 > source })
        liars = Array(liars.prefix(limits.holders))
        files[file]?.liars = liars
        markRouteChanged(file)
        if files[file]?.placement != nil { timers.add(.updateCopies(file), at: now) }
    }

    // MARK: Completion

    private mutating func complete(_ file: FileID) {
        guard let swarm = downloads[file]?.swarm, swarm.pieceFetches.isEmpty else { return }
        downloads.absentPeers = downloads.absentPeers.union(swarm.absentPeers(at: now)).filter { members[$0] != nil }
        // The whole file was checked before. Since then, the only change is that intact pieces have replaced damaged
        // ones, so the SHA-256 is still right.
        if let sha256 = files[file]?.holding?.sha256 { return finish(file, sha256: sha256) }
        downloads[file]?.stage = .completing
        turn.actions.append(.complete(file))
    }

    mutating func completed(_ file: FileID, sha256: Bytes32) {
        guard let download = downloads[file], case .completing = download.stage, files[file]?.holding != nil else {
            return
        }
        guard !isDoubtful(sha256, of: file) else { return damaged(file) }
        finish(file, sha256: sha256)
    }

    private mutating func finish(_ file: FileID, sha256: Bytes32) {
        downloads.end(file)
        refuseFalseDigests(about: file, sha256: sha256)
        review(file)
        guard var holding = files[file]?.holding else { return }
        holding.sha256 = sha256
        files[file]?.holding = holding
        keep([.pieces(file, holding.pieces), .complete(file, sha256: sha256)], of: file)
    }

    /// Handles a file whose content on disk is wrong. The file is fetched again, but given up after a few attempts. A
    /// file that was posted here is never given up, because this may be the only copy.
    mutating func damaged(_ file: FileID) {
        guard var holding = files[file]?.holding else { return }
        downloads.end(file)
        files[file]?.damages += 1
        guard holding.isOwn || files[file]?.damages ?? 0 < limits.damages else { return giveUp(file) }
        holding.pieces = Bitfield(count: holding.pieces.count)
        holding.sha256 = nil
        files[file]?.holding = holding
        markRouteChanged(file)
        turn.actions.append(.persist([.pieces(file, holding.pieces)], then: []))
        if files[file]?.revalidation == nil { resume(holding) }
    }
}
