public import Catalogue
public import Primitives
public import Routing

/// A publisher's dealings with one holder outside its network: when it is asked, given files, audited and measured, and what the
/// router knows of it. It is a supporter, or a `Mirror`. See Sources/Design/Outside.md#supporters.
///
/// The caller asks for the `next` step, carries it out, and gives the result to `handle`, until there is none. It does so every second,
/// and when the holder is `wanted`.
public struct OutsideHolder: Sendable {
    /// The most files that it holds, and that it is offered at once.
    public static let fileLimit = 2_000
    public static let offerLimit = 32

    /// What the holder says of itself.
    public struct Report: Equatable, Sendable {
        public var place: Place?
        public var families: AddressFamilies = []
        /// Nil if it has none besides its usual URL.
        public var secureURL: String?
        public var (share, lendable, room) = (ByteCount.zero, ByteCount.zero, ByteCount.zero)
        public var line = LineReport(speed: .unknown)
        /// Its complete files, the latest last, and the sequence numbers of their postings.
        public var files: [FileID] = []
        public var sequences: [FileID: UInt64] = [:]
        /// Whether `files` are in addition to those of earlier reports.
        public var isContinued = false
        /// Whether it has yet to fetch some of the offered files.
        public var isFetching = false

        public init() {}
    }

    /// Each step ends with the event of the same name.
    public enum Step: Equatable, Sendable {
        /// Find out which of these files it may still hold. `copies` are the complete ones, with their sequence numbers.
        case review([FileID], copies: [FileID: UInt64])
        /// Choose further files, with `SupportNeeds`.
        case plan(OutsideCopies.Scope)
        case order(take: [Posting], drop: [FileID])
        case auditBlock(of: FileID)
        /// This can take hours, so further steps go on meanwhile.
        case auditWhole(FileID)
        case checkHTTPS(at: String)
        case sample(SampleRequest)
        /// The only step of a mirror. Several run at once, and each ends with `answered`.
        case request(MirrorRequest)
    }

    public enum Event: Sendable {
        /// Readers wait for a sign of life, or the holder has said that something has changed.
        case wanted
        case redirected(ByteCount, latest: FileID)
        /// - Parameter stranded: copies that this node lacks, and that must therefore stay.
        case reviewed(permitted: [Posting], stranded: Set<FileID>, postedCount: Int)
        case planned(take: [Posting], drop: [FileID])
        /// Nil without an answer.
        case ordered(Report?)
        case auditedBlock(AuditOutcome), auditedWhole(AuditOutcome)
        case checkedHTTPS(isAnswered: Bool)
        case sampled(LineSpeed?)
        case answered(MirrorRequest, MirrorAnswer)
    }

    /// Readers go there without another check for so long after its last answer.
    private static let trust = Duration.seconds(5)
    /// A check costs about 2 kB. It is due when readers were sent there for so much.
    private static let checkSpacing = ByteCount.kibibytes(256)
    static let idlePause = Duration.seconds(1800)
    private static let samplePause = Duration.seconds(7 * 86_400)
    /// Longer than a restart takes.
    private static let patience = Duration.seconds(60)

    public let id: NodeID
    /// Nil for a supporter.
    public var mirror: Mirror?
    /// Nil while it does not answer.
    public internal(set) var report: Report?
    public internal(set) var heardAt = Instant.zero
    public private(set) var copies = OutsideCopies()
    /// If so, there are no further steps.
    public private(set) var hasSentWrongBytes = false
    var audits = OutsideAudits()
    private var secure: (url: String, isAnswered: Bool, at: Instant)?
    private(set) var sample: (speed: LineSpeed?, at: Instant, pause: Duration)?
    var isWanted = false
    /// Checks follow an answer, so that a holder without readers costs nothing more.
    private var hasJustAnswered = false
    private var uncheckedBytes = ByteCount.zero
    /// When it was last given files, or fell silent. The pauses between questions grow from then.
    var changedAt: Instant
    var contactDue = Instant.zero

    public init(_ id: NodeID, at now: Instant) { (self.id, changedAt) = (id, now) }

    public mutating func next(at now: Instant) -> Step? {
        guard mirror == nil else { return nextRequest(at: now).map(Step.request) }
        guard !hasSentWrongBytes else { return nil }
        if hasJustAnswered, let report, let check = nextCheck(after: report, at: now) { return check }
        // Readers may be waiting, so an order that they have caused waits for nothing else.
        if !isWanted, !hasJustAnswered, report != nil, let step = copies.next(at: now) { return step }
        let isUsed = report != nil && uncheckedBytes >= Self.checkSpacing
        guard !exchange(&hasJustAnswered, with: false), isWanted || isUsed || contactDue <= now || copies.hasOrder
        else { return nil }
        if copies.hasOrder { changedAt = now }
        (isWanted, uncheckedBytes) = (false, .zero)
        return .order(take: copies.order.take, drop: copies.order.drop)
    }

