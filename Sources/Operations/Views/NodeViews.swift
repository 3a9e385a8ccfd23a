public import Primitives
public import Routing

/// `GET /v1/status`: an overview of this node.
public struct StatusView: Codable, Equatable, Sendable {
    public var id: NodeID
    public var name: String
    public var url: String
    public var listen: String
    public var dataDirectory: String
    public var software: String
    public var place: Place?
    /// The founder's ID, which identifies the network.
    public var network: NodeID
    public var isFounder: Bool
    public var isOpen: Bool
    public var startedAt: WallTime
    public var members: MemberCounts
    public var files: FileCounts
    /// The size of the complete files here. Incomplete ones are not counted.
    public var stored: ByteCount
    public var freeDisk: ByteCount
    public var share: ByteCount
    /// The part of the share that was sent in this period or is reserved for responses in progress.
    public var used: ByteCount
    /// How much this node may still send to readers in this period.
    public var remaining: ByteCount
    public var periodEnds: WallTime
    /// Current troubles, the oldest first.
    public var troubles: [Alert]
    public var door: PublicServerView
    public var datagrams: DatagramsView
    /// Members that were caught sending false data, the latest first. If there are very many, only the latest are
    /// listed. After a restart, only the members that sent wrong pieces are remembered.
    public var liars: [FalseDataView]
    public var outlook: AllowanceOutlook?
    /// The daily limit, and how much of it is used; nil if there is no such limit.
    public var today: DailyLimitView?
    /// The limit on the sending rate; nil for none.
    public var rateBitsPerSecond: Int64?
    /// The members that do not answer, ordered by the start of their silence. Members that answer datagrams but not
    /// HTTP requests come last. If the list is very long, only its beginning is included. Nil if all answer.
    public var silentMembers: [SilentMemberView]?
    /// How much disk is left for copies of others' files.
    public var roomForOthers: ByteCount?
    /// Where the node answers over HTTPS; nil if it has no certificate.
    public var secureURL: String?
    /// The host name that this node has in common with other members; nil if there is none.
    public var networkName: NetworkNameView?
    /// The ban that makes other members exclude this node; nil if there is none.
    public var ban: BanView?
    /// The files here that other members have reported, the one with the latest report first; nil if there are none.
    /// Files that were denied since then are left out.
    public var reportedFiles: [ReportedFileView]?
    /// What other nodes have done for the readers of the files posted here, in this period.
    public var savings: SavingsView?
    /// Nil if all files are on the disk, and stay there.
    public var store: StoreView?
    /// By their names; nil without sources.
    public var sources: [String: SourceCounts]?
    public var line: LineView?
    public var recovery: RecoveryView?
    /// Nil if the network has no name.
    public var names: NamesView?
    /// True if this node has founded a network of three or more members, and has named no deputy.
    public var needsDeputy: Bool?
    /// The strangers that wait for the operator to let them join; nil if there are none.
    public var requests: [ApplicationView]?
    /// This node's request to join another network.
    public var ownRequest: OwnApplicationView?
    /// Nil unless the network is moving, has just moved, or may replace its founder.
    public var move: MoveView?
    /// Nil unless this node has supporters, wants some, or is one.
    public var support: SupportView?
    public var reach: ReachView?
    public var unusualReaders: [UnusualReadersView]?
    /// At most 32, the worst first.
    public var clocks: [ClockDifferenceView]?
    /// True if none of this node's neighbours answers. It then hears nothing of the other members, which still count as alive.
    public var isCutOff: Bool?
    /// The members whose version is older than `PotluckVersion.oldestMember`, by name. At most 32; nil if there are none.
    public var outdatedMembers: [NodeReference]?
}

/// A member that does not answer this node, or that answers only datagrams.
public struct SilentMemberView: Codable, Equatable, Sendable {
    public var node: NodeReference
    /// When this node noticed the member's silence, never earlier than this node's last start. Nil if the member
    /// answers datagrams.
    public var since: WallTime?
    /// Whether the member answers datagrams. If so, it only fails to answer HTTP requests.
    public var answersDatagrams = false
    /// Whether another server answers at the member's URL.
    public var leadsElsewhere: Bool?
    /// Whether the member has announced its shutdown.
    public var hasStopped: Bool?
    /// Whether it has been away for over a month, and is kept only because this node has lost half of its network.
    public var isLost: Bool?
}

