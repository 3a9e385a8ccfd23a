public import Primitives

/// What is known of the files that readers have wanted from one mirror, and which of them are probed or checked next.
public struct MirrorCopies: Sendable {
    public enum State: Equatable, Sendable {
        case unchecked, checking
        case right(MirrorVersion)
        case faulty(MirrorFault)
    }

    private struct Entry {
        var seen: MirrorVersion?
        var fault: MirrorFault?
        /// Of the versions that have passed a check. Servers behind one name can differ in their validators.
        var marks: [UInt64] = []
        /// When the last probe began that has been answered.
        var probedAt: Instant?
        var readAt: Instant?
        var demand = ByteCount.zero
        /// Orders the files that have been at one path.
        var since: Int64 = 0
        /// Whether a reader has caused the next probe, so that a check may follow.
        var isWanted = false
        var wantedAt = Instant.zero
        var doubtedBefore: Int64 = 0
        var probePause = Backoff(from: .seconds(2))
        var checks = TokenBucket()
        var checkedAt = Instant.zero
        var isCurrent = true
        /// The downloads that have gone elsewhere since it was last there.
        var missed = 0

        var isRight: Bool { fault == nil && seen.map { marks.contains($0.mark) } == true }

        /// Counts a reader, and says whether a probe should follow.
        mutating func isDue(after read: Mirrors.Read, least: ByteCount, at now: Instant) -> Bool {
            (demand, readAt, since) = (min(demand + read.size, .max / 2), now, max(since, read.since))
            doubtedBefore = max(doubtedBefore, read.doubtedBefore)
            return !isRight && !isWanted && (demand >= least || !marks.isEmpty && seen == nil)
                && probePause.isOver(at: now)
        }
    }

    /// Beyond this, the quarter that was read longest ago is forgotten.
    public static let limit = 5_000
    /// Further ones are not begun until their next reader.
    private static let queueLimit = 128
    private static let atOnce = (probes: 6, checks: 4, longChecks: 2)
    private static let longFile = ByteCount.mebibytes(16)
    /// A mirror whose validators change all the time must not be downloaded all the time.
    private static let checkRate = TokenRate(burst: 5, every: .seconds(3600))
    /// For so long, a fault is reported and a wrong version is not checked again.
    private static let memory = Duration.seconds(86_400)
    /// For so long, a request for a new file is repeated if a limit has refused it.
    private static let retrying = Duration.seconds(30)
    /// A browser that is kept from a file has it probed again after this time.
    private static let wallMemory = Duration.seconds(20)
    /// If so many files in a row are gone, all probably are.
    private static let telling = 3

    private var entries: [MirrorCopy: Entry] = [:]
    private var (probes, checks) = ([MirrorCopy](), [MirrorCopy]())
    private(set) var running: [MirrorRequest] = []
    private var lostInARow = 0

    public func state(of copy: MirrorCopy) -> State {
        guard let entry = entries[copy] else { return .unchecked }
        if entry.isRight, let seen = entry.seen { return .right(seen) }
        return entry.fault.map(State.faulty) ?? (entry.isWanted || isChecking(copy) ? .checking : .unchecked)
    }

    /// The files that have passed a check, the one that was read last first.
    public var checked: [(copy: MirrorCopy, marks: [UInt64])] {
        ordered { $0.fault == nil && !$0.marks.isEmpty }.map { ($0.key, $0.value.marks) }
    }

    /// What the operator should know, with the paths concerned. A mirror may lack files, unless it lacks all.
    public func trouble(at now: Instant) -> (fault: MirrorFault, paths: [String])? {
        let faulty = faulty(at: now)
        let hasFiles = lostInARow < Self.telling && entries.values.contains { $0.fault == nil && $0.seen != nil }
        guard let fault = faulty.first(where: { !$0.fault.isAbsence || !hasFiles })?.fault else { return nil }
        return (fault, faulty.filter { $0.fault.withoutMark == fault.withoutMark }.map(\.copy.path))
    }

    /// Set if it lacks files that are newer than all that it has: the second from which it does, and their paths and readers.
    public func lag(at now: Instant) -> (since: Int64, paths: [String], missed: Int)? {
        let lacking = lagging(at: now)
        return lacking.compactMap { entries[$0]?.since }.min().map {
            ($0, lacking.map(\.path), lacking.reduce(0) { $0 + (entries[$1]?.missed ?? 0) })
        }
    }

    /// Of the files that browsers are kept from, the one that was read last.
    public var unfitForBrowsers: (path: String, version: MirrorVersion)? {
        unfit.first.flatMap { copy in entries[copy]?.seen.map { (copy.path, $0) } }
    }

    private var unfit: [MirrorCopy] { ordered { $0.isRight && $0.seen?.suitsBrowsers == false }.map(\.key) }

    func needsAnotherLook(at now: Instant) -> Bool { trouble(at: now) != nil || !(lagging(at: now) + unfit).isEmpty }

    mutating func note(_ copy: MirrorCopy, isCurrent: Bool) { entries[copy]?.isCurrent = isCurrent }

