import Allowance
import CLinux
import Catalogue
import NIOCore
import NIOPosix
import Overlay
import Primitives
import Routing
import Serving
import Transport

/// A response in progress whose body comes from a file.
///
/// The body is charged to the allowance slice by slice. Each slice is verified, copied, and then handed to the channel.
/// `sendfile` would save the copy, but a later write to the file would change the bytes that wait in the kernel's
/// buffers. Breaking off would not help then, since a client that resumes keeps what it has. Loading and verifying
/// happen on other threads, and everything else on the connection's event loop.
final class FileResponseSender: RoundMember {
    /// After this many slices in a row, other connections of the event loop get their turn.
    private static let slicesInARow = 4
    /// Bytes sent to a reader are added to the file's demand (`FileDemandCounter`) in steps of at least this size.
    /// Smaller steps would cost more, since each step may have to look up the place of a reader that is behind a proxy.
    private static let leastCounted: Int64 = 4 << 20

    private let connection: Connection
    private let request: FileRequest
    private let status: HTTPStatus
    /// Sent with the first slice.
    private let head: ByteBuffer
    /// Nil for an empty body, and for one that is in memory.
    private var file: OutgoingFile?
    private let recent: ByteBuffer?
    private let remote: RemoteBody?
    private var budget: ResponseBudget
    /// The bytes that this response has reserved. They count towards the reader's limit. If the client is a member,
    /// they count towards the limit of the member's branch.
    private var reservation: ClientReservation
    /// Called once at the end, with the number of the file's bytes that were sent, and their speed if it is known.
    private let countSent: (Int64, BitRate?) -> Void
    private var timer: DownloadTimer?
    private var turns: ResponseTurns
    private var progress = TransferProgress()
    /// The channel is writing a slice.
    private var isWriting = false
    /// A thread is reading a slice from the disk.
    private var isLoading = false
    /// Tells the reading thread that the response has ended.
    private let isOver = AtomicFlag()
    /// Bytes handed to the channel.
    private var written: Int64 = 0
    /// Bytes that were handed to the channel, but had not left this machine at the last check.
    private var unsent: Int64 = 0
    /// Bytes of the file already counted as reader traffic.
    private var counted: Int64 = 0
    /// Whether the client may be a program on this machine. True until a check shows otherwise.
    private var mayBeHere = true

    init(
        to request: FileRequest, on connection: Connection, _ status: HTTPStatus, head: ByteBuffer, file: OutgoingFile?,
        recent: ByteBuffer?, remote: RemoteBody?, budget: ResponseBudget, reservation: ClientReservation,
        timer: DownloadTimer?,
        countSent: @escaping (Int64, BitRate?) -> Void
    ) {
        self.connection = connection
        self.request = request
        self.status = status
        self.head = head
        (self.file, self.recent) = (file, recent)
        self.remote = remote
        self.budget = budget
        self.reservation = reservation
        self.timer = timer
        self.countSent = countSent
        let transfer = LineTransfers.Transfer(
            of: request.file.id, size: ByteCount(request.bytes.count),
            for: request.isSample ? .sample : request.signer == nil ? .reader : .copy,
            isOwn: request.file.publisher == connection.services.own)
        turns = ResponseTurns(beginning: transfer, on: connection)
    }

    private var loop: any EventLoop { connection.loop }
    private var shared: SharedServerState { connection.shared }
    private var allowance: LockedAllowance { connection.services.allowance }
    /// Whether this is a posted file that the disk should have.
    private var isOnDisk: Bool { remote == nil || remote?.copy != nil }

    /// Whether the connection is still sending this response.
    private var isCurrent: Bool {
        if case .sending(let current) = connection.phase { current === self } else { false }
    }

    /// Bytes of the file that were handed to the channel.
    private var bodySent: Int64 { max(0, budget.sent - Int64(head.readableBytes)) }
    /// The part of `bodySent` that has left this machine.
    private var bodyOnWire: Int64 { max(0, bodySent - unsent) }

    // MARK: Slice by slice

