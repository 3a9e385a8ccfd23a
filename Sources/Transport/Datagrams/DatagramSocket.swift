internal import Glibc
internal import NIOCore
internal import NIOPosix
internal import Primitives
internal import Synchronization

/// A UDP socket that is bound again whenever the system closes it.
///
/// It calls sendto(2) directly, because swift-nio closes a socket after most write errors. With direct calls, an error
/// affects one datagram only, so a member that cannot be reached does not disturb the others.
final class DatagramSocket: Sendable {
    /// The pause between attempts to bind again.
    private static let pause = TimeAmount.seconds(1)

    /// The address that the socket is bound to, with the port that the system chose.
    let endpoint: Endpoint
    let eventLoop: any EventLoop
    let onlyIPv6: Bool
    private let receive: @Sendable ([UInt8], _ source: Endpoint) -> Void
    private let shut: @Sendable ((any Error)?) -> Void
    private let phase: Mutex<Phase>

    private enum Phase {
        case open(any Channel)
        case shut
        case closed
    }

    private init(
        _ channel: any Channel, _ endpoint: Endpoint, onlyIPv6: Bool,
        receive: @escaping @Sendable ([UInt8], _ source: Endpoint) -> Void,
        shut: @escaping @Sendable ((any Error)?) -> Void
    ) {
        self.endpoint = endpoint
        eventLoop = channel.eventLoop
        self.onlyIPv6 = onlyIPv6
        self.receive = receive
        self.shut = shut
        phase = Mutex(.open(channel))
    }

    /// - Parameter shut: called with the error after each failed attempt to bind again, and with nil after a successful
    ///   one.
    static func bind(
        to endpoint: Endpoint, onlyIPv6: Bool, on group: any EventLoopGroup,
        receive: @escaping @Sendable ([UInt8], _ source: Endpoint) -> Void,
        shut: @escaping @Sendable ((any Error)?) -> Void = { _ in }
    ) async throws -> DatagramSocket {
        let channel = try await open(endpoint, onlyIPv6: onlyIPv6, on: group.next(), receive).get()
        let port = channel.localAddress?.port.flatMap { UInt16(exactly: $0) } ?? endpoint.port
        let socket = DatagramSocket(
            channel, Endpoint(address: endpoint.address, port: port), onlyIPv6: onlyIPv6, receive: receive, shut: shut)
        socket.watch(channel)
        return socket
    }

