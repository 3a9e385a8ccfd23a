public import Primitives

/// The most that a node will have spent in its period before it tells the holders of its vault again. A node that is made
/// from the vault counts all of it as spent.
public struct SpendingBound: WireCodable, Equatable, Sendable {
    /// Raising the bound takes allowance too, so a small share is counted as spent at once.
    private static let leastMargin = ByteCount.megabytes(2)
    /// How long a raised bound may take to reach a holder.
    private static let delay: Int64 = 10

    public let periodEnds: WallTime
    public let most: ByteCount

    /// - Parameters:
    ///   - limit: the smaller of the share and the daily limit; nil if there is none.
    ///   - rate: what the node has spent in the last second.
    ///   - last: is kept while half of its margin is left.
    public init(
        spent: ByteCount, of limit: ByteCount?, rate: ByteCount, periodEnds: WallTime, after last: SpendingBound?
    ) {
        let margin = limit.map { max($0 / 20, Self.leastMargin, rate * (2 * Self.delay)) }
        if let last, last.periodEnds == periodEnds, margin.map({ spent + $0 / 2 <= last.most }) ?? true {
            self = last
        } else {
            (self.periodEnds, most) = (periodEnds, spent + (margin ?? .zero))
        }
    }

    /// What counts as spent in the period that ends at this time. A node that has lived into a later period may have sent a
    /// little before it could say so.
    public func spent(inPeriodUntil end: WallTime, of limit: ByteCount?) -> ByteCount {
        end <= periodEnds ? most : limit.map { $0 / 20 } ?? .zero
    }

    public func encode(into writer: inout WireWriter) {
        writer.write(periodEnds)
        writer.write(most)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (periodEnds, most) = try (reader.wallTime(), reader.byteCount())
    }
}
