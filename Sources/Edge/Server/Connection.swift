import NIOCore
import Primitives
import Transport

/// One client's connection. It reads request heads and answers one request after the other. It reads nothing while it
/// answers. So it buffers at most one request, and any bytes that arrived together with that request.
final class Connection: ChannelDuplexHandler, RoundMember {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    enum Phase {
        /// Waiting for a request head, or the rest of one.
        case idle
        case receiving(PeerBody)
        /// A small response waits until the allowance record on disk counts its bytes as spent.
        case paying(UnpaidResponse)
        /// Waiting for an answer from another part of this node.
        case asking
        /// The website is answering, and reads the request's body as it needs it.
        case handling(WebExchange)
        case sending(FileResponseSender)
        /// The client speaks BitTorrent.
        case seeding(TorrentPeer)
        /// The last response is written; waiting for the client to close its side.
        case lingering
        case closed
    }

    static let readSize = 16 << 10
    /// The limits on response bytes that the socket has not taken yet. The connection stops answering above `high` and
    /// resumes below `low`.
    static let waterMarks = ChannelOptions.Types.WriteBufferWaterMark(low: 32 << 10, high: 64 << 10)

    let shared: SharedServerState
    let channel: any Channel
    let loop: any EventLoop
    let rounds: RequestRounds
    let localPort: Int?
    private(set) var context: ChannelHandlerContext?
    var phase = Phase.idle {
        didSet { if case .idle = phase {} else { isChannelEmpty = false } }
    }
    var head = HTTPRequestHead()
    var current = CurrentRequest()
    lazy var number = UInt64.random(in: 0 ... .max)
    // Memory that one request after the other uses.
    var decodedPath: [UInt8] = []
    /// The bytes of files that readers have got over this connection.
    var carried = ByteCount.zero
    /// Response bytes that are already charged to the allowance ("paid"), but not yet handed to the channel.
    var outgoing = ByteBuffer()
    var date = HTTPDate()
    /// The address at the other end of the connection. Its place is looked up once, and kept in `peerPlace`.
    private(set) var peer = IPAddress.v4(0)
    /// Whether `peer` is among the trusted proxies.
    private(set) var mayBeProxy = false
    var peerPlace: Place??
    /// Whether the client uses TLS. The first bytes from the client show this.
    var encryption = Encryption.undecided(ByteBuffer())
    /// Whether this handler has received bytes since the flag was last reset. With TLS, a read from the socket may
    /// yield no decrypted bytes, and `EncryptedSocketAdapter` then requests another read.
    var hasReceived = false
    /// Nil until the connection has been admitted.
    var slot: ConnectionSlot?
    var socket: ClientSocketOptions
    var buffers = SendBuffers()
    /// The connection's cost on the wire; nil if the settings say that only payload is counted.
    var usage: ConnectionUsage?
    /// Whether the connection can close without waiting for the client. It can if the client sends no further request
    /// and the response is small.
    var skipsLingering = false

    var reader = RequestReader()
    var timer = DeadlineTimer()
    /// Checks the client's pace while the socket has not taken all bytes of large responses; nil at other times.
    var unsent: ResponsePaceCheck?
    /// Whether the channel is known to hold no bytes for the socket. In all phases but `idle`, other code writes to it too.
    var isChannelEmpty = true
    private(set) var isStopping = false
    private var isAdvancing = false
    private var lingered = 0
    /// See `DelayedAcknowledgementHandler`.
    private var mayDelayAcknowledgements = false

    init(shared: SharedServerState, channel: any Channel) {
        self.shared = shared
        self.channel = channel
        loop = channel.eventLoop
        (rounds, localPort) = (shared.rounds(of: loop), channel.localAddress?.port)
        socket = ClientSocketOptions(channel)
    }

    var services: EdgeServices { @inline(__always) _read { yield shared.services } }
    var settings: EdgeSettings { @inline(__always) _read { yield shared.settings } }

    /// Whether the current request is the last one that this connection accepts.
    var isLast: Bool { !head.keepsAlive || isStopping }

    private var isWritable: Bool { isChannelEmpty || channel.isWritable }

