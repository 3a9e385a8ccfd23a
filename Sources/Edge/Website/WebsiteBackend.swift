public import Primitives
public import Routing

/// The pages of a node. The public server reads their requests, and pays for their responses from the allowance.
public protocol WebsiteBackend: Sendable {
    /// Whether the website answers the paths that begin with this segment. Called on the event loop.
    func answers(below segment: String) -> Bool

    /// What a stable name leads to; nil if it needs another answer than a redirect. Called on the event loop.
    func file(named name: String, of account: String) -> NamedFile?

    /// The path of the page that has taken the place of a replaced file's. Called on the event loop.
    func page(replacing file: FileID, account: String?) -> String?

    /// The task is cancelled if the client of a GET request goes away.
    /// - Throws: an error that the server sends as a page to browsers, and as a sentence to other programs.
    func respond(to request: WebRequest) async throws(HTTPError) -> WebResponse

    /// The page that explains an error to a person with a browser. Called on the event loop.
    /// - Parameter languages: the value of `Accept-Language`.
    func page(explaining error: HTTPError, languages: String?) -> WebResponse
}

/// The link that a stable name stands for.
public struct NamedFile: Sendable {
    public let file: FileID
    public let name: String
    /// The link's parameter `by`.
    public let account: String?
    private let namedAt: WallTime
    private let earlierNaming: WallTime?

    /// - Parameter earlierNaming: when the name was last given to another file.
    public init(_ file: FileID, name: String, account: String?, namedAt: WallTime, earlierNaming: WallTime?) {
        (self.file, self.name, self.account) = (file, name, account)
        (self.namedAt, self.earlierNaming) = (namedAt, earlierNaming)
    }

    /// The link's parameter `since`. Programs such as `wget -N` and apt keep their file unless this one has a later date.
    public func since(ifPostedAt postedAt: WallTime?) -> Int64? {
        guard let postedAt, let earlierNaming, postedAt <= earlierNaming else { return nil }
        return namedAt.milliseconds / 1000
    }
}

/// A request for a page, a feed, or a change that a page asks for.
public struct WebRequest: Sendable {
    /// How the connection is protected from eavesdroppers.
    public enum Protection: Sendable {
        /// The client uses HTTPS, with this node or with a proxy in front of it.
        case encrypted
        /// The client is on this machine, and uses no proxy.
        case loopback
        case none
    }

    public var head: HTTPRequestHead
    /// The decoded segments of the path; none is empty.
    public var segments: [String]
    /// The file whose page is requested; nil for other pages.
    public var file: RoutingFile?
    public var protection: Protection
    /// The addresses of the client's household, and of its organisation. If a proxy does not send its client's address,
    /// both are the proxy's.
    public var household: AddressRange
    public var prefix: AddressRange
    public var body: WebRequestBody
    /// Tells the client the path at which it can resume its upload, before the body has arrived.
    public var announceUpload: @Sendable (String) -> Void
    /// For the page from which the reader picks one, the best first.
    public var holders: [Holder] = []

    public struct Holder: Sendable {
        public let id: NodeID
        /// The file's link there.
        public let link: String
        public let kilometres: Double?
    }
}

/// The body of a request. The connection is read only as fast as the bytes are taken.
public struct WebRequestBody: Sendable {
    private let read: @Sendable () async throws(HTTPError) -> [UInt8]?

    public init(_ read: @escaping @Sendable () async throws(HTTPError) -> [UInt8]?) { self.read = read }

    /// The next bytes; nil at the end. Only one task at a time may call this.
    /// - Throws: if the client has gone away, or if the allowance cannot pay for acknowledging more packets.
    public func next() async throws(HTTPError) -> [UInt8]? { try await read() }
}

public struct WebResponse: Sendable {
    public var status: HTTPStatus
    /// Nil for a response without a body.
    public var contentType: StaticString?
    public var body: [UInt8]
    public var fields: [(name: String, value: String)]
    public var recipient = Recipient.anyone

    /// Decides how much of the allowance for redirects a response may use when nothing else is left.
    public enum Recipient: Sendable {
        case anyone
        /// Somebody who has signed in, or a page of the owner's that updates itself.
        case account
        /// These two may use all of it, so that the owner can raise the limits.
        case signingIn, owner
    }

    public init(
        _ status: HTTPStatus, contentType: StaticString? = nil, body: [UInt8] = [],
        fields: [(name: String, value: String)] = []
    ) {
        self.status = status
        self.contentType = contentType
        self.body = body
        self.fields = fields
    }
}
