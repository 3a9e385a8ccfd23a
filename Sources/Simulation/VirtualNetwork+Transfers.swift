internal import Allowance
internal import Catalogue
internal import Overlay
internal import Primitives
internal import Routing

struct TransferID: Hashable, Comparable {
    let number: Int

    static func < (left: Self, right: Self) -> Bool { left.number < right.number }
}

/// A response with the bytes of a file, sent in slices. Each slice is paid for from the source's allowance before it is
/// sent. Two things limit the speed of the response: the path to the receiver, and the source's uplink, which all
/// transfers from this source share.
struct VirtualTransfer {
    enum Sink {
        case node(Run, PieceFetchID)
        case client(ClientID)
    }

    let file: FileID
    let geometry: PieceGeometry
    let source: Run
    let sink: Sink
    var onLine: LineTransfers.Transfer
    /// The most bytes a second; nil if only the source's uplink limits the transfer.
    var cap: ByteCount?
    /// The time that the connection loses in slow start. It delays the last slice.
    var slowStart = Duration.zero
    /// Pieces that are not paid for yet.
    var pieces: Range<Int>
    /// Bytes reserved for the pieces that are not paid for yet.
    var reserved: ByteCount
    /// The slice that is being sent.
    var inFlight: Range<Int>
    /// The number of the allowance period in which the current slice was paid for.
    var periodNumber: UInt32 = 0
    /// For a response to a node: the permission to send the pieces, and the index of the first piece.
    var copy: (grant: CopyGrant, firstPiece: Int)?
    /// For a response to a reader of a topology.
    var ticket: ReaderQuotas.Ticket?
    /// Set if it has begun at a copy that lacked some of its pieces.
    var filling: Filling?

    var kind: TrafficClass {
        switch sink {
        case .node: .replication
        case .client: .serving
        }
    }
}

/// Bytes of a file that have reached their receiver.
struct DatagramOrigin {
    let transfer: TransferID
    let sink: VirtualTransfer.Sink
    let file: FileID
    let pieces: Range<Int>
    let source: Int
    let isLast: Bool
    /// Whether the received bytes differ from the file's real content.
    let isBad: Bool
}

/// Transfers of file bytes to other nodes and to clients.
extension VirtualNetwork {
    static let headCost = ByteCount(MessageOverhead.fileHead)
    /// How long a fetching node waits for more bytes before it gives up (`PeerClient`).
    static let stallTimeout = Duration.seconds(15)
    /// The approximate number of slices in a response to a client. In a response to a node, each piece of the file is a
    /// slice of its own, because nodes store single pieces.
    private static let clientSlices = 16
    /// After each slice, a connection breaks with the probability `loss * breakingPart`. Lost packets alone break no
    /// connection, because TCP sends them again. But on paths with much loss, connections also break more often, for
    /// example when an address or a route changes. The number is a guess.
    private static let breakingPart = 0.1

    mutating func fetch(_ id: PieceFetchID, _ file: FileID, _ pieces: Range<Int>, by run: Run, from holder: NodeID) {
        guard knows(holder.short, at: run.node), reserve(Self.headCost, for: .replication, at: run)
        else { return schedule(.event(.fetchEnded(id, .failed), run)) }
        nodes[run.node].process?.publicServer.fetches.insert(id)
        let index = index(of: holder)
        let arrival = SimulationEvent.fetch(id, file, pieces: pieces, by: run, from: index)
        let way = delay(from: run.node, to: index)
        pay(VirtualServer.UnpaidMessage(size: Self.headCost, kind: .replication, then: arrival, delay: way), at: run)
    }

    mutating func beginFetch(_ id: PieceFetchID, of file: FileID, _ pieces: Range<Int>, by sink: Run, from index: Int) {
        let back = delay(from: index, to: sink.node)
        guard !nodes[index].troubles.isHTTPClosed else {
            return schedule(.fetchEnded(id, .failed, sink), after: VirtualNetworkSettings.callTimeout)
        }
        guard nodes[index].isUp, !isLost(from: sink.node, to: index), canReach(index, from: sink.node) else {
            return schedule(.fetchEnded(id, .failed, sink), after: back)
        }
        guard knows(nodes[sink.node].id.short, at: index) || isOffered(file, toSupporter: sink.node, by: index),
            nodes[index].process?.banned.contains(nodes[sink.node].id) != true,
            let route = nodes[index].process?.publicServer.router[file]
        else { return schedule(.fetchEnded(id, .unavailable, sink), after: back) }
        let isBegun =
            route.own.covers(PieceGeometry(length: route.length).bytes(of: pieces))
            && begin(.node(sink, id), file, pieces, length: route.length, at: currentRun(of: index))
        if !isBegun { schedule(.fetchEnded(id, .unavailable, sink), after: back) }
    }

