public import Allowance
public import Primitives

/// How much of a file's budget is spent. Between nodes, `sent` leaves out what the receiver has counted itself. It is a
/// total, so a message that arrives twice does no harm.
public struct BudgetCount: StatementContainer {
    /// A petabyte. It stands for no budget, and limits each count, so that their sums do not overflow.
    static let unlimited = ByteCount(1 << 50 as Int64)

    public var file: FileID
    /// The publisher's period.
    public var period: Period
    public var limit: ByteCount
    public var sent: ByteCount
    /// The part of `sent` that the publisher knows of. Only holders need it.
    var reported = ByteCount.zero
    public var terms: BudgetTerms?

    public var statements: [any Statement] { terms.map { [$0] } ?? [] }
}

extension BudgetCount: WireCodable {
    public func encode(into writer: inout WireWriter) {
        let isPlain = reported == .zero && terms == nil
        writer.write(isPlain ? 1 : 2 as UInt8)
        writer.write(file)
        writer.write(period.starts)
        writer.write(period.ends)
        writer.write(limit)
        writer.write(sent)
        guard !isPlain else { return }
        writer.write(reported)
        writer.write(optional: terms)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let version = try reader.uint8()
        guard version == 1 || version == 2 else { throw .unknownVersion(version) }
        file = try reader.fileID()
        period = try reader.period()
        limit = min(try reader.byteCount(), Self.unlimited)
        sent = min(try reader.byteCount(), Self.unlimited)
        guard version == 2 else { return }
        (reported, terms) = (min(try reader.byteCount(), Self.unlimited), try reader.optional())
    }
}
