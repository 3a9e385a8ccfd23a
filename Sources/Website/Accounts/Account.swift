import Operations
import Primitives

/// Somebody who may publish at this node.
struct Account: StoredRecord {
    static let kind = "account"
    /// The most accounts of a node. All records are kept in memory.
    static let limit = 1000

    var name: String
    var role: AccountRole
    /// Nil until the account's link has been used.
    var password: PasswordHash?
    var limits: AccountLimits
    /// The name as its owner has typed it, in lower case; nil if that is `name`.
    var typedName: String?

    var key: String { name }
}

/// A link that can be used once: to set the password of an account, or as an invite to create one.
struct AccessLink: StoredRecord {
    static let kind = "access-link"
    static let lifetime = Duration.seconds(7 * 86_400)

    /// The hash of the secret in the link.
    var key: String
    /// Nil for an invite.
    var account: String?
    /// The limits of the invited account.
    var limits = AccountLimits()
    var expires: WallTime
}

/// A browser that has signed in.
struct Session: StoredRecord {
    static let kind = "session"
    static let lifetime = Duration.month
    /// The most sessions of an account. Beyond this, the oldest ends.
    static let limit = 20

    /// The hash of the secret in the browser's cookie.
    var key: String
    var account: String
    /// Every change has to contain this secret. Other sites can make a browser send its cookie, but cannot read this.
    var token: String
    var expires: WallTime
}

/// Whether people may create accounts without an invite.
struct Registration: StoredRecord {
    static let kind = "registration"

    var isOpen = false
    /// The limits of such accounts.
    var limits = AccountLimits(disk: .gigabytes(1), allowance: .gigabytes(1))
    /// The names of removed accounts. Only the owner can give them out again, since people may still follow their
    /// feeds.
    var retiredNames: [String] = []

    var key: String { "" }
}
