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
    /// By the same paths, in seconds since 1970.
    public var dates: [String: Int64] = [:]
    /// By the paths of files and folders whose names are not in ASCII, these names as they were given.
    public var spellings: [String: String] = [:]
    /// Files and folders that are not listed, but stay as they are.
    public var leftOut: Set<String> = []
    /// Whether the folder's other files end.
    public var deletes = false
    /// Whether the answer only says what would change.
    public var isDry = false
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
    ///   - body: a line for each file: its ID, perhaps `@` and its date, a space, and its path in the folder. `-` in place
    ///     of the ID leaves the path as it is.
    ///   - parameter: gives `folder`, `delete`, `dry`, `keep` in seconds, and `include` and `exclude` with a path in each line;
    ///     empty if one is missing.
    public init(_ body: [UInt8], _ parameter: (String) -> String) throws(AdminError) {
        self.init(try TreeFolder(checking: parameter("folder")))
        (deletes, isDry) = (parameter("delete") == "1", parameter("dry") == "1")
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
            if words.count == 2, words[0] == "-" {
                leftOut.insert(try folder.path(of: words[1]))
            } else {
                try add(words)
            }
        }
    }

    private mutating func add(_ words: [String]) throws(AdminError) {
        let parts = (words.first ?? "").split(separator: "@", maxSplits: 1)
        guard words.count == 2, let file = parts.first.flatMap({ FileID(String($0)) }),
            let date = parts.count == 2 ? Int64(parts[1]) : 0
        else {
            throw AdminError(.unusable, "Each line of a folder's list is a file's ID, a space, and a path in UTF-8.")
        }
        let path = try folder.path(of: words[1])
        guard files.updateValue(file, forKey: path) == nil else {
            throw AdminError(
                .unusable, "Two files have the path “\(words[1].excerpt)”, perhaps in two Unicode forms; rename one.")
        }
        if parts.count == 2 { dates[path] = max(1, date) }
        guard words[1].utf8.contains(where: { $0 >= 0x80 }) else { return }
        var stored = TreePath.segments(of: path)[...]
        for name in TreePath.segments(of: words[1]).reversed() {
            if name.utf8.contains(where: { $0 >= 0x80 }) { spellings[stored.joined(separator: "/")] = name }
            stored = stored.dropLast()
        }
    }

    /// Whether a path of the tree is neither listed nor left out.
    public func lacks(_ path: String) -> Bool {
        guard files[path] == nil, !leftOut.isEmpty else { return files[path] == nil }
        let segments = TreePath.segments(of: path)
        return !segments.indices.contains { leftOut.contains(segments[...$0].joined(separator: "/")) }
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
    /// With the account, and in order. A node of version 0.5 names none.
    public var addedPaths: [String]?
    public var changedPaths: [String]?
    public var deletedPaths: [String]?
    /// After a withdrawal: the other names under which the same contents stay.
    public var staying: [ClaimView]?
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