    /// Pays for slices and hands them to the channel, until a slice has to wait for the socket, the disk or its turn.
    func pump() {
        for _ in 0..<Self.slicesInARow {
            guard isCurrent, !isWriting, let context = connection.context else { return }
            countTraffic(atLeast: Self.leastCounted)
            if timer?.wantsLook(written: written) == true {
                let left = untaken
                timer?.look(written: written, untaken: left, at: connection.services.now())
            }
            guard budget.sent == 0 || connection.settleUsage() else { return connection.close() }
            guard !budget.isOver else { return finish(isComplete: true) }
            guard extendReservation() else {
                shared.count(.reservation)
                return finish(isComplete: false)
            }
            guard let available = availableBytes(), takeTurn() else { return }
            let bound = NIOLoopBound(self, eventLoop: loop)
            let (loop, paid) = (loop, budget.paid)
            let most = min(turns.largestSlice(at: budget.cost), available)
            let step = budget.step(allowance, atMost: most) { loop.execute { bound.value.pump() } }
            turns.end(sent: costOnWire(of: step))
            switch step {
            case .send(let slice, let withHead):
                connection.usage?.pay(budget.paid - paid, for: budget.traffic)
                isWriting = true
                load(slice, withHead: withHead, context)
            case .wait:
                if budget.sent == 0, allowance.cannotLease || allowance.isSuspended {
                    giveUp(because: allowance.shortage)
                } else if allowance.isSuspended, budget.traffic == .serving {
                    finish(isComplete: false)
                }
                return
            case .done: return finish(isComplete: true)
            case .exhausted where budget.sent == 0: return giveUp(because: allowance.shortage)
            case .exhausted: return finish(isComplete: false)
            }
        }
        let bound = NIOLoopBound(self, eventLoop: loop)
        if !isWriting { loop.execute { bound.value.pump() } }
    }

    func endRound() { pump() }

    /// True when the response has a turn to send. Otherwise `pump` is called when its turn comes.
    private func takeTurn() -> Bool {
        let (loop, bound) = (loop, NIOLoopBound(self, eventLoop: loop))
        return turns.take(leaving: ByteCount(budget.rest.count)) { turn in loop.execute { bound.value.begin(turn) } }
    }

    private func begin(_ turn: SharedLine.Turn) {
        turns.begin(turn)
        if isCurrent, !isWriting { pump() } else { turns.end(sent: 0) }
    }

    private func costOnWire(of step: ResponseBudget.Step) -> Int64 {
        guard case .send(let slice, let withHead) = step else { return 0 }
        return budget.cost.of(Int64(slice.count)) + (withHead ? budget.cost.of(Int64(head.readableBytes)) : 0)
    }

    /// How many bytes can be sent now. Nil if the response waits for its source, or has ended because that has failed.
    private func availableBytes() -> Int64? {
        guard let remote, !budget.rest.isEmpty else { return .max }
        let (loop, bound) = (loop, NIOLoopBound(self, eventLoop: loop))
        let resume: @Sendable () -> Void = { loop.execute { bound.value.pump() } }
        let count = remote.available(from: budget.rest.lowerBound, in: &file, on: loop, orResume: resume)
        guard count ?? 0 == 0 else { return count }
        turns.end(sent: 0)
        guard count == nil else { return nil }
        if remote.copy == nil {
            breakOff(TruncatedFile(), isUnsent: budget.sent == 0)
        } else if budget.sent == 0 {
            giveUp(because: .unreadable)
        } else {
            // The copy has only ceased to grow, so the reader can use all that is on its way.
            finish(isComplete: false)
        }
        return nil
    }

    /// Waiting for the disk would block all connections of the event loop. So other threads load and verify the bytes
    /// that are not in memory yet.
    private func load(_ slice: Range<Int64>, withHead: Bool, _ context: ChannelHandlerContext) {
        guard let file, !slice.isEmpty else { return write(slice, withHead: withHead, context) }
        let isUnchanged = self.file?.hasSameContent() ?? true
        guard withHead || isUnchanged else {
            // The file was written to. The client resumes, here or at another holder.
            isWriting = false
            return connection.close()
        }
        if remote == nil, slice.count == request.file.length.bytes,
            let body = file.verifiedCopy(ofLength: slice.upperBound, with: connection.channel.allocator)
        {
            connection.rounds.bodies.keep(body, of: request.file.id, on: loop)
            return write(body, withHead: withHead, context)
        }
        guard !file.isReady(slice) else { return write(slice, withHead: withHead, context) }
        isLoading = true
        let isOver = isOver
        let loading = SharedServerState.loaders.runIfActive(eventLoop: loop) {
            // The client may have left while this task was queued.
            if !isOver.isSet { try file.load(slice) }
        }
        loading.assumeIsolated().whenComplete { result in
            self.isLoading = false
            guard self.isCurrent, let context = self.connection.context else { self.file?.close(); return }
            if case .failure(let error) = result { return self.breakOff(error, isUnsent: withHead) }
            self.write(slice, withHead: withHead, context)
            // If the socket took everything at once, `write` does not call `pump`, so it is called here.
            if !self.isWriting { self.pump() }
        }
    }

