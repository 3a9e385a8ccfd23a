public import Primitives

/// What the pointer to a vault says, encrypted. A raised bound thus needs no new block.
public struct VaultNote: WireCodable, Equatable, Sendable {
    /// The vault has all changes before this time.
    public var readAt: WallTime
    /// The same for two versions that differ only in counts and the like.
    public var digest: Bytes32
    /// Stands for the copy of the node that has written it. A restore makes another copy.
    public var writer: UInt64
    public var bound: SpendingBound

    public init(readAt: WallTime, digest: Bytes32, writer: UInt64, bound: SpendingBound) {
        (self.readAt, self.digest, self.writer, self.bound) = (readAt, digest, writer, bound)
    }

    public init(of pointer: IndexPointer, _ key: RecoveryKey) throws(WireError) {
        try self.init(wireBytes: key.open(pointer.note))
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
