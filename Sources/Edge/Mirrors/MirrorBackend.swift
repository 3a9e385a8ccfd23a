public import Overlay
public import Primitives
public import Routing

/// Knows the plain web servers that have copies of files. See Sources/Design/Outside.md#mirrors.
public protocol MirrorBackend: Sendable {
    /// Whether `links` may find any. Called on the event loop.
    /// - Parameter path: nil if the reader has not asked for one.
    func mayHave(_ file: RoutingFile, at path: () -> [UInt8]?) -> Bool
    /// Has the file checked at its mirrors, and may wait a moment for that. Nil if it has no mirrors at all.
    func links(for wish: MirrorWish) async -> [MirrorLink]?
    /// Finds out whether the mirror still has the file, and counts the reader if so.
    /// - Returns: nil if that is done, or else the work that tells.
    func admit(_ wish: MirrorWish, to link: MirrorLink) -> (@Sendable () async -> Bool)?
    /// Nil unless a mirror itself asks, for a file that it has not yet had from this node. The result takes the bytes that were sent.
    func beginCopy(for wish: MirrorWish) -> (@Sendable (Int64) -> Void)?
}

/// A request that a mirror could serve.
public struct MirrorWish: Sendable {
    public let file: RoutingFile
    /// Decoded, with the time from which it leads to this file. Nil for the file's own link.
    public var path: (text: String, since: Int64)?
    /// The name in the link.
    public var name = ""
    /// See `Mirrors.Read`.
    public var size = ByteCount.zero
    public var remaining = ByteCount.zero
    public var reader: UInt64?
    public var (isForList, isSecure, hasReferrer, isBrowser) = (false, false, false, false)
    public var takesAny = false
    public var client: IPAddress?
    /// See `MirrorSettings.key`.
    public var key: String?

    public init(for file: RoutingFile) { self.file = file }
}

/// A file at a mirror.
public struct MirrorLink: Sendable {
    public let offer: Mirrors.Offer
    /// Most links are not followed, so their text is made only when it is needed.
    private let text: @Sendable () -> String
    public internal(set) var forRouter: RoutingMirror

    /// Nil unless the mirror has the file, or is being checked.
    public init?(_ offer: Mirrors.Offer, at url: @autoclosure @escaping @Sendable () -> String) {
        guard let forRouter = offer.forRouter else { return nil }
        (self.offer, text, self.forRouter) = (offer, url, forRouter)
    }

    public var url: String { text() }
}
