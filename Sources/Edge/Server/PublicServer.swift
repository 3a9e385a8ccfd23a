public import Allowance
import Glibc
public import NIOCore
import NIOPosix
public import Primitives
import Synchronization

/// The result of a shutdown.
public struct ShutdownReport: Equatable, Sendable {
    /// Responses that were still in progress at the end of the grace period and were cut off.
    public var cut: Int
}

/// The public server: HTTP/1.1 on one port, for readers and other nodes.
public final class PublicServer: Sendable {
    /// The address and port that the server listens on. If port 0 was requested, this is the port that the system
    /// chose.
    public let endpoint: Endpoint
    let shared: SharedServerState
    private let group: any EventLoopGroup
    let channel: Mutex<any Channel>

    /// How long to wait before a failed listening socket is opened again.
    private static let reopening: TimeAmount = .seconds(1)
    private static let backlog: Int32 = 4096
    /// At a restart, readers who have just connected get this time for their requests: two round trips of 250 ms.
    private static let timeForRequests = Duration.milliseconds(500)

    private init(endpoint: Endpoint, channel: any Channel, group: any EventLoopGroup, shared: SharedServerState) {
        self.endpoint = endpoint
        self.channel = Mutex(channel)
        self.group = group
        self.shared = shared
    }

    public var counts: EdgeCounts { shared.counts }

    /// Whether the limit of connections follows from the memory.
    public var isLimitedByMemory: Bool { shared.settings.pacesAccepting }

    /// See `HeavyReaders.review`.
    public func unusualReaders() -> [HeavyReaders.Unusual] {
        shared.services.readers.review(shared.allowance(forReadersOf: nil))
    }

    /// Limits how fast all connections together may send, including those that are sending now; nil removes the limit.
    public func setRate(_ rate: BitRate?) { shared.line.rate.set(rate) }

    /// Starts listening, and spreads connections over the event loops of `group`. Throws the system's error, for
    /// example if the port is taken.
    /// - Parameter socket: one on which an earlier process has listened. It is closed if it has another address.
    public static func start(
        on endpoint: Endpoint, inheriting socket: Int32? = nil, group: any EventLoopGroup, services: EdgeServices,
        settings: EdgeSettings = EdgeSettings()
    ) async throws -> PublicServer {
        let shared = SharedServerState(services: services, settings: settings, isRestarted: socket != nil)
        // SwiftNIO traps if it cannot start a thread, and at the first download other programs may have taken all tasks.
        _ = SharedServerState.loaders
        let channel = try await listen(on: endpoint, inheriting: socket, group: group, shared: shared).get()
        let port = channel.localAddress?.port.flatMap { UInt16(exactly: $0) } ?? endpoint.port
        let server = PublicServer(
            endpoint: Endpoint(address: endpoint.address, port: port), channel: channel, group: group, shared: shared)
        server.watch(channel)
        return server
    }

