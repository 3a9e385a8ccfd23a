public import Primitives

/// The body of `POST /v1/invites`.
public struct InviteRequest: Codable, Equatable, Sendable {
    public var uses: Int
    public var lifetimeSeconds: Int
    /// Nil for a member.
    public var purpose: InvitePurpose?

    /// A month. Whoever finds an invite can join with it, so it must not be valid for very long.
    public static let longestLifetimeSeconds = 31 * 86_400
    /// A network has at most this many members.
    public static let mostUses = 10_000

    public init(uses: Int, lifetimeSeconds: Int, purpose: InvitePurpose? = nil) {
        self.purpose = purpose
        self.uses = uses
        self.lifetimeSeconds = lifetimeSeconds
    }
}

/// `POST /v1/invites`: the invite that was made.
public struct InviteView: Codable, Equatable, Sendable {
    /// The text with which others join. It must be kept secret.
    public var invite: String
    public var uses: Int
    public var expires: WallTime
}

/// An invite that this node made, and its use so far. `GET /v1/invites` returns a list of those that can still be used,
/// ordered by expiry. `POST /v1/revocations` returns the invites that it revoked, in their state before the revocation.
public struct InviteUsageView: Codable, Equatable, Sendable {
    /// The invite's public key in base32. It is not secret: nobody can join with it.
    public var id: String
    /// How many nodes could join with the invite when it was made.
    public var uses: Int
    public var usesLeft: Int
    public var expires: WallTime
    /// The nodes that have joined with the invite, sorted by name.
    public var joined: [NodeReference]
    /// Nil for members.
    public var purpose: InvitePurpose?

    public init(id: String, uses: Int, usesLeft: Int, expires: WallTime, joined: [NodeReference]) {
        self.id = id
        self.uses = uses
        self.usesLeft = usesLeft
        self.expires = expires
        self.joined = joined
    }
}

/// The body of `POST /v1/revocations`.
public struct RevocationRequest: Codable, Equatable, Sendable {
    /// The invites to revoke. Each is given by the first letters of its ID, or by a text that contains the invite. The
    /// word `all` stands for every invite that can still be used.
    public var invites: [String]

    public static let all = "all"

    public init(invites: [String]) {
        self.invites = invites
    }
}

/// What an invite is for, if not for a single member.
public struct InvitePurpose: Codable, Equatable, Sendable, CustomStringConvertible {
    public enum Kind: String, Codable, Sendable { case merge, supporter }

    public var kind: Kind
    /// The account whose files a supporter serves; nil for all public files of the node.
    public var account: String?

    public init(_ kind: Kind, account: String? = nil) { (self.kind, self.account) = (kind, account) }

    public var description: String {
        kind == .merge ? "a whole network" : "supporters" + (account.map { " of \($0)" } ?? "")
    }
}
