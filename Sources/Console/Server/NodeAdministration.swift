public import Allowance
public import Catalogue
public import Membership
public import Overlay
public import Primitives
public import Routing

/// The operations that an operator can perform on a running node. The Runtime module implements them; Console offers
/// them on a socket.
///
/// Failures are thrown as an `AdminError`, whose sentence is shown to the operator unchanged.
public protocol NodeAdministration: Sendable {
    func about() async -> NodeFacts
    /// Checks again whether known troubles have been repaired. Returns soon, even before the result is known.
    func repeatFailedChecks() async
    /// A copy of the overlay's state, for reading.
    func snapshot() async -> OverlayNode
    func usage() -> AllowanceSnapshot
    /// Posts a file while its bytes arrive. The sender can send only as fast as the body is read.
    func post(
        _ request: PostRequest, body: any AsyncSequence<[UInt8], any Error> & Sendable
    ) async throws -> Verified<Manifest>
    /// Makes an invite that can be used this many times within its lifetime.
    func invite(uses: Int, lifetime: Duration) async throws -> String
    /// The invites that this node made and that can still be used, ordered by expiry.
    func invites() async throws -> [InviteUsageView]
    /// Revokes invites. `RevocationRequest` describes how they are named. Revokes nothing unless each word identifies
    /// exactly one invite. Returns the invites as they were before.
    func revoke(_ words: [String]) async throws -> [InviteUsageView]
    /// Joins the network of a peer, named by address, URL or invite.
    func join(_ peer: String) async throws -> JoinResult
    /// Withdraws a file that was posted here. Returns once the withdrawal is on disk.
    func withdraw(_ file: FileID) async throws
    /// Makes this node refuse to hold or serve a file, or a publisher's files. If such a denial exists, changes its
    /// reason. Returns once the change is on disk.
    func deny(_ denial: DenyRule, for reason: DenialReason) async throws
    /// Lifts a denial. Returns once the change is on disk.
    func allow(_ denial: DenyRule) async throws
    /// Signs a statement about the network, and passes it on to the other members. Returns once it is on disk.
    func publish(_ draft: NetworkStatement) async throws
    /// Asks other members for a file that this node does not know. Throws if they do not know it either, or do not
    /// answer.
    func lookUp(_ file: FileID) async throws
    /// Reports a file to other members. Returns the outcome for each member, in the same order.
    /// - Parameter reason: what is wrong with the file, in one line.
    func report(
        _ file: FileID, because reason: String, to members: [NodeReference]
    ) async throws -> [ReportRecipientView]
    /// Changes the sending limits and saves them for later starts. Returns advice for the operator, for example to
    /// remove a flag that would override the new limits at the next start.
    func setLimits(_ question: LimitsRequest) async throws -> [String]
    /// Hands over copies to other members for at most the given time, then leaves the network and stops the node.
    /// Returns how many files were handed over, and which were not.
    func leave(within: Duration) async throws -> HandoverProgress
    /// Requests a restart of the node, and returns before the restart. The new process uses the program file and the
    /// settings that are on disk then. Downloads in progress continue.
    func restart() throws
    /// Requests new keys for the node. After this call returns, the node restarts with the new keys.
    func renewIdentity() async throws -> IdentityRenewalView
    /// Returns the routing decision for a client at this address. Sends nothing.
    func why(_ file: FileID, from: IPAddress) async throws -> Decision
    /// If this address has reached the limit for one reader, returns when it may download the file from this node
    /// again. Nil if this node would serve the file now. Spends no allowance.
    func refusal(of file: FileID, to address: IPAddress) async -> WallTime?
    /// The place of an address according to this node's location data.
    func place(of address: IPAddress) async -> Place?
}

