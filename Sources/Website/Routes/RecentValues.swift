import Primitives
import Synchronization

/// Values that are costly to make. Beyond a total size, those that were used longest ago are dropped, but never the last.
final class RecentValues<Value: Sendable>: Sendable {
    /// Each value counts at least this much, which bounds their number.
    private static var leastSize: Int { 4096 }

    private let limit: ByteCount
    private let entries = Mutex<[String: (value: Value, size: Int, used: ContinuousClock.Instant)]>([:])

    init(limit: ByteCount) { self.limit = limit }

    subscript(key: String) -> Value? {
        entries.withLock {
            $0[key]?.used = .now
            return $0[key]?.value
        }
    }

    func keep(_ value: Value, size: Int, as key: String) {
        entries.withLock { entries in
            entries[key] = (value, max(size, Self.leastSize), .now)
            var total = ByteCount(entries.values.reduce(0) { $0 + $1.size })
            guard total > limit else { return }
            for (other, entry) in entries.sorted(by: { $0.value.used < $1.value.used })
            where other != key && total > limit.percent(75) {
                entries[other] = nil
                total -= ByteCount(entry.size)
            }
        }
    }
}