    // MARK: Channel events

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
    }

    func channelActive(context: ChannelHandlerContext) {
        guard let address = context.remoteAddress?.ipAddress.flatMap({ IPAddress($0) }) else { return close() }
        (peer, mayBeProxy) = (address, settings.trustedProxies.contains(address))
        mayDelayAcknowledgements = services.allowance.strangerShortage != nil
        if settings.countsPacketOverhead { usage = ConnectionUsage(with: peer, services.allowance) }
        slot = ConnectionSlot(for: channel, from: peer, shared)
        guard slot != nil else { return close() }
        expect(within: settings.idleLimit)
        context.read()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data)
        hasReceived = true
        guard encryption.isDecided || !beginEncryption(with: bytes) else { return }
        switch phase {
        case .lingering:
            lingered += bytes.readableBytes
            // A web server reads the refusal of an upload only if it can go on writing. On this machine, that costs nothing.
            let isFree = head.contentLength > 0 && isFromProxy && isOnThisMachine
            if lingered > RequestReader.aheadLimit, !isFree { close() } else { context.read() }
        case .closed: break
        case .seeding(let peer): peer.receive(bytes.readableBytesView)
        case .idle, .receiving, .paying, .asking, .handling, .sending: reader.append(bytes)
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        switch phase {
        case .idle, .receiving:
            answerReceived()
            if outgoing.readableBytes > 0 { rounds.add(self, on: loop) }
        case .seeding: context.read()
        case .paying, .asking, .sending: if reader.isTooFarAhead() { close() }
        case .handling(let exchange):
            if reader.isTooFarAhead(of: exchange.unread) { close() } else { exchange.deliverPart() }
        case .lingering, .closed: break
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        // A response may be waiting for the end of its round.
        if event is SharedServerState.CloseSignal { flush() }
        switch event {
        case ChannelEvent.inputClosed:
            reader.inputEnded = true
            switch phase {
            case .idle, .receiving: advance()
            case .handling(let exchange): exchange.deliverPart()
            case .lingering, .seeding: close()
            // If the client has reset the connection, this is the last chance to find out what was sent.
            case .sending: if !settleUsage() { close() }
            case .paying, .asking, .closed: break
            }
        case SharedServerState.CloseSignal.stop:
            isStopping = true
            switch phase {
            case .idle where reader.isEmpty:
                followBacklog()
                if unsent == nil { close() }
            case .lingering: if unsent == nil { close() }
            case .seeding: close()
            case .sending(let response): response.reserveRest()
            // Browsers ask for events again, and continue uploads, once the node is back.
            case .handling(let exchange): if exchange.isReading || exchange.unread > 0 { close() }
            case .idle, .receiving, .paying, .asking, .closed: break
            }
        case SharedServerState.CloseSignal.cut: close()
        default: break
        }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable, case .idle = phase { advance() }
    }

    /// Ignores the channel's own requests to read: this class decides when to read. The channel also calls this method
    /// after a failed write, and then closes without notice. If the other side has reset the connection, this call is
    /// the last chance to find out what was sent.
    func read(context: ChannelHandlerContext) {
        switch phase {
        case .sending, .seeding: settleUsageIfDead()
        case .idle, .receiving, .paying, .asking, .handling, .lingering: if unsent != nil { settleUsageIfDead() }
        case .closed: break
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        close()
    }

    func channelInactive(context: ChannelHandlerContext) {
        abandon()
        encryption = .none
        self.context = nil
        if let slot { shared.leave(channel, slot.ticket) }
        slot = nil
        if exchange(&buffers.areLarge, with: false) { shared.giveBackLargeBuffers() }
    }

    // MARK: One request after the other

    /// Processes requests as far as the received bytes allow.
    func advance() {
        guard !isAdvancing else { return }
        answerReceived()
        flush()
    }

    private func answerReceived() {
        guard !isAdvancing, context != nil else { return }
        isAdvancing = true
        defer { isAdvancing = false }
        loop: while isWritable {
            switch phase {
            case .idle:
                if reader.hasSiteRequest, isOnThisMachine {
                    answerSiteRequest()
                    break loop
                }
                guard takeHead() else { break loop }
                answer()
                // A client may send many requests without reading the small responses. So the responses are handed to
                // the channel, which becomes unwritable when too many are waiting.
                if outgoing.readableBytes > Self.readSize { flush() }
            case .receiving(let body):
                guard let bytes = reader.takeBody(body.length) else {
                    if reader.inputEnded { close() } else { context?.read() }
                    break loop
                }
                perform(body, bytes)
            case .paying, .asking, .handling, .sending, .seeding, .lingering, .closed:
                break loop
            }
        }
    }

    /// Reads the next request head. Returns false if there is none; the connection then reads more bytes or begins to
    /// close.
    private func takeHead() -> Bool {
        do throws(HTTPError) {
            guard let length = try reader.headLength() else {
                awaitHead()
                return false
            }
            guard slot?.begin() == true else {
                close()
                return false
            }
            (skipsLingering, current) = (false, CurrentRequest())
            usage?.measure(socket)
            try reader.takeHead(length, into: &head)
            current.client = client
            current.reader = currentReader
            head.traits = currentReader.program.traits
            if mayDelayAcknowledgements, head.method != .post {
                mayDelayAcknowledgements = false
                socket.acknowledgeAtOnce()
            }
            if shared.proxies.hasUnnamed, head.namesClient { shared.proxies.tell(named: peer) }
            skipsLingering = !head.keepsAlive && head.contentLength == 0
            return true
        } catch {
            // It is not known where the next request would begin, so the connection has to end.
            head.keepsAlive = false
            refuse(error)
            return false
        }
    }

    /// If the connection closes without an answer, the site sends the file itself.
    private func answerSiteRequest() {
        do {
            guard let request = try reader.takeSiteRequest() else { return awaitHead() }
            if takeHead() { answer(request) }
        } catch {
            close()
        }
    }

    private func awaitHead() {
        if reader.isEmpty {
            reader.clear()
            if outgoing.capacity > Self.readSize { flush(); outgoing = ByteBuffer() }
        }
        rest()
        if reader.inputEnded { linger() } else { context?.read() }
    }

    /// Reports that no request is in progress. When other connections need a slot, the one that has been idle longest
    /// is closed first.
    func rest() {
        if unsent == nil { slot?.report(.idle) }
    }

    /// Ends the current response, and the connection if it was the last one.
    func finishResponse() {
        if isLast || reader.isAtEnd { return linger() }
        phase = .idle
        head.clear()
        current = CurrentRequest()
        expect(within: unsent?.period ?? settings.idleLimit)
    }

    // MARK: Time

    /// Sets a time limit for the current phase.
    func expect(within limit: Duration) { timer.expect(within: limit, start: startTimer) }

    private func startTimer(_ deadline: NIODeadline) -> Scheduled<Void> {
        let bound = NIOLoopBound(self, eventLoop: loop)
        return loop.scheduleTask(deadline: deadline) { bound.value.lookAtClock() }
    }

    private func lookAtClock() {
        if case .closed = phase { return }
        guard timer.isOver(start: startTimer) else { return }
        switch phase {
        case .idle where unsent != nil, .lingering where unsent != nil:
            guard let pace = unsent?.checkPace(socket, settings) else { return closeAsSlow() }
            slot?.report(pace)
            if let unsent { expect(within: unsent.period) }
        case .seeding(let peer): peer.timerFired()
        case .sending(let response): if !response.keepsPace() { closeAsSlow() }
        case .idle where !reader.isEmpty, .receiving:
            // If the body is late, the head is not cleared, because `refuse` reads the method from it. Only nodes send
            // POST requests, and an error response to a node needs `PeerResponse.refusalMark`.
            var isStranger = false
            if case .receiving(let body) = phase {
                body.giveBack()
                isStranger = self.isStranger(body.signed.signer)
            }
            phase = .idle
            head.keepsAlive = false
            refuse(HTTPError(.requestTimeout, "The request was not complete in time."), isStranger: isStranger)
            flush()
        case .idle, .paying, .asking, .handling, .lingering, .closed: close()
        }
    }

    private func closeAsSlow() {
        shared.count(.slow)
        close()
    }
}
