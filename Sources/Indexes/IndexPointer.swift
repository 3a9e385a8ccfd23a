public import Primitives

/// A node's signed statement that names the newest version of one of its indexes.
public struct IndexPointer: Statement, StatementContainer {
    public static let context = "potluck index pointer 1"
    static let noteLimit = 300

    public enum Kind: UInt8, Sendable {
        /// What the node publishes under the network's name.
        case names = 1
        /// All that the node needs to be made again, encrypted.
        case vault
    }

    /// Tells an index from all others.
    public struct Key: Hashable, Sendable {
        public let publisher: NodeID
        public let kind: Kind

        public init(_ kind: Kind, of publisher: NodeID) { (self.publisher, self.kind) = (publisher, kind) }
    }

    public let key: Key
    /// Of two versions with the same lineage, the later one counts.
    public let time: WallTime
    public let root: IndexBlock.ID
    /// Of all blocks.
    public let size: ByteCount
    /// For names, the host at which they are valid. For a vault, the sealed `VaultNote` and its `Lineage`.
    public let note: [UInt8]
    public var signature = Signature.none

    /// An unsigned draft.
    public init(_ key: Key, time: WallTime, root: IndexBlock.ID, size: ByteCount, note: [UInt8]) {
        (self.key, self.time, self.root, self.size, self.note) = (key, time, root, size, note)
    }

    public var signer: SignerID { .node(key.publisher) }
    public var statements: [any Statement] { [self] }

    public func encodeBody(into writer: inout WireWriter) {
        writer.write(key.kind.rawValue)
        writer.write(key.publisher)
        writer.write(time)
        writer.write(root)
        writer.write(size)
        writer.write(counted: note)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        guard let kind = Kind(rawValue: try reader.uint8()) else { throw .malformed("an unknown kind of index") }
        try self.init(
            Key(kind, of: reader.nodeID()), time: reader.wallTime(), root: reader.bytes32(), size: reader.byteCount(),
            note: reader.counted(limit: Self.noteLimit, what: "a note"))
        signature = try reader.signature()
    }
}

extension NodeID {
    /// All nodes put the members in the same order for a node's vault (rendezvous hashing). The first ones hold it.
    public func rank(forVaultOf publisher: NodeID) -> UInt64 {
        var generator = SeededGenerator(seed: bytes.words.0 ^ publisher.bytes.words.1)
        return generator.next()
    }
}
