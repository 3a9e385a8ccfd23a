public import Allowance
public import Catalogue
public import Primitives
public import Routing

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
    /// The same for the data directory, where uploads wait. The files may be on another disk.
    public var freeForUploads = ByteCount.max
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
    public var door = PublicServerView()
    /// The datagram counters since the node started.
    public var datagrams = DatagramsView()
    /// The names of files that were withdrawn here. If a file was withdrawn long ago, its name may be forgotten.
    public var withdrawnNames: [FileID: String] = [:]
    /// The limit on the node's sending rate; nil for none.
    public var rate: BitRate?
    /// The most that the line can send, according to the operator.
    public var uplink: BitRate?
    /// When the daily limit is next reset; nil if there is no daily limit.
    public var dayEnds: WallTime?
    public var history = NodeHistory()
    /// The reports that other members have sent to this node, by file, the latest first.
    public var reports: [FileID: [ReceivedReportView]] = [:]
    /// The links to the private files that were posted here, keyed by `PrivateLink.file`.
    public var privateLinks: [FileID: PrivateLink] = [:]
    /// The files whose content is denied for legal reasons, under any of its IDs.
    public var deniedFiles: Set<FileID> = []
    /// For the files whose plain links are withdrawn, a value of `by` that works.
    public var ownersInLinks: [FileID: String] = [:]
    /// The budgets of the files that were posted here.
    public var budgets: [FileID: FileBudgetView] = [:]
    public var billing: BillingFacts?
    public var savings: SavingsView?
    public var store: StoreView?
    public var sources: [String: SourceCounts]?
    /// Files whose objects the store has lost.
    public var lostFiles: Set<FileID> = []
    public var offersTorrents = false
    public var applications = ApplicationsView(isOn: false, requests: [])
    public var ownApplication: OwnApplicationView?
    public var unusualReaders: [UnusualReadersView] = []
    /// The worst first.
    public var clocks: [ClockDifferenceView] = []
    /// See `PeerView.refusal`.
    public var refusals: [ShortID: String] = [:]
    public var support = SupportView()
    /// See `Router.gaps`.
    public var gaps: [NodeID: [ReaderGap]] = [:]
    public var move: MoveView?
    public var recovery: RecoveryView?
    /// Nil if the network has no name.
    public var names: NamesView?
    /// The accounts and sources that other nodes have at the network's name.
    public var namesOfMembers: Set<String> = []

    public init(
        id: NodeID, name: String, url: String, listen: String, dataDirectory: String, software: String, place: Place?,
        network: NodeID, isOpen: Bool, replicas: Int, lists: [String: [NodeID]] = [:], freeDisk: ByteCount,
        allowance: ByteCount, share: ByteCount, period: Period, startedAt: WallTime, wallClock: WallTime, now: Instant,
        troubles: [Alert]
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
    }
}