    private func write(_ slice: Range<Int64>, withHead: Bool, _ context: ChannelHandlerContext) {
        var body = recent?.getSlice(at: Int(slice.lowerBound), length: slice.count) ?? ByteBuffer()
        if let file, !slice.isEmpty {
            do {
                body = try file.copy(slice, with: connection.channel.allocator)
            } catch {
                return breakOff(error, isUnsent: withHead)
            }
            // The file was written to after it was verified, so the copy may be wrong.
            if file.hasChanged { return load(slice, withHead: withHead, context) }
            if isOnDisk, file.isWatched, slice.count == request.file.length.bytes {
                connection.rounds.bodies.keep(body, of: request.file.id, on: loop)
            }
        }
        write(body, withHead: withHead, context)
    }

    private func write(_ body: ByteBuffer, withHead: Bool, _ context: ChannelHandlerContext) {
        written += Int64((withHead ? head.readableBytes : 0) + body.readableBytes)
        if withHead { context.write(connection.wrapOutboundOut(head), promise: nil) }
        let future = context.writeAndFlush(connection.wrapOutboundOut(body))
        // Often the socket takes everything at once, and `future` has already succeeded. Then the caller's loop
        // continues the download, not this closure. If this closure called `pump` in that case, the stack would grow
        // with each slice that a fast reader takes.
        var isReturned = false
        future.assumeIsolated().whenComplete { result in
            self.isWriting = false
            guard case .success = result else { return self.connection.close() }
            if isReturned { self.pump() }
        }
        isReturned = true
    }

    /// The number of bytes that were handed to the channel, and that the client has not taken. Another machine has taken
    /// what it has acknowledged, and a program on this machine what it has read. A program in another container counts
    /// as another machine.
    private var untaken: Int64 {
        let left = connection.socket.unacknowledged
        guard mayBeHere else { return left }
        let unread = connection.socket.unreadHere
        mayBeHere = unread >= 0
        return max(left, unread)
    }

    // MARK: The limits of the client and of the node

    /// Checks how fast the client takes the response. Returns false if the response has stalled for too long.
    func keepsPace() -> Bool {
        let (settings, left) = (connection.settings, connection.socket.unacknowledged)
        // A client does not count as slow if the node's rate limit slows it down.
        let leastPace = min(settings.leastPace, (shared.line.part ?? .max) / 2)
        // Allowance for the rest of the response is reserved for this reader. While the allowance is scarce, the reader
        // keeps the reservation only by taking bytes at a normal pace.
        let isScarce = allowance.remaining < request.file.length
        let (pace, silence) = progress.update(
            taken: written - left, leastPace: leastPace, isQueued: turns.isWaiting, mustBeBrisk: isScarce)
        connection.expect(within: settings.paceCheckInterval)
        // Nothing is in flight: the client waits for the allowance or the disk.
        guard left > 0 else {
            connection.slot?.report(.brisk)
            guard silence >= settings.leaseLimit else { return true }
            guard budget.sent == 0, request.resource.isUnposted else { return false }
            giveUp(because: .unreadable)
            return true
        }
        // A buffering proxy reads everything at once, and then reads nothing until its reader has caught up.
        let isBuffering = connection.isFromProxy
        connection.slot?.report(pace == .still && isBuffering ? .slow : pace)
        if isScarce { return silence < min(settings.scarceStallLimit, settings.stallLimit) }
        return silence < (isBuffering ? settings.proxyStallLimit : settings.stallLimit)
    }

    /// Counts what was sent to the client, and reserves the next bytes of an open-ended range. False when the client
    /// has reached its limit.
    private func extendReservation() -> Bool {
        let (unsent, next) = (bodySent - bodyOnWire, min(Int64(budget.rest.count), ResponseBudget.slice))
        let isWithin = reservation.extend(
            sent: bodyOnWire, next: unsent + next, ahead: unsent + budget.bytesToReserve, of: request.file, shared)
        guard !isWithin, !connection.gate.isLimited else { return isWithin }
        if reservation.prefix == nil { connection.noteUnnamedClient() }
        return true
    }

