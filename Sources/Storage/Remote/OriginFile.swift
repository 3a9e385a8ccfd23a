import Crypto
public import Primitives

/// One version of a file in a folder, on a website or in a bucket. It is stored, and sent to siblings, as JSON.
public struct OriginFile: Codable, Equatable, Sendable {
    private enum CodingKeys: String, CodingKey {
        case key, tag, modified, mediaType, isEncrypted, isWhole, coding, salt
        case bytes = "length"
    }

    /// Its path in a folder, its URL, or its key below a bucket's folder.
    public let key: String
    /// The origin's validator, or random letters if it has none.
    public let tag: String
    private let bytes: Int64
    /// In seconds since 1970.
    public let modified: Int64
    public var mediaType: String?
    /// With some kinds of encryption, the tag only looks like an MD5 sum.
    public var isEncrypted = false
    /// True if ranges of it cannot be fetched safely.
    public var isWhole: Bool?
    /// The value of `Content-Encoding`.
    public var coding: String?
    /// Sets a version apart from an earlier one with the same tag, after a purge.
    public var salt: String?

    public init(key: String, tag: String, length: ByteCount, modified: Int64) {
        (self.key, self.tag, bytes, self.modified) = (key, tag, length.bytes, modified)
    }

    public var length: ByteCount { ByteCount(bytes) }
    /// Stands for what the origin says of it.
    public var mark: FileID { id(of: "") }
    /// Stands for its bytes until they are hashed. The same at all nodes, unless it has a salt.
    public var version: FileID { id(of: salt ?? "") }

    private func id(of salt: String) -> FileID {
        FileID(Bytes32(Array(SHA256.hash(data: Array("\(length.bytes) \(tag) \(key)\(salt)".utf8)))) ?? .zero)
    }
}
