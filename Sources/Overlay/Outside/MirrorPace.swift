import Primitives

/// How soon a mirror answers probes, and how many it bears.
struct MirrorPace: Sendable {
    /// Up to this rate, each reader has a probe of its own. Many servers allow an address two requests a second.
    private static let rate = TokenRate(burst: 4, every: .seconds(2))
    /// Beyond the rate, a probe counts for a second. The files of a crowd take turns, so that the rate does not grow with their number.
    private static let validity = (byFile: Duration.seconds(1), most: Duration.seconds(60))
    /// One of these files is probed so often, to show within a second that the mirror is gone.
    private static let turn = Duration.milliseconds(750)
    private static let limitMemory = Duration.seconds(86_400)
    /// Between the requests to a mirror that limits them.
    private static let spacing = Duration.seconds(1)
    /// It is slow if so many answers in a row take so long.
    private static let slow = (count: 3, time: Duration.seconds(1))

    private var probes = TokenBucket()
    /// The files that readers have wanted beyond the rate, in this minute and the last.
    private var crowd = (files: Set<FileID>(), earlier: 0, since: Instant.zero)
    private var (answeredAt, turnAt) = (Instant.zero, Instant.zero)
    /// When one file has shown a change, which may concern all.
    var changedAt: Instant?
    /// The latest last.
    private var answerTimes: [Duration] = []
    /// When it has last said that this node asks too often.
    var limitedAt: Instant?
    /// Whether it has been busy for everybody since it last sent a file.
    private var isClosed = false
    /// When the last request began, and the last one that followed another closely.
    private var (askedAt, hastyAt) = (Instant?.none, Instant?.none)

    /// Nil unless it is slow.
    var slowness: Duration? {
        answerTimes.count == Self.slow.count ? answerTimes.min().flatMap { $0 > Self.slow.time ? $0 : nil } : nil
    }

    /// How long a reader waits for a probe.
    var patience: Duration {
        min(max((answerTimes.last ?? .zero) * 2, OutsideHolder.probeTimeout), OutsideHolder.longestProbe)
    }

    mutating func note(answerTo probe: MirrorRequest, at now: Instant) {
        (answerTimes, answeredAt) = (answerTimes.suffix(Self.slow.count - 1) + [now - probe.began], now)
    }

    func mayAsk(at now: Instant) -> Bool { !isLimited(at: now) || !isHasty(at: now) }

    mutating func noteRequest(at now: Instant) { (hastyAt, askedAt) = (isHasty(at: now) ? now : hastyAt, now) }

    /// A mirror that is busy although this node has left it time will refuse readers too.
    mutating func meaning(of answer: MirrorAnswer, to request: MirrorRequest) -> MirrorAnswer {
        if case .found = answer { isClosed = false }
        // A wall against browsers is for probes to find.
        if request.kind == .blockAudit, [.busy, .limited].contains(answer) { return .inconclusive }
        guard answer == .busy else { return answer }
        if !isClosed, hastyAt.map({ $0 >= request.began }) == true { return .limited }
        (isClosed, limitedAt) = (true, nil)
        return .fault(.refused("answers with the status 503"))
    }

    private func isHasty(at now: Instant) -> Bool { askedAt.map { now - $0 < Self.spacing } == true }

    func isLimited(at now: Instant) -> Bool { limitedAt.map { now - $0 < Self.limitMemory } == true }

    /// The time from which a probe counts for a reader who comes now.
    mutating func earliestProbe(of file: FileID, at now: Instant) -> Instant {
        guard !mayAsk(at: now) || !probes.spend(Self.rate, at: now) else { return now }
        guard !isLimited(at: now) else { return now - Self.validity.most }
        if now - crowd.since > Self.validity.most {
            crowd = ([], now - crowd.since > Self.validity.most * 2 ? 0 : crowd.files.count, now)
        }
        if crowd.files.count < 100 { crowd.files.insert(file) }
        let (count, least) = (max(crowd.files.count, crowd.earlier), now - Self.validity.byFile)
        guard count > 1, answeredAt >= least else { return least }
        guard now - max(turnAt, askedAt ?? .zero) < Self.turn else {
            turnAt = now
            return now
        }
        let earliest = now - min(Self.validity.byFile.times(count), Self.validity.most)
        return min(max(earliest, changedAt ?? earliest), least)
    }

    /// Whether a probe counts for a reader who has come at `since`; nil if the next one has to tell.
    func counts(_ probe: Instant?, since: Instant) -> Bool? {
        if let probe, probe >= since { return true }
        guard let limitedAt, limitedAt >= since else { return nil }
        return probe.map { limitedAt - $0 < Self.validity.most } == true
    }
}
