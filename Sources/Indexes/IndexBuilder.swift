public import Primitives

/// Makes the blocks of an index from its entries. Where a block ends depends on the keys, and not on positions, so a change
/// of one entry replaces about one block on each level.
public struct IndexBuilder {
    /// In bytes.
    public static let keyLimit = 2000
    /// A longer value becomes several entries with the same key.
    static let partLimit = 16_000
    /// In bytes. A change costs about twice as much on each level.
    private static let usualLeaf: UInt64 = 4096
    private static let usualChildren: UInt64 = 24
    /// A block ends here at the latest, which leaves room for one more entry.
    private static let fullSize = 32_000

    private struct Open {
        var children: [IndexBlock.ID] = []
        var content = WireWriter()
        var firstKey: [UInt8]?
    }

    private let seal: RecoveryKey?
    private let keep: (_ id: IndexBlock.ID, _ level: Int, _ bytes: [UInt8]) throws -> Void
    /// The unfinished block of each level.
    private var open = [Open()]
    private var size = 0

    /// - Parameters:
    ///   - seal: encrypts the entries. They can then be read only in their order, so their keys may have any order.
    ///   - keep: gets each block after its children.
    public init(
        sealedWith seal: RecoveryKey? = nil,
        keep: @escaping (_ id: IndexBlock.ID, _ level: Int, _ bytes: [UInt8]) throws -> Void
    ) { (self.seal, self.keep) = (seal, keep) }

    /// Keys have to ascend, byte by byte.
    public mutating func add(_ value: [UInt8], at key: [UInt8]) throws {
        precondition(key.count <= Self.keyLimit, "the keys of an index are bounded")
        var rest = value[...]
        repeat {
            let part = rest.prefix(Self.partLimit)
            rest = rest.dropFirst(part.count)
            open[0].firstKey = open[0].firstKey ?? key
            open[0].content.write(counted: key)
            open[0].content.write(counted: part)
            open[0].content.write(rest.isEmpty)
            let isChosen = digest(of: key) % Self.usualLeaf < UInt64(key.count + part.count + 5)
            if isChosen || open[0].content.count >= Self.fullSize { try close(level: 0) }
        } while !rest.isEmpty
    }

    /// - Returns: the ID of the top block, and the size of all blocks in bytes.
    public mutating func finish() throws -> (root: IndexBlock.ID, size: Int) {
        if open.count == 1 { try close(level: 0) }
        var level = 0
        while level < open.count - 1 || open[level].children.count > 1 {
            if open[level].firstKey != nil { try close(level: level) }
            level += 1
        }
        return (open[level].children[0], size)
    }

    private mutating func close(level: Int) throws {
        let block = exchange(&open[level], with: Open())
        let content = level == 0 ? seal?.seal(block.content.bytes) ?? block.content.bytes : block.content.bytes
        let bytes = IndexBlock(level: level, children: block.children, content: content).wireBytes
        let (id, key, above) = (IndexBlock.id(of: bytes), block.firstKey ?? [], level + 1)
        try keep(id, level, bytes)
        size += bytes.count
        if open.count == above { open.append(Open()) }
        open[above].firstKey = open[above].firstKey ?? key
        open[above].children.append(id)
        if seal == nil { open[above].content.write(counted: key) }
        let count = open[above].children.count
        if count > 1 && digest(of: key + [UInt8(above)]) % Self.usualChildren == 0 || count == IndexBlock.childLimit
            || open[above].content.count >= Self.fullSize
        {
            try close(level: above)
        }
    }

    /// FNV-1a, with its bits mixed.
    private func digest(of key: [UInt8]) -> UInt64 {
        var generator = SeededGenerator(
            seed: key.reduce(seal?.salt ?? 0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 })
        return generator.next()
    }
}
