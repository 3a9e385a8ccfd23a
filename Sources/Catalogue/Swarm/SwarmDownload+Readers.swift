internal import Primitives

// The readers of a copy that is still filling. See Sources/Design/Copies.md#filling-copies.
extension SwarmDownload {
    /// The fetches from a whole holder with which a copy begins, and to which readers limit it.
    private static let fewestFetches = 2

    mutating func readerWaits(at offset: Int64, _ now: Instant) {
        guard let piece = geometry.pieces(covering: offset..<offset + 1).first, !have[piece] else { return }
        readers.wait(for: piece, at: now)
    }

    /// Whether this copy may have a fetch although others have taken all that the node allows.
    func starvesReaders(at now: Instant) -> Bool { readers.areHere(at: now) && pieceFetches.count < Self.fewestFetches }

    /// How many runs are fetched from a whole holder at a time. On a slow line, each further one delays the first, which
    /// readers need. On a fast one, runs end so soon that the number grows at once.
    func pace(of source: Source, at now: Instant) -> Int {
        Self.fewestFetches + (readers.areHere(at: now) ? 0 : source.finished)
    }

    /// A piece that readers wait for, with the rest of its run.
    /// - Parameter present: the members of the group that fetch their runs.
    func nextForReaders(among ready: [Source], present: [NodeID], whole: NodeID?)
        -> (pieces: Range<Int>, source: NodeID)?
    {
        for piece in readers.pieces where !closed[piece] {
            let (run, end) = (piece / runLength, pieces(of: piece / runLength).upperBound)
            let wanted = piece..<(closed.firstPresent(in: piece..<end) ?? end)
            if let peer = ready.first(where: { !$0.part(of: wanted).isEmpty }) {
                return (peer.part(of: wanted), peer.id)
            }
            // A crowd waits at all members for the same early run, which only its owner fetches. A reader who has skipped ahead
            // would wait too long for that.
            let isComing =
                run < firstOpenRun + Self.fewestFetches * group.count && owner(of: run, among: present) != own
            if !isComing, let whole { return (wanted, whole) }
        }
        return nil
    }
}