    private static func open(
        _ endpoint: Endpoint, onlyIPv6: Bool, on loop: any EventLoop,
        _ receive: @escaping @Sendable ([UInt8], _ source: Endpoint) -> Void
    ) -> EventLoopFuture<any Channel> {
        // Runs on the event loop, so that the same thread makes the socket each time: a socket belongs to the network
        // namespace of the thread that makes it.
        loop.flatSubmit {
            var bootstrap = DatagramBootstrap(group: loop)
                .channelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.addHandler(DatagramReceiver(receive: receive))
                    }
                }
            if endpoint.address.isIPv6 {
                let option = ChannelOptions.Types.SocketOption(level: .ipv6, name: .ipv6_v6only)
                bootstrap = bootstrap.channelOption(option, value: onlyIPv6 ? 1 : 0)
            }
            do {
                let address = try SocketAddress(ipAddress: endpoint.address.description, port: Int(endpoint.port))
                return bootstrap.bind(to: address)
            } catch {
                return loop.makeFailedFuture(error)
            }
        }
    }

    private func watch(_ channel: any Channel) {
        channel.closeFuture.whenComplete { [self] _ in
            let isLost = phase.withLock { phase in
                if case .closed = phase { return false }
                phase = .shut
                return true
            }
            if isLost { eventLoop.scheduleTask(in: Self.pause) { self.reopen() } }
        }
    }

    private func reopen() {
        guard case .shut = phase.withLock(\.self) else { return }
        Self.open(endpoint, onlyIPv6: onlyIPv6, on: eventLoop, receive).whenComplete { [self] result in
            switch result {
            case .success(let channel):
                let isWanted = phase.withLock { phase in
                    if case .closed = phase { return false }
                    phase = .open(channel)
                    return true
                }
                guard isWanted else { return channel.close(promise: nil) }
                watch(channel)
                shut(nil)
            case .failure(let error):
                shut(error)
                eventLoop.scheduleTask(in: Self.pause) { self.reopen() }
            }
        }
    }

    /// The open channel; nil while the socket is closed.
    var channel: (any Channel)? {
        if case .open(let channel) = phase.withLock(\.self) { channel } else { nil }
    }

    func close() async {
        let last = phase.withLock { phase in
            defer { phase = .closed }
            return phase
        }
        if case .open(let channel) = last { try? await channel.close() }
    }

    /// The endpoint in the form that this socket needs; nil if the socket cannot reach its address family.
    func address(of target: Endpoint) -> SocketAddress? {
        let text: String
        switch (target.address.isIPv6, endpoint.address.isIPv6) {
        case (false, true):
            // If there is no separate IPv4 socket, a socket bound to the IPv6 wildcard address reaches IPv4 hosts
            // through IPv4-mapped addresses.
            guard endpoint.address == .v6(high: 0, low: 0), !onlyIPv6 else { return nil }
            text = "::ffff:\(target.address)"
        case (true, false):
            return nil
        case (true, true), (false, false):
            text = target.address.description
        }
        return try? SocketAddress(ipAddress: text, port: Int(target.port))
    }

    /// Sends at once or not at all: a datagram that the system cannot take now would be useless a second later.
    /// - Parameter ended: called once, with nil if the datagram was sent, and otherwise with the system's error number.
    func send(_ datagram: [UInt8], to address: SocketAddress, ended: @escaping @Sendable (Int32?) -> Void) {
        guard let channel else { return ended(ENOTCONN) }
        guard eventLoop.inEventLoop else {
            return eventLoop.execute { ended(Self.send(datagram, to: address, by: channel)) }
        }
        ended(Self.send(datagram, to: address, by: channel))
    }

    /// Runs on the channel's loop. Only this loop closes the descriptor, so the descriptor stays open until this
    /// function returns.
    private static func send(_ datagram: [UInt8], to address: SocketAddress, by channel: any Channel) -> Int32? {
        let number = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable {
            (descriptor: NIOBSDSocket.Handle) -> Int32 in
            address.withSockAddr { address, length in
                let flags = Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL)
                while true {
                    let count = sendto(descriptor, datagram, datagram.count, flags, address, socklen_t(length))
                    if count >= 0 { return 0 }
                    if errno != EINTR { return errno }
                }
            }
        }
        return number == 0 ? nil : number ?? ENOTCONN
    }
}

/// Passes on the datagrams that a socket receives.
private final class DatagramReceiver: ChannelInboundHandler, Sendable {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>

    private let receive: @Sendable ([UInt8], _ source: Endpoint) -> Void

    init(receive: @escaping @Sendable ([UInt8], _ source: Endpoint) -> Void) {
        self.receive = receive
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let datagram = unwrapInboundIn(data)
        guard let source = Endpoint(datagram.remoteAddress) else { return }
        receive(Array(datagram.data.readableBytesView), source)
    }

    /// Ignores errors such as an unreachable port: they affect one datagram only.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {}
}

extension Endpoint {
    /// Returns nil if the address is not an IP address.
    fileprivate init?(_ address: SocketAddress) {
        guard let host = address.ipAddress.flatMap({ IPAddress($0) }),
            let port = address.port.flatMap({ UInt16(exactly: $0) })
        else { return nil }
        self.init(address: host, port: port)
    }
}

extension IPAddress {
    var isIPv6: Bool {
        switch self {
        case .v4: false
        case .v6: true
        }
    }
}
