internal import Allowance
public import Membership
public import NIOCore
@_spi(Verification) public import Primitives
internal import Synchronization

/// The UDP sockets over which this node gossips with its neighbours. Each datagram is encrypted for its receiver and
/// charged to the allowance as traffic between nodes. Data are sent to an endpoint only after the receiver has answered
/// a challenge: it has returned a random number that was sent to that endpoint. Dropped datagrams are counted by
/// reason.
public final class DatagramTransport: Sendable {
    private let statementVerifier: StatementVerifier
    private let allowance: LockedAllowance
    private let refusesPrivate: Bool
    private let sealer: DatagramSealer
    let validation = Mutex(EndpointHandshake())
    /// The probes that wait for an answer, by nonce.
    let probing = Mutex<[UInt64: AsyncStream<Void>.Continuation]>([:])
    private let received: @Sendable (Verified<Envelope>, NodeID) -> Void
    private let onOutage: @Sendable (DatagramOutage?) -> Void
    private let failures = Mutex(OutageDetector())
    private let start = ContinuousClock.now
    private let counter = Mutex(DatagramCounts())
    private let sockets = Mutex<[DatagramSocket]>([])

    private init(
        _ sealer: DatagramSealer, _ statementVerifier: StatementVerifier, _ allowance: LockedAllowance,
        refusesPrivate: Bool,
        received: @escaping @Sendable (Verified<Envelope>, NodeID) -> Void,
        onOutage: @escaping @Sendable (DatagramOutage?) -> Void
    ) {
        self.sealer = sealer
        self.statementVerifier = statementVerifier
        self.allowance = allowance
        self.refusesPrivate = refusesPrivate
        self.received = received
        self.onOutage = onOutage
    }

    /// Binds one socket at each address. For port 0 the system chooses a port.
    /// - Parameters:
    ///   - refusesPrivate: whether to send nothing to private addresses.
    ///   - received: called on the sockets' event loops; must not block.
    ///   - onOutage: called with the reason when no datagrams can be sent, possibly many times in one outage. Called
    ///     with nil when the outage ends.
    public static func bind(
        to addresses: [Endpoint], on group: any EventLoopGroup, identity: Identity,
        statementVerifier: StatementVerifier,
        networkKey: Bytes32, allowance: LockedAllowance, refusesPrivate: Bool = false,
        received: @escaping @Sendable (Verified<Envelope>, NodeID) -> Void,
        onOutage: @escaping @Sendable (DatagramOutage?) -> Void = { _ in }
    ) async throws -> DatagramTransport {
        let datagrams = DatagramTransport(
            DatagramSealer(identity: identity, statementVerifier: statementVerifier, networkKey: networkKey),
            statementVerifier, allowance,
            refusesPrivate: refusesPrivate, received: received, onOutage: onOutage)
        // If there is an IPv4 socket, the IPv6 sockets must not receive IPv4 too. If there is no IPv4 socket, an IPv6
        // wildcard socket serves both families.
        let separate = addresses.contains { !$0.address.isIPv6 }
        do {
            for address in addresses {
                let socket = try await DatagramSocket.bind(
                    to: address, onlyIPv6: separate, on: group, receive: { datagrams.receive($0, from: $1) },
                    shut: { onOutage($0.map { .unbound(address, $0) }) })
                datagrams.sockets.withLock { $0.append(socket) }
            }
        } catch {
            await datagrams.close()
            throw error
        }
        return datagrams
    }

    /// The addresses of the sockets, with the ports that the system chose.
    public var endpoints: [Endpoint] { sockets.withLock { $0.map(\.endpoint) } }

    public var counts: DatagramCounts { counter.withLock { $0 } }

    /// Encrypts with another network's key from now on.
    public func enter(networkKey: Bytes32) {
        sealer.enter(networkKey: networkKey)
        validation.withLock { $0 = EndpointHandshake() }
    }

    public func close() async {
        let closing = sockets.withLock { sockets in
            defer { sockets = [] }
            return sockets
        }
        for socket in closing { await socket.close() }
    }

    /// Sends an envelope if the receiver's card has a reachable address and enough allowance is left. Never blocks. If
    /// the receiver's endpoint has not answered a challenge yet, the envelope waits a few seconds for the answer.
    public func send(_ envelope: Envelope, to receiver: NodeID) {
        guard let card = statementVerifier.card(of: receiver), let route = route(to: card.endpoints) else {
            return drop(.unroutable)
        }
        let steps = validation.withLock {
            $0.send(envelope.wireBytes, to: receiver, at: route.endpoint, now: now)
        }
        for step in steps { take(step, with: card) }
    }

    var now: Instant { .zero + (.now - start) }

