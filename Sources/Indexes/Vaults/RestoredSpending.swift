public import Primitives

/// How a restore has learnt what the node had sent in its period: from the owner, or by an estimate.
public struct RestoredSpending: Codable, Equatable, Sendable {
    /// In milliseconds since 1970.
    private let time: Int64
    private let periodEnds: Int64
    /// The owner's, in bytes; nil for an estimate.
    private let figure: Int64?

    public init(figure: ByteCount?, periodEnds: WallTime, at now: WallTime) {
        (time, self.periodEnds, self.figure) = (now.milliseconds, periodEnds.milliseconds, figure?.bytes)
    }

    public func isEstimate(inPeriodUntil end: WallTime) -> Bool { figure == nil && end.milliseconds == periodEnds }

    /// Whether the owner's figure counts in place of a version's bound. It does not if the version is later, or shows that
    /// the figure is too low.
    func replaces(_ bound: SpendingBound, readAt: WallTime) -> Bool {
        guard let figure, readAt.milliseconds <= time else { return false }
        return bound.admits(ByteCount(figure), inPeriodUntil: WallTime(milliseconds: periodEnds))
    }
}
