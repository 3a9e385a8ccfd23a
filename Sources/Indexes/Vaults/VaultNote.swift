public import Primitives

/// What the pointer to a vault says, encrypted. A raised bound thus needs no new block.
public struct VaultNote: WireCodable, Equatable, Sendable {
    /// In bytes.
    static let sealedSize = 104

    /// When the records were read.
    public var readAt: WallTime
    /// The same for two versions that differ only in counts and the like.
    public var digest: Bytes32
    /// Stands for the copy of the node that has written it. A restore makes another copy.
    public var writer: UInt64
    public var bound: SpendingBound

    public init(readAt: WallTime, digest: Bytes32, writer: UInt64, bound: SpendingBound) {
        (self.readAt, self.digest, self.writer, self.bound) = (readAt, digest, writer, bound)
    }

    /// The note of a pointer. Holders can read the lineage.
    public func sealed(with key: RecoveryKey, before lineage: Lineage) -> [UInt8] {
        key.seal(wireBytes) + lineage.shortened.wireBytes
    }

    public func encode(into writer: inout WireWriter) {
        writer.write(readAt)
        writer.write(digest)
        writer.write(self.writer)
        writer.write(bound)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (readAt, digest, writer, bound) = try (reader.wallTime(), reader.bytes32(), reader.uint64(), reader.value())
    }
}
