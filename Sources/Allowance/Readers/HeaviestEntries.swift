/// A value of `HeaviestEntries`.
protocol Weighted: Sendable {
    var weight: Int64 { get }
}

/// A table that forgets its lighter half when it is full. So no count is ever too high, and a light reader never pays for a heavy one.
struct HeaviestEntries<Value: Weighted>: Sendable {
    private(set) var values: [UInt64: Value] = [:]
    private let limit: Int

    init(limit: Int) { self.limit = limit }

    mutating func change(_ key: UInt64, new: @autoclosure () -> Value, _ body: (inout Value) -> Void) {
        if values.count >= limit {
            let median = values.values.map { $0.weight }.sorted()[limit / 2]
            var kept = [UInt64: Value](minimumCapacity: limit)
            for (key, value) in values where value.weight > median { kept[key] = value }
            values = kept
        }
        body(&values[key, default: new()])
    }

    mutating func changeAll(_ body: (Value) -> Value?) { values = values.compactMapValues(body) }

    func heaviest(_ count: Int) -> ArraySlice<(key: UInt64, value: Value)> {
        values.sorted { ($0.value.weight, $0.key) > ($1.value.weight, $1.key) }.prefix(count)
    }
}
