public import Primitives

/// The data that this node has about a member, or about itself.
public struct Member: Equatable, Sendable {
    public internal(set) var card: Verified<ContactCard>
    /// The newest status. Nil until one was received, because statuses are not kept over a restart.
    public internal(set) var status: Verified<ResourceStatus>?
    /// Whether the member answers. This is independent of bans.
    var liveness = Liveness.alive
    /// Whether this node excludes the member from the network.
    public internal(set) var isBanned = false
    /// The median of the last round trips of pulses to this member.
    public internal(set) var roundTrip: Duration?
    /// When a message last arrived from the member directly, or another member last reached it on this node's behalf.
    public internal(set) var heard: Instant?
    /// When this node first heard of the member since its own start, or when the member last restarted. Its uptime is
    /// counted from then.
    public internal(set) var since: Instant
    /// When `liveness` last changed since this node started.
    public internal(set) var conditionSince = Instant.zero
    /// When the member stopped answering, or announced that it is shutting down. Nil once it answers again, or has
    /// left.
    public internal(set) var silentSince: Instant?
    /// The member's departure, unless a later status revokes it.
    public internal(set) var departure: Verified<Departure>?
    /// The failure votes against the member, in order of issuer. Votes that a later status refutes are removed.
    public internal(set) var votes: [Verified<FailureVote>] = []

    public var id: NodeID { card.value.nodeID }

    public var condition: Condition { isBanned ? .banned : Condition(liveness) }

    /// Whether the member takes part in the network: it is not dead, has not left, and is not banned.
    public var isPresent: Bool { liveness.isPresent && !isBanned }

    /// Whether the member's last status announces that the member is shutting down.
    public var hasStopped: Bool { status?.value.isFarewell ?? false }

    /// The highest version of the member's own card and status. A member signs a new card at each start, and gives its
    /// later statuses higher versions. After this node restarts, it knows no status of the member yet. The card is then
    /// enough to recognise votes from before the member's last start: their versions are lower than the card's.
    var version: UInt64 { max(status?.value.version ?? 0, card.value.version) }

    /// The highest known version of the member's statements. Versions that are named in votes against the member count
    /// too.
    var newestVersion: UInt64 {
        votes.reduce(max(version, departure?.value.version ?? 0)) { max($0, $1.value.version) }
    }

    /// All news about the member, the card first.
    var news: [Verified<MemberNews>] {
        var news = [card.part(MemberNews.card)]
        if let status { news.append(status.part(MemberNews.status)) }
        if let departure { news.append(departure.part(MemberNews.departure)) }
        return news + votes.map { $0.part(MemberNews.vote) }
    }
}

/// A member's state in the network, as this node sees it.
public enum Condition: Hashable, Sendable {
    case alive
    /// The member does not answer this node. This node tells its suspicion only to the member itself.
    case suspect
    /// Enough members voted that the member does not answer.
    case dead
    /// The member signed a departure.
    case left
    /// This node excludes the member, whether it answers or not.
    case banned

    init(_ liveness: Liveness) {
        switch liveness {
        case .alive: self = .alive
        case .suspect: self = .suspect
        case .dead: self = .dead
        case .left: self = .left
        }
    }
}

/// Whether a member answers. This is tracked for banned members too, because nodes that do not follow the ban still
/// vote on such members. Neighbours compare hashes of their news, so all nodes need the same news.
enum Liveness: Hashable, Sendable {
    case alive, suspect, dead, left

    /// False if the member is dead or has left.
    var isPresent: Bool {
        switch self {
        case .alive, .suspect: true
        case .dead, .left: false
        }
    }
}

/// A change to the stored membership data, which survives a restart.
public enum StoredMemberChange: Equatable, Sendable {
    /// Replaces older stored news of the same kind: a card or departure of the same member, or a vote by the same
    /// issuer against the same member.
    case news(Verified<MemberNews>)
    /// Removes all news about this member.
    case forget(NodeID)
    /// Replaces an older stored statement with the same key.
    case statement(Verified<NetworkStatement>)
    case statementForgotten(NetworkStatement.Key)
    /// A version number that this node has given to one of its own statements. After a restart, the highest stored one
    /// is passed to `MembershipProtocol` as `lastVersion`.
    case ownVersion(UInt64)
}
