public import Primitives

/// A posting with the piece hashes. The piece hashes can be verified against the FileID, and each piece against its
/// hash.
public struct Manifest: Hashable, Sendable {
    public let posting: Posting
    public let pieces: [Bytes32]

    public init(posting: Posting, pieces: [Bytes32]) {
        self.posting = posting
        self.pieces = pieces
    }

    public var file: FileID { posting.file }
    public var geometry: PieceGeometry { posting.geometry }

    /// Whether the piece hashes match the posting's FileID. Computes about two hashes for each piece: 0.1 ms for a
    /// thousand pieces.
    public var isConsistent: Bool {
        guard pieces.count == geometry.count else { return false }
        return posting.file == posting.keyHash.map { FileID(of: content, withKey: $0) } ?? content
    }

    /// The ID computed from the piece hashes alone, without a key. Links contain this ID. `pieces` must contain one
    /// hash for each piece of the file.
    public var content: FileID { FileID(geometry: geometry, pieces: pieces) }
}

extension Manifest {
    /// The form of the manifest that is sent to downloaders. It has the ID from their link, and omits the permitted
    /// holders. The publisher's signature would no longer match, so it is omitted too. The piece hashes are enough to
    /// verify the file.
    public var forDownloaders: Manifest {
        guard posting.audience != .network || posting.keyHash != nil else { return self }
        let hidden = Posting(
            file: posting.keyHash == nil ? posting.file : content, publisher: posting.publisher, length: posting.length,
            name: posting.name, mediaType: posting.mediaType, sha256: posting.sha256, audience: .named([]),
            replicas: posting.replicas, postedAt: posting.postedAt, expires: posting.expires,
            sequence: posting.sequence)
        return hidden.map { Manifest(posting: $0, pieces: pieces) } ?? self
    }
}

extension Manifest: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(posting)
        writer.write(UInt32(pieces.count))
        for piece in pieces { writer.write(piece) }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        let posting = try reader.value(Posting.self)
        let count = Int(try reader.uint32())
        guard count == posting.geometry.count else {
            throw .malformed("\(count) piece hashes for a file of \(posting.geometry.count) pieces")
        }
        // No memory is reserved for the claimed count, so that a peer cannot make this node allocate more than the peer
        // sends.
        var pieces: [Bytes32] = []
        for _ in 0..<count { pieces.append(try reader.bytes32()) }
        self.init(posting: posting, pieces: pieces)
    }
}

extension Manifest: StatementContainer {
    public var statements: [any Statement] { [posting] }
}
