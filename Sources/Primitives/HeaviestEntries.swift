/// A value of `HeaviestEntries`.
public protocol Weighted: Sendable {
    var weight: Int64 { get }
}

extension ByteCount: Weighted {
    public var weight: Int64 { bytes }
}

/// A table that forgets its lighter half when it is full. So no count is ever too high, and a light reader never pays for a heavy one.
public struct HeaviestEntries<Key: Hashable & Sendable, Value: Weighted>: Sendable {
    public private(set) var values: [Key: Value] = [:]
    private let limit: Int

    public init(limit: Int) { self.limit = limit }

    @discardableResult
    public mutating func change<Result>(_ key: Key, new: @autoclosure () -> Value, _ body: (inout Value) -> Result)
        -> Result
    {
        if values.count >= limit {
            let median = values.values.map { $0.weight }.sorted()[limit / 2]
            var kept = [Key: Value](minimumCapacity: limit)
            for (key, value) in values where value.weight > median { kept[key] = value }
            values = kept
        }
        return body(&values[key, default: new()])
    }

    public mutating func changeAll(_ body: (Value) -> Value?) { values = values.compactMapValues(body) }

    public func heaviest(_ count: Int) -> ArraySlice<(key: Key, value: Value)> where Key: Comparable {
        values.sorted { ($0.value.weight, $0.key) > ($1.value.weight, $1.key) }.prefix(count)
    }
}
