public import Primitives

/// The most that a node will have spent in its period before it tells the holders of its vault again. A node that is made
/// from the vault counts all of it as spent.
public struct SpendingBound: WireCodable, Equatable, Sendable {
    /// Raising the bound takes allowance too, so a small share is counted as spent at once.
    private static let leastMargin = ByteCount.megabytes(2)
    /// How many seconds a raised bound may take to reach a holder.
    private static let delay: Int64 = 10

    public let periodEnds: WallTime
    public let most: ByteCount
    /// What was spent when the bound was set, without estimates.
    private let spent: ByteCount
    private let dayEnds: WallTime
    private let beforeDay: ByteCount

    /// - Parameters:
    ///   - estimate: the part of `spent` that is only estimated.
    ///   - reserved: what responses in progress may still send.
    ///   - limit: the smaller of the share and the daily limit; nil if there is none.
    ///   - rate: what the node has spent in the last second.
    ///   - today: its end, and the part of `spent` that belongs to it; nil if the node does not count days.
    ///   - last: is kept while half of the margin is left, and not more than twice as much.
    public init(
        spent: ByteCount, estimate: ByteCount = .zero, reserved: ByteCount = .zero, of limit: ByteCount?,
        rate: ByteCount, periodEnds: WallTime, today: (ends: WallTime, spent: ByteCount)? = nil,
        after last: SpendingBound?
    ) {
        let margin = limit.map { max($0 / 20, Self.leastMargin, rate * (2 * Self.delay)) }
        if let last, last.periodEnds == periodEnds,
            margin.map({ ($0 / 2...$0 * 2).contains(last.most - spent - reserved) }) ?? true
        {
            self = last
        } else {
            (self.periodEnds, most) = (periodEnds, spent + reserved + (margin ?? .zero))
            self.spent = max(.zero, spent - estimate)
            (dayEnds, beforeDay) = (today?.ends ?? periodEnds, today.map { max(.zero, spent - $0.spent) } ?? .zero)
        }
    }

    /// What counts as spent in the period that ends at this time. A node that has lived into a later period may have sent a
    /// little before it could say so.
    public func spent(inPeriodUntil end: WallTime, of limit: ByteCount?) -> ByteCount {
        end <= periodEnds ? most : limit.map { $0 / 20 } ?? .zero
    }

    /// What was certainly spent in the period that ends at this time.
    public func proof(inPeriodUntil end: WallTime) -> ByteCount { end <= periodEnds ? spent : .zero }

    /// Whether this can be the provider's figure for the period.
    public func admits(_ figure: ByteCount, inPeriodUntil end: WallTime) -> Bool {
        AssumedSpending.admits(figure, after: proof(inPeriodUntil: end))
    }

    /// The part of it that was certainly spent before the present day.
    public func spent(beforeDayOf now: WallTime) -> ByteCount {
        now >= periodEnds ? .zero : now < dayEnds ? beforeDay : max(beforeDay, spent)
    }

    public func encode(into writer: inout WireWriter) {
        for time in [periodEnds, dayEnds] { writer.write(time) }
        for amount in [most, spent, beforeDay] { writer.write(amount) }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (periodEnds, dayEnds) = try (reader.wallTime(), reader.wallTime())
        (most, spent, beforeDay) = try (reader.byteCount(), reader.byteCount(), reader.byteCount())
    }
}