    /// Begins a response. Returns false if the node's remaining allowance does not cover the response.
    mutating func begin(
        _ sink: VirtualTransfer.Sink, _ file: FileID, _ pieces: Range<Int>, length: ByteCount, at source: Run
    ) -> Bool {
        let geometry = PieceGeometry(length: length)
        let range = geometry.bytes(of: pieces)
        var size = ByteCount(range.upperBound - range.lowerBound) + Self.headCost
        var purpose = LineTransfers.Purpose.copy
        if case .client(let id) = sink { (size, purpose) = (size + (clients[id]?.handshake ?? .zero), .reader) }
        let isOwn = nodes[source.node].process?.publicServer.router[file]?.publisher == nodes[source.node].id
        var transfer = VirtualTransfer(
            file: file, geometry: geometry, source: source, sink: sink,
            onLine: LineTransfers.Transfer(of: file, size: size, for: purpose, isOwn: isOwn), pieces: pieces,
            reserved: size,
            inFlight: pieces.lowerBound..<pieces.lowerBound)
        guard grantCopy(&transfer) else { return false }
        let withheld = nodes[source.node].process?.publicServer.withheld(from: file, for: transfer.kind) ?? .zero
        guard reserve(size, for: transfer.kind, leaving: withheld, at: source) else {
            settleCopy(transfer)
            return false
        }
        let copy = nodes[source.node].process?.publicServer.router[file]?.own
        if purpose == .reader, copy?.isGrowing == true, copy?.covers(range) == false {
            transfer.filling = .init(sentAt: now)
        }
        checkServing(
            file, transfer.filling == nil ? pieces : pieces.prefix(0), from: source, toClient: transfer.kind == .serving
        )
        numbers += 1
        let id = TransferID(number: numbers)
        switch sink {
        case .node(let run, _):
            let roundTrip = roundTrip(from: source.node, to: run.node)
            transfer.cap = TransferPath(roundTrip: roundTrip, limits: conditions.links.capacity).cap
        case .client(let reader):
            guard let client = clients[reader] else { break }
            let path = path(from: source.node, to: client)
            transfer.cap = path.cap
            if client.isPassing {
                transfer.slowStart = path.slowStart(for: size, uplink: nodes[source.node].machine.uplink)
            }
            clients[reader]?.transfer = id
            if var ticket = ticket(for: client, at: source) {
                nodes[source.node].quotas.reserve(size.bytes, for: &ticket)
                transfer.ticket = ticket
            }
        }
        transfers[id] = transfer
        nodes[source.node].process?.publicServer.transfers.begin(transfer.onLine)
        watchLine(of: source)
        paySlice(of: id)
        return true
    }

    mutating func path(from index: Int, to client: VirtualClient) -> TransferPath {
        TransferPath(
            roundTrip: roundTrip(from: index, to: client.location), loss: client.isPassing ? conditions.links.loss : 0,
            limits: conditions.links.capacity, client.downlink)
    }

    /// Returns false if the receiver is a node whose branch has already received several copies from the source.
    private mutating func grantCopy(_ transfer: inout VirtualTransfer) -> Bool {
        guard case .node(let run, _) = transfer.sink else { return true }
        let size = ByteCount(transfer.geometry.bytes(of: transfer.pieces).count)
        guard let process = nodes[transfer.source.node].process, let file = process.publicServer.router[transfer.file],
            let grant = process.publicServer.router.grantCopy(of: file, size: size, to: nodes[run.node].id, at: now)
        else { return false }
        transfer.copy = (grant, transfer.pieces.lowerBound)
        return true
    }

    private mutating func settleCopy(_ transfer: VirtualTransfer) {
        guard let (grant, first) = transfer.copy, isRunning(transfer.source) else { return }
        let sent = transfer.geometry.bytes(of: first..<max(first, transfer.inFlight.upperBound))
        nodes[transfer.source.node].process?.publicServer.router.settle(grant, sent: ByteCount(sent.count))
    }

    // MARK: Sending

