internal import Allowance
internal import NIOCore
internal import NIOPosix
public import Primitives
internal import Synchronization

/// Answers DNS questions for the addresses of one name. The name's zone can be delegated to several nodes. Readers then
/// get only the addresses of nodes that can be reached.
public final class NameServer: Sendable {
    /// The most TCP connections at the same time. Each takes a file descriptor, and downloads need file descriptors
    /// too. Resolvers rarely use TCP, since the answers fit into datagrams.
    static let connectionLimit = 32

    private let channels: [any Channel]

    private init(_ channels: [any Channel]) {
        self.channels = channels
    }

    /// Opens port 53 at these addresses of this machine. Nil if none can be opened.
    /// - Parameter current: returns the name's present addresses. Called for each question.
    /// - Parameter servers: the same for the host names of the nodes there.
    public static func open(
        at addresses: [IPAddress], port: UInt16 = 53, for name: String, _ allowance: LockedAllowance,
        current: @escaping @Sendable () -> [IPAddress], servers: @escaping @Sendable () -> [String] = { [] }
    ) async -> NameServer? {
        let zone = NameServerZone(name: name, allowance: allowance, current: current, servers: servers)
        var channels: [any Channel] = []
        for address in addresses {
            let datagrams = DatagramBootstrap(group: EventLoops.shared).channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(NameServerDatagramHandler(zone))
                }
            }
            let connections = ServerBootstrap(group: EventLoops.shared)
                .serverChannelOption(.backlog, value: 16)
                .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .childChannelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.addHandler(NameServerConnectionHandler(zone))
                    }
                }
            guard let socket = try? SocketAddress(ipAddress: address.description, port: Int(port)),
                let channel = try? await datagrams.bind(to: socket).get()
            else { continue }
            channels.append(channel)
            if let channel = try? await connections.bind(to: socket).get() { channels.append(channel) }
        }
        return channels.isEmpty ? nil : NameServer(channels)
    }

    public func close() async {
        for channel in channels { try? await channel.close() }
    }
}

/// Answers the questions about the name, and limits the rate of answers and the number of connections.
private final class NameServerZone: Sendable {
    /// The highest rate of answers. Even a popular name gets fewer questions than this, since resolvers cache the
    /// answer. The limit protects other hosts, which would receive the answers to questions with a forged source
    /// address.
    private static let rate = TokenRate(burst: 200, every: .milliseconds(10))

    private let name: String
    private let allowance: LockedAllowance
    private let current: @Sendable () -> [IPAddress]
    private let servers: @Sendable () -> [String]
    private let bucket = Mutex(TokenBucket())
    private let connectionCount = Atomic<Int>(0)

    init(
        name: String, allowance: LockedAllowance, current: @escaping @Sendable () -> [IPAddress],
        servers: @escaping @Sendable () -> [String]
    ) {
        self.name = name
        self.allowance = allowance
        self.current = current
        self.servers = servers
    }

    /// Counts one more connection. Returns false if there are too many.
    func beginConnection() -> Bool {
        connectionCount.wrappingAdd(1, ordering: .relaxed).newValue <= NameServer.connectionLimit
    }

    func endConnection() { connectionCount.wrappingSubtract(1, ordering: .relaxed) }

    /// Nil if the question cannot be answered, or if the rate limit or the allowance permits no answer now.
    /// - Parameter headers: the bytes that the answer costs in addition to its content.
    func response(to query: ByteBuffer, headers: Int64) -> ByteBuffer? {
        allowance.recordReceived(ByteCount(Int64(query.readableBytes) + headers))
        let now = Instant(nanoseconds: Int64(NIODeadline.now().uptimeNanoseconds))
        guard bucket.withLock({ $0.spend(Self.rate, at: now) }),
            let response = DNSReply(
                to: Array(query.readableBytesView), name: name, addresses: current().shuffled(), servers: servers()),
            pay(ByteCount(Int64(response.bytes.count) + headers), at: now)
        else { return nil }
        return ByteBuffer(bytes: response.bytes)
    }

    /// Answers are paid like redirects. Anybody can ask for them, so they have a budget of their own, which is refilled
    /// evenly over the month.
    private func pay(_ size: ByteCount, at now: Instant) -> Bool {
        allowance.admits(size, for: .nameServer, at: now) && allowance.spend(size, for: .answers)
    }
}

private final class NameServerDatagramHandler: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>
    typealias OutboundOut = AddressedEnvelope<ByteBuffer>

    private let zone: NameServerZone

    init(_ zone: NameServerZone) {
        self.zone = zone
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let query = unwrapInboundIn(data)
        let headers = PacketHeaders.udp(isIPv6: query.remoteAddress.protocol == .inet6)
        guard let response = zone.response(to: query.data, headers: headers) else { return }
        context.writeAndFlush(
            wrapOutboundOut(AddressedEnvelope(remoteAddress: query.remoteAddress, data: response)), promise: nil)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // Ignores the error, for example a closed port of a client. The next question can still be answered.
    }
}

/// Answers the questions on a TCP connection. The length of each question is sent before it (RFC 7766, section 8).
private final class NameServerConnectionHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private static let lifetime = TimeAmount.seconds(5)
    private static let queryLimit = 512
    /// The number of packets that are charged to the allowance for each answer: the handshake, an acknowledgement of
    /// the question, the answer, and two packets to close the connection.
    private static let packets: Int64 = 5

    private let zone: NameServerZone
    private var received = ByteBuffer()

    init(_ zone: NameServerZone) {
        self.zone = zone
    }

    func channelActive(context: ChannelHandlerContext) {
        guard zone.beginConnection() else { return context.close(promise: nil) }
        let channel = context.channel
        context.eventLoop.scheduleTask(in: Self.lifetime) { channel.close(promise: nil) }
    }

    func channelInactive(context: ChannelHandlerContext) { zone.endConnection() }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        received.writeImmutableBuffer(unwrapInboundIn(data))
        while let length = received.getInteger(at: received.readerIndex, as: UInt16.self) {
            guard Int(length) <= Self.queryLimit else { return context.close(promise: nil) }
            guard received.readableBytes >= 2 + Int(length) else { return }
            received.moveReaderIndex(forwardBy: 2)
            let headers = 2 + Self.packets * PacketHeaders.tcp(isIPv6: context.remoteAddress?.protocol == .inet6)
            guard let query = received.readSlice(length: Int(length)),
                let response = zone.response(to: query, headers: headers)
            else {
                return context.close(promise: nil)
            }
            var answer = ByteBuffer(integer: UInt16(response.readableBytes))
            answer.writeImmutableBuffer(response)
            context.writeAndFlush(wrapOutboundOut(answer), promise: nil)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
