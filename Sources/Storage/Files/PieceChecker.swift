import Catalogue
import Primitives

extension PieceHasher {
    /// Hashes the next bytes of a piece. They must begin at the start of a leaf of the Merkle tree.
    mutating func update(leaves bytes: UnsafeRawBufferPointer) {
        let hashed = SIMDLeafHasher.hash(bytes) { append(leaf: $0) }
        update(UnsafeRawBufferPointer(rebasing: bytes[hashed...]))
    }
}

/// Reads pieces of one file and compares them with their hashes, using a block of memory of fixed size.
struct PieceChecker: ~Copyable {
    /// The size of the block: sixteen leaves of the Merkle tree. `SIMDLeafHasher` hashes 2, 8 or 16 leaves at once,
    /// depending on the processor; sixteen is a multiple of each.
    static let blockByteCount = 256 << 10

    let manifest: Manifest
    let descriptor: Int32
    /// The file's name for errors.
    private let path: String
    private let block = UnsafeMutableRawBufferPointer.allocate(byteCount: blockByteCount, alignment: 4096)

    init(_ manifest: Manifest, on descriptor: Int32, path: String) {
        self.manifest = manifest
        self.descriptor = descriptor
        self.path = path
    }

    deinit {
        block.deallocate()
    }

    /// Whether a piece matches the manifest. If the file ends within the piece, the piece is damaged.
    /// - Parameter read: called with each block of the piece after it is read.
    func isSound(_ piece: Int, read: (UnsafeRawBufferPointer) -> Void = { _ in }) throws(StorageError) -> Bool {
        var hasher = PieceHasher(manifest.geometry)
        let isWhole = try readBlocks(of: manifest.geometry.bytes(of: piece)) { block in
            hasher.update(leaves: block)
            read(block)
        }
        return isWhole && hasher.finish() == manifest.pieces[piece]
    }

    /// The hash of each part of a piece (see `PieceSubdivision`); nil if the piece does not match the manifest.
    func hashes(ofPartsOf piece: Int) throws(StorageError) -> [Bytes32]? {
        let parts = PieceSubdivision(manifest.geometry)
        var whole: PieceHasher? = PieceHasher(manifest.geometry)
        var hashes: [Bytes32] = []
        for part in 0..<parts.count(of: piece) {
            guard let hash = try hash(parts.bytes(of: part, in: piece), also: &whole) else { return nil }
            hashes.append(hash)
        }
        return whole?.finish() == manifest.pieces[piece] ? hashes : nil
    }

    /// The hash of one part; nil if the file ends before the part does.
    func hash(_ part: Range<Int64>) throws(StorageError) -> Bytes32? {
        var none: PieceHasher?
        return try hash(part, also: &none)
    }

    /// Hashes a part in two steps. First, `SIMDLeafHasher` hashes as many leaves as it can. Then the remaining bytes
    /// and the leaf hashes are hashed together. The piece's hasher, `whole`, also receives the leaf hashes and the
    /// remaining bytes, so that each leaf is hashed only once.
    private func hash(_ part: Range<Int64>, also whole: inout PieceHasher?) throws(StorageError) -> Bytes32? {
        var (leaves, rest) = ([Bytes32](), WholeFileHasher())
        leaves.reserveCapacity(part.count / SIMDLeafHasher.leafByteCount + 1)
        let isWhole = try readBlocks(of: part) { block in
            let hashed = SIMDLeafHasher.hash(block) {
                leaves.append($0)
                whole?.append(leaf: $0)
            }
            let last = UnsafeRawBufferPointer(rebasing: block[hashed...])
            if !last.isEmpty {
                rest.update(last)
                whole?.update(last)
            }
        }
        guard isWhole else { return nil }
        leaves.withUnsafeBytes { rest.update($0) }
        return rest.finish()
    }

    /// Reads a range of the file, and calls `body` with each block. Returns false if the file ends too early.
    private func readBlocks(
        of bytes: Range<Int64>, _ body: (UnsafeRawBufferPointer) -> Void
    ) throws(StorageError) -> Bool {
        var offset = bytes.lowerBound
        while offset < bytes.upperBound {
            let wanted = Int(min(Int64(Self.blockByteCount), bytes.upperBound - offset))
            // Always asks for a whole block, even if fewer bytes are wanted, since reads with `O_DIRECT` require
            // aligned lengths.
            let count = try readBytes(atLeast: wanted, into: block, from: descriptor, at: offset, path: path)
            guard count >= wanted else { return false }
            body(UnsafeRawBufferPointer(rebasing: block[..<wanted]))
            offset += Int64(wanted)
        }
        return true
    }
}