    public mutating func handle(_ event: Event, at now: Instant) {
        switch event {
        case .wanted: isWanted = true
        case .redirected(let size, let file):
            uncheckedBytes = min(uncheckedBytes + size, Self.checkSpacing)
            audits.noteRedirects(of: size, latest: file)
            copies.noteRedirects(of: size, latest: file, at: now)
        case .reviewed(let permitted, let stranded, let count):
            copies.review(permitted, stranded: stranded, postedCount: count, at: now)
        case .planned(let take, let drop): copies.follow(take: take, drop: drop, at: now)
        case .ordered(let new): take(new, at: now)
        case .auditedBlock(let outcome):
            copies.endAudit(isPassed: outcome == .passed)
            if outcome == .wrongBytes { hasSentWrongBytes = true }
        case .auditedWhole(let outcome):
            audits.endWhole(at: now)
            if outcome == .wrongBytes { hasSentWrongBytes = true }
        case .checkedHTTPS(let isAnswered): secure = report?.secureURL.map { ($0, isAnswered, now) }
        case .answered(let request, let answer): end(request, with: answer, at: now)
        case .sampled(let speed):
            // One sample can meet a busy line, so a slow result is soon checked again.
            let last = sample?.speed?.isMeasured == false && speed != nil ? nil : sample?.pause
            let pause = speed?.isMeasured == false ? Self.samplePause : min((last ?? .seconds(8)) * 8, Self.samplePause)
            sample = (speed ?? sample?.speed, now, pause)
        }
    }

    // MARK: What others may know

    /// Set if it has answered there.
    public var secureURL: String? { secure.flatMap { $0.isAnswered ? $0.url : nil } }

    /// The files for which it gets readers.
    public var served: Set<FileID> { hasSentWrongBytes ? [] : copies.audited }
    /// Those for which it gets readers while it still fetches them.
    public var filling: Set<FileID> { hasSentWrongBytes ? [] : copies.filling }

    /// Whether the operator should be told that it does not answer.
    public func isMissing(at now: Instant) -> Bool { report == nil && now - changedAt >= Self.patience }

    public func routingNode(at url: String) -> RoutingNode {
        // Its own word on its speed could draw all readers to a slow line.
        let sampled = sample?.speed.flatMap { $0.isMeasured ? $0.expected : nil }
        var said = mirror?.report ?? report ?? Report()
        if mirror != nil, let sampled { said.line = LineReport(speed: .measured(sampled)) }
        var node = RoutingNode(
            id: id, url: url, place: said.place, remaining: said.lendable, share: said.share, load: 0,
            line: KnownLine(said.line, at: mirror == nil ? heardAt : .zero, sampled: sampled), isAlive: report != nil,
            trustedUntil: mirror == nil ? heardAt + Self.trust : nil,
            families: said.families, statusVersion: UInt64(clamping: heardAt.nanoseconds))
        node.servesWhileFilling = mirror == nil
        return node
    }

    // MARK: -

    mutating func noteSilence(at now: Instant) {
        if report.take() != nil { changedAt = now }
        contactDue = now + retryPause(at: now)
    }

    func retryPause(at now: Instant) -> Duration { min(max((now - changedAt) / 2, .seconds(2)), Self.idlePause) }

    func isSampleDue(at now: Instant) -> Bool { sample.map { now - $0.at >= $0.pause } ?? true }

    private mutating func take(_ new: Report?, at now: Instant) {
        copies.endOrder(with: new, after: report, at: now)
        guard let new else { return noteSilence(at: now) }
        (report, heardAt, hasJustAnswered) = (new, now, true)
        if new.secureURL == nil { secure = nil }
        let busyPause = min(max((now - changedAt) / 4, .milliseconds(500)), Self.idlePause)
        contactDue = now + (copies.offered.isEmpty ? Self.idlePause : busyPause)
    }

    private mutating func nextCheck(after report: Report, at now: Instant) -> Step? {
        let latestLength = audits.latest.flatMap { copies.lengths[$0] }
        if let audit = audits.next(new: copies.nextToAudit, length: latestLength, lendable: report.lendable, at: now) {
            return audit
        }
        if let url = report.secureURL, secure.map({ now - $0.at >= .seconds(secureURL == url ? 6 * 3600 : 60) }) ?? true
        {
            return .checkHTTPS(at: url)
        }
        guard isSampleDue(at: now), let size = SampleRequest.size(forShare: report.share),
            let (length, file) = copies.largest, length >= SampleRequest.sizes.lowerBound
        else { return nil }
        return .sample(SampleRequest(holder: id, file: file, length: length, size: min(size, length)))
    }
}
