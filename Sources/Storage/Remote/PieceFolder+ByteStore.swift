import Catalogue
import Dispatch
import Glibc
public import Primitives

extension PieceFolder: ByteStore {
    public func write(_ file: FileID, length: ByteCount, from source: (Range<Int64>) async throws -> [UInt8])
        async throws
    {
        guard try freeDisk() >= length else { throw StorageError.full(path: path) }
        let (ingest, step) = (
            try ingest(expecting: length), max(PieceGeometry.pieceSize(for: length), .mebibytes(8)).bytes
        )
        for start in stride(from: 0, to: length.bytes, by: Int(step)) {
            try await ingest.write(source(start..<min(start + step, length.bytes)))
        }
        let written = try await ingest.finish()
        try await DispatchQueue.global().perform { try written.commit(as: file) }
    }

    public func read(_ file: FileID, _ bytes: Range<Int64>, into sink: @escaping ByteSink) async throws {
        guard let opened = try existing(file, O_RDONLY) else { throw StorageError.noSuchFile(file) }
        try await opened.reader(of: file)(bytes, sink)
    }

    /// The result reads a number of bytes at an offset.
    public func blockingReader(of file: FileID) throws(StorageError) -> @Sendable (Int64, Int) throws -> [UInt8] {
        guard let opened = try existing(file, O_RDONLY) else { throw .noSuchFile(file) }
        return { Array(try opened.read(atMost: $1, at: $0)) }
    }

    public func remove(_ file: FileID) async throws { try await DispatchQueue.global().perform { try discard(file) } }
}

extension IngestedFile {
    /// Nil unless its bytes have arrived on this disk.
    public var reader: ByteReader? { incoming?.file.reader(of: digests.fileID) }
}

/// Hashes a file that stays at its origin, part by part.
public struct RemoteHasher: Sendable {
    private var tree = FileHasher()
    private var flat = WholeFileHasher()
    private var offset: Int64 = 0

    public init() {}

    /// The bytes that `update` needs next; nil at the end.
    public func next(in file: CachedFile) -> Range<Int64>? {
        let bytes = (offset..<offset + CachedFile.partSize).clamped(to: 0..<file.geometry.length.bytes)
        return bytes.isEmpty ? nil : bytes
    }

    public mutating func update(_ bytes: [UInt8]) {
        bytes.withUnsafeBytes {
            tree.update(leaves: $0)
            flat.update($0)
        }
        offset += Int64(bytes.count)
    }

    public mutating func finish() -> IngestedFile {
        IngestedFile(digests: tree.finish(), sha256: flat.finish(), bytes: .remote)
    }
}

extension OpenFile {
    /// - Parameter start: the offset in the file of this one's first byte.
    func reader(of file: FileID, from start: Int64 = 0) -> ByteReader {
        { bytes, sink in
            try await DispatchQueue.global().perform {
                for offset in stride(from: bytes.lowerBound, to: bytes.upperBound, by: Ingest.blockByteCount) {
                    let count = min(Ingest.blockByteCount, Int(bytes.upperBound - offset))
                    let block = try self.read(atMost: count, at: offset - start)
                    guard block.count == count else { throw StorageError.wrongLength(file) }
                    guard block.withUnsafeBytes(sink) else { return }
                }
            }
        }
    }
}
