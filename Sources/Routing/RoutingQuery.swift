public import Primitives

/// The parts of a client's request that matter for the choice of a node.
public struct RoutingQuery: Equatable, Sendable {
    public var file: FileID
    /// The requested bytes; nil means all. Bytes beyond the file's end are ignored.
    public var bytes: Range<Int64>?
    /// The client's geographical place; nil if its address is private, or if the place is unknown.
    public var client: Place?
    /// The address family that the client uses.
    public var family: AddressFamilies
    /// Whether the client uses HTTPS. Browsers refuse downloads that lead from HTTPS to HTTP.
    public var isSecure: Bool
    /// Whether it follows no redirect from HTTP to HTTPS either.
    public var keepsScheme = false
    /// The nodes that this client was redirected to for this request, in order. The last one is this node. Empty if the
    /// client was not redirected.
    public var tried: [ShortID]
    /// The bytes that this node can still promise to clients, according to its own allowance.
    public var ownRemaining: ByteCount
    /// Nodes that this client was recently redirected to. The client has apparently not reached them, since it is
    /// asking this node again. Other holders are preferred, if there are any.
    public var avoided: [ShortID]
    /// Whether the client has already waited while this node checked whether the holders answer. If so, holders that
    /// answered are preferred.
    public var hasWaited: Bool
    /// A number that identifies the client's subnet. When the router redirects a client, it subtracts the requested
    /// bytes from the allowance that the holder is expected to have left. If several requests for a file come from one
    /// subnet within ten seconds, only the first one's bytes are subtracted. If `network` is nil, the bytes of each
    /// request are subtracted.
    public var network: UInt64?
    /// Only the publisher serves a crawler.
    public var isCrawler = false
    /// The node that has just redirected the client here, with its first redirect.
    public var sender: Sender?
    /// Whether the client has reached a limit of its groups here. It may have at other holders too.
    public var hasHadItsPart = false
    /// Whether the client plays the file while it arrives.
    public var isPlayer = false
    /// Whether the client will fetch the whole file, in parts like `bytes`.
    public var wantsAllParts = false
    /// Whether the client has to ask again if this node is chosen, so that no download begins now.
    public var isOnlyForRedirect = false
    public var wayBack: WayBack?
    public var port = LinkPort.other
    /// The node that has sent this client other parts of the file. Some clients refuse parts from several nodes, and others
    /// follow no redirect at all.
    public var staysAt: ShortID?
    /// The node that has just sent this player a part of a film or a stream, and to which it still has a connection.
    public var connectedTo: ShortID?
    /// Whether the client asks for bytes now, so that it can wait for those that a holder is still fetching.
    public var takesFillingCopy = false
    /// Whether the client is one of many for whom copies have just been begun. These count as complete.
    public var isInCrowd = false
    /// The holders from which this client has come back, for any file.
    public var missed: [ShortID] = []
    /// The sure one from which it comes back now, if it can be redirected to the same link.
    public var comesBackFrom: ShortID?
    /// Whether one of `missed` was doubtful.
    public var needsSureHolder = false
    /// The bytes of files that the client's connection to this node has carried.
    public var carried = ByteCount.zero
    /// Whether the client fetches a series of files, and has to connect to this node again after each redirect.
    public var losesConnection = false
    public var mirrors: [RoutingMirror] = []

    public struct Sender: Equatable, Sendable {
        /// Nil if the redirect does not name it, as for small responses.
        let node: ShortID?
        /// False if it has said that it cannot serve this client. Its status does not show that.
        let canServe: Bool

        public init(_ node: ShortID?, canServe: Bool) { (self.node, self.canServe) = (node, canServe) }
    }

    /// Whether the client comes from this node, which could not serve it.
    func hasTried(_ node: NodeID) -> Bool {
        tried.contains(node.short) || sender == Sender(node.short, canServe: false)
    }

    /// The port of the link that the client has opened.
    public enum LinkPort: Sendable {
        case standard, other
        /// The request does not show it.
        case ofOwnURL
    }

    public init(
        file: FileID, bytes: Range<Int64>? = nil, client: Place?, family: AddressFamilies, isSecure: Bool = false,
        tried: [ShortID] = [],
        ownRemaining: ByteCount, avoided: [ShortID] = [], hasWaited: Bool = false, network: UInt64? = nil
    ) {
        self.file = file
        self.bytes = bytes
        self.client = client
        self.family = family
        self.isSecure = isSecure
        self.tried = tried
        self.ownRemaining = ownRemaining
        self.avoided = avoided
        self.hasWaited = hasWaited
        self.network = network
    }
}

/// The offer of a node that redirects a client to serve it after all. That node cannot know of the readers whom others
/// have just sent to the same holder.
public struct WayBack: Equatable, Sendable {
    public let node: ShortID
    /// How long the download would take there.
    public let milliseconds: UInt32

    public init(node: ShortID, milliseconds: UInt32) {
        self.node = node
        self.milliseconds = milliseconds
    }
}
