public import Primitives

/// The limits of the public server.
public struct EdgeSettings: Sendable {
    // MARK: Connections

    /// The most simultaneous connections. When all are in use, a new connection replaces an idle or slow one. If no
    /// connection is idle or slow, the new one is closed without a response. An idle connection takes 9 kB.
    public var connectionLimit = 16_384
    /// How many connections are reserved for members, so that other clients cannot shut members out. At most a quarter
    /// of `connectionLimit` is reserved. This number is enough: even in a network of ten thousand nodes, a node has
    /// only six neighbours and a few members that copy from it.
    public var memberReserve = 256
    /// The most connections per prefix (/24 or /48). A prefix may belong to a mobile carrier, a university or one
    /// person's script. Beyond this limit, a new connection replaces an idle or slow one of the same prefix. Trusted
    /// proxies are exempt: the server counts their clients' requests instead of their connections.
    public var prefixConnectionLimit = 2048
    /// Connections per member. A member might copy files, send requests and introduce itself at the same time. A
    /// connection counts towards this limit once it has carried a request that the member signed.
    public var memberConnectionLimit = 64
    /// The number of idle connections to close when file descriptors or memory run out. This makes room for one batch
    /// of accepted connections.
    public var connectionsToShed = 64
    /// File descriptors that the process needs besides those for connections: for the database, the log, and downloads
    /// from members.
    public static let descriptorsElsewhere = 256

    // MARK: Memory

    /// The most simultaneous downloads of readers, if memory allows fewer than `connectionLimit`.
    var downloadLimit: Int?
    /// The most connections with large `SendBuffers`.
    var largeBufferLimit = 2048
    /// See `AcceptPacingHandler`.
    var pacesAccepting = false

    // MARK: Time

    /// After this time, the server closes a connection that is idle or has sent only a part of a request head. For
    /// comparison: nginx's default is 75 s.
    public var idleLimit: Duration = .seconds(30)
    /// Another node has to send its request body within this time: enough for 256 KiB at 35 kbit/s.
    public var bodyTimeLimit: Duration = .seconds(60)
    /// If a response waits longer than this for the node's allowance or for the disk, the server closes the connection.
    public var leaseLimit: Duration = .seconds(60)
    /// If a client reads nothing of its response for this long, the server closes the connection. A phone that loses
    /// its connection in a tunnel is usually back by then.
    public var stallLimit: Duration = .seconds(300)
    /// Replaces `stallLimit` while the remaining allowance is smaller than the requested file. The stalled client might
    /// have disappeared, and other clients then need the bytes that are reserved for it.
    public var scarceStallLimit: Duration = .seconds(60)
    /// Replaces `stallLimit` for a proxy. A proxy may read far ahead of its reader, and then pause. For example, nginx
    /// buffers 1 GB, and a reader with 2 Mbit/s needs an hour to download that much.
    public var proxyStallLimit: Duration = .seconds(2 * 3600)
    /// A client that takes fewer bytes per second than this counts as slow. It is still served, but is disconnected
    /// when another client needs its connection slot.
    public var leastPace = 16 << 10
    /// How often the server measures how fast clients take their responses.
    public var progressCheckInterval: Duration = .seconds(15)
    /// The node's `EdgeBackend` has to answer within this time.
    public var answerLimit: Duration = .seconds(30)
    /// The website has to carry out a change within this time. Posting an uploaded file of 100 GB takes minutes.
    public var changeTimeLimit: Duration = .seconds(3600)
    /// After the last response, the client has this long to close its side. Closing at once could reset the connection
    /// and discard bytes that the client has not read yet.
    public var lingerLimit: Duration = .seconds(2)

    // MARK: Requests

    /// Simultaneous downloads per prefix. Beyond this, clients are asked to retry later. The number is a guess.
    public var prefixRequestLimit = 2048
    /// Whether the node limits how many bytes one client gets (Sources/Design/Fairness.md#groups-of-readers).
    public var limitsClients = true
    /// The most request bodies that the server holds for all members together at the same time. Beyond this, members
    /// are asked to retry later.
    public var bodyLimit = 64
    /// The most request bodies that the server holds for one member at the same time. So a member that never completes
    /// its requests does not block the others.
    public var memberBodyLimit = 16
    /// The most request bodies that the server holds at the same time for nodes that ask to join. These bodies do not
    /// count towards `bodyLimit`, so that such nodes cannot take the members' slots.
    public var joinBodyLimit = 16
    /// A node that asks to join has to send its request body within this time: enough for 4 KiB at 8 kbit/s.
    public var joinTimeLimit: Duration = .seconds(5)
    /// The most look-ups of unknown files within `lookUpPause`. Beyond this, clients are asked to retry later. Each
    /// look-up sends signed requests to the trackers, at a measured cost of 2 KB. The limit allows 13 look-ups per
    /// second, so that a flood of requests neither overloads the processor nor uses up the allowance for traffic
    /// between nodes.
    public var lookUpLimit = 64
    /// Look-ups per prefix within `lookUpPause`: enough for a page with a few links, but not for a client that guesses
    /// links.
    public var prefixLookUpLimit = 8
    /// How long a look-up counts towards `lookUpLimit` and `prefixLookUpLimit`, whether or not it is answered.
    public var lookUpPause: Duration = .seconds(5)
    public var trustedProxies = TrustedProxies()

    // MARK: Allowance

    /// The highest rate at which this server sends, measured on the wire. All responses count towards the rate, but the
    /// server delays only the bytes of files. To change the rate later, use `PublicServer.setRate`.
    public var rate: BitRate?
    /// Whether the allowance is charged for all bytes on the wire, including packet headers and retransmissions. If
    /// false, it is charged only for the bytes of the responses themselves.
    public var countsPacketOverhead = false

    public init() {}

    /// How often the server checks each response, in order to notice a client that has stopped.
    var paceCheckInterval: Duration { progressCheckInterval * 2 < stallLimit ? progressCheckInterval : stallLimit / 2 }

    /// Lowers `connectionLimit` so that this many file descriptors are enough. A connection can need two descriptors:
    /// one for its socket and one for a file.
    public mutating func fit(descriptors: Int) {
        connectionLimit = max(16, min(connectionLimit, (descriptors - Self.descriptorsElsewhere) / 2))
        // One prefix may use at most half of the connections.
        prefixConnectionLimit = min(prefixConnectionLimit, connectionLimit / 2)
        prefixRequestLimit = min(prefixRequestLimit, connectionLimit / 2)
    }

    /// Lowers the limits so that this much memory is enough for the process. Call this after `fit(descriptors:)`.
    public mutating func fit(memory: ByteCount) {
        let limits = MemoryLimits(memory)
        largeBufferLimit = min(largeBufferLimit, limits.largeBuffers)
        if limits.downloads < connectionLimit { downloadLimit = limits.downloads }
        guard limits.connections < connectionLimit else { return }
        (connectionLimit, pacesAccepting) = (limits.connections, true)
        memberReserve = min(memberReserve, limits.memberReserve)
    }

    /// Like `prefixRequestLimit`, but leaves a quarter of the `downloadLimit` to other prefixes.
    var prefixDownloadLimit: Int { min(prefixRequestLimit, downloadLimit.map { $0 - $0 / 4 } ?? .max) }
}
