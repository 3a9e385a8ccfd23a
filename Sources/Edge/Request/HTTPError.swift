public import Routing

/// Why a request is not served: a status, and a sentence for people.
public struct HTTPError: Error, Hashable, Sendable {
    public let status: HTTPStatus
    public let sentence: String
    /// How long to wait before trying again; nil if waiting does not help.
    public let pause: Duration?
    /// Why the requested file is no longer offered; nil for other errors.
    public internal(set) var goneReason: GoneReason?
    /// The path of a torrent with which other readers can send the file meanwhile.
    public internal(set) var seededTorrent: String?

    public init(_ status: HTTPStatus, _ sentence: String, pause: Duration? = nil) {
        self.status = status
        self.sentence = sentence
        self.pause = pause
    }
}

/// The response statuses of this server (RFC 9110, section 15; RFC 6585; RFC 7725).
public enum HTTPStatus: Int, Hashable, Sendable {
    case `continue` = 100
    case ok = 200
    case created = 201
    case noContent = 204
    case partialContent = 206
    case movedPermanently = 301
    case found = 302
    case seeOther = 303
    case notModified = 304
    case badRequest = 400
    case unauthorized = 401
    case forbidden = 403
    case notFound = 404
    case methodNotAllowed = 405
    case notAcceptable = 406
    case requestTimeout = 408
    case conflict = 409
    case gone = 410
    case lengthRequired = 411
    case preconditionFailed = 412
    case contentTooLarge = 413
    case uriTooLong = 414
    case unsupportedMediaType = 415
    case rangeNotSatisfiable = 416
    case expectationFailed = 417
    case misdirected = 421
    case tooManyRequests = 429
    case headTooLarge = 431
    case unavailableForLegalReasons = 451
    case internalError = 500
    case notImplemented = 501
    case badGateway = 502
    case unavailable = 503
    case versionNotSupported = 505

    /// The reason phrase, which only people read.
    public var phrase: StaticString {
        switch self {
        case .continue: "Continue"
        case .ok: "OK"
        case .created: "Created"
        case .noContent: "No Content"
        case .partialContent: "Partial Content"
        case .movedPermanently: "Moved Permanently"
        case .found: "Found"
        case .seeOther: "See Other"
        case .notModified: "Not Modified"
        case .badRequest: "Bad Request"
        case .unauthorized: "Unauthorized"
        case .forbidden: "Forbidden"
        case .notFound: "Not Found"
        case .methodNotAllowed: "Method Not Allowed"
        case .notAcceptable: "Not Acceptable"
        case .requestTimeout: "Request Timeout"
        case .conflict: "Conflict"
        case .gone: "Gone"
        case .lengthRequired: "Length Required"
        case .preconditionFailed: "Precondition Failed"
        case .contentTooLarge: "Content Too Large"
        case .uriTooLong: "URI Too Long"
        case .unsupportedMediaType: "Unsupported Media Type"
        case .rangeNotSatisfiable: "Range Not Satisfiable"
        case .expectationFailed: "Expectation Failed"
        case .misdirected: "Misdirected Request"
        case .tooManyRequests: "Too Many Requests"
        case .headTooLarge: "Request Header Fields Too Large"
        case .unavailableForLegalReasons: "Unavailable For Legal Reasons"
        case .internalError: "Internal Server Error"
        case .notImplemented: "Not Implemented"
        case .badGateway: "Bad Gateway"
        case .unavailable: "Service Unavailable"
        case .versionNotSupported: "HTTP Version Not Supported"
        }
    }
}
