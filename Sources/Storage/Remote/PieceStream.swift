import Catalogue
import Overlay
import Primitives
import Synchronization

/// Verifies consecutive pieces while they arrive.
struct PieceStream: Sendable {
    private let geometry: PieceGeometry
    private let isSound: @Sendable (_ piece: Int, _ hash: Bytes32) -> Bool
    /// Called with bytes that are not verified yet, and their offset.
    var received: @Sendable (UnsafeRawBufferPointer, Int64) throws -> Void = { _, _ in }
    /// Called with the end of each sound piece.
    var verified: @Sendable (Int64) -> Void = { _ in }

    init(_ geometry: PieceGeometry, isSound: @escaping @Sendable (Int, Bytes32) -> Bool) {
        (self.geometry, self.isSound) = (geometry, isSound)
    }

    init(_ geometry: PieceGeometry, hashes: [Bytes32]) { self.init(geometry) { hashes[$0] == $1 } }

    /// - Throws: `DamagedPiece` for a wrong or short piece, and the errors of `reader` and `received`.
    func run(_ reader: ByteReader, over bytes: Range<Int64>) async throws {
        guard !bytes.isEmpty else { return }
        let state = Mutex<(offset: Int64, hasher: PieceHasher, failure: (any Error)?)>(
            (bytes.lowerBound, PieceHasher(geometry), nil))
        do {
            try await reader(bytes) { buffer in
                state.withLock { state in
                    guard state.failure == nil else { return false }
                    do {
                        try take(buffer.prefix(Int(bytes.upperBound - state.offset)), at: &state.offset, &state.hasher)
                    } catch { state.failure = error }
                    return state.failure == nil
                }
            }
        } catch {
            throw state.withLock(\.failure) ?? error
        }
        let end = state.withLock { $0 }
        if let failure = end.failure { throw failure }
        guard end.offset == bytes.upperBound else { throw DamagedPiece(Int(end.offset / geometry.pieceSize.bytes)) }
    }

    private func take(_ buffer: Slice<UnsafeRawBufferPointer>, at offset: inout Int64, _ hasher: inout PieceHasher)
        throws
    {
        var rest = buffer
        while !rest.isEmpty {
            let piece = Int(offset / geometry.pieceSize.bytes)
            let end = geometry.bytes(of: piece).upperBound
            let part = UnsafeRawBufferPointer(rebasing: rest.prefix(Int(end - offset)))
            try received(part, offset)
            hasher.update(part)
            (rest, offset) = (rest.dropFirst(part.count), offset + Int64(part.count))
            guard offset == end else { continue }
            guard isSound(piece, hasher.finish()) else { throw DamagedPiece(piece) }
            verified(end)
        }
    }
}
