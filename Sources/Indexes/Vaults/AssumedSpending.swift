public import Primitives

/// The part of a period's count that no run of the node has measured: estimates, and figures of the owner. The rest is
/// proven, and no correction gives it back.
public struct AssumedSpending: Codable, Equatable, Sendable {
    /// In milliseconds since 1970.
    private var periodEnds: Int64 = 0
    private var bytes: Int64 = 0
    private var isEstimate = false

    public init() {}

    /// Whether this can be the provider's figure for proven bytes. A node counts up to an eighth more than its provider.
    public static func admits(_ figure: ByteCount, after proven: ByteCount) -> Bool { figure >= proven - proven / 8 }

    public func proven(of spent: ByteCount, inPeriodUntil end: WallTime) -> ByteCount {
        end.milliseconds == periodEnds ? max(.zero, spent - ByteCount(bytes)) : spent
    }

    /// What a vault must not pass on as proof.
    public func estimate(inPeriodUntil end: WallTime) -> ByteCount {
        isEstimate && end.milliseconds == periodEnds ? ByteCount(bytes) : .zero
    }

    /// Follows a change of the count that is no traffic.
    /// - Parameter proof: what a vault shows to have been spent.
    public mutating func note(
        _ old: ByteCount, becoming new: ByteCount, proof: ByteCount = .zero, isEstimate: Bool,
        inPeriodUntil end: WallTime
    ) {
        bytes = max(.zero, new - max(proven(of: old, inPeriodUntil: end), proof)).bytes
        periodEnds = end.milliseconds
        if new != old || !isEstimate { self.isEstimate = isEstimate }
    }
}
