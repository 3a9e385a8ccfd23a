public import Primitives

/// The routing decision for a client, with the reasons: the holders that could serve it, and those that could not.
public struct Decision: Equatable, Sendable {
    public let choice: Choice
    /// The holders that could serve the request: the chosen one, then those that are about as fast by distance, then
    /// the slower ones by time. Holders that are not preferred, as with `RoutingQuery.avoided`, come last.
    public let candidates: [Candidate]
    /// The holders that could not serve the request: this node first, then the others in the order of
    /// `RoutingFile.holders`.
    public let exclusions: [Exclusion]
    /// The chosen holder was drawn from this many, which are the first in `candidates`.
    public internal(set) var equals = 1

    /// The shortest time of all candidates, divided by this one's: 1 for the fastest, and less for the others.
    public func score(of candidate: Candidate) -> Double {
        candidates.reduce(1) { $1.seconds < candidate.seconds ? min($0, $1.seconds / candidate.seconds) : $0 }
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

/// A holder that could serve a request.
public struct Candidate: Equatable, Sendable {
    public let node: RoutingNode
    /// Great-circle distance to the client in kilometres; nil when either place is unknown.
    public let kilometres: Double?
    let roundTripMilliseconds: Double?
    /// How much of its allowance for readers the holder has spent, from 0 to 1.
    public let spent: Double
    /// The time that a reader with a fast line is expected to need for the download.
    public let seconds: Double
    public let reach: Reach
    /// Whether it is spared because its allowance runs low.
    public let isLow: Bool
    /// The preference that has put it back, if any.
    public let lacks: Preference?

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
        /// The holder's version of Potluck is too old for this network.
        case outdated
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
        /// The client uses HTTP and follows no redirect to HTTPS, which the holder needs.
        case onlyHTTPS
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
            case .notMember, .dead, .suspected, .outdated, .notPermitted, .unreached, .alreadyTried, .onlyHTTPS: nil
            }
        }
    }
}
