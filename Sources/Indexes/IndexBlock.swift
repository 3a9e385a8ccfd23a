import Crypto
public import Primitives

/// A node of the hash tree that an index is made of. See Sources/Design/Recovery.md#indexes.
public struct IndexBlock: WireCodable, Equatable, Sendable {
    /// The SHA-256 of a block's bytes.
    public typealias ID = Bytes32

    /// In bytes.
    public static let sizeLimit = 60_000
    static let childLimit = 200
    public static let levelLimit = 24

    /// Zero for a leaf. All children are one level lower.
    public let level: Int
    public let children: [ID]
    /// A leaf's entries, or the first key below each child. Holders need not be able to read it.
    let content: [UInt8]

    init(level: Int, children: [ID], content: [UInt8]) {
        (self.level, self.children, self.content) = (level, children, content)
    }

    public static func id(of bytes: [UInt8]) -> ID { Bytes32(Array(SHA256.hash(data: bytes))) ?? .zero }

    public func encode(into writer: inout WireWriter) {
        writer.write(UInt8(level))
        writer.write(UInt8(children.count))
        for child in children { writer.write(child) }
        writer.write(counted: content)
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let (level, count) = try (Int(reader.uint8()), Int(reader.uint8()))
        guard level <= Self.levelLimit, count <= Self.childLimit, (level == 0) == (count == 0) else {
            throw .malformed("a block that is neither a leaf nor a branch")
        }
        var children: [ID] = []
        for _ in 0..<count { children.append(try reader.bytes32()) }
        let content = try reader.counted(limit: Self.sizeLimit - 32 * count - 4, what: "a block's bytes")
        self.init(level: level, children: children, content: content)
    }
}
