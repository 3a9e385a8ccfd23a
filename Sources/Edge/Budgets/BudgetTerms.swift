public import Allowance
public import Primitives

/// A publisher's signed word that its file has a budget. While it is away, holders show this to new ones, which must
/// not take a limit from another member on trust.
public struct BudgetTerms: Statement {
    public static let context = "potluck budget 1"

    public let file: FileID
    public let publisher: NodeID
    public let limit: ByteCount
    public let period: Period
    /// Later terms replace earlier ones.
    public var signedAt = WallTime(milliseconds: 0)
    public var signature = Signature.none

    public var signer: SignerID { .node(publisher) }

    init(of count: BudgetCount, by publisher: NodeID) {
        (file, self.publisher, limit, period) = (count.file, publisher, count.limit, count.period)
    }

    public func encodeBody(into writer: inout WireWriter) {
        writer.write(file)
        writer.write(publisher)
        writer.write(limit)
        writer.write(period.starts)
        writer.write(period.ends)
        writer.write(signedAt)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (file, publisher, limit) = (try reader.fileID(), try reader.nodeID(), try reader.byteCount())
        (period, signedAt, signature) = (try reader.period(), try reader.wallTime(), try reader.signature())
    }
}

extension WireReader {
    mutating func period() throws(WireError) -> Period {
        let (starts, ends) = (try wallTime(), try wallTime())
        guard starts < ends else { throw .malformed("an empty period") }
        return Period(starts: starts, ends: ends)
    }
}

// Holders do not know the publisher's calendar. While it is away, they take its periods to be equally long.
extension Period {
    private var milliseconds: Int64 { ends.milliseconds - starts.milliseconds }

    /// This period, or the later one of the same length that contains `now`.
    func repeated(until now: WallTime) -> Period {
        guard now >= ends else { return self }
        let first = now.milliseconds - (now.milliseconds - starts.milliseconds) % milliseconds
        return Period(starts: WallTime(milliseconds: first), ends: WallTime(milliseconds: first + milliseconds))
    }

    /// Whether one of the two can stand for the other.
    func isAbout(_ other: Period) -> Bool {
        abs(starts.milliseconds - other.starts.milliseconds) <= min(milliseconds, other.milliseconds) / 2
    }
}
