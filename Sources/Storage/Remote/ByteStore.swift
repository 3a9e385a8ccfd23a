public import Catalogue
import Overlay
public import Primitives
import Synchronization

/// Takes bytes in their order. Returns false to end the transfer.
public typealias ByteSink = @Sendable (UnsafeRawBufferPointer) -> Bool
/// Passes a range of one file to a sink.
public typealias ByteReader = @Sendable (Range<Int64>, @escaping ByteSink) async throws -> Void

/// Where the bytes of whole files are kept: the disk, or a bucket.
public protocol ByteStore: Sendable {
    /// The file appears whole and durable, or not at all. `source` is asked for whole pieces.
    func write(_ file: FileID, length: ByteCount, from source: (Range<Int64>) async throws -> [UInt8]) async throws
    /// - Throws: `StorageError.noSuchFile`, or `wrongLength` if the file ends too early.
    func read(_ file: FileID, _ bytes: Range<Int64>, into sink: @escaping ByteSink) async throws
    /// A missing file is no error.
    func remove(_ file: FileID) async throws
}

extension ByteStore {
    public func reader(of file: FileID) -> ByteReader { { try await read(file, $0, into: $1) } }

    /// Reads the whole file, to see whether it is there and right.
    public func holds(_ manifest: Manifest) async throws -> Bool {
        do {
            try await PieceStream(manifest.geometry, hashes: manifest.pieces).run(
                reader(of: manifest.file), over: 0..<manifest.geometry.length.bytes)
            return true
        } catch is DamagedPiece, StorageError.noSuchFile, StorageError.wrongLength {
            return false
        }
    }

    /// Returns once this store has been seen to hold the right bytes. Each part comes from the first reader that has it right.
    /// - Parameter willWrite: called if the store answers, and lacks the file.
    public func copy(_ manifest: Manifest, from readers: [ByteReader], willWrite: () async throws -> Void = {})
        async throws
    {
        guard try await !holds(manifest) else { return }
        try await willWrite()
        try await write(manifest.file, length: manifest.geometry.length) { bytes in
            var failure: (any Error)?
            for reader in readers {
                do { return try await manifest.verified(bytes, from: reader) } catch { failure = failure ?? error }
            }
            throw failure ?? StorageError.noSuchFile(manifest.file)
        }
        guard try await holds(manifest) else { throw AlteredCopy() }
    }
}

public struct AlteredCopy: Error, CustomStringConvertible {
    public let description = "The store returns other bytes than were written to it; check it."
}

extension Manifest {
    /// - Parameter bytes: whole pieces.
    fileprivate func verified(_ bytes: Range<Int64>, from reader: ByteReader) async throws -> [UInt8] {
        let collected = Mutex<[UInt8]>([])
        collected.withLock { $0.reserveCapacity(bytes.count) }
        var stream = PieceStream(geometry, hashes: pieces)
        stream.received = { part, _ in collected.withLock { $0 += part } }
        try await stream.run(reader, over: bytes)
        return collected.withLock(\.self)
    }
}