    mutating func paySlice(of id: TransferID) {
        guard var transfer = transfers[id] else { return }
        guard isWanted(transfer) else { return settle(id) }
        var count = 1
        if case .client = transfer.sink { count = max(1, transfer.pieces.count / Self.clientSlices) }
        if transfer.filling != nil {
            count = piecesAtHand(for: id, atMost: count)
            guard count > 0 else { return }
            transfer.filling = .init(sentAt: now, hasBegun: true)
        }
        let isLast = transfer.pieces.count <= count
        transfer.inFlight = transfer.pieces.prefix(count)
        transfer.pieces = transfer.pieces.dropFirst(count)
        let range = transfer.geometry.bytes(of: transfer.inFlight)
        // The last slice also pays for the HTTP head.
        let size = isLast ? transfer.reserved : ByteCount(range.upperBound - range.lowerBound)
        nodes[transfer.source.node].process?.publicServer.transfers.advance(
            &transfer.onLine, leaving: transfer.reserved)
        transfer.reserved -= size
        if var ticket = transfer.ticket {
            nodes[transfer.source.node].quotas.count(ticket.sent + size.bytes, for: &ticket)
            transfer.ticket = ticket
        }
        if transfer.kind == .replication { measures.copying.sent(size, of: transfer.file, by: transfer.source.node) }
        transfer.periodNumber = nodes[transfer.source.node].process?.publicServer.meter.periodNumber ?? 0
        transfers[id] = transfer
        pay(
            VirtualServer.UnpaidMessage(size: size, kind: transfer.kind, then: .sliceBegins(id, size), delay: .zero),
            at: transfer.source)
    }

    mutating func sliceBegins(_ id: TransferID, _ size: ByteCount) {
        guard let transfer = transfers[id] else { return }
        transfers[id]?.periodNumber = nodes[transfer.source.node].process?.publicServer.meter.periodNumber ?? 0
        let rank = nodes[transfer.source.node].process?.publicServer.transfers.rank(of: transfer.onLine) ?? .unlimited
        nodes[transfer.source.node].uplink.begin(id, size, cap: transfer.cap, rank: rank, at: now)
        scheduleNextSlice(transfer.source.node)
    }

    mutating func scheduleNextSlice(_ index: Int) {
        guard let next = nodes[index].uplink.next else { return }
        schedule(.uplink(index, version: nodes[index].uplink.version), at: next)
    }

    mutating func uplink(_ index: Int, version: Int) {
        guard nodes[index].uplink.version == version else { return }
        for id in nodes[index].uplink.takeDone(at: now) { sliceLeft(id) }
        scheduleNextSlice(index)
    }

    /// Stops a node's transfers when its process is paused, and continues them when the process resumes. Receiving
    /// nodes give up after `stallTimeout`.
    mutating func stop(_ isStopped: Bool, at index: Int) {
        guard nodes[index].uplink.isStopped != isStopped else { return }
        nodes[index].uplink.stop(isStopped, at: now)
        if isStopped {
            for id in nodes[index].uplink.ids { schedule(.stalled(id), after: Self.stallTimeout) }
        } else {
            scheduleNextSlice(index)
        }
    }

    mutating func stalled(_ id: TransferID) {
        guard let transfer = transfers[id], nodes[transfer.source.node].uplink.isStopped,
            case .node(let run, let fetch) = transfer.sink
        else { return }
        settle(id)
        failed(fetch, .failed, of: run)
    }

    private mutating func sliceLeft(_ id: TransferID) {
        guard let transfer = transfers[id] else { return }
        if case .node(let run, let fetch) = transfer.sink, !canReach(run.node, from: transfer.source.node) {
            settle(id)
            return schedule(.fetchEnded(fetch, .failed, run), after: Self.stallTimeout)
        }
        let isLast = transfer.pieces.isEmpty
        if case .client(let client) = transfer.sink, clients[client]?.isCrawler != true {
            noteSent(transfer, to: client)
        }
        let arrival = DatagramOrigin(
            transfer: id, sink: transfer.sink, file: transfer.file, pieces: transfer.inFlight,
            source: transfer.source.node, isLast: isLast,
            isBad: nodes[transfer.source.node].honesty == .sendsBadPieces)
        let way = way(from: transfer.source.node, to: transfer.sink)
        schedule(.arrived(arrival), after: isLast ? way + transfer.slowStart : way)
        transfers[id]?.inFlight = transfer.pieces.prefix(0)
        if isLast {
            transfers[id] = nil
            nodes[transfer.source.node].process?.publicServer.transfers.end(transfer.onLine)
        } else if draws(conditions.links.loss * Self.breakingPart, at: transfer.source.node) {
            breakOff(id)
        } else {
            paySlice(of: id)
        }
    }

    /// Counts the slice that was just sent. Once a second, the public server reports to the overlay how much it sent to
    /// readers.
    private mutating func noteSent(_ transfer: VirtualTransfer, to client: ClientID) {
        let range = transfer.geometry.bytes(of: transfer.inFlight)
        let traffic = ReaderTraffic(
            file: transfer.file, region: clients[client]?.place.map { ReaderRegion($0) },
            size: ByteCount(range.upperBound - range.lowerBound))
        note(traffic, at: transfer.source)
    }

