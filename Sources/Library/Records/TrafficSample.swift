public import Operations
public import Primitives

/// How much this node had sent in a period at the end of a day, or when it last looked on that day.
public struct TrafficSample: StoredRecord {
    public static let kind = "traffic"
    /// Two of the longest periods.
    public static let keptDays = 62

    public var day: Int
    public var periodStarts: WallTime
    /// By the name of the traffic class.
    public var sent: [String: ByteCount]

    public init(_ allowance: AllowanceView) {
        day = allowance.now.day
        periodStarts = allowance.periodStarts
        sent = Dictionary(allowance.classes.map { ($0.name, $0.spent) }) { first, _ in first }
    }

    public var key: String { String(day) }
    public var total: ByteCount { sent.values.reduce(.zero, +) }

    /// Less than a megabyte does not wake the disk, and may be shown for the next day.
    public func isWorthSaving(after saved: TrafficSample?) -> Bool {
        saved.map { $0.periodStarts != periodStarts || !(.zero ..< .megabytes(1)).contains(total - $0.total) } ?? true
    }
}

extension Records {
    /// The samples of the current period in order, ending with one for this moment.
    public func trafficSamples(until allowance: AllowanceView) -> [TrafficSample] {
        let today = TrafficSample(allowance)
        return traffic.all.filter { $0.periodStarts == today.periodStarts && $0.day < today.day }
            .sorted { $0.day < $1.day } + [today]
    }
}

extension WallTime {
    /// Days since 1970, in UTC.
    public var day: Int { Int(milliseconds / 86_400_000) }
}
