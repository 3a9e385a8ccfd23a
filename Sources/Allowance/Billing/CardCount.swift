import Primitives

/// Bytes in the provider's period.
struct Tally: Equatable, Sendable {
    var all = TwoWayTraffic.zero
    /// The part that came after the owner has entered the provider's figure.
    var sinceShown = TwoWayTraffic.zero

    static func + (left: Self, right: Self) -> Self {
        Self(all: left.all + right.all, sinceShown: left.sinceShown + right.sinceShown)
    }

    mutating func add(_ traffic: TwoWayTraffic) { self = self + Tally(all: traffic, sinceShown: traffic) }
    mutating func subtract(_ traffic: TwoWayTraffic) { (all, sinceShown) = (all - traffic, sinceShown - traffic) }
}

/// Bytes that a counter has gained between two moments.
struct CountedSpan: Equatable, Sendable {
    var traffic: TwoWayTraffic
    var since: WallTime
    var until: WallTime

    /// The bytes from a moment on. That is a cautious guess if the moment lies within the span.
    func traffic(from start: WallTime) -> TwoWayTraffic {
        guard since < start else { return traffic }
        return start < until ? traffic.scaled(by: min(1, Bill.margin * ((until - start) / (until - since)))) : .zero
    }
}

/// What one network card has carried in the provider's period.
struct CardCount: Equatable, Sendable {
    var name: String
    /// Nil if it is unknown.
    var index: Int?
    /// At the last reading.
    var counters: TwoWayTraffic
    var isPresent = true
    /// Whether `auto` counts the card, and whether the owner's list has it.
    var isBillable = false
    var isNamed = false
    var counted = Tally()
    /// What it had carried in the period before it was first read.
    var before = TwoWayTraffic.zero
    /// Its counters at that moment; nil if that was in an earlier period.
    var first: CountedSpan?

    private static let wrap = ByteCount(1 << 32 as Int64)
    /// Drivers with counters of 32 bits serve cards of at most 1 Gbit/s.
    private static let fastestWrappingRate = 125e6

    /// What the card has carried since the last reading; nil if its counters have started again.
    func growth(to new: TwoWayTraffic, within time: Duration) -> TwoWayTraffic? {
        func growth(from old: ByteCount, to new: ByteCount) -> ByteCount? {
            guard new < old else { return new - old }
            let wrapped = Self.wrap - old + new
            let isPossible = Double(wrapped.bytes) <= Self.fastestWrappingRate * (max(time, .seconds(1)) / .seconds(1))
            return isPossible && (Self.wrap / 2..<Self.wrap).contains(old) ? wrapped : nil
        }
        guard new.sent >= counters.sent || new.received >= counters.received,
            let sent = growth(from: counters.sent, to: new.sent),
            let received = growth(from: counters.received, to: new.received)
        else { return nil }
        return TwoWayTraffic(sent: sent, received: received)
    }

    /// Finds `before`. The record counts for the time that it covers, and the counters since boot for the rest.
    /// - Returns: whether the result is a count, and no guess.
    mutating func estimateBefore(from start: WallTime, record: RecordedTraffic?) -> Bool {
        guard let first else { return true }
        let guess = first.traffic(from: start)
        guard let record, start < first.until else {
            before = guess
            return first.since >= start || first.until <= start || first.traffic == .zero
        }
        let missing = record.partMissing(from: max(start, first.since), to: first.until)
        // The record also has what the card has carried since it was first read.
        before = record.traffic - counted.all + guess.scaled(by: missing)
        before = first.since >= start ? before.max(guess) : before.min(first.traffic)
        if first.since >= start, record.since >= first.since { before = guess }
        return first.since >= start || missing == 0
    }
}

extension Tally: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(all)
        writer.write(sinceShown)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(all: try reader.value(), sinceShown: try reader.value())
    }
}

extension CountedSpan: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(traffic)
        writer.write(max(since, WallTime(milliseconds: 0)))
        writer.write(until)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(traffic: try reader.value(), since: try reader.wallTime(), until: try reader.wallTime())
    }
}

extension CardCount: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(name)
        writer.write(UInt32(clamping: index ?? 0))
        for flag in [isPresent, isBillable, isNamed] { writer.write(flag) }
        writer.write(counters)
        writer.write(counted)
        writer.write(before)
        writer.write(optional: first)
    }

    init(from reader: inout WireReader) throws(WireError) {
        name = try reader.text(limit: 64, what: "an interface")
        let number = try reader.uint32()
        index = number == 0 ? nil : Int(number)
        (isPresent, isBillable, isNamed) = try (reader.bool(), reader.bool(), reader.bool())
        (counters, counted, before, first) = try (reader.value(), reader.value(), reader.value(), reader.optional())
    }
}
