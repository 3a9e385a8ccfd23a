/// Thirty-two bytes: the content of a key, digest or identifier.
public struct Bytes32: Hashable, Comparable, Sendable {
    /// The bytes as four big-endian words. Comparing the words gives the same order as comparing the bytes.
    public let words: (UInt64, UInt64, UInt64, UInt64)

    public static let byteCount = 32
    public static let zero = Bytes32(0, 0, 0, 0)

    public init(_ w0: UInt64, _ w1: UInt64, _ w2: UInt64, _ w3: UInt64) {
        words = (w0, w1, w2, w3)
    }

    /// Reads exactly 32 bytes; nil for any other number.
    public init?(_ bytes: some Sequence<UInt8>) {
        var words: [4 of UInt64] = [0, 0, 0, 0]
        var count = 0
        for byte in bytes {
            guard count < Self.byteCount else { return nil }
            words[count / 8] = words[count / 8] &<< 8 | UInt64(byte)
            count += 1
        }
        guard count == Self.byteCount else { return nil }
        self.words = (words[0], words[1], words[2], words[3])
    }

    /// The 32 bytes, most significant first.
    public var array: [UInt8] { withUnsafeBytes { Array($0) } }

    @inlinable public func withUnsafeBytes<Result>(_ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        Swift.withUnsafeBytes(of: (words.0.bigEndian, words.1.bigEndian, words.2.bigEndian, words.3.bigEndian), body)
    }

    @inlinable public static func == (left: Self, right: Self) -> Bool { left.words == right.words }

    @inlinable public static func < (left: Self, right: Self) -> Bool {
        left.words.0 == right.words.0 ? left.words < right.words : left.words.0 < right.words.0
    }

    /// Hashes only the first 16 bytes. They are enough, because keys and digests are uniformly distributed. A peer
    /// cannot search for keys whose hashes collide, because Swift seeds its hasher anew in each process.
    public func hash(into hasher: inout Hasher) {
        hasher.combine(words.0)
        hasher.combine(words.1)
    }
}

extension Bytes32 {
    public var hexadecimal: String { array.hexadecimal }
}

extension [UInt8] {
    /// Two digits for each byte, in lower case.
    public var hexadecimal: String { map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() }
}
