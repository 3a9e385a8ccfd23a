import NIOCore
import NIOPosix
import Primitives
import Synchronization
import Torrent
import Transport

/// State shared by all connections of a server.
final class SharedServerState: Sendable {
    let services: EdgeServices
    let settings: EdgeSettings
    /// Limits how many request bodies are received from members at the same time.
    let bodies: ConcurrencyLimiter<NodeID>
    /// Limits how many request bodies are received at the same time from nodes that ask to join. A separate limit for
    /// each node would not help, since a node can invent any number of keys.
    let joinBodies: ConcurrencyLimiter<NodeID>
    let lookUps: ConcurrencyLimiter<AddressRange>
    /// Limits the simultaneous downloads of readers.
    let downloads: ConcurrencyLimiter<AddressRange>
    /// Readers who have waited for a restart are accepted before the certificates are loaded. Until then, they wait for these.
    let warmsUpUntil: NIODeadline
    let negativeCache = NegativeCache()
    let answerQuotas = AnswerQuotas()
    let line: SharedLine
    let proxies: ProxySetupReporter
    let torrentTracker = Mutex(TorrentTracker(generator: SeededGenerator(seed: .random(in: 0...UInt64.max))))
    /// For the torrents that have a client connected.
    let pieceOffers = Mutex<[InfoHashes: PieceOffers]>([:])
    /// Threads that read from the disk, so that the event loops do not wait for it; one per core. Their queue is
    /// bounded, since each connection adds at most one task at a time.
    static let loaders = NIOThreadPool.singleton
    /// So many connections get large `SendBuffers` before their speed is known.
    private static let largeBuffersAtOnce = 64
    private let largeBuffers = Mutex(0)
    private let state: Mutex<State>

    typealias Ticket = ConnectionLimiter<any Channel>.Ticket

    private struct State {
        var limiter: ConnectionLimiter<any Channel>
        var counts = EdgeCounts()
        /// Channels that are not closed yet, including those whose slot another connection has taken.
        var open: [ObjectIdentifier: any Channel] = [:]
        /// Channels that are accepted, and on the way to their event loops.
        var expected: Set<ObjectIdentifier> = []
        /// By their event loops.
        var rounds: [ObjectIdentifier: NIOLoopBound<RequestRounds>] = [:]
        var isStopping = false
        /// The number of responses cut off since `cut` was called; nil before that.
        var cut: Int?
        var unfetched = ByteCount.zero
        var whenEmpty: [EventLoopPromise<Void>] = []
    }

    /// Sent to connections that have to end.
    enum CloseSignal: Sendable {
        /// Finish the current response and accept no further request.
        case stop
        /// Close now, even in the middle of a response.
        case cut
    }

    init(services: EdgeServices, settings: EdgeSettings, isRestarted: Bool = false) {
        (self.services, self.settings, warmsUpUntil) = (services, settings, .now() + .seconds(isRestarted ? 3 : 0))
        line = SharedLine(rate: settings.rate)
        proxies = ProxySetupReporter(services)
        bodies = ConcurrencyLimiter(settings.bodyLimit, each: settings.memberBodyLimit)
        joinBodies = ConcurrencyLimiter(settings.joinBodyLimit, each: settings.joinBodyLimit)
        lookUps = ConcurrencyLimiter(settings.lookUpLimit, each: settings.prefixLookUpLimit)
        downloads = ConcurrencyLimiter(
            settings.downloadLimit ?? settings.connectionLimit, each: settings.prefixDownloadLimit)
        let limits = ConnectionLimiter<any Channel>.Limits(
            connections: settings.connectionLimit, reserve: min(settings.memberReserve, settings.connectionLimit / 4),
            perPrefix: settings.prefixConnectionLimit, perMember: settings.memberConnectionLimit)
        state = Mutex(State(limiter: ConnectionLimiter(limits)))
    }

    var counts: EdgeCounts {
        state.withLock { state in
            var counts = state.counts
            counts.connections = state.limiter.count
            counts.memberConnections = state.limiter.memberCount
            return counts
        }
    }