/// The daily limit, and how much of it is used.
public struct DailyLimitView: Codable, Equatable, Sendable {
    public var limit: ByteCount
    /// How much was sent today or is reserved for responses in progress.
    public var used: ByteCount
    /// How much the daily limit still lets readers download today. The limits of the whole period may allow less.
    public var remaining: ByteCount
    public var ends: WallTime
    /// Whether readers could download more today without this limit.
    public var isBinding: Bool
    /// The lowest daily limit with which this node would answer readers today; nil if it answers them now.
    public var leastToAnswer: ByteCount?
}

/// A member that was caught sending false data about files.
public struct FalseDataView: Codable, Equatable, Sendable {
    public var node: NodeReference
    public var misdeeds: FalseDataCounts
}

/// How often a member was caught sending false data. Each case is proven by the file's own hashes.
public struct FalseDataCounts: Codable, Equatable, Sendable {
    /// Pieces that do not match the file's hashes.
    public var wrongPieces: Int
    /// Postings with a digest that does not match the content.
    public var falseDigests: Int
    /// Postings with a length that does not match the content.
    public var falseLengths: Int
    public var lastAt: WallTime
}

/// Counts of datagrams, and of rejected statements, since the node was started.
public struct DatagramsView: Codable, Equatable, Sendable {
    public var sent: Int
    public var received: Int
    /// How many datagrams were dropped, by reason.
    public var dropped: [String: Int]
    /// How many statements about members and files were rejected because of an invalid signature or an unknown signer.
    /// Counts statements in both datagrams and requests.
    public var disbelieved: Int

    public init(sent: Int = 0, received: Int = 0, dropped: [String: Int] = [:], disbelieved: Int = 0) {
        self.sent = sent
        self.received = received
        self.dropped = dropped
        self.disbelieved = disbelieved
    }

    /// Datagrams that were dropped for reasons that are rare in an honest network: forged, altered or replayed.
    public var doubted: Int {
        ["undecryptable", "replayed", "stale"].reduce(0) { $0 &+ (dropped[$1] ?? 0) }
    }

    /// Whether `doubted` is too high to be explained by restarts of nodes and bad connections.
    public var isAttacked: Bool { doubted > 100 && doubted > received / 100 }
}

/// The public server's counters since the node was started.
public struct PublicServerView: Codable, Equatable, Sendable {
    /// Connections that are open now.
    public var connections: Int
    /// How many of the open connections have carried a member's request.
    public var memberConnections: Int
    public var responses: Int
    /// How many requests and connections were refused, by reason.
    public var refused: [String: Int]

    public init(connections: Int = 0, memberConnections: Int = 0, responses: Int = 0, refused: [String: Int] = [:]) {
        self.connections = connections
        self.memberConnections = memberConnections
        self.responses = responses
        self.refused = refused
    }
}

/// Counts of the other members by condition.
public struct MemberCounts: Codable, Equatable, Sendable {
    public var alive = 0
    public var suspect = 0
    public var dead = 0
    public var left = 0
    /// How many of the live members do not answer this node over HTTP.
    public var withoutHTTP: Int?
    /// Members that are banned from the network, whether they answer or not.
    public var banned: Int?

    /// All members that this node remembers.
    public var known: Int { alive + suspect + dead + left + (banned ?? 0) }
}

/// Counts of the files that are known here, by how much of them is stored here.
public struct FileCounts: Codable, Equatable, Sendable {
    /// Posted here.
    public var own = 0
    /// Complete copies of others' files.
    public var held = 0
    /// Copies that are still being received.
    public var filling = 0
    /// Known, but not stored here.
    public var known = 0
    /// Stored here, but not served until another member has confirmed that they are still offered.
    public var unconfirmed: Int?
}

