public import Primitives

/// The operations on the accounts of a node's website, and on their stable names. Failures are thrown as an
/// `AdminError`.
public protocol AccountAdministration: TreeAdministration, SourceAdministration, ShowImporting {
    /// All accounts, ordered by name.
    func accounts() async throws -> [AccountView]
    func perform(_ request: AccountRequest) async throws -> AccountView
    func perform(_ request: TokenRequest) async throws -> [TokenView]
    func stableNames() async throws -> [StableNameView]
    /// Lets a stable name lead to a file that was posted here. Creates the account if there is none of that name.
    func assign(_ request: StableNameRequest) async throws -> StableNameView
}

public enum AccountRole: String, Codable, Sendable {
    /// May publish, and may operate the node.
    case owner
    /// May publish.
    case publisher
}

/// An account's limits on disk and allowance. If a limit is nil, only the node's own limits apply.
public struct AccountLimits: Codable, Equatable, Sendable {
    /// The most bytes of all its files together.
    public var disk: ByteCount?
    /// The most bytes that this node sends for its files in a period of the allowance.
    public var allowance: ByteCount?

    public init(disk: ByteCount? = nil, allowance: ByteCount? = nil) {
        self.disk = disk
        self.allowance = allowance
    }
}

/// An account. `GET /v1/accounts` lists all of them. `POST /v1/accounts` returns the one that was changed.
public struct AccountView: Codable, Equatable, Sendable {
    public var name: String
    public var role: AccountRole
    public var hasPassword: Bool
    public var limits: AccountLimits
    /// The number of its files that are offered.
    public var files: Int
    public var stored: ByteCount
    /// How much this node has sent for its files in this period.
    public var sent: ByteCount
    /// After an account was added or reset: the link at which its password can be set, once.
    public var link: String?
    public var linkExpires: WallTime?
    /// After a change: a sentence for each kind of access that has ended with it; nil if none has.
    public var ended: [String]?

    public init(
        name: String, role: AccountRole, hasPassword: Bool, limits: AccountLimits, files: Int, stored: ByteCount,
        sent: ByteCount
    ) {
        self.name = name
        self.role = role
        self.hasPassword = hasPassword
        self.limits = limits
        self.files = files
        self.stored = stored
        self.sent = sent
    }
}

/// The body of `POST /v1/accounts`.
public struct AccountRequest: Codable, Equatable, Sendable {
    public enum Action: String, Codable, Sendable {
        case add, remove
        /// Ends the account's password and sessions, and makes a link for a new password.
        case reset
        /// Makes a link at which the first owner chooses a name and a password. `name` is not used.
        case welcome
    }

    public var action: Action
    public var name: String
    /// For `add`. If nil, the account is an owner if there is none yet, and otherwise a publisher. For `reset`, nil
    /// keeps the role.
    public var role: AccountRole?
    /// For `add`.
    public var limits: AccountLimits?

    public init(_ action: Action, name: String, role: AccountRole? = nil, limits: AccountLimits? = nil) {
        self.action = action
        self.name = name
        self.role = role
        self.limits = limits
    }
}

/// The body of `POST /v1/names`.
public struct StableNameRequest: Codable, Equatable, Sendable {
    /// `<account>/<name>`
    public var name: String
    public var file: FileID
    public var title: String?
    public var description: String?
    /// Whether the file takes the place of the name's latest one, as the same episode.
    public var isCorrection: Bool?
    /// Whether the terms of the file's link replace those that the name has had so far.
    public var replacesTerms: Bool?

    public init(name: String, file: FileID) {
        self.name = name
        self.file = file
    }
}

/// A stable name, and the file that it leads to. `GET /v1/names` lists all of them.
public struct StableNameView: Codable, Equatable, Sendable {
    /// `<account>/<name>`
    public var name: String
    public var link: String
    public var file: FileID
    /// True if `POST /v1/names` has created the account, otherwise nil.
    public var isNewAccount: Bool?
    /// True if the file is not public, so that the name does not lead to it; otherwise nil.
    public var isHeldBack: Bool?
    /// Says why the link does not have the network's name.
    public var remark: String?

    public init(name: String, link: String, file: FileID) {
        self.name = name
        self.link = link
        self.file = file
    }
}

extension AccountLimits {
    /// Reads a limit as people type it. Nil for an empty text and for `unlimited`.
    public static func limit(in text: String) throws(AdminError) -> ByteCount? {
        let word = text.filter { !$0.isWhitespace }
        guard !word.isEmpty, word.lowercased() != "unlimited" else { return nil }
        // A number without a unit is hardly ever meant as bytes.
        guard let limit = ByteCount(word), limit == .zero || word.last?.isLetter == true else {
            throw AdminError(
                .unusable, "“\(text.excerpt)” is not an amount; write for example 500MB, 1.5GB or unlimited.")
        }
        return limit
    }
}