    private static func listen(
        on endpoint: Endpoint, inheriting socket: Int32? = nil, group: any EventLoopGroup, shared: SharedServerState
    ) -> EventLoopFuture<any Channel> {
        // The address is numeric, so it needs no name look-up. A look-up would fail for IPv6 on machines whose only
        // IPv6 address is the loopback address.
        let address: SocketAddress
        do {
            address = try SocketAddress(ipAddress: endpoint.address.description, port: Int(endpoint.port))
        } catch {
            return group.next().makeFailedFuture(error)
        }
        let batch = UInt(shared.settings.pacesAccepting ? AcceptPacingHandler.batch : 64)
        let inherited = socket.flatMap { keep($0, ifAt: address) }
        var bootstrap = ServerBootstrap(group: group)
        if inherited != nil {
            // `DelayedAcknowledgementHandler` expects the system's default.
            bootstrap = bootstrap.serverChannelOption(.tcpOption(.quickAcknowledgements), value: 1)
        } else if address.protocol == .inet6 {
            // Some systems keep IPv4 away from such a socket by default.
            bootstrap = bootstrap.serverChannelOption(
                ChannelOptions.Types.SocketOption(level: .ipv6, name: .ipv6_v6only), value: 0)
        }
        bootstrap =
            bootstrap
            .serverChannelOption(.backlog, value: backlog)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelOption(.maxMessagesPerRead, value: batch)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptBackoffHandler(shared: shared))
                    try channel.pipeline.syncOperations.addHandler(SilenceHandler(shared: shared))
                    try channel.pipeline.syncOperations.addHandler(
                        DelayedAcknowledgementHandler(allowance: shared.services.allowance))
                    guard shared.settings.pacesAccepting else { return }
                    try channel.pipeline.syncOperations.addHandler(AcceptPacingHandler(shared: shared))
                }
            }
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try setOptions(of: channel)
                    try channel.pipeline.syncOperations.addHandler(Connection(shared: shared, channel: channel))
                }
            }
        guard let inherited else { return bootstrap.bind(to: address) }
        let channel = bootstrap.withBoundSocket(inherited)
        // SwiftNIO has just given the socket its default backlog, and does not apply the option.
        Glibc.listen(inherited, backlog)
        return channel
    }

    private static func keep(_ socket: Int32, ifAt address: SocketAddress) -> Int32? {
        var (own, length) = (sockaddr_storage(), socklen_t(MemoryLayout<sockaddr_storage>.size))
        let isThere = withUnsafeMutablePointer(to: &own) { own in
            own.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(socket, $0, &length) == 0 }
                && address.withSockAddr { memcmp($0, own, $1) == 0 }
        }
        if !isThere { close(socket) }
        return isThere ? socket : nil
    }

    /// Sets the options directly. `ServerBootstrap` would create a future for each option, which is too slow in a flood
    /// of connections.
    private static func setOptions(of channel: any Channel) throws {
        guard let options = channel.syncOptions else { preconditionFailure("a socket's channel has options") }
        try options.setOption(.tcpOption(.tcp_nodelay), value: 1)
        try options.setOption(.maxMessagesPerRead, value: 1)
        try options.setOption(.allowRemoteHalfClosure, value: true)
        try options.setOption(.writeBufferWaterMark, value: Connection.waterMarks)
        try options.setOption(
            .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: Connection.readSize))
    }

    /// Listens on a second port too, until the returned listener is closed. A certificate authority checks a host on
    /// port 80 or 443, and this server may use a different port.
    public func listen(alsoOn port: UInt16) async throws -> ExtraListener {
        let other = Endpoint(address: endpoint.address, port: port)
        return ExtraListener(channel: try await Self.listen(on: other, group: group, shared: shared).get())
    }

    /// An open port besides the server's own.
    public struct ExtraListener: Sendable {
        let channel: any Channel

        public var isOpen: Bool { channel.isActive }

        public func close() async { try? await channel.close() }
    }

    /// Reopens the listening socket when an error has closed it. The error may be harmless: accept(2) also reports
    /// network errors that have nothing to do with the listening socket.
    private func watch(_ channel: any Channel) {
        channel.closeFuture.whenComplete { [self] _ in
            guard !shared.isStopping else { return }
            channel.eventLoop.scheduleTask(in: Self.reopening) { self.reopen() }
        }
    }

    private func reopen() {
        guard !shared.isStopping else { return }
        Self.listen(on: endpoint, group: group, shared: shared).whenComplete { [self] result in
            switch result {
            case .success(let channel):
                self.channel.withLock { $0 = channel }
                watch(channel)
                if shared.isStopping { channel.close(promise: nil) }
                shared.services.listenerFailed(nil)
            case .failure(let error):
                shared.services.listenerFailed(error)
                group.next().scheduleTask(in: Self.reopening) { self.reopen() }
            }
        }
    }

    /// Stops accepting connections, but lets the responses in progress continue. Returns as soon as each response has
    /// reserved allowance for all its remaining bytes. The responses may still be sending then. The port stays open.
    public func letResponsesEnd() async -> RemainingResponses {
        let channel = channel.withLock { $0 }
        let port = try? await channel.eventLoop.submit {
            try channel.syncOptions?.setOption(.autoRead, value: false)
            return try channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) {
                fcntl($0, F_DUPFD_CLOEXEC, 0)
            }
        }.get()
        let end = ContinuousClock.now + Self.timeForRequests
        repeat { try? await Task.sleep(for: Self.timeForRequests / 10) } while shared.openCount > 0 && .now < end
        let ended = shared.stop(on: channel.eventLoop)
        try? await channel.close()
        // Waits until the signal to stop has reached all connections. The signal was queued on their event loops, so it
        // has arrived once each loop has run a task that was queued later.
        for loop in group.makeIterator() { try? await loop.submit {}.get() }
        return RemainingResponses(shared: shared, ended: ended, port: port == -1 ? nil : port)
    }

    /// Responses that continue after the server has stopped.
    public struct RemainingResponses: Sendable {
        let shared: SharedServerState
        let ended: EventLoopFuture<Void>
        /// The listening socket, at which new readers wait. The caller passes it on, or closes it.
        public let port: Int32?

        public var count: Int { shared.openCount }
        /// The bytes that they still have to get from buckets and websites.
        public var unfetched: ByteCount { shared.unfetched }

        /// Returns when all responses have ended.
        public func end() async { try? await ended.get() }
    }

    /// Stops accepting connections, waits up to `grace` for responses to end, then closes the remaining connections.
    public func shutDown(grace: Duration) async -> ShutdownReport {
        let channel = channel.withLock { $0 }
        let loop = channel.eventLoop
        let ended = shared.stop(on: loop)
        try? await channel.close()
        let inTime = loop.makePromise(of: Bool.self)
        let clock = loop.scheduleTask(in: .nanoseconds(grace.wholeNanoseconds)) { inTime.succeed(false) }
        ended.whenComplete { _ in inTime.succeed(true) }
        guard (try? await inTime.futureResult.get()) != true else {
            clock.cancel()
            return ShutdownReport(cut: 0)
        }
        shared.cut()
        try? await ended.get()
        return ShutdownReport(cut: shared.responsesCut)
    }
}