/// Facts about a running node that are not part of the overlay's state.
public struct NodeFacts: Equatable, Sendable {
    public var id: NodeID
    public var name: String
    /// The URL at which others reach the node: `http://host:port`, without a slash at the end.
    public var url: String
    /// Where the node answers over HTTPS; nil if it has no certificate.
    public var secureURL: String?
    /// The base URL of links that use the network's domain name, such as `https://potluck.example.org`. Nil if the
    /// network has no name, or if no node would answer such links.
    public var networkURL: String?
    /// The result of the last check of the network's domain name; nil if there is no name, or no result yet.
    public var networkName: NetworkNameView?
    /// The address on which the node listens.
    public var listen: String
    public var dataDirectory: String
    /// The version of Potluck.
    public var software: String
    public var place: Place?
    /// The founder's ID, which identifies the network.
    public var network: NodeID
    /// Whether strangers may join without an invite.
    public var isOpen: Bool
    /// The default number of copies besides this node's own.
    public var replicas: Int
    /// The lists of nodes in `node.yaml`, by name. If a file is posted for a list, only the nodes on it may hold
    /// copies.
    public var lists: [String: [NodeID]]
    /// How many more bytes the node may store.
    public var freeDisk: ByteCount
    /// How much the machine may send in `period`, including the part that the operator keeps for other uses.
    public var allowance: ByteCount
    /// The part of the allowance that the node may use.
    public var share: ByteCount
    public var period: Period
    public var startedAt: WallTime
    /// The wall clock and the monotonic clock (`now`), read together, so that the overlay's instants can be converted
    /// to times.
    public var wallClock: WallTime
    public var now: Instant
    /// Current troubles, the oldest first.
    public var troubles: [Alert]
    /// The public server's counters since the node started.
    public var door: PublicServerView
    /// The datagram counters since the node started.
    public var datagrams: DatagramsView
    /// The names of files that were withdrawn here. If a file was withdrawn long ago, its name may be forgotten.
    public var withdrawnNames: [FileID: String]
    /// The limit on the node's sending rate; nil for none.
    public var rate: BitRate?
    /// When the daily limit is next reset; nil if there is no daily limit.
    public var dayEnds: WallTime?
    public var history: NodeHistory
    /// The reports that other members have sent to this node, by file, the latest first.
    public var reports: [FileID: [ReceivedReportView]] = [:]
    /// The links to the private files that were posted here, keyed by `PrivateLink.file`.
    public var privateLinks: [FileID: PrivateLink] = [:]
    /// The budgets of the files that were posted here.
    public var budgets: [FileID: FileBudgetView] = [:]

    public init(
        id: NodeID, name: String, url: String, listen: String, dataDirectory: String, software: String, place: Place?,
        network: NodeID, isOpen: Bool, replicas: Int, lists: [String: [NodeID]] = [:], freeDisk: ByteCount,
        allowance: ByteCount, share: ByteCount, period: Period, startedAt: WallTime, wallClock: WallTime, now: Instant,
        troubles: [Alert], door: PublicServerView = PublicServerView(), datagrams: DatagramsView = DatagramsView(),
        withdrawnNames: [FileID: String] = [:], rate: BitRate? = nil, dayEnds: WallTime? = nil,
        history: NodeHistory = NodeHistory()
    ) {
        self.id = id
        self.name = name
        self.url = url
        self.listen = listen
        self.dataDirectory = dataDirectory
        self.software = software
        self.place = place
        self.network = network
        self.isOpen = isOpen
        self.replicas = replicas
        self.lists = lists
        self.freeDisk = freeDisk
        self.allowance = allowance
        self.share = share
        self.period = period
        self.startedAt = startedAt
        self.wallClock = wallClock
        self.now = now
        self.troubles = troubles
        self.door = door
        self.datagrams = datagrams
        self.withdrawnNames = withdrawnNames
        self.rate = rate
        self.dayEnds = dayEnds
        self.history = history
    }
}