    mutating func noteMiss(of copy: MirrorCopy) { entries[copy]?.missed += 1 }

    mutating func noteBrowser(keptFrom copy: MirrorCopy, at now: Instant) {
        guard let entry = entries[copy], now - max(entry.wantedAt, entry.probedAt ?? .zero) > Self.wallMemory else {
            return
        }
        entries[copy]?.wantedAt = now
        probe(copy, isWanted: false)
    }

    /// When a reader last caused a check.
    func wishTime(of copy: MirrorCopy) -> Instant? { entries[copy]?.wantedAt }

    func probeTime(of copy: MirrorCopy) -> Instant? { entries[copy]?.probedAt }

    // MARK: Asking

    mutating func restore(_ marks: [UInt64], of copy: MirrorCopy) { entries[copy, default: Entry()].marks = marks }

    /// - Parameter least: the demand from which the file is worth a check.
    /// - Returns: whether it is probed now.
    mutating func read(_ copy: MirrorCopy, as read: Mirrors.Read, least: ByteCount, at now: Instant) -> Bool {
        if entries.count >= Self.limit, entries[copy] == nil {
            for (old, _) in ordered({ _ in true }).suffix(Self.limit / 4) { entries[old] = nil }
        }
        guard entries[copy, default: Entry()].isDue(after: read, least: least, at: now), !isChecking(copy) else {
            return false
        }
        entries[copy]?.wantedAt = now
        probe(copy, isWanted: true)
        return entries[copy]?.isWanted == true
    }

    mutating func probe(_ copy: MirrorCopy, isWanted: Bool) {
        if !probes.contains(copy) {
            guard probes.count < Self.queueLimit else { return }
            probes.append(copy)
        }
        if isWanted { entries[copy]?.isWanted = true }
    }

    /// Finds out without readers whether the mirror still has files, and whether its faults have ended.
    /// - Parameter isSilent: if so, one request is enough.
    mutating func lookAround(isSilent: Bool, at now: Instant) {
        probe(checked.first?.copy ?? .root, isWanted: false)
        guard !isSilent else { return }
        let due =
            trouble(at: now).map { trouble in
                faulty(at: now).filter { $0.fault.withoutMark == trouble.fault.withoutMark }.map(\.copy)
            } ?? lagging(at: now) + unfit
        for copy in due.sorted(by: { probeTime(of: $0) ?? .zero < probeTime(of: $1) ?? .zero }).prefix(8) {
            probe(copy, isWanted: false)
        }
    }

    /// - Parameter prefersChecks: with few requests, it is better to finish one file than to begin all.
    mutating func next(prefersChecks: Bool, at now: Instant) -> MirrorRequest? {
        guard !probes.isEmpty || !checks.isEmpty else { return nil }
        let (probing, others) = (running.filter { $0.kind == .probe }.map(\.copy), running.filter { $0.kind != .probe })
        let isCheckDue = prefersChecks && !checks.isEmpty && others.isEmpty
        if !isCheckDue, probing.count < Self.atOnce.probes,
            let index = probes.firstIndex(where: { !probing.contains($0) })
        {
            return begin(.probe, of: probes.remove(at: index), at: now)
        }
        let hasRoom = others.count { $0.copy.length > Self.longFile } < Self.atOnce.longChecks
        guard others.count < Self.atOnce.checks,
            let index = checks.indices.filter({ hasRoom || checks[$0].length <= Self.longFile })
                .max(by: { entries[checks[$0]]?.demand ?? .zero < entries[checks[$1]]?.demand ?? .zero })
        else { return nil }
        let copy = checks.remove(at: index)
        // A few blocks may not tell two versions apart.
        let isDoubted = entries.contains {
            $0.length == copy.length && $0.path == copy.path
                && ($0 != copy || $1.seen?.modified ?? 0 < $1.doubtedBefore)
        }
        return begin(isDoubted ? .wholeCheck : .check, of: copy, at: now)
    }

    mutating func begin(_ kind: MirrorRequest.Kind, of copy: MirrorCopy, at now: Instant) -> MirrorRequest {
        let request = MirrorRequest(kind, of: copy, seen: entries[copy]?.seen, at: now)
        running.append(request)
        return request
    }

    /// Readers must not wait for a mirror that is silent.
    mutating func dropWaiting() {
        for copy in probes { entries[copy]?.isWanted = false }
        (probes, checks) = ([], [])
    }

    // MARK: Answers

