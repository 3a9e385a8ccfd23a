public import Primitives

/// The body of `POST /v1/bans`.
public struct BanRequest: Codable, Equatable, Sendable {
    /// A node: its ID, the beginning of its ID as `node peers` shows it, or its name.
    public var node: String
    /// Whether to lift the ban instead.
    public var isUndone: Bool
    public var reason: String?
    /// Whether to also ban all nodes that the banned node has invited, directly or through others; nil means no.
    public var withInvited: Bool?

    public init(node: String, isUndone: Bool, reason: String? = nil, withInvited: Bool? = nil) {
        self.node = node
        self.isUndone = isUndone
        self.reason = reason
        self.withInvited = withInvited
    }
}

/// A ban. `GET /v1/bans` lists all bans that were not lifted. `POST /v1/bans` returns the one that was added or lifted.
public struct BanView: Codable, Equatable, Sendable {
    public var node: NodeReference
    public var by: NodeReference
    /// Nil if the operator gave no reason.
    public var reason: String?
    /// Whether the ban includes all nodes that the banned node has invited, directly or through others.
    public var withInvited: Bool
    public var since: WallTime
    /// Whether this node excludes the banned node because of this ban.
    public var isInEffect: Bool
    /// Whether all members follow the ban, because its issuer is the founder or a deputy.
    public var isForAll: Bool
    /// The issuer of another ban that still excludes the node here. Set only in the answer to lifting a ban.
    public var stillBannedBy: NodeReference?
    /// True if this entry stands for a revoked key, and not for a ban that a member has signed; otherwise nil.
    public var isRevocation: Bool?
}
