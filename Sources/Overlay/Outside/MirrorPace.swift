import Primitives

/// How soon a mirror answers probes, and how many it bears.
struct MirrorPace: Sendable {
    /// Up to this rate, each reader has a probe of its own. Many servers allow an address two requests a second.
    private static let rate = TokenRate(burst: 4, every: .seconds(2))
    /// Beyond the rate, a probe counts for so long.
    private static let validity = (usual: Duration.seconds(1), limited: Duration.seconds(60))
    private static let limitMemory = Duration.seconds(86_400)
    /// Between the requests to a mirror that limits them.
    private static let spacing = Duration.seconds(1)
    /// It is slow if so many answers in a row take so long.
    private static let slow = (count: 3, time: Duration.seconds(1))

    private var probes = TokenBucket()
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

    mutating func note(answerTime: Duration) { answerTimes = answerTimes.suffix(Self.slow.count - 1) + [answerTime] }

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
    mutating func earliestProbe(at now: Instant) -> Instant {
        guard !mayAsk(at: now) || !probes.spend(Self.rate, at: now) else { return now }
        return now - (isLimited(at: now) ? Self.validity.limited : Self.validity.usual)
    }

    /// Whether a probe counts for a reader who has come at `since`; nil if the next one has to tell.
    func counts(_ probe: Instant?, since: Instant) -> Bool? {
        if let probe, probe >= since { return true }
        guard let limitedAt, limitedAt >= since else { return nil }
        return probe.map { limitedAt - $0 < Self.validity.limited } == true
    }
}