    /// - Returns: whether a fault or a wall has begun or ended, so that other files deserve a look.
    mutating func end(_ request: MirrorRequest, with answer: MirrorAnswer, at now: Instant) -> Bool {
        running.removeAll { $0 == request }
        guard var entry = entries[request.copy] else { return false }
        if answer == .limited, now - entry.wantedAt < Self.retrying,
            request.kind == .probe ? entry.isWanted && !entry.isRight : isCheck(request)
        {
            // Readers may be waiting for it.
            if request.kind == .probe { probe(request.copy, isWanted: true) } else { checks.append(request.copy) }
            return false
        }
        let (before, wasWalled) = (entry.fault, entry.seen?.isWalled == true)
        switch request.kind {
        case .probe: take(answer, to: request, into: &entry, at: now)
        case .check, .wholeCheck: take(checked: answer, into: &entry, at: now)
        case .blockAudit, .wholeAudit:
            // A wall against browsers is for probes to find.
            if case .fault(.different) = answer { take(checked: answer, into: &entry, at: now) }
        case .sample: break
        }
        if entry.fault != nil || !entry.isRight && (request.kind != .probe || answer == .limited) {
            entry.probePause.begin(upTo: .seconds(60), at: now)
        } else {
            entry.probePause.reset()
        }
        entries[request.copy] = entry
        return (before == nil) != (entry.fault == nil) && lostInARow <= Self.telling
            || wasWalled != (entry.seen?.isWalled == true)
    }

    private mutating func take(
        _ answer: MirrorAnswer, to probe: MirrorRequest, into entry: inout Entry, at now: Instant
    ) {
        let isWanted = exchange(&entry.isWanted, with: false)
        switch answer {
        case .found(let version, _):
            (entry.seen, entry.probedAt, entry.missed, lostInARow) = (version, probe.began, 0, 0)
            if entry.fault == .different(mark: version.mark), now - entry.checkedAt < Self.memory { return }
            let earlier = entry.fault.take()
            guard !entry.isRight, !isChecking(probe.copy) else { return }
            guard isWanted, checks.count < Self.queueLimit else {
                // A probe does not show that a check would succeed now.
                if earlier == .unaffordable || entry.checks.left(of: Self.checkRate, at: now) == 0 {
                    entry.fault = earlier
                }
                return
            }
            guard entry.checks.spend(Self.checkRate, at: now) else {
                return entry.fault = earlier ?? .refused("changes its files too often to be checked")
            }
            checks.append(probe.copy)
        case .fault(.different) where !isWanted && entry.fault == nil:
            // The publisher may have replaced the file too.
            (entry.seen, entry.marks) = (nil, [])
        case .fault(let fault):
            if fault.isAbsence, entry.fault == nil, !entry.marks.isEmpty { lostInARow += 1 }
            entry.fault = fault
            entry.probedAt = probe.began
        case .silent, .limited, .busy, .inconclusive: break
        }
    }

    private func take(checked answer: MirrorAnswer, into entry: inout Entry, at now: Instant) {
        entry.checkedAt = now
        switch answer {
        case .found(var version, _):
            version.isWalled = entry.seen?.isWalled == true
            (entry.seen, entry.fault, entry.marks) = (version, nil, entry.marks.suffix(3) + [version.mark])
        case .fault(.unaffordable):
            entry.fault = .unaffordable
            entry.checks.giveBack(Self.checkRate)
        case .limited, .busy: entry.checks.giveBack(Self.checkRate)
        case .fault(let fault):
            (entry.fault, entry.marks) = (fault, [])
            if case .different = fault { entry.doubtedBefore = .max }
        case .silent(let reason): entry.fault = .refused("breaks downloads off (\(reason))")
        case .inconclusive: break
        }
    }

    // MARK: -

    private func isChecking(_ copy: MirrorCopy) -> Bool {
        checks.contains(copy) || running.contains { $0.copy == copy && isCheck($0) }
    }

    private func isCheck(_ request: MirrorRequest) -> Bool { [.check, .wholeCheck].contains(request.kind) }

    /// Leaves out the files that have been replaced at their paths.
    private func faulty(at now: Instant) -> [(copy: MirrorCopy, fault: MirrorFault)] {
        let found = ordered { $0.fault != nil && $0.isCurrent && $0.readAt.map { now - $0 < Self.memory } ?? true }
        guard !found.isEmpty else { return [] }
        let latest = Dictionary(entries.lazy.map { ($0.path, $1.since) }, uniquingKeysWith: max)
        return found.compactMap { copy, entry in
            entry.fault.flatMap { entry.since == latest[copy.path] ? (copy, $0) : nil }
        }
    }

    private func lagging(at now: Instant) -> [MirrorCopy] {
        let absent = faulty(at: now).filter(\.fault.isAbsence).map(\.copy)
        guard !absent.isEmpty,
            let newest = entries.values.lazy.filter({ $0.fault == nil && $0.seen != nil }).map(\.since).max()
        else { return [] }
        return absent.filter { entries[$0]?.since ?? 0 > newest }
    }

    private func ordered(_ isIncluded: (Entry) -> Bool) -> [(key: MirrorCopy, value: Entry)] {
        entries.filter { isIncluded($1) }.sorted(by: Self.isLater)
    }

    private static func isLater(_ one: (key: MirrorCopy, value: Entry), _ other: (key: MirrorCopy, value: Entry))
        -> Bool
    {
        (one.value.readAt ?? .zero, one.key.file, one.key.path) > (
            other.value.readAt ?? .zero, other.key.file, other.key.path
        )
    }
}

extension MirrorFault {
    fileprivate var isAbsence: Bool { self == .missing || self == .page }
    fileprivate var withoutMark: MirrorFault { if case .different = self { .different(mark: nil) } else { self } }
}
