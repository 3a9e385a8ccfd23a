/// A table of fixed size, which drops entries to make room for new ones. Each key has four possible places. If all four
/// are taken, a new key replaces the entry with the lowest rank among them.
struct FixedSizeTable<Key: Hashable, Value> {
    private static var ways: Int { 4 }

    private struct Entry {
        var key: Key
        var value: Value
        var rank: Int64
    }

    private var entries: [Entry?]

    init(size: Int) {
        entries = Array(repeating: nil, count: size)
    }

    subscript(key: Key) -> Value? {
        places(of: key).first { entries[$0]?.key == key }.flatMap { entries[$0]?.value }
    }

    mutating func set(_ value: Value, for key: Key, rank: Int64) {
        let places = places(of: key)
        let place =
            places.first { entries[$0]?.key == key }
            ?? places.min { (entries[$0]?.rank ?? .min) < (entries[$1]?.rank ?? .min) }
        if let place { entries[place] = Entry(key: key, value: value, rank: rank) }
    }

    /// Hashes differ between processes, so a client cannot choose keys that evict particular entries.
    private func places(of key: Key) -> Range<Int> {
        let first = Int(UInt(bitPattern: key.hashValue) % UInt(entries.count / Self.ways)) * Self.ways
        return first..<first + Self.ways
    }
}
