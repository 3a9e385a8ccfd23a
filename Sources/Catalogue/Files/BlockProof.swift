public import Primitives

/// The hash of one block of a file, and the hashes that lead from it to the file's ID. With them, a node can verify the
/// block without having the file or its manifest.
public struct BlockProof: Hashable, Sendable {
    public let block: Int
    public let leaf: Bytes32
    /// The siblings on the way from the leaf to the root of the Merkle tree, the lowest first.
    public let path: [Bytes32]

    /// The most hashes in a path: the height of the tree of the longest possible file.
    static let pathLimit = PieceGeometry(length: PieceGeometry.lengthLimit).treeHeight

    public init(block: Int, leaf: Bytes32, path: [Bytes32]) {
        self.block = block
        self.leaf = leaf
        self.path = path
    }

    /// Whether the block's index and the length of the path are possible in a file with this geometry.
    public func fits(_ geometry: PieceGeometry) -> Bool {
        (0..<geometry.blockCount).contains(block) && path.count == geometry.treeHeight
    }

    /// Whether `leaf` is the hash of this block of the file.
    public func belongs(to file: FileID, _ geometry: PieceGeometry) -> Bool {
        guard fits(geometry) else { return false }
        var node = leaf
        for (height, sibling) in path.enumerated() {
            let isLeft = block >> height & 1 == 0
            node = isLeft ? FileMerkleTree.parent(node, sibling) : FileMerkleTree.parent(sibling, node)
        }
        return FileID(length: geometry.length, piecesRoot: node) == file
    }

    /// Whether these are the bytes of the block.
    public func matches(_ bytes: some Collection<UInt8>) -> Bool {
        Array(bytes).withUnsafeBytes(FileMerkleTree.hash) == leaf
    }
}

extension BlockProof {
    /// Makes the proof of a block from the bytes of the piece that contains it.
    public struct Builder {
        public let piece: Int
        private let block: Int
        private let manifest: Manifest
        private var hasher = BlockHasher()
        private var leaves: [Bytes32] = []

        /// The block must belong to the file.
        public init(block: Int, of manifest: Manifest) {
            self.block = block
            self.manifest = manifest
            piece = manifest.geometry.pieces(covering: manifest.geometry.bytes(ofBlock: block)).lowerBound
        }

        /// Adds the next bytes of the piece.
        public mutating func update(_ bytes: UnsafeRawBufferPointer) {
            hasher.update(bytes) { leaves.append($0) }
        }

        /// Returns nil if the added bytes do not match the piece.
        public mutating func finish() -> BlockProof? {
            if let last = hasher.finish() { leaves.append(last) }
            let geometry = manifest.geometry
            let pieceHeight = min(FileMerkleTree.height(ofPiece: geometry.pieceSize), geometry.treeHeight)
            let index = block - piece << pieceHeight
            guard leaves.indices.contains(index) else { return nil }
            let path =
                Self.siblings(of: index, in: leaves, heights: 0..<pieceHeight)
                + Self.siblings(of: piece, in: manifest.pieces, heights: pieceHeight..<geometry.treeHeight)
            let proof = BlockProof(block: block, leaf: leaves[index], path: path)
            return proof.belongs(to: manifest.file, geometry) ? proof : nil
        }

        /// The siblings of a node and of its ancestors. `row` contains the tree nodes at the lowest of these heights.
        private static func siblings(of index: Int, in row: [Bytes32], heights: Range<Int>) -> [Bytes32] {
            var row = row
            return heights.map { height in
                if row.count % 2 == 1 { row.append(FileMerkleTree.padding(height: height)) }
                defer { FileMerkleTree.merge(&row) }
                return row[index >> (height - heights.lowerBound) ^ 1]
            }
        }
    }
}

extension BlockProof: WireCodable {
    public func encode(into writer: inout WireWriter) {
        writer.write(UInt32(block))
        writer.write(leaf)
        writer.write(UInt8(path.count))
        for sibling in path { writer.write(sibling) }
    }

    public init(from reader: inout WireReader) throws(WireError) {
        block = Int(try reader.uint32())
        leaf = try reader.bytes32()
        let count = Int(try reader.uint8())
        guard count <= Self.pathLimit else { throw .malformed("a proof of a block with \(count) hashes") }
        var path: [Bytes32] = []
        for _ in 0..<count { path.append(try reader.bytes32()) }
        self.path = path
    }
}

extension PieceGeometry {
    /// The number of blocks; zero for an empty file.
    public var blockCount: Int { Int((length.bytes + Self.blockSize.bytes - 1) / Self.blockSize.bytes) }

    /// The number of rows above the leaves of the Merkle tree.
    public var treeHeight: Int { Int.bitWidth - max(0, blockCount - 1).leadingZeroBitCount }

    /// The byte range of a block of this file.
    public func bytes(ofBlock block: Int) -> Range<Int64> {
        precondition((0..<blockCount).contains(block), "the block belongs to the file")
        let start = Int64(block) * Self.blockSize.bytes
        return start..<min(start + Self.blockSize.bytes, length.bytes)
    }
}
