public import Primitives

/// What others can make a node send besides files, and how much of its share each of these may take. Their bytes are paid by a
/// `TrafficClass` as well. The manual has the same table, in deploy/manual/allowance.md.
public enum SideUse: CaseIterable, Sendable {
    case lineSamples, wholeAudits, mirrorSamples
    case torrentTracker, torrentQuestions, nameServer
    case refusals
    /// Answers to readers who are blocked or have had their part.
    case rejections
    /// Torrent files and Metalinks.
    case documents

    /// The class that pays, the part of the share that is refilled evenly over a month, and the percentage of that part which may
    /// be taken at once.
    public var limit: (paidBy: TrafficClass, percent: Int64, burst: Int64) {
        switch self {
        case .lineSamples: (.replication, 1, 50)
        case .wholeAudits: (.replication, 1, 50)
        case .mirrorSamples: (.replication, 4, 50)
        case .torrentTracker: (.answers, 2, 50)
        case .torrentQuestions: (.answers, 1, 50)
        case .nameServer: (.answers, 2, 50)
        case .refusals: (.answers, 3, 100)
        case .rejections: (.answers, 1, 100)
        case .documents: (.answers, 5, 100)
        }
    }
}

/// What each `SideUse` has taken, kept as the time at which it will have all of its part again.
public struct SideUses: Sendable {
    private var refilledAt: [SideUse: Instant] = [:]

    public init() {}

    /// Counts the bytes if they fit.
    /// - Parameter whole: the share, or the daily limit if that is less. No more than the use's part of it is taken at once.
    public mutating func take(
        _ size: ByteCount, for use: SideUse, of share: ByteCount, atOnce whole: ByteCount, at now: Instant
    ) -> Bool {
        let month = Double(Duration.month.wholeNanoseconds)
        let monthly = max(1, Double(share.percent(use.limit.percent).bytes))
        let burst = min(monthly * Double(use.limit.burst) / 100, Double(whole.percent(use.limit.percent).bytes))
        let taken =
            Double(max(0, (refilledAt[use] ?? now).nanoseconds - now.nanoseconds)) / month * monthly
            + Double(size.bytes)
        guard taken <= burst else { return false }
        refilledAt[use] = Instant(nanoseconds: now.nanoseconds + Int64(taken / monthly * month))
        return true
    }
}
