public import Primitives

/// A request for the HTTP client.
public struct HTTPClientRequest: Sendable {
    public var method: String
    public var url: String
    public var fields: [HeaderField]
    /// The body, which is sent with its length. Nil for a request without a body.
    public var body: [UInt8]?
    /// The range of bytes to request; nil for all bytes.
    public var range: Range<Int64>?
    /// The path of a Unix socket to connect to, instead of the URL's host and port.
    public var unixSocket: String?
    /// The address to connect to, instead of resolving the URL's host.
    public var address: IPAddress?
    /// The address of this machine to connect from; nil lets the system choose.
    public var localAddress: IPAddress?
    /// The path of a PEM file with certificate authorities to trust in addition to the system's.
    public var authority: String?
    /// False only for a server on this machine, whose certificate may be meant for a CDN in front of it.
    public var checksCertificate = true
    /// If true, the client never connects to private addresses (`IPAddress.isPrivate`), even if the host's name
    /// resolves to one.
    public var refusesPrivate = false
    /// If set, the request fails as `confined` wherever this does not permit it to go.
    public var confinement: Confinement?
    /// Whether `http_proxy`, `https_proxy`, `all_proxy` and `no_proxy` apply, as they do for curl.
    public var usesProxy = false
    /// How many redirects to follow. Must be 0 for signed requests, since a signature is valid only for one path and
    /// one receiver.
    public var redirects = 0
    /// The longest answer body kept in memory; a longer one is an error.
    public var answerLimit = ByteCount.mebibytes(1)
    /// If true, the client uses a new connection. This shows whether the host can be reached: a firewall may allow
    /// existing connections and block new ones.
    public var opensConnection = false
    /// The maximum speed at which the answer's body is read, in bytes per second; nil for no limit.
    public var mostBytesPerSecond: Int?
    /// The time limit for the whole exchange; nil for none. A slow name server extends it by up to 10 s. The same
    /// limit applies separately to the wait for a free connection before the exchange. If no connection becomes free in time, the
    /// request fails as `busy`. It does not fail as `timedOut`, since the host did not cause the delay.
    public var timeLimit: Duration?
    /// Ends the transfer if it is slower than this; nil for no limit.
    public var slowest: Pace?
    /// Charges the allowance for the bytes that this node sends in the exchange, including packet headers. Nil if the
    /// exchange is not charged.
    var metering: RequestMetering?
    /// Called on the client's thread when there is a connection to the server, before the request is sent.
    /// It gets the connection's shortest round trip, if that is known.
    public var connected: (@Sendable (Duration?) -> Void)?

    /// An average speed, and the time over which it is measured.
    public struct Pace: Hashable, Sendable {
        public var bytesPerSecond: ByteCount
        public var over: Duration

        public init(bytesPerSecond: ByteCount, over: Duration) {
            self.bytesPerSecond = bytesPerSecond
            self.over = over
        }
    }

    public init(_ method: String, _ url: String, fields: [HeaderField] = [], body: [UInt8]? = nil) {
        self.method = method
        self.url = url
        self.fields = fields
        self.body = body
    }
}

/// The status and fields of an answer; after redirects, those of the last answer.
public struct AnswerHead: Hashable, Sendable {
    public var status: Int
    public var fields: [HeaderField]

    public init(status: Int, fields: [HeaderField]) {
        self.status = status
        self.fields = fields
    }
}

/// A complete answer.
public struct HTTPClientResponse: Hashable, Sendable {
    public let head: AnswerHead
    /// Empty if the body of a download was passed to the caller's closure (the sink) instead.
    public let body: [UInt8]
    /// The URL that answered. After redirects it differs from the request's URL.
    public let url: String

    public var status: Int { head.status }
}

/// A body that is read from an open descriptor while it is sent: a file, a pipe or standard input. The caller owns the
/// descriptor and keeps it open until the upload has ended.
public struct UploadSource: Sendable {
    public let descriptor: Int32
    /// The body's length. Nil if the length is not known in advance: the body is then sent in chunks.
    public let length: ByteCount?
    /// Receives all bytes before they are sent, on the client's thread. If it returns false, the upload fails as
    /// `declined`.
    public let inspect: @Sendable (UnsafeRawBufferPointer) -> Bool

    public init(
        descriptor: Int32, length: ByteCount?,
        inspect: @escaping @Sendable (UnsafeRawBufferPointer) -> Bool = { _ in true }
    ) {
        self.descriptor = descriptor
        self.length = length
        self.inspect = inspect
    }
}
