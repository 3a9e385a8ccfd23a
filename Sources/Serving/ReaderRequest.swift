public import Primitives
public import Routing

/// A reader's request for the bytes of a file, with the facts on which its verdict depends.
///
/// The verdict takes three steps: `admit`, which may give it at once; then `Dispatcher.recall`, after which the caller knows the
/// reader's groups and sets `obstacle` if they have had their part; then `Dispatcher.resolve`. If sending fails, or a wait ends,
/// the caller begins again.
public struct ReaderRequest: Sendable {
    /// How the way by which the reader has come limits who may answer.
    public enum Binding: Sendable {
        case none
        /// The reader has to be redirected in any case, so `serve` means: to the file's link at this node.
        case stableName
        /// Another holder gets the reader only if this node fails.
        case hereFirst
        /// Only this node can send the file rightly.
        case hereOnly
        case webSeed
        /// This node sends the file as a supporter.
        case supported
    }

    /// Whether a reader shows that the file needs more copies.
    public enum Demand: Sendable {
        case none
        /// The reader is served, but would not be for long.
        case hidden
        case refused
    }

    public let file: RoutingFile
    public var query: RoutingQuery
    /// A hash of the reader's address and `User-Agent`.
    public let reader: UInt64
    public let traits: ClientTraits
    public var binding = Binding.none
    /// False for `HEAD`, and for a member that tries this node's link. Such a request leaves no trace.
    public var isDownload = true
    /// Whether the request only asks what the file is, and needs the same answer each time.
    public var isDescription = false
    public var isPrivate = false
    public var isRange = false
    /// Whether the range has yet to show that it survives a redirect.
    public var mayLoseRange = false
    /// Whether the reader has asked for a path, to which it cannot be redirected with a token.
    public var isAtPath = false
    /// When the budget of the reader's link is renewed; nil unless it is spent.
    public var untilBudget: Duration?
    /// Whether the reader would take what the file's first copy needs.
    public var firstCopy = CopyProspect.none
    public var waitedForCopy = Duration.zero
    /// Whether the network is moving, so that a file or holder that is missing may be back in a moment.
    public var mayWaitForMove = false
    /// Whether the reader's path is in a folder, where it may have got another file since it was looked up.
    public var mayBeReplaced = false
    /// Why this node does not send the file, if that is known.
    public var obstacle: Obstacle?
    /// Whether this node was chosen, and has met `obstacle` when it began to send.
    public var hasFailed = false

    // What the caller has to do besides performing the verdict.

    public internal(set) var demand = Demand.none
    /// The holders to check over HTTP, even if the reader does not wait for that.
    public internal(set) var holdersToCheck: [NodeID] = []
    /// The holder from which the reader has come back, if this download is to show that it is no crawler.
    public internal(set) var witnessAgainst: ShortID?

    /// The visit from which the reader has come back, if it has.
    var failedVisit: ReaderMemory.Visit?
    /// See `Router.untilServed`.
    var untilServed: Duration?

    public init(_ query: RoutingQuery, for file: RoutingFile, by reader: UInt64, _ traits: ClientTraits) {
        (self.query, self.file, self.reader, self.traits) = (query, file, reader, traits)
        self.query.isCrawler = traits.contains(.crawls)
        self.query.keepsScheme = traits.contains(.keepsScheme)
        self.query.takesFillingCopy = true
    }

    public var bytes: Range<Int64> { query.bytes ?? 0..<file.length.bytes }

    /// The verdict, if it needs no router.
    public mutating func admit() -> Verdict? {
        if obstacle == .unreadable, mayBeReplaced { return .wait(.path) }
        // The file exists even if nobody can send it now, and another holder might describe it differently.
        if isDescription { return .serve }
        if let untilBudget { return binding == .stableName ? .serve : .refuse(.budget(until: untilBudget)) }
        if binding == .stableName { return mayLoseRange ? .redirect(.trial) : nil }
        if firstCopy != .none, obstacle?.isScarcity != false {
            guard let wait = waitForCopy(.milliseconds(500)) else { return .refuse(.firstCopy) }
            if firstCopy == .possible { demand = .refused }
            return wait
        }
        guard let obstacle else { return binding == .none ? nil : .serve }
        switch binding {
        case .none, .stableName, .hereFirst: return nil
        case .supported: return redirect(to: .publisher)
        case .hereOnly:
            if obstacle.isScarcity { demand = .refused }
            return .refuse(obstacle)
        case .webSeed:
            if obstacle.isScarcity, !query.isCrawler { demand = .refused }
            return .wait(.room)
        }
    }

    func redirect(to target: Verdict.Target) -> Verdict { .redirect(mayLoseRange ? .trial : target) }

    /// Few programs ask again, so a reader waits here for a copy that is coming. Nil once it has waited long enough.
    func waitForCopy(_ pause: Duration) -> Verdict? {
        waitedForCopy + pause <= Self.longestWaitForCopy ? .wait(.copy(pause)) : nil
    }

    static let longestWaitForCopy = Duration.seconds(10)
    /// How long a reader waits for a piece of a filling copy. Before its first byte, it then goes to another holder in less time
    /// than players allow. Later, its download is broken off.
    public static let patienceForPieces = (first: Duration.seconds(8), later: Duration.seconds(60))
}
