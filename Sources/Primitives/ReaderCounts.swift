/// What has become of the readers whom one node has sent to a holder, as that holder counts them.
public struct ReaderCounts: Hashable, Sendable {
    public var arrived: Int
    /// Those who have got all that they asked for.
    public var finished: Int
    /// Those who have cancelled, or whose connection has broken.
    public var broken: Int

    public init(arrived: Int = 0, finished: Int = 0, broken: Int = 0) {
        (self.arrived, self.finished, self.broken) = (arrived, finished, broken)
    }

    public static func += (counts: inout Self, more: Self) {
        counts = Self(
            arrived: counts.arrived + more.arrived, finished: counts.finished + more.finished,
            broken: counts.broken + more.broken)
    }

    /// All of them if a count has fallen, since the holder has then started again.
    public func since(_ earlier: Self) -> Self {
        let more = Self(
            arrived: arrived - earlier.arrived, finished: finished - earlier.finished, broken: broken - earlier.broken)
        return min(more.arrived, more.finished, more.broken) < 0 ? self : more
    }
}

extension ReaderCounts: WireCodable {
    public func encode(into writer: inout WireWriter) {
        for count in [arrived, finished, broken] { writer.write(UInt32(truncatingIfNeeded: count)) }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        try self.init(arrived: Int(reader.uint32()), finished: Int(reader.uint32()), broken: Int(reader.uint32()))
    }
}
