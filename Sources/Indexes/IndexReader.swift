public import Primitives

/// Reads the entries of an index, which may come from anybody.
public struct IndexReader {
    /// What to do after an entry.
    public enum Step {
        case next, stop
        /// Leaves out the keys before this one.
        case skip(to: [UInt8])
    }

    private let root: IndexBlock.ID
    private let seal: RecoveryKey?
    private let limit: Int
    private let load: (IndexBlock.ID) throws -> [UInt8]

    /// - Parameter limit: the most bytes that one call reads. A small index can name the same block very often.
    public init(
        root: IndexBlock.ID, sealedWith seal: RecoveryKey? = nil, readingAtMost limit: Int,
        load: @escaping (IndexBlock.ID) throws -> [UInt8]
    ) { (self.root, self.seal, self.limit, self.load) = (root, seal, limit, load) }

    public func value(at key: [UInt8]) throws -> [UInt8]? {
        var found: [UInt8]?
        try scan(from: key) {
            if $0 == key { found = $1 }
            return .stop
        }
        return found
    }

    /// Visits the entries from a key on.
    /// - Throws: `WireError`, and what `load` and `visit` throw.
    public func scan(from key: [UInt8] = [], _ visit: (_ key: [UInt8], _ value: [UInt8]) throws -> Step) throws {
        var position = Position(first: key, left: limit)
        _ = try scan(root, level: nil, &position, visit)
    }

    private struct Position {
        var first: [UInt8]
        var left: Int
        /// The parts of a long value so far.
        var value: [UInt8] = []
    }

    /// Returns false after `stop`.
    private func scan(
        _ id: IndexBlock.ID, level: Int?, _ position: inout Position, _ visit: ([UInt8], [UInt8]) throws -> Step
    ) throws -> Bool {
        let bytes = try load(id)
        // Loading a short block takes time too.
        position.left -= max(bytes.count, 500)
        guard position.left >= 0 else { throw WireError.malformed("more entries than this node reads at once") }
        let block = try IndexBlock(wireBytes: bytes)
        guard block.level == level ?? block.level else { throw WireError.malformed("a block on the wrong level") }
        guard block.level > 0 else { return try scan(leaf: block, &position, visit) }
        var (reader, keys) = (WireReader(block.content), [[UInt8]]())
        while reader.remaining > 0 { keys.append(try reader.counted(limit: IndexBuilder.keyLimit, what: "a key")) }
        for (number, child) in block.children.enumerated() {
            if number + 1 < keys.count, keys[number + 1].lexicographicallyPrecedes(position.first) { continue }
            guard try scan(child, level: block.level - 1, &position, visit) else { return false }
        }
        return true
    }

    private func scan(leaf: IndexBlock, _ position: inout Position, _ visit: ([UInt8], [UInt8]) throws -> Step) throws
        -> Bool
    {
        var reader = WireReader(try seal?.open(leaf.content) ?? leaf.content)
        while reader.remaining > 0 {
            let key = try reader.counted(limit: IndexBuilder.keyLimit, what: "a key")
            let (part, isLast) = try (reader.counted(limit: IndexBuilder.partLimit, what: "a value"), reader.bool())
            guard !key.lexicographicallyPrecedes(position.first) else { continue }
            position.value += part
            guard isLast else { continue }
            switch try visit(key, exchange(&position.value, with: [])) {
            case .next: continue
            case .stop: return false
            case .skip(let next): position.first = next
            }
        }
        return true
    }
}
