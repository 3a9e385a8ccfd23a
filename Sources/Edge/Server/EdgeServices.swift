internal import Allowance
public import Overlay
public import Primitives
public import Transport

/// Marks the requests that this node sends to itself. Such requests cost no allowance, and may arrive through a proxy
/// on this machine.
public struct OwnRequestToken: Sendable {
    public static let field = "Potluck-Own"
    public let value: String

    public init() {
        var random = SystemRandomNumberGenerator()
        value = String(random.next(), radix: 16) + String(random.next(), radix: 16)
    }
}

/// A record of the response to one request. Only tests use it.
struct ResponseRecord: Equatable, Sendable {
    var client: IPAddress
    var status: Int
    var traffic: TrafficClass
    /// Bytes of head and body that were paid from the allowance and handed to the kernel.
    var sent: ByteCount
    /// The whole response was handed to the kernel, without an error or a disconnect.
    var isComplete: Bool
}

/// The data and functions that the public server needs from the rest of the node.
public struct EdgeServices: Sendable {
    public var own: NodeID
    public var routing: RoutingTable
    public var allowance: LockedAllowance
    public var files: any LocalFileOpener
    public var backend: any EdgeBackend
    public var statementVerifier: StatementVerifier
    public var verifier: RequestVerifier
    /// Makes and checks the `via` parameter of redirects, which lists the nodes that a client was already sent to. This
    /// is a function because the key changes when the node joins another network.
    public var via: @Sendable () -> RedirectHistoryTokens
    /// The geographical place of a client; nil if it is unknown.
    public var place: @Sendable (IPAddress) -> Place?
    public var now: @Sendable () -> Instant
    public var wallTime: @Sendable () -> WallTime
    /// Time until the allowance's period ends.
    public var untilPeriodEnds: @Sendable () -> Duration
    /// Time until this node can afford to send this many bytes to clients. The time is sent as `Retry-After` when no
    /// node has any allowance left.
    public var untilAffordable: @Sendable (ByteCount) -> Duration
    /// The URL at which others reach this node.
    public var url: @Sendable () -> String
    public var frontPage: @Sendable () -> FrontPage
    public var operatorDetails: @Sendable () -> OperatorDetails = { OperatorDetails() }
    /// Without a website, browsers get the same plain texts as other programs.
    public var website: (any WebsiteBackend)?
    public var applications: (any ApplicationBackend)?
    public var support: (any SupportBackend)?
    public var mirrors: (any MirrorBackend)?
    public var wholeAudits: (any WholeAuditBackend)?
    public var moves: (any MoveBackend)?
    public var indexes: (any IndexBackend)?
    public var linkChecks: (any LinkCheckBackend)?
    public var blocks: (any BlockBackend)?
    public var readers = ReaderLimits(key: .zero)
    public var ownersReserve = OwnersReserve()
    public var paths: (any PathBackend)?
    public var downloads: (any DownloadObserver)?
    public var budgets: FileBudgets?
    public var torrents: (any TorrentSource)?
    public var buckets: (any BucketBackend)?
    /// The further names under which a file was posted here.
    public var otherNames: @Sendable (FileID) -> [String] = { _ in [] }
    /// Whether the node has just run again after a pause. The routing table may then still offer withdrawn files.
    public var wasJustSuspended: @Sendable () -> Bool = { false }
    /// Whether a web server has opened the connection between these two endpoints of this machine.
    public var isWebServer: @Sendable (_ from: Endpoint, _ to: Endpoint) -> Bool = { _, _ in false }
    public var ownRequestToken = OwnRequestToken()
    /// The certificates for connections with TLS. Without one, the server answers only over HTTP.
    public var certificates = ServerCertificates()
    /// The responses to ACME challenges for the host name that the network's nodes share; nil if this node's settings
    /// contain no such name.
    public var networkNameAnswers: NetworkNameAnswers?
    /// Whether the web server in front of this node uses HTTPS. Used for requests in which that server does not say
    /// whether its client uses HTTPS.
    public var isBehindHTTPS: @Sendable () -> Bool = { false }
    /// The URL at which this node answers over HTTPS; nil if there is none.
    public var secureURL: @Sendable () -> String? = { nil }
    /// Its URLs with other ports or address families.
    public var furtherURLs: @Sendable () -> [String] = { [] }
    /// Called on the event loop with a line for each response to a reader; nil if there is no access log.
    public var accessLog: (@Sendable ([UInt8]) -> Void)?
    /// Called for every response, on the event loop.
    var log: (@Sendable (ResponseRecord) -> Void)?
    /// Called on the event loop each time that a connection cannot be accepted because file descriptors or memory have
    /// run out. The argument is the system's error number, or nil when the shortage is over.
    public var shortage: @Sendable (Int32?) -> Void
    /// Called with the error after each failed attempt to reopen the listening socket, and with nil when the socket is
    /// open again.
    public var listenerFailed: @Sendable ((any Error)?) -> Void
    /// Verifies the bytes of a file before they are sent; nil to send them unverified.
    public var verification: (any OutgoingPieceVerifier)?
    /// Called on the event loop when a file that this node should have cannot be read.
    public var unreadable: @Sendable (FileID, any Error) -> Void
    /// Called on the event loop with each new notice to the operator about proxies in front of this node.
    public var reportProxies: @Sendable (ProxySetupNotice) -> Void

    public init(
        own: NodeID, routing: RoutingTable, allowance: LockedAllowance, files: any LocalFileOpener,
        backend: any EdgeBackend,
        statementVerifier: StatementVerifier, verifier: RequestVerifier,
        via: @escaping @Sendable () -> RedirectHistoryTokens,
        place: @escaping @Sendable (IPAddress) -> Place?, now: @escaping @Sendable () -> Instant,
        wallTime: @escaping @Sendable () -> WallTime, untilPeriodEnds: @escaping @Sendable () -> Duration,
        url: @escaping @Sendable () -> String, frontPage: @escaping @Sendable () -> FrontPage,
        shortage: @escaping @Sendable (Int32?) -> Void,
        listenerFailed: @escaping @Sendable ((any Error)?) -> Void,
        unreadable: @escaping @Sendable (FileID, any Error) -> Void,
        reportProxies: @escaping @Sendable (ProxySetupNotice) -> Void,
        untilAffordable: @escaping @Sendable (ByteCount) -> Duration, verification: (any OutgoingPieceVerifier)?
    ) {
        self.own = own
        self.routing = routing
        self.allowance = allowance
        self.files = files
        self.backend = backend
        self.statementVerifier = statementVerifier
        self.verifier = verifier
        self.via = via
        self.place = place
        self.now = now
        self.wallTime = wallTime
        self.untilPeriodEnds = untilPeriodEnds
        self.untilAffordable = untilAffordable
        self.url = url
        self.frontPage = frontPage
        self.shortage = shortage
        self.listenerFailed = listenerFailed
        self.unreadable = unreadable
        self.reportProxies = reportProxies
        self.verification = verification
    }
}
