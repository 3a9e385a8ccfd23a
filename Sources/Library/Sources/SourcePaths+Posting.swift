import Catalogue
import Claims
import Edge
import Operations
import Primitives
import Routing
import Storage

// Files are posted once they are hashed, and end when they change or are no longer read.
extension SourcePaths {
    private static let pauseAfterFailedPost = Duration.seconds(60)
    /// How often the files of a folder are checked, and how many of a remote origin each time, a day after their last check.
    private static let checks = (interval: Duration.seconds(60), atOnce: 10, after: Duration.seconds(86_400))
    /// How long a path without a posted file is remembered.
    private static let memory = Duration.seconds(3600)

    /// Call this when a version has been hashed, or has failed.
    func conclude(_ version: SourceVersion, at key: String) async {
        guard let outcome = version.outcome, paths[key]?.version === version else { return }
        switch outcome {
        case .success(let hashed):
            guard paths[key]?.postableAt.map({ $0 <= clock.now() }) == true else { return }
            pieces.note(version.reading.file, isWrong: false)
            paths[key]?.phase.noteRightContent()
            guard pieces.source.streamPart(at: key) != .playlist else { return endPosted(key) }
            if isOpen(key) { await post(hashed, of: version, at: key) }
        case .failure(let failure):
            paths[key]?.version = nil
            paths[key]?.lack = .failure(failure)
            paths[key]?.phase.forgetFile()
            guard version.reading.inPlace == nil else { return }
            paths[key]?.phase.noteWrongContent(at: clock.now())
            health.note(.failure(failure), of: key, at: clock.now())
            if failure.cause == .wrongBytes { pieces.note(version.reading.file, isWrong: true) }
            pieces.cache.remove(version.reading.file.version)
        }
    }

    private func post(_ hashed: IngestedFile, of version: SourceVersion, at key: String) async {
        guard let path = paths[key] else { return }
        let (id, found) = (hashed.digests.fileID, version.reading.file)
        var posted = Posted(
            record: SourceRecord(
                source: name, place: place, file: id, length: found.length, modified: version.modified,
                readAt: clock.wallTime(), origin: found, tag: found.version, wantsCopies: false,
                presentation: path.presentation,
                allowsStale: path.allowsStale, device: version.reading.inPlace?.device, isLengthSure: true),
            demand: version.demand)
        if let earlier = path.posted, earlier.record.file == id {
            posted.record.succeed(earlier.record)
            posted.demand = earlier.demand
        }
        posted.record.siteType = path.atSite.view?.mediaType ?? path.posted?.record.siteType
        if pieces.source.live == true { posted.record.expires = posted.record.readAt + Posting.segmentLifetime }
        if paysForCopies(posted, at: key) { posted.record.wantsCopies = true }
        paths[key]?.postableAt = nil
        changes.ended.removeAll { $0 == (key, id) }
        do {
            try await outlet.post(
                hashed, as: posted.record.row(at: key), typed: posted.record.mediaType(named: key), of: version,
                from: name)
        } catch {
            paths[key]?.postableAt = clock.now() + Self.pauseAfterFailedPost
            // A conflict means that the same content is being posted or copied.
            guard (error as? AdminError)?.kind != .conflict else { return }
            let sentence = "“\(key.excerpt)” is sent without copies, since it cannot be posted: \(error)"
            return health.noteFailedPost(sentence, until: clock.now() + Self.pauseAfterFailedPost)
        }
        if let earlier = paths[key]?.posted, earlier.record.file != id { paths[key]?.phase.noteChange(at: clock.now()) }
        endPosted(key)
        changes.ended.removeAll { $0 == (key, id) }
        changes.records[key] = posted.record
        postedCount += 1
        paths[key, default: Path()].posted = posted
        paths[key]?.postableAt = .zero
        version.posted(as: id, at: posted.record.readAt, until: posted.record.expires)
        if paths[key]?.version === version {
            paths[key]?.version = nil
        } else if let next = paths[key]?.version, next.routing.length == found.length {
            await conclude(next, at: key)
        } else {
            endPosted(key)
        }
        await askForCopiesIfPaid(key)
    }

