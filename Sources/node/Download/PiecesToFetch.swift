import Catalogue
import Primitives

/// The pieces of a download that are still to be fetched.
struct PiecesToFetch {
    let geometry: PieceGeometry
    private(set) var present: Bitfield
    /// Runs of consecutive pieces that are still to be fetched, in reverse order.
    private var waiting: [Range<Int>]

    /// Small pieces are requested together, up to this many bytes: many short requests would have more overhead.
    static let runSize = ByteCount.mebibytes(4)

    init(_ geometry: PieceGeometry, present: Bitfield) {
        self.geometry = geometry
        self.present = present
        let longest = max(1, Int(Self.runSize.bytes / geometry.pieceSize.bytes))
        var runs: [Range<Int>] = []
        var piece = 0
        while let start = present.firstMissing(in: piece..<geometry.count) {
            let limit = min(start + longest, geometry.count)
            piece = present.firstPresent(in: start..<limit) ?? limit
            runs.append(start..<piece)
        }
        waiting = runs.reversed()
    }

    var isComplete: Bool { present.isFull }

    /// Bytes of the pieces on disk.
    var done: ByteCount {
        present.runs.reduce(.zero) { sum, run in
            let bytes = geometry.bytes(of: run)
            return sum + ByteCount(bytes.upperBound - bytes.lowerBound)
        }
    }

    /// The next run to fetch.
    mutating func take() -> Range<Int>? { waiting.popLast() }

    /// These pieces were verified and written.
    mutating func stored(_ pieces: Range<Int>) { present.insert(pieces) }

    /// These pieces did not arrive, and are fetched next.
    mutating func putBack(_ pieces: Range<Int>) {
        if !pieces.isEmpty { waiting.append(pieces) }
    }
}