    /// Counts the bytes that have left this machine for a reader since the last count. Only these bytes decide how many
    /// copies a file needs. So a request does not lead to more copies if its client ignores the redirect or reads no
    /// bytes.
    private func countTraffic(atLeast least: Int64) {
        let more = bodyOnWire - counted
        guard budget.traffic == .serving, more >= least, !request.resource.isUnposted,
            !connection.currentReader.isCrawler, !request.isLinkCheck
        else { return }
        let region = connection.place(of: request.client).map { ReaderRegion($0) }
        connection.services.routing.traffic.add(more, of: request.file.id, to: region)
        counted = bodyOnWire
    }

    /// Updates how much of the response has not left this machine.
    func noteUnsent(_ info: clinux_tcp_info) {
        unsent = (isWriting ? connection.socket.unwritten : 0) + Int64(info.notsent_bytes)
    }

    /// Bytes that were charged to the allowance and will be sent, but have not been handed to the kernel yet.
    var unhanded: Int64 { isWriting ? max(0, budget.sent - written) + connection.socket.unwritten : 0 }

    // MARK: The end

    /// Called when the server stops: reserves the rest of the response now, because later nothing more can be reserved.
    func reserveRest() {
        budget.reserveRest(allowance)
        remote?.noteStop()
        if remote?.isFetched == true, budget.traffic == .serving { shared.addUnfetched(ByteCount(budget.rest.count)) }
    }

    private func finish(isComplete: Bool) {
        end(isComplete: isComplete)
        connection.fileResponseEnded(isComplete: isComplete)
    }

    /// Ends a response whose file is damaged or cannot be read. If something was sent already, the connection closes:
    /// the client sees from the length that the file is incomplete, and can get the rest from another holder. Bytes
    /// that have not left this machine yet are discarded, because they may be damaged too.
    private func breakOff(_ error: any Error, isUnsent: Bool) {
        // The channel is not writing a slice.
        isWriting = false
        if isOnDisk, file?.isDeleted != true { connection.services.unreadable(request.file.id, error) }
        if isUnsent { giveUp(because: .unreadable) } else { connection.close() }
    }

    /// Ends a response of which nothing was sent. The client gets a different response instead.
    private func giveUp(because failure: Obstacle) {
        turns.endTransfer()
        budget.settle(allowance)
        // The first slice may already have been charged to the allowance. If the node counts packet overhead,
        // `settleUsage` sees from the kernel's TCP statistics that the slice was not sent, and refunds it. Otherwise
        // this function refunds it.
        if connection.usage != nil {
            _ = connection.settleUsage()
        } else {
            allowance.credit(ByteCount(budget.paid), to: budget.traffic, debitedIn: budget.periodNumber)
        }
        reservation.giveBack(sent: 0, shared)
        countSent(0, nil)
        remote?.close()
        file?.close()
        connection.answer(request, insteadOfFile: failure)
    }

    /// Ends the response and settles its cost. Bytes that were handed to the channel count as sent, and the other
    /// reserved bytes are given back.
    func end(isComplete: Bool) {
        isOver.set()
        turns.endTransfer()
        remote?.close()
        budget.settle(allowance)
        if isComplete { unsent = 0 } else if let info = connection.socket.info { noteUnsent(info) }
        countTraffic(atLeast: 1)
        if budget.sent > 0 { reservation.overhead = budget.cost.of(Int64(head.readableBytes)) + budget.opening }
        reservation.giveBack(sent: bodyOnWire, shared)
        if request.signer == nil { connection.count(sent: bodyOnWire, of: request.file) }
        countSent(bodyOnWire, isComplete ? timer?.speed(taken: written - untaken, at: connection.services.now()) : nil)
        connection.noteEnd(of: request, sent: bodyOnWire, isComplete: isComplete)
        connection.record(status, budget.traffic, sent: ByteCount(budget.sent), isComplete: isComplete)
        if budget.sent > 0 { connection.logAccess(status, body: bodyOnWire) }
        // If the reading thread still uses the descriptor, the completion handler in `load` closes the file.
        if !isLoading { file?.close() }
    }
}
