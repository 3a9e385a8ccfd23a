internal import Crypto
public import Primitives

/// The parts of the link to a private file.
///
/// The link contains a key and, like other links, the hash of the content. The nodes know the file by another ID, which
/// they compute from the key and the hash. So a link with a wrong key, or without one, leads to an ID that no file has.
/// Every node then answers that the file does not exist. Somebody who has the same content can compute its hash, but
/// not the ID.
public struct PrivateLink: Hashable, Sendable {
    /// The ID that the file would have if it were not private.
    public let content: FileID
    public let key: LinkKey

    public init(content: FileID, key: LinkKey) {
        self.content = content
        self.key = key
    }

    /// The ID by which the nodes know the file.
    public var file: FileID { FileID(of: content, withKey: key.sha256) }
}

extension PrivateLink: LosslessStringConvertible {
    /// The number of characters in `description`.
    public static let textLength = 53 + LinkKey.textLength

    /// `<FileID>-<key>`. In a link to a private file, this text replaces the FileID.
    public var description: String { "\(content)-\(key)" }

    public init?(_ description: String) {
        let parts = description.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 2, let content = FileID(String(parts[0])), let key = LinkKey(String(parts[1])) else {
            return nil
        }
        self.init(content: content, key: key)
    }
}

extension FileID {
    /// The last 56 bits of the ID of each private file. The text of these IDs ends in `privatelinka`.
    private static let privateMark: UInt64 = 0x7C_5150_4C8B_4354
    private static let privateMask: UInt64 = 0xFF_FFFF_FFFF_FFFF

    /// The ID of a private file.
    /// - Parameters:
    ///   - content: the ID that the file would have if it were not private.
    ///   - keyHash: the SHA-256 of the key in the file's link.
    public init(of content: FileID, withKey keyHash: Bytes32) {
        var hasher = SHA256()
        Array("potluck private file 1".utf8).withUnsafeBytes { hasher.update(bufferPointer: $0) }
        FileMerkleTree.update(&hasher, with: content.bytes)
        FileMerkleTree.update(&hasher, with: keyHash)
        let words = FileMerkleTree.digest(of: hasher).words
        self.init(Bytes32(words.0, words.1, words.2, words.3 & ~Self.privateMask | Self.privateMark))
    }

    /// Whether this is the ID of a private file. Every node can tell this, even if it does not know the file.
    public var isPrivate: Bool { bytes.words.3 & Self.privateMask == Self.privateMark }
}
