public import Primitives

/// The division of a file into pieces. It depends only on the file's length, so all holders divide the file in the same
/// way, whichever publisher posted it.
public struct PieceGeometry: Hashable, Sendable {
    /// The size of a block. The hashes of the blocks are the leaves of the Merkle tree (BEP 52).
    public static let blockSize = ByteCount.kibibytes(16)
    public static let smallestPiece = ByteCount.kibibytes(256)
    public static let largestPiece = ByteCount.mebibytes(16)
    /// The most pieces that a file can have. So the piece hashes in a manifest take at most 2 MiB.
    public static let pieceLimit = 65_536
    /// The longest file: `pieceLimit` pieces of the largest size (1 TiB).
    public static let lengthLimit = ByteCount(largestPiece.bytes * Int64(pieceLimit))
    /// The target number of pieces. It is low enough for a small manifest, and high enough for many holders to share
    /// the work.
    static let aimedPieces: Int64 = 1024

    public let length: ByteCount
    public let pieceSize: ByteCount

    /// The length must be from zero to `lengthLimit`.
    public init(length: ByteCount) {
        precondition(length >= .zero && length <= Self.lengthLimit, "a file's length is within the limit")
        self.length = length
        pieceSize = Self.pieceSize(for: length)
    }

    /// The smallest power of two from 256 KiB to 16 MiB that divides `length` into at most 1024 pieces, or 16 MiB if
    /// none does. A longer file never has smaller pieces. So a hasher that does not know the length yet can start with
    /// small pieces, and combine their hashes as the file grows.
    public static func pieceSize(for length: ByteCount) -> ByteCount {
        var size = smallestPiece
        while size < largestPiece,
            length.bytes / aimedPieces > size.bytes
                || (length.bytes / aimedPieces == size.bytes && length.bytes % aimedPieces > 0)
        {
            size = size * 2
        }
        return size
    }

    /// The number of pieces; zero for an empty file.
    public var count: Int {
        Int(length.bytes / pieceSize.bytes) + (length.bytes % pieceSize.bytes == 0 ? 0 : 1)
    }

    /// The byte range of a piece of this file.
    public func bytes(of piece: Int) -> Range<Int64> {
        precondition(piece >= 0 && piece < count, "the piece belongs to the file")
        let start = Int64(piece) * pieceSize.bytes
        return start..<min(start + pieceSize.bytes, length.bytes)
    }

    /// The byte range of consecutive pieces of this file.
    public func bytes(of pieces: Range<Int>) -> Range<Int64> {
        guard !pieces.isEmpty else { return 0..<0 }
        return bytes(of: pieces.lowerBound).lowerBound..<bytes(of: pieces.upperBound - 1).upperBound
    }

    /// The pieces that contain any of these bytes. Ignores bytes outside the file.
    public func pieces(covering bytes: Range<Int64>) -> Range<Int> {
        let within = bytes.clamped(to: 0..<length.bytes)
        guard !within.isEmpty else { return 0..<0 }
        return Int(within.lowerBound / pieceSize.bytes)..<Int((within.upperBound - 1) / pieceSize.bytes) + 1
    }
}
