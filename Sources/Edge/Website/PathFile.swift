public import Primitives
public import Routing
public import Transport

/// A reader's request for a path of a tree or a source.
public struct PathRequest: Sendable {
    /// Decoded; the first is the account or the source.
    public var segments: [String]
    /// As the reader has written it.
    public var encodedPath: String
    public var head: HTTPRequestHead
    public var client: IPAddress
    /// A random number for the connection; 0 for that of a proxy, which many readers share.
    public var connection: UInt64

    public var household: AddressRange { client.household }
}

extension PathRequest {
    /// A look-up for a page about the file.
    public init(_ segments: [String], encoded: String, for request: WebRequest) {
        self.init(
            segments: segments, encodedPath: encoded, head: request.head, client: request.household.first, connection: 0
        )
    }

    /// A look-up by this machine, which wants no bytes.
    public init(lookingUp request: SiteRequest) {
        var head = HTTPRequestHead()
        head.method = .head
        self.init(
            segments: request.segments, encodedPath: request.encodedPath, head: head, client: .v4(0x7F00_0001),
            connection: 0)
    }
}

/// Finds the files of trees and sources.
public protocol PathBackend: Sendable {
    /// Whether a tree or a source has this name. Called on the event loop.
    func hasPaths(below segment: String) -> Bool
    /// Nil if the website has to answer, for example for a folder.
    func file(at request: PathRequest) async throws(HTTPError) -> PathFile?
    func sender(of request: PathRequest) async -> SiteAnswer
    func choose(for request: SiteRequest) async -> SiteChoice
    /// Nil if it would save little, or take long.
    func compressed(_ file: RoutingFile, at path: PathFile?) async -> CompressedFile?
    /// Whether a request for this account or source has to be answered by a member's index. Called on the event loop.
    func isOfMember(_ segment: String, at head: HTTPRequestHead) -> Bool
    /// The URL with the network's name, if the publisher has this account or source there. Called on the event loop.
    func networkURL(ofName name: String, of publisher: NodeID) -> String?
}

/// What a path of a tree or a source leads to.
public struct PathFile: Sendable {
    public enum Content: Sendable {
        case posted(FileID)
        /// Its ID stands for a version, and its bytes are in `body`.
        case unposted(RoutingFile)
        /// For `HEAD`: nobody knows its length without fetching it.
        case unmeasured
        /// Only the site with this link knows whether the reader may have it.
        case atSite(String)
    }

    /// What becomes of a reader's request at this node.
    public enum Event: Sendable {
        case began(size: Int64)
        case ended(sent: Int64, of: Int64)
        /// Only a copy could have served it.
        case refused
    }

    public let content: Content
    /// Since when the path leads to this content, in seconds since 1970.
    public var modified: Int64
    /// The account that pays; nil for a source.
    public let account: String?
    /// Nil for a posted file.
    public var body: (any FileBody)?
    /// Set if the reader has asked for a document about the file.
    public var format: FileFormat?
    /// The name of the source that the path belongs to.
    public var source: String?
    /// The parameter `by` for redirects and for counting, if another owner has the plain link.
    public var ownerInLinks: String?
    /// The parameter `for`, by which all holders count its downloads for this path.
    public var mark: UInt64?

    /// Whether another node has named the file. It may name any, so the file's own claims decide who gets it.
    public var isOfMember = false

    /// Its `ETag`. If this is set, `modified` is its date, whenever it was posted.
    public var tag: FileID?
    /// Nil for that of its name or its posting.
    public var mediaType: String?
    /// How long browsers may keep it.
    public var lifetime = Duration.zero
    /// Further fields of its responses. Their values are printable.
    public var fields: [String: String] = [:]
    /// If it is sent in a site's place: what that says about keeping and sharing it, and about its own host.
    public var siteFields: [HeaderField]?
    /// Whether only this node can send it rightly, whatever its name.
    public var isBound = false
    /// Whether even a bound file is redirected if this node cannot send it. A playlist without a folder may name whole URLs.
    public var mayLeavePath = false
    /// See `RoutingQuery.isInCrowd`.
    public var isInCrowd = false

    public var note: @Sendable (Event) -> Void = { _ in }
    /// For an unposted file: takes a closure to call with the posted one, if it ever is posted.
    public var whenPosted: (@Sendable (@escaping @Sendable (RoutingFile) -> Void) -> Void)?

    /// Up to this size, a redirect would take longer than the file.
    public static let smallLimit = ByteCount.kibibytes(64)
    /// The fields that a redirect takes to another holder, in these parameters. Whoever writes a link can set them, and do no harm.
    public static let travellingFields: [(name: String, parameter: StaticString)] = [
        ("Content-Language", "language"), ("X-Robots-Tag", "robots"),
    ]
    /// The most bytes of a value that travels. nginx takes no head of more than 4 kB, and encoding may triple them.
    public static let fieldLimit = 200
    private static let boundEndings: Set = ["m3u8", "m3u", "mpd", "pls", "xspf", "css", "js", "mjs", "gltf", "zsync"]

    public init(_ content: Content, modified: Int64, account: String? = nil) {
        (self.content, self.modified, self.account) = (content, modified, account)
    }

    /// Playlists, style sheets and modules name other files by relative addresses, which work only at their path.
    public static func isBound(_ name: String) -> Bool {
        name.utf8.lastIndex(of: UInt8(ascii: ".")).map {
            boundEndings.contains(name[name.utf8.index(after: $0)...].lowercased())
        } == true
    }
}
