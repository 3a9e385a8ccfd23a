/// A table of fixed size, which drops entries to make room for new ones. Each key has four possible places. If all four
/// are taken, a new key replaces the entry with the lowest rank among them.
///
/// The keys are hashes that a client cannot predict, so it cannot evict particular entries.
public struct FixedSizeTable<Value> {
    private static var ways: Int { 4 }

    /// Apart from the values, so that a search reads one line of the processor's cache.
    private var slots: [(key: UInt64, rank: Int64)] = []
    private var values: [Value?] = []
    private let size: Int

    /// The table takes no memory until it gets an entry.
    /// - Parameter size: a power of two.
    public init(size: Int) { self.size = size }

    public subscript(key: UInt64) -> Value? {
        for place in places(of: key) where slots[place].key == key { return values[place] }
        return nil
    }

    public mutating func set(_ value: Value, for key: UInt64, rank: Int64) {
        if slots.isEmpty {
            (slots, values) = (Array(repeating: (0, .min), count: size), Array(repeating: nil, count: size))
        }
        var chosen = places(of: key).lowerBound
        for place in places(of: key) where slots[chosen].key != key {
            if slots[place].key == key || slots[place].rank < slots[chosen].rank { chosen = place }
        }
        (slots[chosen], values[chosen]) = ((key, rank), value)
    }

    /// Whether `set` would replace no other entry of this rank or a higher one.
    public func hasRoom(for key: UInt64, below rank: Int64) -> Bool {
        slots.isEmpty || places(of: key).contains { slots[$0].key == key || slots[$0].rank < rank }
    }

    private func places(of key: UInt64) -> Range<Int> {
        let first = Int(truncatingIfNeeded: key) &* Self.ways & (size - 1)
        return first..<first + (slots.isEmpty ? 0 : Self.ways)
    }
}

extension FixedSizeTable: Sendable where Value: Sendable {}