    mutating func note(_ traffic: ReaderTraffic, at run: Run) {
        guard let isFirst = nodes[run.node].process?.publicServer.traffic.isEmpty else { return }
        nodes[run.node].process?.publicServer.traffic.append(traffic)
        if isFirst { schedule(.tellTraffic(run), after: VirtualNetworkSettings.reportInterval) }
    }

    mutating func tellTraffic(_ run: Run) {
        guard isRunning(run), let traffic = nodes[run.node].process?.publicServer.traffic,
            let remaining = nodes[run.node].process?.publicServer.meter.usage.promise
        else { return }
        nodes[run.node].process?.publicServer.traffic = []
        deliver(.sent(traffic, remaining: remaining), to: run)
        if !traffic.isEmpty { stirLinks(at: run) }
    }

    // MARK: Arriving

    mutating func arrived(_ arrival: DatagramOrigin) {
        switch arrival.sink {
        case .client(let client): arrived(arrival, at: client)
        case .node(let run, let fetch): arrived(arrival, at: run, fetch)
        }
    }

    private mutating func arrived(_ arrival: DatagramOrigin, at client: ClientID) {
        if arrival.isBad { clients[client]?.isSpoilt = true }
        clients[client]?.received = arrival.pieces.upperBound
        guard arrival.isLast, let isSpoilt = clients[client]?.isSpoilt else { return }
        let source = nodes[arrival.source].id
        conclude(client, isSpoilt ? .spoilt(by: source) : .served(by: source))
    }

    private mutating func arrived(_ arrival: DatagramOrigin, at run: Run, _ fetch: PieceFetchID) {
        guard isRunning(run), nodes[run.node].process?.publicServer.fetches.contains(fetch) == true else { return }
        if arrival.isBad, let piece = arrival.pieces.first {
            return failed(fetch, .corrupt(piece: piece), of: run)
        }
        guard nodes[run.node].isMember else {
            guard arrival.isLast else { return }
            nodes[run.node].process?.publicServer.fetches.remove(fetch)
            return endPart(hasArrived: true, at: run)
        }
        let written = write(arrival.pieces, of: arrival.file, at: run.node)
        schedule(.synchronised(fetch, arrival.file, arrival.pieces, run), at: written)
        if arrival.isLast { schedule(.fetchEnded(fetch, .finished, run), at: written) }
        crashIfTorn(run.node)
    }

    mutating func failed(_ fetch: PieceFetchID, _ outcome: PieceFetchOutcome, of run: Run) {
        guard isRunning(run), nodes[run.node].process?.publicServer.fetches.remove(fetch) != nil else { return }
        if nodes[run.node].isMember {
            deliver(.fetchEnded(fetch, outcome), to: run)
        } else {
            endPart(hasArrived: false, at: run)
        }
    }

    // MARK: Ending

    /// Ends a transfer because its connection breaks.
    mutating func breakOff(_ id: TransferID) {
        guard let transfer = transfers[id] else { return }
        settle(id)
        switch transfer.sink {
        case .node(let run, let fetch):
            schedule(.fetchEnded(fetch, .failed, run), after: delay(from: transfer.source.node, to: run.node))
        case .client(let client): conclude(client, .cutOff(by: nodes[transfer.source.node].id))
        }
    }

    /// Ends a transfer, and refunds the bytes that were not sent.
    mutating func settle(_ id: TransferID) {
        guard let transfer = transfers.removeValue(forKey: id) else { return }
        nodes[transfer.source.node].process?.publicServer.transfers.end(transfer.onLine)
        let unsent = nodes[transfer.source.node].uplink.end(id, at: now)
        scheduleNextSlice(transfer.source.node)
        settleCopy(transfer)
        if let ticket = transfer.ticket { nodes[transfer.source.node].quotas.settle(ticket, sent: ticket.sent) }
        release(transfer.reserved, of: transfer.kind, at: transfer.source)
        credit(unsent, to: transfer.kind, debitedIn: transfer.periodNumber, at: transfer.source)
    }

    private func isWanted(_ transfer: VirtualTransfer) -> Bool {
        switch transfer.sink {
        case .node(let run, let fetch):
            isRunning(run) && nodes[run.node].process?.publicServer.fetches.contains(fetch) == true
        case .client(let client): clients[client].map { $0.outcome == nil } ?? false
        }
    }
}
