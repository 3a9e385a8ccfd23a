public import Catalogue
import Dispatch
import Glibc
import Primitives
import Synchronization

/// Receives the bytes of consecutive pieces, verifies every piece when it is complete, and only then writes it. Pieces
/// are reported once they are durable.
///
/// Only one thread at a time may call `write`. The memory used is one piece, at most 16 MiB.
public final class PieceWriter: Sendable {
    /// How the transfer ended.
    public enum End: Hashable, Sendable {
        /// All pieces were received, and were reported as durable.
        case whole
        /// The transfer ended before this piece was complete; the pieces before it were reported.
        case short(of: Int)
        /// This piece does not match the manifest; the pieces before it were reported.
        case corrupt(piece: Int)
        /// The disk failed. Pieces that were not reported have to be fetched again.
        case failed(StorageError)
    }

    private struct State {
        var hasher: PieceHasher
        /// The next piece to write. Those before it were verified, and passed to the kernel.
        var next: Int
        /// The bytes of the next piece that have arrived so far.
        var partial: [UInt8] = []
        /// The pieces before this one were reported as durable.
        var durableEnd: Int
        var isSynchronizing = false
        var end: End?
    }

    private let file: OpenFile
    private let geometry: PieceGeometry
    private let hashes: [Bytes32]
    private let pieces: Range<Int>
    private let synchronizes: Bool
    private let report: @Sendable (Range<Int>) -> Void
    private let queue = DispatchQueue(label: "potluck.pieces")
    private let state: Mutex<State>

    /// Creates a writer for consecutive pieces of a prepared file (`PieceFolder.prepare`). The closure is called on the
    /// writer's own queue with each range of pieces that has become durable. Each range begins where the one before
    /// ended. Pieces that arrive while the disk is busy are reported together, so a slow disk leads to longer ranges
    /// and not to more calls.
    /// - Parameter synchronizes: if false, pieces are reported before they are durable, and the caller has to call
    ///   `PieceFolder.synchronize`.
    public init(
        _ folder: PieceFolder, _ manifest: Manifest, pieces: Range<Int>, synchronizes: Bool = true,
        durable: @escaping @Sendable (Range<Int>) -> Void
    ) throws(StorageError) {
        precondition(pieces.clamped(to: manifest.pieces.indices) == pieces, "the pieces belong to the file")
        guard let file = try folder.existing(manifest.file, O_RDWR) else { throw .noSuchFile(manifest.file) }
        self.file = file
        guard try file.length() == manifest.geometry.length else { throw .wrongLength(manifest.file) }
        geometry = manifest.geometry
        hashes = manifest.pieces
        self.pieces = pieces
        report = durable
        self.synchronizes = synchronizes
        state = Mutex(
            State(hasher: PieceHasher(geometry), next: pieces.lowerBound, durableEnd: pieces.lowerBound))
    }

    /// Takes the next bytes. Returns false if the transfer should end: a piece was corrupt, the disk failed, or there
    /// were bytes beyond the last piece.
    public func write(_ bytes: UnsafeRawBufferPointer) -> Bool {
        let (isWelcome, mustSynchronize) = state.withLock { state in
            let isWelcome = take(bytes, into: &state)
            let mustSynchronize = state.next != state.durableEnd && !state.isSynchronizing
            if mustSynchronize { state.isSynchronizing = true }
            return (isWelcome, mustSynchronize)
        }
        if mustSynchronize { queue.async { self.synchronize() } }
        return isWelcome
    }

    /// Call this after the last bytes. Returns when every verified piece is durable and reported, or the disk has
    /// failed.
    public func finish() async -> End {
        await withCheckedContinuation { continuation in
            queue.async {
                // All earlier synchronisation has finished, since the queue is serial.
                let end = self.state.withLock { state in
                    state.partial = []
                    if let end = state.end { return end }
                    return state.next == self.pieces.upperBound ? .whole : .short(of: state.next)
                }
                continuation.resume(returning: end)
            }
        }
    }

    private func take(_ bytes: UnsafeRawBufferPointer, into state: inout State) -> Bool {
        var rest = bytes[...]
        while !rest.isEmpty {
            let piece = state.next
            guard state.end == nil, piece < pieces.upperBound else { return false }
            let place = geometry.bytes(of: piece)
            let missing = place.count - state.partial.count
            let taken = UnsafeRawBufferPointer(rebasing: rest.prefix(missing))
            rest = rest.dropFirst(taken.count)
            state.hasher.update(taken)
            if state.partial.isEmpty { state.partial.reserveCapacity(place.count) }
            state.partial.append(contentsOf: taken)
            if taken.count == missing { finish(piece, at: place.lowerBound, &state) }
        }
        return state.end == nil
    }

    private func finish(_ piece: Int, at offset: Int64, _ state: inout State) {
        defer { state.partial.removeAll(keepingCapacity: true) }
        guard state.hasher.finish() == hashes[piece] else {
            state.end = .corrupt(piece: piece)
            return
        }
        do throws(StorageError) {
            try file.write(state.partial, at: offset)
            if synchronizes { file.beginWriteback(offset..<offset + Int64(state.partial.count)) }
            state.next = piece + 1
        } catch {
            state.end = .failed(error)
        }
    }

    /// Runs on the queue until everything that was written is durable.
    private func synchronize() {
        while true {
            let end = state.withLock { state -> Int? in
                if state.next != state.durableEnd { return state.next }
                state.isSynchronizing = false
                return nil
            }
            guard let end else { return }
            do throws(StorageError) {
                if synchronizes { try file.synchronize() }
            } catch {
                // Does not retry: the kernel may have dropped the data that it could not write, so a retry could
                // succeed although the data is not on the disk.
                state.withLock { state in
                    state.end = .failed(error)
                    state.next = state.durableEnd
                    state.isSynchronizing = false
                }
                return
            }
            let news = state.withLock { state in
                defer { state.durableEnd = end }
                return state.durableEnd..<end
            }
            report(news)
        }
    }
}