    func count(_ reason: EdgeCounts.Reason) {
        state.withLock { $0.counts[reason] &+= 1 }
    }

    // MARK: Coming and going

    /// Lets `makeRoom` count an accepted connection before it has entered.
    func expect(_ channel: any Channel) {
        state.withLock { _ = $0.expected.insert(ObjectIdentifier(channel)) }
        channel.closeFuture.whenComplete { _ in
            self.state.withLock { _ = $0.expected.remove(ObjectIdentifier(channel)) }
        }
    }

    /// Closes idle connections until so many new ones fit. Returns false if these should not be accepted yet.
    func makeRoom(for count: Int) -> Bool {
        let now = services.now()
        let (mayAccept, removed) = state.withLock { state in
            let (room, removed) = state.limiter.makeRoom(for: count + state.expected.count, at: now)
            if !removed.isEmpty { state.counts[.displaced] &+= removed.count }
            return (room == .enough || room == .busy && state.expected.isEmpty, removed)
        }
        for channel in removed { Self.cut(channel) }
        return mayAccept
    }

    /// Takes a slot for a connection, and may close an idle or slow connection to free the slot. Returns nil when no
    /// slot is free.
    func enter(_ channel: any Channel, from address: IPAddress) -> Ticket? {
        let origin = settings.trustedProxies.contains(address) ? Origin.proxy : .prefix(address.sitePrefix)
        let now = services.now()
        return displacing { state in
            state.expected.remove(ObjectIdentifier(channel))
            guard !state.isStopping else { return (nil, nil) }
            switch state.limiter.admit(channel, from: origin, at: now) {
            case .admitted(let ticket, let instead):
                state.open[ObjectIdentifier(channel)] = channel
                return (ticket, instead)
            case .full: state.counts[.connections] &+= 1
            case .prefixFull: state.counts[.connectionsOfPrefix] &+= 1
            }
            return (nil, nil)
        }
    }

    /// Changes the state. If the change takes a connection's slot away, closes that connection.
    private func displacing<Outcome: Sendable>(
        _ change: @Sendable (inout State) -> (Outcome, displaced: (any Channel)?)
    ) -> Outcome {
        let (outcome, displaced) = state.withLock { state in
            let (outcome, displaced) = change(&state)
            if displaced != nil { state.counts[.displaced] &+= 1 }
            return (outcome, displaced)
        }
        if let displaced { Self.cut(displaced) }
        return outcome
    }

    func leave(_ channel: any Channel, _ ticket: Ticket) {
        let waiting: [EventLoopPromise<Void>] = state.withLock { state in
            state.limiter.leave(ticket)
            state.open[ObjectIdentifier(channel)] = nil
            guard state.open.isEmpty else { return [] }
            defer { state.whenEmpty = [] }
            return state.whenEmpty
        }
        for promise in waiting { promise.succeed() }
    }

    /// Closes the connections that have been idle longest. Called when file descriptors or memory have run out.
    func shed() {
        let shed = state.withLock { state in
            state.counts[.descriptors] &+= 1
            let shed = state.limiter.shed(settings.connectionsToShed)
            state.counts[.displaced] &+= shed.count
            return shed
        }
        for channel in shed { Self.cut(channel) }
    }

    // MARK: Requests

    /// Call this on that loop.
    func rounds(of loop: any EventLoop) -> RequestRounds {
        state.withLock { state in
            let rounds = state.rounds[ObjectIdentifier(loop)] ?? NIOLoopBound(RequestRounds(), eventLoop: loop)
            state.rounds[ObjectIdentifier(loop)] = rounds
            return rounds
        }.value
    }

    /// Whether a client that is not a member is served now. This call can close another connection that is idle or
    /// slow.
    func servesStranger(_ ticket: Ticket) -> Bool {
        displacing { state in
            switch state.limiter.serveStranger(ticket) {
            case .served(let instead): return (true, instead)
            case .refused:
                state.counts[.strangers] &+= 1
                return (false, nil)
            }
        }
    }

    /// Returns false if another connection has taken the slot. The connection with this ticket is then about to be
    /// closed.
    func setPace(_ pace: ConnectionSlot.PaceLevel, of ticket: Ticket) -> Bool {
        state.withLock { $0.limiter.setPace(pace, of: ticket) }
    }

