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
    /// The node that has just redirected the client here, if it has said so.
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

    public struct Sender: Equatable, Sendable {
        let node: ShortID
        /// Whether it could have served this client itself. Its status does not show that.
        let canServe: Bool

        public init(_ node: ShortID, canServe: Bool) { (self.node, self.canServe) = (node, canServe) }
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

/// The routing decision for a client, with the reasons: the holders that could serve it, and those that could not.
public struct Decision: Equatable, Sendable {
    public let choice: Choice
    /// The holders that could serve the request: the chosen one, then those that are about as fast by distance, then
    /// the slower ones by time. Holders that are not preferred, as with `RoutingQuery.avoided`, come last.
    public internal(set) var candidates: [Candidate]
    /// The holders that could not serve the request: this node first, then the others in the order of
    /// `RoutingFile.holders`.
    public internal(set) var exclusions: [Exclusion]
    /// Whether no holder's status shows enough allowance, so that the chosen one may refuse the client.
    public internal(set) var isLastResort = false
    /// Whether the client counts as turned away here, even if it is redirected. See `Router.isShortageHidden`.
    public internal(set) var isShortageHidden = false
    /// The chosen holder was drawn from this many, which are the first in `candidates`.
    public internal(set) var equals = 1
    /// Nil unless this node could serve a large response itself.
    public internal(set) var wayBack: WayBack?
    /// Whether a holder to which the reader is redirected is to report what becomes of it.
    public internal(set) var isCounted = false
    /// Whether this node is among the candidates.
    public internal(set) var canServeHere = false
    /// Whether the reader is first redirected to this node itself, which shows that it follows redirects.
    public internal(set) var callsWitness = false

    /// The shortest time of all candidates, divided by this one's: 1 for the fastest, and less for the others.
    public func score(of candidate: Candidate) -> Double {
        candidates.reduce(1) { $1.seconds < candidate.seconds ? min($0, $1.seconds / candidate.seconds) : $0 }
    }

    /// Whether running downloads make this one much slower than it could be, wherever it goes.
    var areLinesFull: Bool {
        let best = candidates.reduce((now: Double.infinity, idle: Double.infinity)) {
            (min($0.now, $1.seconds), min($0.idle, $1.time.idle))
        }
        return best.now > 1.5 * best.idle + 0.5
    }

    public init(choice: Choice, candidates: [Candidate], exclusions: [Exclusion]) {
        self.choice = choice
        self.candidates = candidates
        self.exclusions = exclusions
    }
}

/// The result of a routing decision.
public enum Choice: Equatable, Sendable {
    /// Serve the file from this node's own copy.
    case here
    case redirect(RoutingNode)
    /// This node does not know the file.
    case unknown
    /// The file was offered, and no longer is.
    case gone(GoneReason)
    /// The file is known, but no node can serve it now.
    case nobody(Unavailability)
}

/// Why no node can serve a known file now. If different reasons apply to its holders, this is the reason that will
/// probably end first.
public enum Unavailability: Comparable, Sendable {
    /// A holder has not proven yet that it answers at its URL. This node is asking it.
    case unproven
    /// A holder does not answer now (`passedOver` or `silent` in `Exclusion.Reason`), and is asked again until it does.
    case passedOver
    /// A holder is still receiving the file, and the client should retry in a moment. Copying has its own part of the
    /// allowance, so it continues even when the other parts are spent.
    case filling
    /// All permitted holders of the file have spent their allowance. The client should retry when a new period begins,
    /// or earlier if `Router.untilServed` gives a time.
    case exhausted
    /// Another holder could serve the client, but the client was redirected too often. A new request can reach that
    /// holder.
    case redirectedEnough
    /// The client uses HTTPS, and the holders that could serve it have no valid certificate.
    case withoutHTTPS
    /// No holder can serve the client, and none of the reasons above applies. For example, all holders are dead, or the
    /// publisher does not permit them.
    case unreachable
}

extension Unavailability: CustomStringConvertible {
    /// One sentence for a person.
    public var description: String {
        switch self {
        case .exhausted: "Every holder of this file has spent its allowance for this period."
        case .redirectedEnough: "The nodes that this client was sent to could not send the file; others may."
        case .filling: "The nodes that hold this file are still receiving it."
        case .unproven: "No holder of this file has proven its address yet."
        case .passedOver: "The holders of this file do not answer just now, and are asked again until they do."
        case .withoutHTTPS: "No holder of this file that could send it now can be reached over HTTPS."
        case .unreachable: "No holder of this file can be reached now."
        }
    }
}

/// A holder that could serve a request.
public struct Candidate: Equatable, Sendable {
    public let node: RoutingNode
    /// Great-circle distance to the client in kilometres; nil when either place is unknown.
    public let kilometres: Double?
    let roundTripMilliseconds: Double?
    /// How much of its allowance for readers the holder has spent, from 0 to 1.
    public let spent: Double
    /// The time that a reader with a fast line is expected to need for the download.
    public var seconds: Double { time.now }
    var time: DownloadEstimate.Time
    public let reach: Reach
    /// Decides between holders that are about equally fast: the round trip in milliseconds, and up to
    /// `HolderSelection.scarcity` more as the holder's allowance runs out.
    let distance: Double
    let direction: UnitVector?
    /// The allowance that the holder can be expected to have left now.
    let remaining: ByteCount
    /// Whether it is spared because its allowance runs low.
    public internal(set) var isLow = false

    /// The round trip to the client, predicted from network coordinates or from the distance; nil if the client's place
    /// is unknown.
    public var roundTrip: Duration? { roundTripMilliseconds.map { .microseconds(Int64($0 * 1000)) } }
}

/// A holder that cannot serve a request.
public struct Exclusion: Equatable, Sendable {
    public let node: NodeID
    public let reason: Reason

    public init(node: NodeID, reason: Reason) {
        self.node = node
        self.reason = reason
    }

    public enum Reason: Equatable, Sendable {
        /// The holder is not in this node's table of members.
        case notMember
        case dead
        /// The holder has missed some pulses. It may answer again in a moment, or be declared dead in some minutes.
        case suspected
        /// The holder has reported that it is stopping, or does not answer this node's probes. In the second case, it
        /// is probed until it answers.
        case passedOver
        /// The holder's datagrams arrive, but it does not answer at its URL. It is asked again until it does.
        case silent
        case notPermitted
        /// The holder does not have all the requested bytes yet.
        case incomplete
        /// The holder has not proven yet that it answers at its URL.
        case unproven
        /// The holder has failed to prove its URL so often that clients no longer wait for the proof.
        case unreached
        case cannotAfford(remaining: ByteCount)
        /// The client was already redirected to this holder for this request.
        case alreadyTried
        /// The client uses HTTPS, and the holder has no valid certificate.
        case withoutHTTPS
        /// The client has been redirected as often as is allowed.
        case redirectedEnough

        /// The reason to give the client if no node can serve the file; nil if the client cannot count on this holder.
        var shortage: Unavailability? {
            switch self {
            case .unproven: .unproven
            case .passedOver, .silent: .passedOver
            case .incomplete: .filling
            case .cannotAfford: .exhausted
            case .redirectedEnough: .redirectedEnough
            case .withoutHTTPS: .withoutHTTPS
            case .notMember, .dead, .suspected, .notPermitted, .unreached, .alreadyTried: nil
            }
        }
    }
}
