internal import Primitives

/// What the catalogue keeps in memory of a `Holding`: all but the piece hashes.
struct StoredCopy: Sendable {
    /// The posting under which this node holds the file.
    var posting: Verified<Posting>
    var pieces: Bitfield
    var sha256: Bytes32?
    var isOwn: Bool

    var file: FileID { posting.value.file }
    var isComplete: Bool { pieces.isFull && sha256 != nil }
}

extension StoredCopy {
    init(_ holding: Holding) {
        self.init(
            posting: holding.manifest.part(\.posting), pieces: holding.pieces, sha256: holding.sha256,
            isOwn: holding.isOwn)
    }
}
