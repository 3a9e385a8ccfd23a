public import Operations
public import Primitives

/// Somebody who may publish at this node.
public struct Account: StoredRecord {
    public static let kind = "account"
    /// The most accounts of a node. All records are kept in memory.
    public static let limit = 1000

    public var name: String
    public var role: AccountRole
    /// Nil until the account's link has been used.
    public var password: PasswordHash?
    public var limits: AccountLimits
    /// The name as its owner has typed it, in lower case; nil if that is `name`.
    var typedName: String?
    /// For an owner: the identity whose recovery key it says it has saved.
    public var savedKeyOf: NodeID?
    public var hidesFirstSteps: Bool?

    public init(name: String, role: AccountRole, password: PasswordHash? = nil, limits: AccountLimits) {
        (self.name, self.role, self.password, self.limits) = (name, role, password, limits)
    }

    public var key: String { name }
}

/// A link that can be used once: to set the password of an account, or as an invite to create one.
public struct AccessLink: StoredRecord {
    public static let kind = "access-link"
    public static let lifetime = Duration.seconds(7 * 86_400)

    /// The hash of the secret in the link.
    public var key: String
    /// Nil for an invite.
    public var account: String?
    /// The limits of the invited account.
    public var limits = AccountLimits()
    public var expires: WallTime
    /// Whether the invite makes the node's first owner. It ends when there is one.
    public var isForOwner: Bool?
}

/// A browser that has signed in.
public struct Session: StoredRecord {
    public static let kind = "session"
    public static let lifetime = Duration.month
    /// The most sessions of an account. Beyond this, the oldest ends.
    public static let limit = 20

    /// The hash of the secret in the browser's cookie.
    public var key: String
    public var account: String
    /// Every change has to contain this secret. Other sites can make a browser send its cookie, but cannot read this.
    public var token: String
    public var expires: WallTime
}

/// Whether people may create accounts without an invite.
public struct Registration: StoredRecord {
    public static let kind = "registration"

    public var isOpen = false
    /// The limits of such accounts.
    public var limits = AccountLimits(disk: .gigabytes(1), allowance: .gigabytes(1))
    /// The names of removed accounts. Only the owner can give them out again, since people may still follow their
    /// feeds.
    public var retiredNames: [String] = []

    public var key: String { "" }
}

/// Lets a program publish for one account, and nothing else.
public struct Token: StoredRecord {
    public static let kind = "token"
    /// The most tokens of an account.
    public static let limit = 50

    /// The hash of the token.
    public var key: String
    public var account: String
    public var createdAt: WallTime

    public var id: String { String(key.prefix(8)) }

    public init(key: String, account: String, createdAt: WallTime) {
        (self.key, self.account, self.createdAt) = (key, account, createdAt)
    }

}