    enum DownloadAnswer { case taken, prefixFull, noMemory }

    /// Takes a slot for a download by a client with this address prefix. If none is free, closes a slow download and takes
    /// its slot: one of the same prefix, or any if memory is full.
    /// - Parameter hasOtherHolder: if so, no download is closed for lack of memory.
    func takeDownload(for prefix: AddressRange?, hasOtherHolder: @autoclosure () -> Bool = false) -> DownloadAnswer {
        let answer = downloads.take(for: prefix)
        guard answer != .taken else { return .taken }
        let isMemoryFull = answer == .full && settings.downloadLimit != nil
        let lacksMemory = isMemoryFull || settings.prefixDownloadLimit < settings.prefixRequestLimit
        if lacksMemory {
            count(.memory)
            if hasOtherHolder() { return .noMemory }
        }
        let hasRoom = displacing { state in
            var displaced: (any Channel)?
            if let prefix { displaced = state.limiter.removeSlowConnection(of: prefix) }
            if displaced == nil, isMemoryFull { displaced = state.limiter.removeSlowStranger() }
            return (displaced != nil, displaced)
        }
        guard hasRoom else { return lacksMemory ? .noMemory : .prefixFull }
        // The closed connection gives its slot back a moment later, on its own event loop.
        downloads.takeBeyond(for: prefix)
        return .taken
    }

    /// Whether a connection gets large `SendBuffers`. If so, it has to give them back when it ends.
    func takeLargeBuffers(isFast: Bool) -> Bool {
        let limit = isFast ? settings.largeBufferLimit : min(Self.largeBuffersAtOnce, settings.largeBufferLimit / 4)
        return largeBuffers.withLock { count in
            guard count < limit else { return false }
            count += 1
            return true
        }
    }

    func giveBackLargeBuffers() { largeBuffers.withLock { $0 -= 1 } }

    func recognise(_ ticket: Ticket, as member: NodeID) {
        state.withLock { $0.limiter.recognise(ticket, as: member) }
    }

    func countResponse(refusedFor reason: EdgeCounts.Reason?) {
        state.withLock { state in
            state.counts.responses &+= 1
            if let reason { state.counts[reason] &+= 1 }
        }
    }

    // MARK: Stopping

    /// Asks every connection to end. The future succeeds when all are closed.
    func stop(on loop: any EventLoop) -> EventLoopFuture<Void> {
        let promise = loop.makePromise(of: Void.self)
        let open: [any Channel] = state.withLock { state in
            state.isStopping = true
            if !state.open.isEmpty { state.whenEmpty.append(promise) }
            return Array(state.open.values)
        }
        if open.isEmpty { promise.succeed() }
        for channel in open { channel.pipeline.fireUserInboundEventTriggered(CloseSignal.stop) }
        return promise.futureResult
    }

    /// The connections that are not closed yet.
    var openCount: Int { state.withLock(\.open.count) }

    /// What readers still had to get from buckets and websites when the server stopped.
    var unfetched: ByteCount { state.withLock(\.unfetched) }

    func addUnfetched(_ size: ByteCount) { state.withLock { $0.unfetched += size } }

    var isStopping: Bool { state.withLock(\.isStopping) }

    /// Closes the connections that are still open.
    func cut() {
        let open = state.withLock { state in
            state.cut = 0
            return Array(state.open.values)
        }
        for channel in open { Self.cut(channel) }
    }

    /// Tells the connection to close. If the channel were closed directly, the connection could not first account for
    /// the bytes that it has sent.
    private static func cut(_ channel: any Channel) {
        channel.pipeline.fireUserInboundEventTriggered(CloseSignal.cut)
    }

    /// Counts a response that was cut off, but only after `cut` was called.
    func countCut() {
        state.withLock { state in
            if let cut = state.cut { state.cut = cut + 1 }
        }
    }

    /// The number of responses cut off since `cut` was called.
    var responsesCut: Int { state.withLock { $0.cut ?? 0 } }
}
