import NIOCore
import Primitives

/// A token bucket that senders share fairly. If the bucket is empty, senders queue, and then take turns. A turn allows
/// one sender to send some bytes, and all senders get turns of the same size.
///
/// Sizes are bytes on the wire. The caller passes the current time.
struct SendingTurns<Sender> {
    /// The bucket holds as many bytes as the rate allows in this many seconds. With such a small bucket, the rate is
    /// never exceeded by more than 2 % within a second.
    static var burst: Double { 0.015 }
    /// The least number of turns in a second.
    static var fewestTurns: Int64 { 250 }
    /// Each sender gets at least this many turns in a second, unless there would be more than `mostTurns` in total.
    static var turnsOfEach: Int64 { 4 }
    /// The greatest number of turns in a second. This limit keeps the processor time from growing with the number of
    /// senders.
    static var mostTurns: Int64 { 1000 }
    /// The least number of bytes in a turn: one packet.
    static var smallestTurn: Int64 { 1514 }

    /// Nil if there is no limit.
    private(set) var rate: BitRate?
    /// Bytes that may be sent now. Negative if more bytes were sent than the rate permits so far.
    private var level = 0.0
    private var filledAt = Instant.zero
    private var waiting = CircularBuffer<Sender>()
    private var sent: Int64 = 0
    private var countedSince = Instant.zero

    init(_ rate: BitRate? = nil) {
        self.rate = rate
    }

    var waitingCount: Int { waiting.count }

    /// Changes the rate, and keeps the bucket's present level.
    mutating func set(_ rate: BitRate?, at now: Instant) {
        fill(at: now)
        self.rate = rate
        (sent, countedSince) = (0, now)
    }

    /// How many bytes may be sent now. Nil if the sender was queued; `next` gives it a turn later.
    mutating func take(_ sender: @autoclosure () -> Sender, at now: Instant) -> Int64? {
        guard rate != nil else { return .max }
        fill(at: now)
        guard waiting.isEmpty, level > 0 else {
            waiting.append(sender())
            return nil
        }
        return grant()
    }

    /// Counts bytes that were sent outside a turn, or that exceeded a turn's size. A negative `size` gives back the
    /// unused part of a turn.
    mutating func charge(_ size: Int64) {
        guard rate != nil else { return }
        level -= Double(size)
        sent += size
    }

    /// Returns the senders that may send now, in the order of their arrival, and how many bytes each may send. If other
    /// senders still wait, `again` is the time at which this method has to be called again.
    mutating func next(at now: Instant) -> (ready: [(sender: Sender, size: Int64)], again: Instant?) {
        fill(at: now)
        var ready: [(sender: Sender, size: Int64)] = []
        while rate == nil || level > 0, let sender = waiting.popFirst() {
            ready.append((sender, rate == nil ? .max : grant()))
        }
        guard let rate, !waiting.isEmpty else { return (ready, nil) }
        let seconds = max(-level / rate.bytesPerSecond, Self.shortestPause)
        return (ready, now + .nanoseconds(Int64(seconds * 1e9) + 1))
    }

    /// The shortest time until `next` has to be called again, in seconds. A more frequent timer would not be worth its
    /// cost.
    private static var shortestPause: Double { 0.0005 }

    /// The fraction of the rate that was used since the last call; nil if there is no limit.
    mutating func takeUse(at now: Instant) -> Double? {
        guard let rate else { return nil }
        let seconds = Double((now - countedSince).wholeNanoseconds) / 1e9
        guard seconds > 0 else { return 0 }
        defer { (sent, countedSince) = (0, now) }
        return max(0, Double(sent)) / (rate.bytesPerSecond * seconds)
    }

    private mutating func grant() -> Int64 {
        guard let rate else { return .max }
        let turns = min(Self.mostTurns, max(Self.fewestTurns, Int64(waiting.count + 1) * Self.turnsOfEach))
        let size = max(Self.smallestTurn, Int64(rate.bytesPerSecond) / turns)
        level -= Double(size)
        sent += size
        return size
    }

    private mutating func fill(at now: Instant) {
        defer { filledAt = max(filledAt, now) }
        guard let rate, now > filledAt else { return }
        let seconds = Double((now - filledAt).wholeNanoseconds) / 1e9
        let most = max(rate.bytesPerSecond * Self.burst, Double(Self.smallestTurn))
        level = min(level + seconds * rate.bytesPerSecond, max(level, most))
    }
}
