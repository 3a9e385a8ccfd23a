/// Counters of the public server.
public struct EdgeCounts: Equatable, Sendable {
    /// Why a connection or a request was refused or broken off.
    public enum Reason: String, CaseIterable, Sendable {
        /// All connection slots are taken, and no connection is idle or slow enough to be replaced.
        case connections
        /// The client's address prefix (a /24 of IPv4 or a /48 of IPv6) has reached its connection limit, and all its
        /// connections are busy.
        case connectionsOfPrefix
        /// An idle or slow connection was closed to make room for another.
        case displaced
        /// A client that is not a member was refused, because only slots reserved for members were free.
        case strangers
        /// The request head is not valid HTTP/1.1, or its path is ambiguous.
        case malformed
        /// The request head or body is too large.
        case oversized
        /// The signature of a node's request is wrong, or was made for another node, at another time, or for an earlier
        /// request.
        case signature
        /// The method is not supported.
        case method
        /// The request was not complete in time.
        case late
        /// The client took the response too slowly.
        case slow
        /// The client's address prefix has reached its limit for simultaneous downloads.
        case requestsOfPrefix
        /// The client has used or reserved as much of this node's allowance as one reader may get (`ReaderQuotas`).
        case reservation = "portion"
        /// Too many look-ups are in progress.
        case lookUps
        /// A connection could not be accepted because file descriptors or memory have run out.
        case descriptors
        /// The client is a crawler, and its file's publisher has no more for it.
        case crawler
        /// The file's publisher has blocked the client.
        case blocked
        /// Memory allows no further download. The reader was sent on or refused, or has replaced a slow one.
        case memory

        init?(_ status: HTTPStatus) {
            switch status {
            case .badRequest, .lengthRequired, .unsupportedMediaType, .expectationFailed, .versionNotSupported:
                self = .malformed
            case .contentTooLarge, .uriTooLong, .headTooLarge: self = .oversized
            case .methodNotAllowed, .notImplemented: self = .method
            case .requestTimeout: self = .late
            case .unauthorized, .forbidden, .misdirected: self = .signature
            case .continue, .ok, .created, .noContent, .partialContent, .found, .movedPermanently, .seeOther,
                .notModified,
                .notFound, .notAcceptable, .conflict, .gone, .preconditionFailed, .rangeNotSatisfiable,
                .tooManyRequests, .unavailableForLegalReasons, .internalError, .badGateway, .unavailable:
                return nil
            }
        }
    }

    /// Connections that are open now.
    public var connections = 0
    /// Open connections on which a member has signed a request.
    public var memberConnections = 0
    public var responses = 0
    private var refused: [Reason: Int] = [:]

    /// How often a connection or request was refused or broken off for this reason.
    public subscript(reason: Reason) -> Int {
        get { refused[reason, default: 0] }
        set { refused[reason] = newValue }
    }
}
