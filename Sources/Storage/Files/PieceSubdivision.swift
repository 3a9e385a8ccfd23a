import Catalogue
import Primitives
import Synchronization

/// Divides a piece into parts that can be verified separately, once the whole piece was verified. The node verifies
/// bytes again after they have left the page cache. For this, the node reads only the part that contains these bytes,
/// not a whole piece of up to 16 MiB. The size of a part is `max(pieceSize / 16, smallestPiece)`.
struct PieceSubdivision {
    /// A piece has at most 16 parts, because a set of parts is a 16-bit mask. Small pieces have fewer parts.
    private static let partLimit: Int64 = 16

    /// A set of parts of one piece.
    typealias Set = UInt16

    let geometry: PieceGeometry
    private let size: Int64

    init(_ geometry: PieceGeometry) {
        self.geometry = geometry
        size = max(PieceGeometry.smallestPiece.bytes, geometry.pieceSize.bytes / Self.partLimit)
    }

    /// Whether pieces consist of a single part.
    var areWhole: Bool { size == geometry.pieceSize.bytes }

    func count(of piece: Int) -> Int {
        Int((Int64(geometry.bytes(of: piece).count) + size - 1) / size)
    }

    func bytes(of part: Int, in piece: Int) -> Range<Int64> {
        let place = geometry.bytes(of: piece)
        let start = place.lowerBound + Int64(part) * size
        return start..<min(start + size, place.upperBound)
    }

    /// The parts of the piece that contain any of these bytes.
    func covering(_ bytes: Range<Int64>, in piece: Int) -> Range<Int> {
        let place = geometry.bytes(of: piece)
        let within = bytes.clamped(to: place)
        guard !within.isEmpty else { return 0..<0 }
        return Int((within.lowerBound - place.lowerBound) / size)..<Int(
            (within.upperBound - 1 - place.lowerBound) / size) + 1
    }

    static func set(_ parts: some Sequence<Int>) -> Set {
        parts.reduce(into: 0) { $0 |= 1 << Set($1) }
    }
}

/// The hashes of the parts of verified pieces. They stay valid even if the file on disk is damaged, since a FileID
/// always stands for the same bytes.
final class PartHashes: Sendable {
    struct PieceKey: Hashable {
        let file: FileID
        let piece: Int
    }

    /// The most pieces to remember, at 600 bytes each. This is enough for 128 GiB of large files. When the limit is
    /// reached, all hashes are forgotten, and whole pieces have to be read again.
    static let limit = 8192

    private let hashes = Mutex<[PieceKey: [Bytes32]]>([:])

    subscript(place: PieceKey) -> [Bytes32]? {
        hashes.withLock { $0[place] }
    }

    func remember(_ parts: [Bytes32], of place: PieceKey) {
        hashes.withLock { hashes in
            if hashes.count >= Self.limit { hashes.removeAll() }
            hashes[place] = parts
        }
    }
}