/// A node of the network. `GET /v1/peers` lists all nodes: this node first, then the others by name.
public struct PeerView: Codable, Equatable, Sendable {
    public var id: NodeID
    public var name: String
    public var url: String
    public var place: Place?
    public var condition: Condition
    public var isThisNode: Bool
    public var isFounder: Bool
    /// How much the node may send in each period of `periodSeconds`.
    public var share: ByteCount
    public var periodSeconds: Int
    /// How much the node may still send to readers. For other members, this is what they lend, rounded down in
    /// steps of 19 %. Nil if no status is known.
    public var remaining: ByteCount?
    /// For this node: how many more bytes it may store, for its own files and for copies. For other members: the same
    /// as `roomForOthers`.
    public var freeDisk: ByteCount?
    /// How busy the node is, from 0 (idle) to 7; nil if no status is known.
    public var load: Int?
    public var roundTripMilliseconds: Double?
    /// The false data that the node was caught sending; nil if there was none.
    public var misdeeds: FalseDataCounts?
    /// Whether the member answers HTTP requests at its URL; nil if this node has not asked recently. Datagrams from the
    /// member do not show whether its URL works.
    public var answersHTTP: Bool?
    /// How much disk is left for copies of others' files.
    public var roomForOthers: ByteCount?
    /// Since when the member has not answered, as in `silentMembers` of the status.
    public var silentSince: WallTime?
    /// Whether another server answers at the member's URL.
    public var leadsElsewhere: Bool?
    /// Why it does not answer over HTTP, if that is known. It follows the member's name in a sentence.
    public var refusal: String?
    public var clock: ClockDifferenceView?
    /// The member that made the node's invite or, in an open network, accepted its request to join. Nil for the
    /// founder.
    public var invitedBy: NodeReference?
    /// The ban that makes this node exclude the member. It can be a ban of the member's inviter. Nil if there is none.
    public var ban: BanView?
    /// Nil if it is unknown.
    public var speed: SpeedView?
    /// For a member, only those readers whom this node's own links serve.
    public var cannotServe: [ReaderGap]?
    public var readers: SentReadersView?

    public enum Condition: String, Codable, Sendable, CaseIterable {
        case alive, suspect, dead, left
    }
}

/// `GET /v1/allowance`: the allowance in this period.
public struct AllowanceView: Codable, Equatable, Sendable {
    public var allowance: ByteCount
    public var share: ByteCount
    public var periodStarts: WallTime
    public var periodEnds: WallTime
    public var now: WallTime
    public var spent: ByteCount
    /// Reserved for responses in progress.
    public var reserved: ByteCount
    /// How much this node may still send to readers.
    public var remaining: ByteCount
    public var classes: [TrafficClassView]
    public var outlook: AllowanceOutlook?
    /// The daily limit, and how much of it is used; nil if there is no such limit.
    public var today: DailyLimitView?
    public var rateBitsPerSecond: Int64?
    /// After a change of the limits: advice for the operator, for example how to make the change permanent, or which of
    /// the new limits are exceeded already.
    public var notes: [String]?
    /// True after a change that counts only once the node has started again, as it is doing.
    public var startsAgain: Bool?
    /// The part of `remaining` that is only for readers of the files posted here, and the rest.
    public var kept: ByteCount?
    public var lendable: ByteCount?
    /// The setting `keep`; nil for `auto`.
    public var keep: ByteCount?
    /// The settings of these names; `interface` is the one that is read now.
    public var counts: String?
    public var accrues: Bool?
    public var interface: String?
}

/// One traffic class of the allowance.
public struct TrafficClassView: Codable, Equatable, Sendable {
    /// `serving`, `replication`, `overlay` or `answers`.
    public var name: String
    public var spent: ByteCount
    public var reserved: ByteCount
    /// How much is recorded on disk as spent, partly before it is sent. After a crash, all of it counts as spent.
    public var leased: ByteCount
    /// How much this class can always use. The other classes cannot take these bytes.
    public var guaranteed: ByteCount
    /// The most that this class may take.
    public var ceiling: ByteCount
}

/// The body of `POST /v1/network`.
public struct JoinNetworkRequest: Codable, Equatable, Sendable {
    /// An address, a URL or an invite.
    public var peer: String

    public init(peer: String) {
        self.peer = peer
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
    /// True if it was a member, and has nevertheless reached the peer and learned the members' addresses.
    public var hasRejoined: Bool?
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
