internal import Crypto
public import Primitives

/// Hashes one piece of a file while its bytes arrive, for comparison with the manifest.
public struct PieceHasher: Sendable {
    private var blocks = BlockHasher()
    private var subtrees = Subtrees()
    /// The height of a piece's Merkle tree. A short last piece has the same height as the others. `nil` if the file has
    /// only one piece, because the height then depends on the number of blocks.
    private let height: Int?

    public init(_ geometry: PieceGeometry) {
        height = geometry.count == 1 ? nil : FileMerkleTree.height(ofPiece: geometry.pieceSize)
    }

    public mutating func update(_ bytes: UnsafeRawBufferPointer) {
        blocks.update(bytes) { subtrees.push($0) }
    }

    /// Adds the hash of the next whole block, for callers that hash several blocks at once. Only allowed at a block
    /// boundary.
    public mutating func append(leaf: Bytes32) {
        subtrees.push(leaf)
    }

    /// Returns the hash of the piece, and resets the hasher for the next piece of the file. If no bytes were added, the
    /// result is zeros, which are never a valid hash.
    public mutating func finish() -> Bytes32 {
        if let last = blocks.finish() { subtrees.push(last) }
        return subtrees.close(height: height) ?? .zero
    }
}

/// The plain SHA-256 of a whole file, which people can check with `sha256sum`. It is separate from `FileHasher`, so
/// that two threads can share the work.
public struct WholeFileHasher: Sendable {
    private var hasher = SHA256()

    public init() {}

    public mutating func update(_ bytes: UnsafeRawBufferPointer) {
        hasher.update(bufferPointer: bytes)
    }

    /// The digest of all bytes added so far. Resets the hasher.
    public mutating func finish() -> Bytes32 {
        defer { hasher = SHA256() }
        return FileMerkleTree.digest(of: hasher)
    }
}
