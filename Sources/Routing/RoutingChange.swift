public import Primitives

/// IPv4, IPv6 or both: the address families over which a node can be reached, or the one that a client uses.
public struct AddressFamilies: OptionSet, Hashable, Sendable {
    public let rawValue: UInt8

    public init(rawValue: UInt8) {
        self.rawValue = rawValue
    }

    public static let v4 = AddressFamilies(rawValue: 1)
    public static let v6 = AddressFamilies(rawValue: 2)

    /// The family of one address.
    public init(_ address: IPAddress) {
        switch address {
        case .v4: self = .v4
        case .v6: self = .v6
        }
    }
}

/// The router's data about a member, or about the router's own node.
public struct RoutingNode: Equatable, Sendable {
    public let id: NodeID
    /// The URL that clients are sent to, without a trailing slash: `"http://192.0.2.1:8080"`.
    public private(set) var url: String
    public let place: Place?
    /// The node's network coordinate, from its newest status.
    public let coordinate: NetworkCoordinate?
    /// The bytes that the node still lends, according to its newest status. A status rounds this number down to a
    /// power of 2^¼. Equal to `share` if the node has no status yet, or has reported that it is stopping.
    public let remaining: ByteCount
    /// The most that the node may send to clients in a whole period: its share, minus the part that is kept for other
    /// traffic.
    public let share: ByteCount
    /// The node's load class, from its newest status: 0 (idle) to 7 (busiest). It is only shown to people.
    public let load: UInt8
    public let line: KnownLine
    public let isAlive: Bool
    /// The node has missed some pulses and so does not count as alive, but it is not declared dead. It may only have stalled.
    public let isSuspected: Bool
    /// Whether the node fails to answer the probes from the router's own node, or has reported that it is stopping.
    /// Until this changes, clients are sent to other nodes.
    public let isPassedOver: Bool
    /// The node has proven that it answers at `url`, so clients may be sent there.
    public let isProven: Bool
    /// The node has failed to answer at `url` so often that clients are not sent there, and do not wait for another
    /// check.
    public let isUnreached: Bool
    /// The node's datagrams arrive, but it does not answer at `url`. Until it does, clients are sent to other nodes.
    public let isSilent: Bool
    /// The node's version of Potluck is too old for this network, so no clients are sent there.
    public let isOutdated: Bool
    /// Whether readers can wait there for the pieces of a copy that is still filling.
    public var servesWhileFilling = false
    /// Until this time, clients are sent to `url` without another check, because the node answered there recently. Nil
    /// for the router's own node, which needs no check. Also nil if `url` is unproven or does not answer, since no
    /// clients are sent there.
    public let trustedUntil: Instant?
    public let families: AddressFamilies
    /// The version of the status that `remaining` and `load` come from.
    public let statusVersion: UInt64

    public init(
        id: NodeID, url: String, place: Place?, coordinate: NetworkCoordinate? = nil, remaining: ByteCount,
        share: ByteCount,
        load: UInt8, line: KnownLine = .unknown, isAlive: Bool, isSuspected: Bool = false,
        isPassedOver: Bool = false, isProven: Bool = true, isUnreached: Bool = false,
        isSilent: Bool = false, isOutdated: Bool = false, trustedUntil: Instant? = nil,
        families: AddressFamilies, statusVersion: UInt64
    ) {
        self.id = id
        self.url = url
        self.place = place
        self.coordinate = coordinate
        self.remaining = remaining
        self.share = share
        self.load = load
        self.line = line
        self.isAlive = isAlive
        self.isSuspected = isSuspected
        self.isPassedOver = isPassedOver
        self.isProven = isProven
        self.isUnreached = isUnreached
        self.isSilent = isSilent
        self.isOutdated = isOutdated
        self.trustedUntil = trustedUntil
        self.families = families
        self.statusVersion = statusVersion
    }

    /// The same node, but with another of its URLs.
    func reached(at url: String) -> RoutingNode {
        var node = self
        node.url = url
        return node
    }

    /// Whether clients may be sent to `url` without another check that it answers.
    public func isTrusted(at now: Instant) -> Bool { trustedUntil.map { now < $0 } ?? true }
}

/// A change to the router's data about nodes and files. The driver publishes these changes.
public enum RoutingChange: Equatable, Sendable {
    /// A member, or this node itself, is new or has changed.
    case node(RoutingNode)
    case nodeGone(NodeID)
    /// The node's URL for clients that use HTTPS: `"https://cdn.example.org:8080"`. Nil if the node does not answer
    /// there with a valid certificate.
    case secureURL(NodeID, String?)
    /// The other URLs at which the node has answered, with another port or address family.
    case furtherURLs(NodeID, [String])
    /// The address family over which the node's name does not lead to it; empty if there is none.
    case silentFamily(NodeID, AddressFamilies)
    /// The files of this node that a supporter has. A supporter is a node like a member, but only this node knows it.
    case supporter(NodeID, files: Set<FileID>, filling: Set<FileID> = [])
    /// A plain web server. Each `RoutingQuery` says whether it has the file.
    case mirror(RoutingNode)
    case file(RoutingFile)
    /// A file was offered, and no longer is.
    case fileEnded(FileID, GoneReason)
    /// This node no longer knows anything about the file.
    case fileGone(FileID)
    /// Which member invited which. Until the router has this tree, it treats each member as a branch of its own.
    case invitations(InviteTree)
    case withheld(WithheldAllowance)
}

/// Why a file is no longer offered: clients that ask for it are told that it is gone.
public enum GoneReason: Hashable, Sendable {
    case withdrawn
    case expired
    /// Denied by this node's operator.
    case denied
    /// Denied by this node's operator for legal reasons.
    case blocked
}

extension GoneReason: CustomStringConvertible {
    /// One sentence for a person.
    public var description: String {
        switch self {
        case .withdrawn: "The publisher has withdrawn this file."
        case .expired: "The time for which this file was published is over."
        case .denied: "This node does not serve this file."
        case .blocked: "For legal reasons, this node does not serve this file."
        }
    }
}