    func askForCopiesIfPaid(_ key: String) async {
        guard let posted = paths[key]?.posted, !posted.hasAskedForCopies, paysForCopies(posted, at: key) else { return }
        paths[key]?.posted?.record.wantsCopies = true
        changes.records[key] = paths[key]?.posted?.record
        changes.wantedCopies[key] = posted.record.file
        await save()
    }

    private func paysForCopies(_ posted: Posted, at key: String) -> Bool {
        posted.demand.paysForCopies(of: posted.record.length) && !PathFile.isBound(Self.segments(of: key).last ?? "")
            && CacheFields.canTravel(ownFields(of: posted.record.origin, at: key))
    }

    // MARK: Ending

    func end(_ key: String) {
        endPosted(key)
        paths[key]?.version = nil
    }

    /// The next `save` ends its claim.
    func endPosted(_ key: String) {
        guard let posted = paths[key]?.posted.take() else { return }
        (postedCount, changes.records[key]) = (postedCount - 1, nil)
        changes.ended.append((key, posted.record.file))
    }

    /// Ends posted files at once.
    /// - Parameter isEnded: gets decoded paths with the source's name.
    /// - Returns: those paths.
    func end(where isEnded: @Sendable (String) -> Bool) async -> [String] {
        var ended: [String] = []
        for key in paths.keys {
            guard case let path = TreePath.composed([name] + Self.segments(of: key)), isEnded(path) else { continue }
            if paths[key]?.posted != nil { ended.append(path) }
            end(key)
            paths[key]?.phase.forgetFile()
        }
        await save()
        return ended.sorted()
    }

    /// Ends all files, because the source has been removed or leads to another place.
    func retire() async {
        isRetired = true
        for key in paths.keys { end(key) }
        if site != nil, pieces.host.sources[name] == nil, await outlet.save(nil, of: name) { site = nil }
        await save()
    }

    /// The next reader of each path gets what the origin has then, whatever its validators say.
    /// - Parameter prefix: decoded, without the source's name.
    /// - Returns: the number of files.
    func purge(below prefix: String) -> Int {
        let keys = paths.keys.filter { TreePath.composed(Self.segments(of: $0)).utf8.starts(with: prefix.utf8) }
        let count = keys.count { paths[$0]?.posted != nil || paths[$0]?.version != nil }
        for key in keys {
            paths[key]?.phase.forgetFile()
            if paths[key]?.posted != nil || paths[key]?.version != nil { paths[key]?.isDistrusted = true }
            guard let version = paths[key]?.version.take(), paths[key]?.posted == nil else { continue }
            pieces.cache.remove(version.reading.file.version)
        }
        nextCheck = .zero
        return count
    }

    /// What cannot be saved now is saved by a later call.
    func save() async {
        guard !isSaving else { return }
        isSaving = true
        defer { isSaving = false }
        while !changes.isEmpty {
            let taken = exchange(&changes, with: SourceChanges())
            await keepOtherPaths(of: Set(taken.ended.map(\.file)))
            if await outlet.save(taken, of: name) { continue }
            changes.records.merge(taken.records.filter { paths[$0]?.posted?.record.file == $1.file }) { newer, _ in
                newer
            }
            changes.ended += taken.ended.filter { paths[$0.key]?.posted?.record.file != $0.file }
            return changes.wantedCopies.merge(taken.wantedCopies) { newer, _ in newer }
        }
    }

    /// A content may have been fetched from a path that has ended, while another one still has it.
    private func keepOtherPaths(of files: Set<FileID>) async {
        guard !files.isEmpty, pieces.origin.habits.isRemote else { return }
        for record in paths.values.compactMap(\.posted?.record) where files.contains(record.file) {
            guard let origin = record.origin else { continue }
            // If this fails, the file is posted anew at its next reader.
            try? await outlet.tie(record.file, to: OriginReading(origin), of: name)
        }
    }

