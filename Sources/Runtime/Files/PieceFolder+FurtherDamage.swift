import Catalogue
import Primitives
import Storage

extension PieceFolder {
    /// The search ends after so many sound bytes in a row, since the repair waits for it. A disk reads them in a few seconds.
    private static let soundStretch = ByteCount.mebibytes(1024)

    /// The pieces that count as sound but are not, looking on from the first damaged one. A failing disk rarely spoils only one
    /// piece, and each further one would break another reader's download.
    func furtherDamage(of manifest: Manifest, among sound: Bitfield) -> Bitfield {
        var (damaged, stretch) = (Bitfield(count: sound.count), ByteCount.zero)
        let first = sound.firstMissing(in: 0..<sound.count) ?? 0
        for piece in [first..<sound.count, 0..<first].joined() where sound[piece] && stretch < Self.soundStretch {
            do throws(StorageError) {
                damaged[piece] = try !isIntact(piece, of: manifest)
            } catch {
                guard case .system = error else { break }
                damaged[piece] = true
            }
            stretch = damaged[piece] ? .zero : stretch + manifest.geometry.pieceSize
        }
        return damaged
    }
}
