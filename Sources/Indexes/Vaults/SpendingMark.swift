public import Primitives

/// The amount of spending at which a node makes the next version of its vault. A snapshot is noticed only by a later version, so
/// one that goes unnoticed has forgotten no more than the way to its mark.
///
/// A crash or a pause looks the same, and costs as much. So the way is short while a run has sent little.
public struct SpendingMark: Codable, Hashable, Sendable {
    /// In milliseconds since 1970.
    private let periodEnds: Int64
    /// In bytes: what was spent at the run's first mark, and at this one, and the mark itself.
    private let origin: Int64
    private let spent: Int64
    private let next: Int64

    /// - Parameters:
    ///   - limit: the smaller of the share and the daily limit.
    ///   - left: of the share. The way is at most a quarter of it, so that a crash does not take the rest.
    ///   - last: of this run. It is kept until it is reached.
    public init(
        spent: ByteCount, of limit: ByteCount, left: ByteCount = .max, periodEnds: WallTime, after last: SpendingMark?
    ) {
        let last = last.flatMap { $0.periodEnds == periodEnds.milliseconds ? $0 : nil }
        let longest = max(limit / 40, .megabytes(1))
        if let last, spent.bytes < last.next, last.way <= longest {
            self = last
            return
        }
        (self.periodEnds, self.spent, origin) = (periodEnds.milliseconds, spent.bytes, last?.origin ?? spent.bytes)
        let usual = max((spent - ByteCount(origin)) / 16, limit / 2000, .megabytes(1))
        next = (spent + min(longest, usual, max(left / 4, .kibibytes(16)))).bytes
    }

    public var way: ByteCount { ByteCount(next - spent) }

    /// What counts as spent in the period that ends at this time.
    public func spent(inPeriodUntil end: WallTime) -> ByteCount {
        end.milliseconds <= periodEnds ? ByteCount(next) : .zero
    }
}
