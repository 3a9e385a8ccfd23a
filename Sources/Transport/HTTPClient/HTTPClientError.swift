internal import CCurl
public import Primitives

/// Why a transfer failed.
public enum HTTPClientError: Error, Hashable, Sendable {
    /// The request cannot be sent, because its URL, method, range or a header field is invalid.
    case badRequest(String)
    case unresolved
    case unreachable
    /// The request's `Confinement` does not permit the address.
    case confined
    case timedOut
    /// The transfer was slower than the request allows.
    case stalled
    /// The connection was lost before or during the answer.
    case connectionLost
    /// The server at a Unix socket closed the connection before it had read the whole request.
    case requestUnread
    /// The answer ended before its announced length.
    case truncated
    case answerTooLarge(limit: ByteCount)
    case tooManyRedirects
    /// The answer is not HTTP, or not in a form that this node supports.
    case notHTTP
    case untrusted(String)
    /// The function that receives a download, or inspects an upload, returned false to end the transfer.
    case declined
    /// The allowance cannot pay for the transfer, or for the rest of it.
    case unaffordable
    /// The source of an upload cannot be read. Contains the system's error number.
    case unreadable(errno: Int32)
    /// The source of an upload ended before its given length.
    case sourceTooShort
    case cancelled
    /// There are too many transfers, or no connection was free in time.
    case busy
    case stopped
    case other(String)
}

extension HTTPClientError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .badRequest(let what): "the request cannot be sent: \(what)"
        case .unresolved: "the host name cannot be resolved"
        case .unreachable: "nothing listens there"
        case .confined:
            "an address from the website must not lead into a private network, or to other ports of this machine than 80 and 443"
        case .timedOut: "no answer came in time"
        case .stalled: "the transfer became too slow"
        case .connectionLost: "the connection was lost"
        case .requestUnread: "the request was not read"
        case .truncated: "the answer ended too early"
        case .answerTooLarge(let limit): "the answer is longer than \(limit)"
        case .tooManyRedirects: "the answer redirects more often than allowed"
        case .notHTTP: "the answer is not HTTP"
        case .untrusted(let reason): "the server's certificate is not trusted: \(reason)"
        case .declined: "this node stopped the transfer"
        case .unaffordable: "this node's allowance for the transfer is used up"
        case .unreadable(let number): "the file cannot be read (system error \(number))"
        case .sourceTooShort: "the file became shorter while it was read"
        case .cancelled: "the transfer was cancelled"
        case .busy: "too many transfers are under way"
        case .stopped: "this node is stopping"
        case .other(let reason): "the transfer failed: \(reason)"
        }
    }

    /// Converts libcurl's result and the text in its error buffer.
    init(_ code: CURLcode, detail: String) {
        switch code {
        // libcurl reports HTTP/0.9 as an unsupported protocol.
        case CURLE_UNSUPPORTED_PROTOCOL where detail.hasPrefix("Received HTTP/0.9"): self = .notHTTP
        case CURLE_URL_MALFORMAT, CURLE_UNSUPPORTED_PROTOCOL: self = .badRequest("it has no valid http or https URL")
        case CURLE_COULDNT_RESOLVE_HOST: self = .unresolved
        case CURLE_COULDNT_CONNECT: self = .unreachable
        // libcurl has one code for time-outs and slow transfers; only the text differs.
        case CURLE_OPERATION_TIMEDOUT: self = detail.hasPrefix("Operation too slow") ? .stalled : .timedOut
        case CURLE_PARTIAL_FILE: self = .truncated
        case CURLE_GOT_NOTHING, CURLE_SEND_ERROR, CURLE_RECV_ERROR: self = .connectionLost
        case CURLE_TOO_MANY_REDIRECTS: self = .tooManyRedirects
        case CURLE_WEIRD_SERVER_REPLY, CURLE_BAD_CONTENT_ENCODING: self = .notHTTP
        case CURLE_SSL_CONNECT_ERROR, CURLE_PEER_FAILED_VERIFICATION, CURLE_SSL_CERTPROBLEM, CURLE_SSL_CACERT_BADFILE:
            self = .untrusted(detail)
        default: self = .other(detail.isEmpty ? String(cString: curl_easy_strerror(code)) : detail)
        }
    }
}
