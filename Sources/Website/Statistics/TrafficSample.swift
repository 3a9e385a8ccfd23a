import Operations
import Primitives

/// How much this node had sent in a period at the end of a day, or when it last looked on that day.
struct TrafficSample: StoredRecord {
    static let kind = "traffic"
    /// Two of the longest periods.
    static let keptDays = 62

    var day: Int
    var periodStarts: WallTime
    /// By the name of the traffic class.
    var sent: [String: ByteCount]

    init(_ allowance: AllowanceView) {
        day = allowance.now.day
        periodStarts = allowance.periodStarts
        sent = Dictionary(allowance.classes.map { ($0.name, $0.spent) }) { first, _ in first }
    }

    var key: String { String(day) }
    var total: ByteCount { sent.values.reduce(.zero, +) }
}

extension Records {
    /// The samples of the current period in order, ending with one for this moment.
    func trafficSamples(until allowance: AllowanceView) -> [TrafficSample] {
        let today = TrafficSample(allowance)
        return traffic.all.filter { $0.periodStarts == today.periodStarts && $0.day < today.day }
            .sorted { $0.day < $1.day } + [today]
    }
}
