public import Primitives

/// A download of a whole public file from a holder outside the network. A publisher asks a member to make it, since the holder knows
/// the publisher's address.
public struct WholeAudit: Hashable, Sendable {
    public let file: FileID
    public let length: ByteCount
    public let url: String
    /// A mirror may redirect. A supporter that does so sends the reader back.
    public let followsRedirects: Bool

    public init(of file: FileID, _ length: ByteCount, at url: String, followsRedirects: Bool) {
        (self.file, self.length, self.url, self.followsRedirects) = (file, length, url, followsRedirects)
    }
}
