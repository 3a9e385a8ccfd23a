public import Primitives

/// Divides a node's allowance among groups of readers: each may take more while it has taken less than a part of what is left
/// (Choudhury and Hahne, “Dynamic queue length thresholds for shared-memory packet switches”, 1998). With a daily limit, the same
/// holds for the day.
public struct ReaderQuotas: Sendable {
    /// One response.
    public struct Ticket: Sendable {
        public let groups: ReaderGroups
        /// Of the whole file.
        public let length: ByteCount
        public fileprivate(set) var sent: Int64 = 0
        public fileprivate(set) var reserved: Int64 = 0

        public init(for groups: ReaderGroups, length: ByteCount) { (self.groups, self.length) = (groups, length) }
    }

    public struct Refusal: Equatable, Sendable {
        public let group: ReaderGroup
        /// Nil if only responses in progress are in the way, which may end early.
        public let until: WallTime?
    }

    private struct Taken: Weighted {
        var inPeriod: Int64 = 0
        var today: Int64 = 0
        var reserved: Int64 = 0
        var longest = ByteCount.zero

        var weight: Int64 { inPeriod + reserved }
    }

    /// It takes 0.5 MB. A group that is forgotten has taken less than a thousandth of all.
    private var taken = HeaviestEntries<UInt64, Taken>(limit: 12_000)
    /// It is emptied when it has `storedLimit` keys.
    private var nearLimit: Set<UInt64> = []
    private var ends = (period: WallTime.latest, day: WallTime.latest)
    private static let storedLimit = 256

    public init() {}

    /// Whether one of the groups was beyond half of its limit at its last request. If not, a refusal is unlikely.
    public func isNearLimit(_ groups: ReaderGroups) -> Bool {
        var isNear = false
        if !nearLimit.isEmpty { groups.forEachKey { isNear = isNear || nearLimit.contains($1) } }
        return isNear
    }

    /// Nil if the ticket's groups may take `size` further bytes. A response that has begun is not ended for being part of a crowd.
    public mutating func refusal(of size: Int64, to ticket: Ticket, _ allowance: ReaderAllowance) -> Refusal? {
        follow(allowance)
        var first: Refusal?
        ticket.groups.forEachKey { group, key in
            guard first?.until == nil, !group.isCrowd || ticket.sent + ticket.reserved == 0 else { return }
            let taken = taken.values[key] ?? Taken()
            let length = max(ticket.length, taken.longest)
            let ample = allowance.ample(forFileOf: length, beside: taken.inPeriod)
            func exceeds(_ span: ReaderAllowance.Span, _ sent: Int64, _ reserved: Int64) -> Bool {
                Double(sent + reserved + size)
                    > group.limit(
                        left: Double(span.left.bytes - reserved), of: Double(span.whole.bytes), ample: ample,
                        length: Double(length.bytes))
            }
            func end(reserved: Int64, times: Int64 = 1) -> WallTime? {
                if exceeds(allowance.period, times * taken.inPeriod, reserved) { return allowance.period.ends }
                return allowance.day.flatMap { exceeds($0, times * taken.today, reserved) ? $0.ends : nil }
            }
            guard end(reserved: 2 * taken.reserved + size, times: 2) != nil else { return _ = nearLimit.remove(key) }
            if nearLimit.count >= Self.storedLimit { nearLimit = [] }
            nearLimit.insert(key)
            if end(reserved: taken.reserved) != nil { first = Refusal(group: group, until: end(reserved: 0)) }
        }
        return first
    }

    public mutating func reserve(_ size: Int64, for ticket: inout Ticket) {
        ticket.reserved += size
        ticket.groups.forEachKey { taken.change($1, new: Taken()) { $0.reserved = max(0, $0.reserved + size) } }
    }

    /// - Parameter sent: all that the response has cost so far. It may be more than was reserved.
    public mutating func count(_ sent: Int64, for ticket: inout Ticket) {
        let more = max(0, sent - ticket.sent)
        let used = min(more, ticket.reserved)
        (ticket.sent, ticket.reserved) = (ticket.sent + more, ticket.reserved - used)
        ticket.groups.forEachKey { _, key in
            taken.change(key, new: Taken()) {
                $0 = Taken(
                    inPeriod: $0.inPeriod + more, today: $0.today + more, reserved: max(0, $0.reserved - used),
                    longest: max($0.longest, ticket.length))
            }
        }
    }

    /// Call this once, when the response has ended.
    public mutating func settle(_ ticket: Ticket, sent: Int64) {
        var ticket = ticket
        count(sent, for: &ticket)
        if ticket.reserved > 0 { reserve(-ticket.reserved, for: &ticket) }
    }

    private mutating func follow(_ allowance: ReaderAllowance) {
        if allowance.isAfter(ends.period, allowance.period) {
            taken.changeAll { $0.reserved > 0 ? Taken(reserved: $0.reserved) : nil }
        } else if let day = allowance.day, ends.day == .latest || allowance.isAfter(ends.day, day) {
            taken.changeAll { Taken(inPeriod: $0.inPeriod, reserved: $0.reserved, longest: $0.longest) }
        }
        ends = (allowance.period.ends, allowance.day?.ends ?? .latest)
    }
}

/// Only the heaviest groups are stored.
extension ReaderQuotas: WireCodable {
    public func encode(into writer: inout WireWriter) {
        let heaviest = taken.heaviest(Self.storedLimit)
        for end in [ends.period, ends.day] { writer.write(end) }
        writer.write(UInt16(heaviest.count))
        for (key, taken) in heaviest {
            writer.write(key)
            for count in [taken.inPeriod, taken.today, taken.longest.bytes] { writer.write(ByteCount(count)) }
        }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        ends = try (reader.wallTime(), reader.wallTime())
        for _ in try 0..<reader.uint16() {
            let (key, inPeriod, today, longest) = try (
                reader.uint64(), reader.amount(), reader.amount(), reader.amount()
            )
            taken.change(key, new: Taken(inPeriod: inPeriod.bytes, today: today.bytes, longest: longest)) { _ in }
        }
    }
}

extension WireReader {
    /// So small that a sum of a few cannot overflow.
    mutating func amount() throws(WireError) -> ByteCount { min(try byteCount(), AllowanceLimits.largestShare) }
}