/// The properties of a file to be posted.
public struct PostRequest: Equatable, Sendable {
    /// Safe as the last part of a link: not empty, no slash, no control characters, at most 255 bytes.
    public var name: String
    public var mediaType: String
    /// The length of the file. A body of another length is refused.
    public var length: ByteCount
    /// The number of copies on other nodes; nil for the number in the settings.
    public var replicas: Int?
    /// The nodes that may hold copies; nil if the operator named no list.
    public var audience: PermittedHolders?
    /// When the file expires; nil if it is offered until it is withdrawn.
    public var expires: WallTime?
    /// Whether the name, type and expiry replace those of an earlier post of the same content. If not, `keeping`
    /// combines the two posts, so that existing links stay valid.
    public var isReplacing: Bool
    /// Whether only people who have the link can open the file. With `isReplacing`, the file also gets a new link.
    public var isPrivate: Bool
    /// Whether an earlier post of the same content keeps its number of copies if that is higher. The earlier post may
    /// be another person's.
    public var keepsCopies = false
    /// What all nodes together may send to the file's readers in a period; `ByteCount.max` lifts an earlier budget.
    public var budget: ByteCount?

    /// The most copies that can be asked for.
    public static let replicasLimit = 255

    public init(
        name: String, mediaType: String, length: ByteCount, replicas: Int? = nil, audience: PermittedHolders? = nil,
        expires: WallTime? = nil, isReplacing: Bool = false, isPrivate: Bool = false
    ) {
        self.name = name
        self.mediaType = mediaType
        self.length = length
        self.replicas = replicas
        self.audience = audience
        self.expires = expires
        self.isReplacing = isReplacing
        self.isPrivate = isPrivate
    }

    /// Combines this request with this node's existing posting of the same content. A node has only one posting for
    /// each content, and all links to the content lead to this posting. So the name and type of the first post stay.
    /// The file expires at the later of the two times, or never if one post has no expiry. The number of copies and the
    /// permitted holders do not affect links, so the latest values apply.
    public func keeping(_ posting: Posting) -> PostRequest {
        guard !isReplacing else { return self }
        var request = self
        request.name = posting.name
        request.mediaType = posting.mediaType
        request.replicas = max(replicas ?? Int(posting.replicas), keepsCopies ? Int(posting.replicas) : 0)
        request.audience = audience ?? posting.audience
        request.expires = expires.flatMap { expires in posting.expires.map { max(expires, $0) } }
        return request
    }
}

/// `POST /v1/network`: the result of joining a network.
public struct JoinResult: Codable, Equatable, Sendable {
    /// The founder's ID, which identifies the network.
    public var network: NodeID
    /// The member that admitted this node.
    public var peer: NodeID
    public var peerName: String
    /// The number of members, including this node.
    public var memberCount: Int
    /// Whether this node was already a member, so that nothing changed.
    public var wasMember: Bool
    /// Advice in one sentence, if the peer saw this node at an address that this node does not advertise.
    public var advice: String?

    public init(
        network: NodeID, peer: NodeID, peerName: String, memberCount: Int, wasMember: Bool, advice: String? = nil
    ) {
        self.network = network
        self.peer = peer
        self.peerName = peerName
        self.memberCount = memberCount
        self.wasMember = wasMember
        self.advice = advice
    }
}

/// Why a request of the operator failed: one sentence that says what to do.
public struct AdminError: Error, Equatable, Sendable, CustomStringConvertible {
    public enum Kind: Equatable, Sendable {
        /// The request is not valid.
        case unusable
        /// The requested thing does not exist.
        case unknown
        /// The requested thing no longer exists.
        case gone
        /// The request conflicts with the present state.
        case conflict
        /// The body is longer than announced or allowed.
        case tooLarge
        /// The disk has too little space.
        case noRoom
        /// This node, or a peer that it asked, could not carry out the request.
        case failed
    }

    public var kind: Kind
    public var sentence: String

    public init(_ kind: Kind, _ sentence: String) {
        self.kind = kind
        self.sentence = sentence
    }

    public var description: String { sentence }
}
