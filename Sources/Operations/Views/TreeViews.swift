public import Primitives

/// Publishes folders. A program asks for a change, sends the files that are missing, and asks again.
public protocol TreeAdministration: Sendable {
    /// Creates the account if there is none.
    func perform(_ change: TreeChange) async throws -> TreeView
    /// Posts files for a later change. No path leads to them yet.
    func stage(_ files: TreeUpload, for account: String) async throws -> [FileID]
    func file(at name: StableName) async throws -> FileID
    /// These two are about folder sources too.
    func secrets() async throws -> SecretsView
    func perform(_ request: SecretsRequest) async throws -> SecretsView
}

public enum TreeUpload: Sendable {
    case one(PostRequest, any AsyncSequence<[UInt8], any Error> & Sendable)
    case many([(request: PostRequest, content: [UInt8])])

    public var requests: [PostRequest] {
        switch self {
        case .one(let request, _): [request]
        case .many(let files): files.map(\.request)
        }
    }
}

/// The files that a folder is to have.
public struct TreeChange: Equatable, Sendable {
    public let folder: TreeFolder
    /// By their paths in the tree.
    public var files: [String: FileID] = [:]
    /// Whether the folder's other files end.
    public var deletes = false
    /// How long replaced and deleted files stay, for readers who have an old index.
    public var keeps = Duration.seconds(3600)
    /// To be remembered, even if files are missing.
    public var choices: [PathChoice] = []

    /// The most files of a tree.
    public static let fileLimit = 100_000
    public static let bodyLimit = 32 << 20
    public static let longestKeeping = 30 * 86_400

    public init(_ folder: TreeFolder) { self.folder = folder }

    public init(_ name: StableName, leadingTo file: FileID) throws(AdminError) {
        self.init(try TreeFolder(checking: name.description))
        files[folder.path] = file
    }

    /// - Parameters:
    ///   - body: a line for each file: its ID, a space, and its path in the folder.
    ///   - parameter: gives `folder`, `delete`, `keep` in seconds, and `include` and `exclude` with a path in each line;
    ///     empty if one is missing.
    public init(_ body: [UInt8], _ parameter: (String) -> String) throws(AdminError) {
        self.init(try TreeFolder(checking: parameter("folder")))
        deletes = parameter("delete") == "1"
        func paths(_ name: String) -> [String] { parameter(name).split(separator: "\n").map(String.init) }
        choices = try PathChoice.all(including: paths("include"), excluding: paths("exclude"), in: "\(folder)")
        if !parameter("keep").isEmpty {
            guard let seconds = Int(parameter("keep")), (0...Self.longestKeeping).contains(seconds) else {
                throw AdminError(
                    .unusable, "Old files can be kept for 0 to \(Self.longestKeeping) seconds, which are 30 days.")
            }
            keeps = .seconds(seconds)
        }
        let lines = body.split(maxSplits: Self.fileLimit) { $0 == UInt8(ascii: "\n") }
        guard lines.count <= Self.fileLimit, body.count + lines.count * folder.path.utf8.count <= Self.bodyLimit else {
            throw Self.tooLarge
        }
        for line in lines {
            let words = line.split(separator: UInt8(ascii: " "), maxSplits: 1).compactMap {
                String(validating: $0, as: UTF8.self)
            }
            guard words.count == 2, let file = FileID(words[0]) else {
                throw AdminError(
                    .unusable, "Each line of a folder's list is a file's ID, a space, and a path in UTF-8.")
            }
            guard files.updateValue(file, forKey: try folder.path(of: words[1])) == nil else {
                throw AdminError(
                    .unusable,
                    "Two files have the path “\(words[1].excerpt)”, perhaps in two Unicode forms; rename one.")
            }
        }
    }

    public static let tooLarge = AdminError(
        .tooLarge,
        "A tree can have \(fileLimit) files, whose list takes \(ByteCount(bodyLimit)); serve more as a source.")
}

/// The result of a `TreeChange`.
public struct TreeView: Codable, Equatable, Sendable {
    /// The folder's index page.
    public var link: String
    /// The files that have to be sent first. If there are any, nothing has changed.
    public var missing: [FileID] = []
    public var added = 0
    public var changed = 0
    public var unchanged = 0
    public var deleted = 0
    /// The files that stay, although they were not listed.
    public var others = 0
    /// The listed paths that are left out by a choice, with the account.
    public var excluded: [String]?
    /// All that the node remembers for the account.
    public var choices: [PathChoice]?
    /// See `SecretsView.remarks`.
    public var withdrawalRemarks: [String]?
    /// Says why the link does not have the network's name.
    public var remark: String?
    /// See `WithdrawnView.isHeld`.
    public var isHeld: Bool?

    public init(link: String) { self.link = link }
}

/// The body of `POST /v1/tokens`. The answer lists the tokens that are concerned.
public struct TokenRequest: Codable, Equatable, Sendable {
    public enum Action: String, Codable, Sendable { case add, list, revoke }

    public var action: Action
    public var account: String
    /// For `revoke`: a token or its ID.
    public var token: String?

    public init(_ action: Action, account: String, token: String? = nil) {
        (self.action, self.account, self.token) = (action, account, token)
    }
}

/// A secret with which a program publishes for one account.
public struct TokenView: Codable, Equatable, Sendable {
    public var id: String
    public var createdAt: WallTime
    /// `potluck_<account>_<secret>`; only for a new token.
    public var token: String?
    /// True if its account has just been created for it.
    public var isNewAccount: Bool?
    /// The URL at which it can be used.
    public var node: String

    public init(id: String, createdAt: WallTime, node: String) {
        (self.id, self.createdAt, self.node) = (id, createdAt, node)
    }
}
