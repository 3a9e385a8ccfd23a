import Claims
import Edge
import Operations
import Primitives
import Routing
import Storage
import Synchronization

/// The paths of one source. It asks the origin when a `PathPhase` says so, and keeps what that has answered.
actor SourcePaths {
    struct Path {
        var phase = PathPhase()
        /// What the origin has now, unless that is `posted`.
        var version: SourceVersion?
        /// Beside a version, it stays until the hashes show whether the bytes have changed.
        var posted: Posted?
        var presentation = Presentation()
        var allowsStale = true
        var isGenerated = false
        /// The last answer that was no file.
        var lack = Result<Finding, OriginFailure>.success(.missing(.notFound))
        /// The date and the mark of the last version. A later one must not look older.
        var last: (modified: Int64, mark: FileID?)?
        /// After a purge, the origin's validators count for nothing.
        var isDistrusted = false
        /// When the hashed version may be posted; nil while it is.
        var postableAt: Instant? = .zero
        var crowd = Crowd()
        var stream: Stream?
        /// `playlistChanges` when the origin was last asked.
        var askedAtChange = 0
        /// Since when the origin has answered only with a web page.
        var pageSince: Instant?
        /// Until then, the site is known to answer for the old link.
        var checkedUntil = Instant.zero
        /// See `SourceFile.written`.
        var written: Int64?
        var atSite = AtSite()
        var usedAt = Instant.zero
    }

    struct Posted {
        var record: SourceRecord
        var demand = Demand()

        var hasAskedForCopies: Bool { record.wantsCopies == true }
    }

    /// What a reader asks for.
    struct Wish: Sendable {
        let key: String
        var query: Int?
        var wantsCheck = false
        var wantsBytes = true
        var wantsLaterPart = false
        /// False if it counts in no statistics.
        var isFromReader = true
        /// Whether the source's site has handed the request over.
        var isFromSite = false
        /// The date, the length and any range, between bars, of what the site would have sent to this very reader. Only nginx tells that.
        var seenAtSite: String?
        /// How long a question of this reader has to wait. Throws if too many are waiting.
        var admit: @Sendable () throws -> Duration = { .zero }
    }

    /// The most paths without a posted file. Beyond this, those that were asked for longest ago are forgotten.
    static let unpostedLimit = 10_000
    /// How long a file that a deployment has removed for a moment keeps its copies.
    private static let grace = Duration.seconds(10)

    /// Many sites answer for a deleted file as they do during maintenance, but for good.
    private static let longestMaintenance = Duration.seconds(3600)

    nonisolated let pieces: SourcePieces
    let place: String
    let outlet: any SourceOutlet
    let clock: SourceClock
    var paths: [String: Path] = [:]
    var postedCount = 0
    /// Nil until a site has handed one of its files over.
    var site: SourceSite?
    var watch = SiteWatch()
    var changes = SourceChanges()
    var health = SourceHealth()
    var isSaving = false
    var isRetired = false
    var nextCheck = Instant.zero
    /// The latest file for whose copies a crowd has hoped in vain.
    var unhelped: (key: String, at: Instant)?
    /// Each new version of a live playlist has all segments checked again. A stream that begins anew may use its names again, also
    /// those of keys and of the segment that initialises a player.
    var playlistChanges = 0
    private(set) var waiting: [String: [(until: Instant, reader: CheckedContinuation<PathPhase.Step?, Never>)]] = [:]
    /// One timer serves all who wait, since setting one takes longer than most look-ups in a folder.
    private var timer: (due: Instant, task: Task<Void, Never>)?
    /// The settings under which the paths were looked up.
    private var applied: Source

    init(
        _ pieces: SourcePieces, records: [String: SourceRecord], site: SourceSite? = nil, outlet: any SourceOutlet,
        clock: SourceClock
    ) {
        self.site = site
        (self.pieces, place, self.outlet, self.clock) = (pieces, pieces.source.place, outlet, clock)
        paths = records.mapValues { record in
            Path(
                phase: PathPhase(hasFile: true, allowsStale: record.allowsStale ?? true),
                posted: Posted(record: record),
                presentation: record.presentation ?? Presentation(), last: (record.modified, record.origin?.mark))
        }
        (postedCount, applied) = (records.count, pieces.source)
        pieces.whenFetchFails { [weak self] file, failure in Task { await self?.note(failure, fetching: file) } }
    }

    nonisolated var name: String { pieces.name }

    /// What a stream lacks now may be there in a moment.
    private var timing: PathPhase.Timing {
        var timing = pieces.origin.habits.timing
        if pieces.source.live == true { timing.pause = min(timing.pause, LivePlaylist.lifetime) }
        return timing
    }

    /// Nil if there is no such file, but perhaps a folder.
    func file(for wish: Wish) async throws -> PathFile? {
        followSettings()
        do {
            try makeRoom(for: wish.key)
            // A file may have been withdrawn, or have turned out wrong, since it was found.
            for _ in 0..<3 {
                guard case .send(let isCurrent) = try await step(for: wish) else { return try lack(of: wish) }
                // The answer that this reader has waited for may have been to another reader's question.
                if isCurrent, lacksSureLength(paths[wish.key], for: wish) { continue }
                if let file = await current(for: wish, isCurrent: isCurrent) { return file }
                paths[wish.key]?.phase.forgetFile()
            }
            throw OriginFailure.changed
        } catch let failure as OriginFailure {
            health.count(failure.cause)
            throw failure.refusal
        }
    }

    /// With other settings, the origin may give what it has refused.
    func followSettings() {
        guard exchange(&applied, with: pieces.source) != applied else { return }
        health.forgetProblem()
        for (key, path) in paths {
            if path.isIdle { paths[key] = nil } else { paths[key]?.phase.doubtFile() }
        }
    }

    private func step(for wish: Wish) async throws -> PathPhase.Step {
        let (key, now, habits) = (wish.key, clock.now(), pieces.origin.habits)
        var path = paths[key] ?? Path()
        // A look-up for a link checker may be long ago when the first bytes are wanted.
        let isUnread = path.version.map {
            habits.isEager && now - $0.reading.foundAt > WebOrigin.bindingTime
                && $0.reading.state.withLock { $0.responses == 0 }
        }
        if isUnread == true, wish.wantsBytes, path.version?.isBusy == false, path.version?.outcome == nil {
            path.version = nil
            path.phase.forgetFile()
        }
        if case .success(.unmeasured) = path.lack, wish.wantsBytes, !path.phase.isAsking {
            path.lack = .success(.missing(.notFound))
            path.phase.forgetFile()
        }
        // After a change, the cached part could not be continued, and its reader would be cut off.
        if habits.isEager, wish.wantsBytes, now - (path.phase.askedAt ?? .zero) > WebOrigin.trustedTime,
            isPartlyCached(path)
        {
            path.phase.doubtFile()
        }
        let needsSureLength = lacksSureLength(path, for: wish)
        if needsSureLength || path.askedAtChange != playlistChanges && pieces.source.streamPart(at: key) == .segment {
            path.phase.doubtFile()
        }
        let step = path.phase.request(query: wish.query, wantsCheck: wish.wantsCheck, timing, at: now)
        if case .ask = step, habits.isRemote, case let pause = try wish.admit(), pause > .zero {
            // Other readers of this file do not wait for this one's turn.
            try await clock.sleep(for: pause)
            var admitted = wish
            admitted.admit = { .zero }
            return try await self.step(for: admitted)
        }
        if case .ask = step { path.askedAtChange = playlistChanges }
        path.usedAt = now
        paths[key] = path
        switch step {
        case .send, .refuse: return step
        case .ask(let deadline):
            Task { await ask(key, wantsBytes: wish.wantsBytes, needsSureLength: needsSureLength) }
            return try await wait(for: wish, until: deadline)
        case .wait(let deadline): return try await wait(for: wish, until: deadline)
        }
    }

    /// Whether the reader's answer would rest on a length that only a website's answer to `HEAD` has stated, and that no
    /// download would correct: the file is posted already, or the length may rule the reader's range out.
    private func lacksSureLength(_ path: Path?, for wish: Wish) -> Bool {
        guard pieces.source.url != nil, wish.wantsBytes else { return false }
        if let version = path?.version {
            return wish.wantsLaterPart && version.outcome == nil && !version.reading.state.withLock(\.isLengthSure)
        }
        return path?.posted.map { $0.record.isLengthSure != true && $0.record.validators == nil } ?? wish.wantsLaterPart
    }

    /// Whether ranges of the known file would have to be fetched.
    private func isPartlyCached(_ path: Path?) -> Bool {
        guard let file = path?.version?.reading.file ?? path?.posted?.record.origin else { return false }
        return file.isWhole != true
            && !pieces.cache.contains(0..<file.length.bytes, of: file.version, hasArrived: false)
    }

    private func wait(for wish: Wish, until deadline: Instant) async throws -> PathPhase.Step {
        let key = wish.key
        setTimer(deadline)
        guard let step = await withCheckedContinuation({ waiting[key, default: []].append((deadline, $0)) }) else {
            throw OriginFailure(.unreachable, "it has not answered yet", pause: .seconds(10))
        }
        // The question was that of a link checker.
        if step == .refuse, case .success(.unmeasured) = paths[key]?.lack, wish.wantsBytes {
            return try await self.step(for: wish)
        }
        return step
    }

    private func setTimer(_ due: Instant) {
        guard timer.map({ due < $0.due }) ?? true else { return }
        timer?.task.cancel()
        timer = (
            due, Task { [weak self, clock] in if (try? await clock.sleep(due)) != nil { await self?.giveUp(due) } }
        )
    }

    private func giveUp(_ due: Instant) {
        timer = nil
        for (key, readers) in waiting {
            let step = paths[key]?.phase.giveUp(timing, at: clock.now())
            for (until, reader) in readers {
                if until <= due { reader.resume(returning: step) } else { setTimer(until) }
            }
            waiting[key] = readers.filter { $0.until > due }
        }
    }

    private func lack(of wish: Wish) throws -> PathFile? {
        switch try paths[wish.key]?.lack.get() {
        case .folder: return nil
        case .unmeasured(let mediaType):
            var file = PathFile(.unmeasured, modified: 0)
            file.mediaType = mediaType ?? MediaType.of(name: Self.segments(of: wish.key).last ?? "")
            return file
        case .missing(.unavailableForLegalReasons): throw HTTPError(GoneReason.blocked)
        case .missing(.gone): throw HTTPError(.gone, "The source no longer has this file.")
        case .missing:
            if wish.isFromReader { health.counts.notFound += 1 }
            throw HTTPError.notFound
        case .file, nil: throw OriginFailure.changed
        }
    }

    // MARK: Asking the origin

    /// Has a path checked for which no reader waits.
    func check(_ key: String) async {
        paths[key]?.phase.doubtFile()
        guard case .ask = paths[key]?.phase.request(timing, at: clock.now()) else { return }
        await ask(key, wantsBytes: paths[key]?.isDistrusted == true)
    }

    private func ask(_ key: String, wantsBytes: Bool, needsSureLength: Bool = false) async {
        let (origin, record, isDistrusted) = (
            pieces.origin, paths[key]?.posted?.record, paths[key]?.isDistrusted == true
        )
        let question = OriginQuestion(
            segments: Self.segments(of: key), encoded: String(key.drop { $0 != "/" }.dropFirst()),
            known: isDistrusted ? nil : paths[key]?.version?.reading.file ?? record?.origin, device: record?.device,
            wantsBytes: wantsBytes, needsSureLength: needsSureLength,
            isContinued: origin.habits.isEager && isPartlyCached(paths[key]),
            streamPart: pieces.source.streamPart(at: key))
        var result: Result<Finding, OriginFailure>
        do {
            let finding = try await origin.lookUp(question)
            if case .file(let reading, _, _) = finding, reading.inPlace != nil, let record,
                record.describes(reading.file)
            {
                try await outlet.tie(record.file, to: reading, of: name)
            }
            result = .success(finding)
        } catch {
            result = .failure(OriginFailure(error))
        }
        if isRetired { result = .success(.missing(.notFound)) }
        health.note(result, of: key, at: clock.now())
        let answer = take(result, at: key, isDistrusted: isDistrusted)
        let step = paths[key]?.phase.answered(answer, timing, at: clock.now())
        for (_, reader) in waiting.removeValue(forKey: key) ?? [] { reader.resume(returning: step) }
        // A segment's copies expire without a message.
        guard paths[key]?.phase.hasLostFile == true, paths[key]?.posted?.record.expires == nil else { return }
        end(key)
        await save()
    }

    private func take(_ result: Result<Finding, OriginFailure>, at key: String, isDistrusted: Bool) -> PathPhase.Answer
    {
        guard case .success(.file(let reading, var terms, let presentation)) = result else {
            paths[key]?.lack = result
            switch result {
            case .failure(let failure) where failure.cause == .page:
                let since = paths[key]?.pageSince ?? clock.now()
                paths[key]?.pageSince = since
                return clock.now() - since < Self.longestMaintenance ? failure.answer : .absent(grace: .zero)
            case .failure(let failure): return failure.answer
            case .success(.unmeasured):
                paths[key]?.phase.forgetFile()
                return .failed(pause: nil)
            case .success(.file), .success(.folder), .success(.missing): return .absent(grace: Self.grace)
            }
        }
        if pieces.source.streamPart(at: key) == .playlist, reading.inPlace == nil { terms = .live }
        var path = paths[key] ?? Path()
        (path.presentation, path.allowsStale, path.lack) = (presentation, terms.allowsStale, .failure(.changed))
        (path.pageSince, path.isGenerated) = (nil, reading.state.withLock(\.isGenerated))
        let found = reading.file
        path.written = reading.inPlace?.written
        if !isDistrusted, path.posted?.record.describes(found) == true, path.version?.reading.file.salt == nil {
            path.version = nil
            if path.posted?.record.origin == nil {
                // A record of version 0.3.0.
                path.posted?.record.origin = found
                path.posted?.record.device = reading.inPlace?.device
            }
        } else if isDistrusted || path.version?.reading.file.mark != found.mark
            || path.version?.outcome?.isFailure == true
        {
            if terms.hasValidator, path.posted == nil, let mark = path.last?.mark, mark != found.mark {
                path.phase.noteChange(at: clock.now())
            }
            let modified = path.last.map {
                $0.mark == found.mark && !isDistrusted ? $0.modified : max(found.modified, $0.modified + 1)
            }
            path.version = version(
                isDistrusted ? reading.salted() : reading, at: key, modified: modified ?? found.modified)
            (path.last, path.postableAt) = ((modified ?? found.modified, found.mark), .zero)
            if isDistrusted { path.isDistrusted = false }
        }
        if reading.state.withLock(\.isLengthSure) {
            path.version?.reading.state.withLock { $0.isLengthSure = true }
            if let record = path.posted?.record, record.isLengthSure != true, record.length == found.length {
                path.posted?.record.isLengthSure = true
                changes.records[key] = path.posted?.record
            }
        }
        paths[key] = path
        if let record = path.posted?.record, record.length != found.length {
            endPosted(key)
            paths[key]?.phase.noteChange(at: clock.now())
            Task { await save() }
        }
        return .found(terms)
    }

    private func version(_ reading: OriginReading, at key: String, modified: Int64) -> SourceVersion {
        // What is left of an earlier attempt cannot be continued.
        if reading.file.isWhole == true, reading.file.salt == nil, paths[key]?.posted == nil {
            pieces.cache.remove(reading.file.version)
        }
        return SourceVersion(
            reading, called: Self.segments(of: key).last ?? "", modified: modified, from: pieces.origin,
            through: reading.inPlace == nil ? pieces.file(reading) : nil, publisher: outlet.own
        ) { [weak self] version, _ in Task { await self?.conclude(version, at: key) } }
    }

    private func note(_ failure: OriginFailure, fetching file: OriginFile) {
        health.count(failure.cause)
        for (key, path) in paths where path.version?.reading.file == file || path.posted?.record.origin == file {
            health.note(.failure(failure), of: key, at: clock.now())
            paths[key]?.phase.doubtFile()
            guard let version = path.version, version.reading.file == file else { continue }
            if version.reading.isWhole || [.changed, .wrongBytes].contains(failure.cause) {
                version.end(with: .failure(failure))
            }
        }
    }

    private func makeRoom(for key: String) throws {
        guard paths[key] == nil, paths.count - postedCount >= Self.unpostedLimit else { return }
        let idle = paths.filter { $1.isIdle }.sorted { $0.value.usedAt < $1.value.usedAt }
        for (key, _) in idle.prefix(Self.unpostedLimit / 4) { paths[key] = nil }
        guard idle.isEmpty else { return }
        throw HTTPError(.unavailable, "This node is fetching too many files from their source.", pause: .seconds(5))
    }

    /// The names below the source, without the query.
    static func segments(of key: String) -> [String] {
        key.prefix { $0 != "?" }.split(separator: "/").dropFirst().map { PercentEncoding.decode($0) ?? String($0) }
    }
}

extension SourcePaths.Path {
    /// Whether it has a posted file that does not expire.
    var lasts: Bool { posted != nil && posted?.record.expires == nil }
    /// Whether it can be forgotten.
    var isIdle: Bool { posted == nil && !phase.isAsking && version?.isBusy != true && postableAt != nil }
}

extension Result {
    var isFailure: Bool { if case .failure = self { true } else { false } }
}
