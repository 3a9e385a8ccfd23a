public import Catalogue
import Glibc
public import Primitives

extension PieceFolder {
    /// Returns the pieces in `known`, plus all others on the disk that match the manifest. A crash can leave pieces
    /// that are written but not yet recorded in the database. All returned pieces are durable.
    /// - Parameters:
    ///   - limit: the most bytes to hash; pieces beyond it have to be fetched again.
    ///   - isRenewing: whether to write the found pieces again. This repairs pieces that are damaged on the disk, but
    ///     still correct in the page cache.
    public func find(
        _ manifest: Manifest, beside known: Bitfield, limit: ByteCount, isRenewing: Bool = false
    ) throws(StorageError) -> Bitfield {
        let geometry = manifest.geometry
        var found = known
        guard let file = try existing(manifest.file, O_RDWR), try file.length() == geometry.length else { return known }
        var hasher = PieceHasher(geometry)
        let buffer = UnsafeMutableRawBufferPointer.allocate(
            byteCount: Int(min(geometry.pieceSize, geometry.length).bytes), alignment: 4096)
        defer { buffer.deallocate() }
        var rest = limit
        var next = known.firstMissing(in: 0..<known.count)
        while let piece = next {
            // Skips space that was reserved but never written.
            guard let data = file.nextData(from: geometry.bytes(of: piece).lowerBound), data < geometry.length.bytes
            else { break }
            let first = geometry.pieces(covering: data..<data + 1).lowerBound
            let place = geometry.bytes(of: first)
            if first > piece {
                next = known.firstMissing(in: first..<known.count)
                continue
            }
            rest = rest - ByteCount(Int64(place.count))
            guard rest >= .zero else { break }
            let bytes = UnsafeMutableRawBufferPointer(rebasing: buffer[..<place.count])
            // A piece that cannot be read counts as missing.
            if let count = try? file.read(into: bytes, at: place.lowerBound), count == place.count {
                hasher.update(leaves: UnsafeRawBufferPointer(bytes))
                found[first] = hasher.finish() == manifest.pieces[first]
                if isRenewing, found[first] { try file.write(UnsafeRawBufferPointer(bytes), at: place.lowerBound) }
            }
            next = known.firstMissing(in: first + 1..<known.count)
        }
        if found != known { try file.synchronize() }
        return found
    }
}

extension OpenFile {
    /// The offset of the next written bytes; space that is only reserved is skipped. Nil if there are no such bytes.
    /// Some file systems cannot tell the difference, and report all space as written.
    fileprivate func nextData(from offset: Int64) -> Int64? {
        let found = lseek(descriptor, Int(offset), Self.seekData)
        return found >= 0 ? Int64(found) : nil
    }

    /// `SEEK_DATA` of `lseek(2)`, which Glibc declares only with the GNU extensions enabled.
    private static let seekData: Int32 = 3
}
