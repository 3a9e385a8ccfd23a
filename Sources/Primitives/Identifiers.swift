/// Identifies a node: its Ed25519 public key (RFC 8032).
public struct NodeID: Hashable, Comparable, Sendable {
    public let bytes: Bytes32

    public init(_ bytes: Bytes32) {
        self.bytes = bytes
    }

    /// The first eight bytes. They identify the node in statuses, and in the rendezvous hashing that chooses a file's
    /// trackers.
    public var short: ShortID { ShortID(bytes.words.0) }

    @inlinable public static func < (left: Self, right: Self) -> Bool { left.bytes < right.bytes }
}

/// The first eight bytes of a `NodeID`, for messages where 32 bytes cost too much.
public struct ShortID: Hashable, Comparable, Sendable {
    public let word: UInt64

    public init(_ word: UInt64) {
        self.word = word
    }

    @inlinable public static func < (left: Self, right: Self) -> Bool { left.word < right.word }
}

/// Identifies a file. The ID is the SHA-256 of two concatenated values: the file's length (8 bytes, big-endian) and the
/// root of its BitTorrent v2 Merkle tree ("pieces root" in BEP 52). The nodes know a private file by another ID: see
/// `PrivateLink`.
public struct FileID: Hashable, Comparable, Sendable {
    public let bytes: Bytes32

    public init(_ bytes: Bytes32) {
        self.bytes = bytes
    }

    @inlinable public static func < (left: Self, right: Self) -> Bool { left.bytes < right.bytes }
}

extension NodeID: LosslessStringConvertible {
    /// 52 characters of base32.
    public var description: String { bytes.withUnsafeBytes { Base32.encode($0) } }

    public init?(_ description: String) {
        guard let bytes = Base32.decode(description).flatMap({ Bytes32($0) }) else { return nil }
        self.init(bytes)
    }
}

extension FileID: LosslessStringConvertible {
    /// 52 characters of base32.
    public var description: String { bytes.withUnsafeBytes { Base32.encode($0) } }

    public init?(_ description: String) {
        guard let bytes = Base32.decode(description).flatMap({ Bytes32($0) }) else { return nil }
        self.init(bytes)
    }
}

extension ShortID: CustomStringConvertible {
    /// The first 12 characters of the full `NodeID`, enough to distinguish members in a log.
    public var description: String {
        String(Base32.encode(Bytes32(word, 0, 0, 0).array).prefix(12))
    }
}

/// An Ed25519 signature (RFC 8032): 64 bytes.
public struct Signature: Hashable, Sendable {
    public let first: Bytes32
    public let second: Bytes32

    public static let byteCount = 64
    /// The placeholder in an unsigned statement.
    public static let none = Signature(first: .zero, second: .zero)

    public init(first: Bytes32, second: Bytes32) {
        self.first = first
        self.second = second
    }

    /// Reads exactly 64 bytes; nil for any other length.
    public init?(_ bytes: some Collection<UInt8>) {
        guard bytes.count == Self.byteCount, let first = Bytes32(bytes.prefix(Bytes32.byteCount)),
            let second = Bytes32(bytes.dropFirst(Bytes32.byteCount))
        else { return nil }
        self.init(first: first, second: second)
    }

    public var array: [UInt8] { first.array + second.array }
}
