import NIOCore
import Overlay
import Primitives
import Synchronization

/// The node's line, as all connections share it. Each transfer sends in turns, which keep all within the setting `rate`,
/// and those that yield within the `LentRate`.
final class SharedLine: Sendable {
    /// A permission to send some bytes, counted on the wire.
    struct Turn: Sendable {
        /// Nil if the transfer does not yield.
        fileprivate let lent: Int64?
        fileprivate let ofRate: Int64

        /// `Int64.max` if nothing limits the turn.
        var size: Int64 { min(lent ?? .max, ofRate) }
    }

    let rate: SendingRateLimiter
    let lent = SendingRateLimiter(nil)
    /// Signals that a transfer has begun on the idle line.
    let beginnings: AsyncStream<Void>
    private let began: AsyncStream<Void>.Continuation
    private let running = Mutex(LineTransfers())
    private let sent = Atomic<Int64>(0)

    init(rate: BitRate?) {
        self.rate = SendingRateLimiter(rate)
        (beginnings, began) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    var transfers: LineTransfers { running.withLock { $0 } }

    /// The transfers for a reading.
    func endInterval() -> LineTransfers {
        running.withLock { transfers in
            defer { transfers.beginInterval() }
            return transfers
        }
    }

    /// Each transfer's part of the limits, in bytes per second; nil if there are none.
    var part: Int? { [rate.part, lent.part].compactMap { $0 }.min() }

    /// The bytes that were handed to the kernel since the last call.
    func takeSent() -> Int64 { sent.exchange(0, ordering: .relaxed) }

    func begin(_ transfer: LineTransfers.Transfer) {
        let count = running.withLock {
            $0.begin(transfer)
            return $0.count
        }
        if count == 1 { began.yield() }
    }

    func end(_ transfer: LineTransfers.Transfer) { running.withLock { $0.end(transfer) } }

    /// Nil if the transfer has to wait; `resume` then gets the turn later, on any thread.
    /// - Parameter rest: the bytes that the transfer has yet to send.
    func turn(
        for transfer: inout LineTransfers.Transfer, leaving rest: ByteCount, on loop: any EventLoop,
        orResume resume: @escaping @Sendable (Turn) -> Void
    ) -> Turn? {
        let rank = running.withLock {
            $0.advance(&transfer, leaving: rest)
            return $0.rank(of: transfer)
        }
        let withinRate: @Sendable (Int64?) -> Turn? = { [rate] lent in
            rate.take(on: loop) { resume(Turn(lent: lent, ofRate: $0)) }.map { Turn(lent: lent, ofRate: $0) }
        }
        guard rank != .unlimited else { return withinRate(nil) }
        return lent.take(on: loop, isUrgent: rank == .copy) { withinRate($0).map(resume) }.flatMap(withinRate)
    }

    /// Has to be called for every turn, with the bytes on the wire that were sent in it.
    func end(_ turn: Turn, sent size: Int64) {
        sent.add(size, ordering: .relaxed)
        rate.charge(turn.ofRate == .max ? size : size - turn.ofRate)
        if let granted = turn.lent, granted != .max { lent.charge(size - granted) }
    }
}
