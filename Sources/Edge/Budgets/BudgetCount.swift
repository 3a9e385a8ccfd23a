public import Allowance
public import Primitives

/// How much of a file's budget is spent. Between nodes, `sent` leaves out what the receiver has counted itself. It is a
/// total, so a message that arrives twice does no harm.
public struct BudgetCount: Equatable, Sendable {
    /// A petabyte. It stands for no budget, and limits each count, so that their sums do not overflow.
    static let unlimited = ByteCount(1 << 50 as Int64)
    private static let version: UInt8 = 1

    public var file: FileID
    /// The publisher's period.
    public var period: Period
    public var limit: ByteCount
    public var sent: ByteCount
}

extension BudgetCount: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(Self.version)
        writer.write(file)
        writer.write(period.starts)
        writer.write(period.ends)
        writer.write(limit)
        writer.write(sent)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let version = try reader.uint8()
        guard version == Self.version else { throw .unknownVersion(version) }
        file = try reader.fileID()
        let (starts, ends) = (try reader.wallTime(), try reader.wallTime())
        guard starts < ends else { throw .malformed("an empty period") }
        period = Period(starts: starts, ends: ends)
        limit = min(try reader.byteCount(), Self.unlimited)
        sent = min(try reader.byteCount(), Self.unlimited)
    }
}
