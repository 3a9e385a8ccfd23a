/// The constants that the commands and the daemon share.
public enum AdminAPI {
    /// The version of the API. Raise it when you change the answers so that an older command would misread them.
    public static let version = 1
    /// The name of the daemon's socket in its data directory.
    public static let socketName = "node.sock"
    /// The longest path of a Unix socket that SwiftNIO takes, in bytes. Linux would take 107.
    public static let socketPathLimit = 103
    /// The longest body of a request, in bytes. The limit does not apply to posted files.
    public static let requestBodyLimit = 64 << 10
    /// A parameter of the status request. If it is present, the node first checks whether its known problems have been
    /// fixed. A check sends some 3 kB, so programs that poll the status leave the parameter out.
    public static let repeatFailedChecks = "lookAgain"

    /// The paths that the daemon answers. All except `metrics` are below `/v1`.
    public enum Path {
        public static let status = "/v1/status"
        public static let peers = "/v1/peers"
        public static let allowance = "/v1/allowance"
        public static let exchange = "/v1/exchange"
        public static let files = "/v1/files"
        public static let estimate = "/v1/estimate"
        public static let posts = "/v1/posts"
        /// Posts small files together; see `PostBatch`.
        public static let postBatches = "/v1/post-batches"
        /// Takes a `FileSearch`.
        public static let fileSearch = "/v1/file-search"
        /// The list of `files` as `list --json` prints it, without an `Answer` around it.
        public static let printedFiles = "/v1/printed-files"
        /// The path for posting private files.
        public static let privatePosts = "/v1/private-posts"
        public static let invites = "/v1/invites"
        public static let revocations = "/v1/revocations"
        public static let network = "/v1/network"
        public static let requests = "/v1/requests"
        public static let ownRequest = "/v1/own-request"
        public static let supporters = "/v1/supporters"
        public static let ownSupport = "/v1/own-support"
        public static let mirrors = "/v1/mirrors"
        public static let mirrorRemovals = "/v1/mirror-removals"
        public static let mirrorPauses = "/v1/mirror-pauses"
        public static let moves = "/v1/moves"
        public static let lists = "/v1/lists"
        public static let why = "/v1/why"
        public static let copies = "/v1/copies"
        public static let withdrawals = "/v1/withdrawals"
        public static let denials = "/v1/denials"
        public static let bans = "/v1/bans"
        public static let charter = "/v1/charter"
        public static let identity = "/v1/identity"
        public static let reports = "/v1/reports"
        public static let leave = "/v1/leave"
        public static let restart = "/v1/restart"
        public static let takeovers = "/v1/takeovers"
        /// A takeover with the other side of a fork.
        public static let otherRecords = "/v1/other-records"
        public static let recoveryChecks = "/v1/recovery-checks"
        public static let linkChecks = "/v1/link-checks"
        public static let standardPorts = "/v1/standard-ports"
        public static let blocks = "/v1/blocks"
        public static let heavyReaders = "/v1/heavy-readers"
        public static let used = "/v1/used"
        /// POST: returns a `RecoveryKeyView`.
        public static let recoveryKey = "/v1/recovery-key"
        public static let testNotifications = "/v1/test-notifications"
        public static let accounts = "/v1/accounts"
        public static let names = "/v1/names"
        public static let tokens = "/v1/tokens"
        public static let sources = "/v1/sources"
        public static let purges = "/v1/purges"
        public static let siteChecks = "/v1/site-checks"
        public static let secrets = "/v1/secrets"
        public static let imports = "/v1/imports"
        /// Takes a `TreeChange`.
        public static let trees = "/v1/trees"
        /// Takes a file with the parameter `name`, and else a `PostBatch`.
        public static let treeFiles = "/v1/tree-files"
        /// Metrics as text for Prometheus.
        public static let metrics = "/metrics"
    }

    /// The path of the daemon's socket in a data directory.
    ///
    /// - Throws: `AdminError` if the path is too long for a socket.
    public static func socketPath(dataDirectory: String) throws(AdminError) -> String {
        let path = dataDirectory.hasSuffix("/") ? dataDirectory + socketName : dataDirectory + "/" + socketName
        guard path.utf8.count <= socketPathLimit else {
            throw AdminError(
                .unusable,
                "The path of the data directory is too long for a socket (\(path.utf8.count) bytes with "
                    + "/\(socketName), \(socketPathLimit) are allowed); choose a shorter one with --data.")
        }
        return path
    }
}

/// An answer of the daemon: either the requested value or an error message. It includes the API's version, which a
/// command checks before it reads the value.
public struct Answer<Value: Codable & Sendable>: Codable, Sendable {
    public var api: Int
    /// The daemon's version of Potluck.
    public var software: String
    public var value: Value?
    public var error: String?

    public init(_ value: Value) {
        api = AdminAPI.version
        software = PotluckVersion.version
        self.value = value
    }
}

/// An answer without a value. Commands also use it to read the version and the error of any answer, because these
/// fields are the same in all versions of the API.
public struct EmptyAnswer: Codable, Sendable {
    public var api: Int
    /// The daemon's version of Potluck, for error messages. The first versions did not send it.
    public var software: String?
    public var error: String?

    public init(error: String? = nil) {
        api = AdminAPI.version
        software = PotluckVersion.version
        self.error = error
    }
}