    // MARK: Maintenance

    var records: [String: SourceRecord] { paths.compactMapValues(\.posted?.record) }

    /// Asks no origin. Of several files whose links differ in their queries, the one without comes first.
    func postedFile(at path: String) -> FileID? {
        records.filter { TreePath.composed(Self.segments(of: $0.key)) == path }.min { $0.key < $1.key }?.value.file
    }

    /// Ends the files whose bytes are not here, as after a restore.
    func endMissing() async {
        for (key, record) in records
        where await !outlet.stands(record.file, at: key) && paths[key]?.posted?.record.file == record.file {
            endPosted(key)
            paths[key]?.phase.forgetFile()
        }
        await save()
    }

    /// Finds changes that no reader has asked for, and the end of a problem.
    /// - Parameter time: files that have not been read since then end.
    func maintain(endingUnreadSince time: WallTime) async {
        let (now, wall, habits) = (clock.now(), clock.wallTime(), pieces.origin.habits)
        for (key, path) in paths {
            if let record = path.posted?.record, record.readAt < time || record.expires ?? .latest < wall {
                end(key)
                paths[key]?.phase.forgetFile()
                if record.expires != nil, paths[key]?.isIdle == true { paths[key] = nil }
            }
            if path.isIdle, now - path.usedAt > Self.memory { paths[key] = nil }
        }
        var due = paths.filter {
            $1.lasts && $1.phase.awaitsConfirmation(at: now) || $1.posted != nil && $1.isDistrusted
        }.map(
            \.key)
        if nextCheck <= now {
            nextCheck = now + Self.checks.interval
            let unchecked = paths.filter {
                $1.lasts && (!habits.isRemote || now - ($1.phase.askedAt ?? .zero) > Self.checks.after)
            }
            due += unchecked.keys.prefix(habits.isRemote ? Self.checks.atOnce : .max)
        }
        for key in due { await check(key) }
        await followSite()
        settleDoubts(at: now)
        await checkHealth()
        // Version 0.3.0 has stored the files of a website beside the cache.
        let outside = records.values.filter { $0.validators != nil }.reduce(ByteCount.zero) { $0 + $1.length }
        if pieces.source.url != nil, case let limit = pieces.source.cache ?? Source.usualCache {
            pieces.cache.setLimit(max(limit / 4, limit - outside))
        }
        await save()
    }

    /// Copies must not outlast a change for long only because no reader fetches the new version.
    private func settleDoubts(at now: Instant) {
        for (key, path) in paths {
            guard let posted = path.posted, let version = path.version else { continue }
            let mayHaveCopies = posted.record.wantsCopies != false
            if version.reading.inPlace != nil || mayHaveCopies && version.reading.file.salt != nil {
                version.hash(isWanted: true)
            } else if !version.isBusy, now - version.reading.foundAt > Self.checks.interval {
                if mayHaveCopies { version.hash(isWanted: true) } else { endPosted(key) }
            }
        }
    }

    func checkHealth() async {
        followSettings()
        let origin = pieces.origin
        guard
            let key = health.keyToCheck(at: clock.now(), isRemote: origin.habits.isRemote)
                ?? (origin.habits.isRemote ? nil : name)
        else { return }
        let question = OriginQuestion(
            segments: Self.segments(of: key), encoded: String(key.drop { $0 != "/" }.dropFirst()),
            device: paths[key]?.posted?.record.device, wantsBytes: false)
        do { health.note(.success(try await origin.lookUp(question)), of: key, at: clock.now(), isCheck: true) } catch {
            health.note(.failure(OriginFailure(error)), of: key, at: clock.now(), isCheck: true)
        }
    }

    var problem: String? {
        health.problem(of: name, at: place, hasFiles: postedCount > 0, now: clock.now()) ?? siteProblem
    }
}
