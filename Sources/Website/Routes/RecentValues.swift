import Primitives
import Synchronization

/// Values that are costly to make. Beyond a total size, those that were used longest ago are dropped, but never the last.
final class RecentValues<Value: Sendable>: Sendable {
    /// Each value counts at least this much, which bounds their number.
    private static var leastSize: Int { 4096 }

    private struct State {
        var entries: [String: (value: Value, size: Int, used: ContinuousClock.Instant)] = [:]
        var total = ByteCount.zero
    }

    private let limit: ByteCount
    private let state = Mutex(State())

    init(limit: ByteCount) { self.limit = limit }

    subscript(key: String) -> Value? {
        state.withLock {
            $0.entries[key]?.used = .now
            return $0.entries[key]?.value
        }
    }

    func keep(_ value: Value, size: Int, as key: String) {
        state.withLock { state in
            let size = max(size, Self.leastSize)
            state.total += ByteCount(size - (state.entries.updateValue((value, size, .now), forKey: key)?.size ?? 0))
            guard state.total > limit else { return }
            for (other, _) in state.entries.map({ ($0, $1.used) }).sorted(by: { $0.1 < $1.1 })
            where other != key && state.total > limit.percent(75) {
                state.total -= ByteCount(state.entries.removeValue(forKey: other)?.size ?? 0)
            }
        }
    }
}
