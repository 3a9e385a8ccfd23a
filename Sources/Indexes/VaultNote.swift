public import Primitives

/// What the pointer to a vault says, encrypted. A raised bound thus needs no new block.
public struct VaultNote: WireCodable, Equatable, Sendable {
    /// The vault has all changes before this time.
    public var readAt: WallTime
    /// The same for two versions that differ only in counts and the like.
    public var digest: Bytes32
    public var bound: SpendingBound

    public init(readAt: WallTime, digest: Bytes32, bound: SpendingBound) {
        (self.readAt, self.digest, self.bound) = (readAt, digest, bound)
    }

    public init(of pointer: IndexPointer, _ key: RecoveryKey) throws(WireError) {
        try self.init(wireBytes: key.open(pointer.note))
    }

    public func encode(into writer: inout WireWriter) {
        writer.write(readAt)
        writer.write(digest)
        writer.write(bound)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        (readAt, digest, bound) = try (reader.wallTime(), reader.bytes32(), reader.value())
    }
}
