public import Primitives
public import Routing
public import Serving

/// Counts readers' downloads, and applies the limits of the accounts that have published the files.
public protocol DownloadObserver: Sendable {
    /// Called on the event loop before a response begins.
    /// - Returns: a closure to call once at the end, with the number of the file's bytes that were sent, and their
    ///   speed if the response was timed.
    func begin(_ download: ReaderDownload) throws(Obstacle) -> @Sendable (Int64, BitRate?) -> Void

    /// What `begin` would throw. It has no effect.
    func obstacle(to download: ReaderDownload) -> Obstacle?

    /// Counts a reader of this node's file who is sent to a mirror, which will report nothing.
    func count(_ download: ReaderDownload, sent: Int64, byMirror mirror: NodeID)

    /// Like `begin`, for bytes that a member fetches to make a copy. Nil if this node must not send them.
    func beginCopy(of file: FileID, size: ByteCount) -> (@Sendable (Int64) -> Void)?

    /// Whether a reader may be given a file by this link now. Called on the event loop.
    func access(to file: RoutingFile, name: [UInt8], account: String?) -> LinkAccess

    /// Takes a member's counts of the downloads that it has served of this node's files.
    func accept(counts body: [UInt8], from member: NodeID) async throws(HTTPError)
}

/// What the claim behind a link permits.
public struct LinkAccess: Sendable {
    public var refusal: GoneReason?
    /// When the link ends, if that may be before the file does.
    public var expires: WallTime?
    /// The ID under which `FileBudgets` counts the link's readers; nil for the file's own.
    public var budgetID: FileID?

    public init(refusal: GoneReason? = nil) { self.refusal = refusal }
}

/// A reader's request for bytes of a file.
public struct ReaderDownload: Sendable {
    public var file: RoutingFile
    public var bytes: Range<Int64>
    public var client: IPAddress
    public var userAgent: String
    public var traits: ClientTraits = []
    /// The name and the account in the link.
    public var name: [UInt8] = []
    public var account: String?
    public var extent = Extent.unknown
    /// Whether the request looks like a member's audit or check of links, which statistics leave out.
    public var isLikeCheck = false
    /// Set if the reader has asked for a path of a tree or a source.
    public var path: PathFile?
    /// See `PathFile.mark`. Anybody can write one into a link, so it is sure only if this node has found the path.
    public var pathMark: (value: UInt64, isSure: Bool)?
    /// Nil if this node sends the bytes.
    public var mirror: NodeID?

    public enum Extent: Sendable {
        case unknown
        /// The reader gets other parts from other nodes, so this is no download by itself.
        case part
        /// Such a reader tells one of the nodes that it has all parts.
        case lastPart
    }

    public init(file: RoutingFile, bytes: Range<Int64>, client: IPAddress, userAgent: String) {
        self.file = file
        self.bytes = bytes
        self.client = client
        self.userAgent = userAgent
    }

    /// The addresses of the client's household. With IPv6, a device changes its address within them.
    public var household: AddressRange { client.household }
}