    /// Carries out a step. Returns the payload if one is to be delivered.
    @discardableResult
    private func take(_ step: EndpointHandshake.Step, with card: ContactCard) -> [UInt8]? {
        switch step {
        case .send(let content, let endpoint):
            if let route = route(to: [endpoint]) {
                transmit(content, over: route, for: card)
            } else {
                drop(.unroutable)
            }
        case .drop(let reason): drop(reason)
        case .probed(let nonce): probing.withLock { $0[nonce] }?.yield()
        case .deliver(let payload): return payload
        }
        return nil
    }

    /// - Parameter ended: called once, with true if the system accepted the datagram.
    func transmit(
        _ content: DatagramPayload, over route: Route, for card: ContactCard,
        ended: @escaping @Sendable (Bool) -> Void = { _ in }
    ) {
        func drop(_ reason: DropReason) {
            self.drop(reason)
            ended(false)
        }
        let datagram: [UInt8]
        switch sealer.seal(content.wireBytes, for: card) {
        case .success(let sealed): datagram = sealed
        case .failure(let reason): return drop(reason)
        }
        let cost = Self.cost(of: datagram.count, with: route.endpoint)
        let periodNumber = allowance.periodNumber
        guard let traffic = allowance.spendOnDatagram(cost) else { return drop(.unaffordable) }
        route.socket.send(datagram, to: route.address) { [self] error in
            note(error, to: route)
            guard error == nil else {
                allowance.creditDatagram(cost, to: traffic, debitedIn: periodNumber)
                self.drop(.unsendable)
                return ended(false)
            }
            counter.withLock {
                $0.sent &+= 1
                $0.bytesSent += cost
            }
            ended(true)
        }
    }

    /// Reports the beginning and the end of an outage, in which no datagram can be sent.
    private func note(_ error: Int32?, to route: Route) {
        let verdict = failures.withLock { $0.note(error, isIPv6: route.endpoint.address.isIPv6, at: now) }
        switch verdict {
        case .unchanged: break
        case .failing(let number): onOutage(.unsendable(number, from: route.socket.endpoint))
        case .over: onOutage(nil)
        }
    }

    private static func cost(of count: Int, with peer: Endpoint) -> ByteCount {
        ByteCount(Int64(count) + PacketHeaders.udp(isIPv6: peer.address.isIPv6))
    }

    struct Route {
        let socket: DatagramSocket
        let address: SocketAddress
        let endpoint: Endpoint
    }

    /// The route to the first of the endpoints that one of the sockets can reach.
    func route(to endpoints: [Endpoint]) -> Route? {
        sockets.withLock { sockets in
            // Skips endpoints that cannot belong to a single host, such as multicast addresses. New cards with such
            // endpoints are refused, but stored cards may still contain them.
            for endpoint in endpoints where endpoint.isUnicast && !(refusesPrivate && endpoint.address.isPrivate) {
                for socket in sockets {
                    guard let address = socket.address(of: endpoint) else { continue }
                    return Route(socket: socket, address: address, endpoint: endpoint)
                }
            }
            return nil
        }
    }

    func receive(_ bytes: [UInt8], from source: Endpoint) {
        counter.withLock {
            $0.received &+= 1
            $0.bytesReceived += Self.cost(of: bytes.count, with: source)
        }
        allowance.recordReceived(Self.cost(of: bytes.count, with: source))
        let opened: DatagramSealer.Opened
        switch sealer.open(bytes) {
        case .success(let content): opened = content
        case .failure(let reason): return drop(reason)
        }
        guard statementVerifier.ban(of: opened.sender) == nil else { return drop(.banned) }
        guard let content = try? DatagramPayload(wireBytes: opened.payload) else { return drop(.malformed) }
        guard let card = statementVerifier.card(of: opened.sender) else { return drop(.unknownSender) }
        let arrival = EndpointHandshake.DatagramOrigin(
            sender: opened.sender, epoch: opened.epoch, counter: opened.counter, source: source,
            // A neighbour behind the same router may send from a private address that this node must not use. The reply
            // then goes to an endpoint from the neighbour's card.
            reply: route(to: [source] + card.endpoints)?.endpoint ?? source,
            endpoint: route(to: card.endpoints)?.endpoint)
        for step in validation.withLock({ $0.receive(content, arrival, now: now) }) {
            guard let payload = take(step, with: card) else { continue }
            guard var envelope = try? Envelope(wireBytes: payload) else { return drop(.malformed) }
            // News that cannot be verified is left out. The rest of the pulse remains valid.
            envelope.news = statementVerifier.verifying(envelope.news).map(\.value)
            received(Verified(checked: envelope), opened.sender)
        }
    }

    private func drop(_ reason: DropReason) {
        counter.withLock { $0.drop(reason) }
    }
}
