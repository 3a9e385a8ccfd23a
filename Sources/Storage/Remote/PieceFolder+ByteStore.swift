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

    /// Hashes a file that stays in its bucket.
    /// - Parameter inspect: sees all bytes, in their order.
    public init(hashing file: CachedFile, inspect: ([UInt8]) async throws -> Void) async throws {
        var (tree, flat) = (FileHasher(), WholeFileHasher())
        let all = 0..<file.geometry.length.bytes
        for start in stride(from: 0, to: all.upperBound, by: Int(CachedFile.partSize)) {
            let bytes = try await file.read((start..<start + CachedFile.partSize).clamped(to: all), of: all)
            bytes.withUnsafeBytes {
                tree.update(leaves: $0)
                flat.update($0)
            }
            try await inspect(bytes)
        }
        self.init(digests: tree.finish(), sha256: flat.finish(), bytes: .remote)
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
