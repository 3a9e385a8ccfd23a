import CLinux
public import Catalogue
import Dispatch
import Glibc
import Overlay
public import Primitives
import Synchronization

/// A file that is read through a `PieceCache`. All offsets have to be within it.
public struct CachedFile: Sendable {
    /// An open file whose first byte is the one at `start`. The bytes from the requested one until `end` are verified and
    /// in memory. The caller closes the descriptor.
    public typealias Part = (descriptor: Int32, start: Int64, end: Int64)
    /// Calls `take` with readers until one has succeeded. Each goes on where the one before has failed.
    public typealias Fetch = @Sendable (_ take: (ByteReader) async throws -> Void) async throws -> Void

    static let partSize: Int64 = 1 << 20
    /// How often a part is fetched again because the disk has lost or changed it.
    private static let attemptLimit = 8

    public let id: FileID
    public let geometry: PieceGeometry
    let hashes: (@Sendable () throws -> [Bytes32])?
    let fetch: Fetch
    private let cache: PieceCache
    /// Whether a fetch would probably fail now.
    public var isFailing = false
    /// Whether fetching costs no allowance.
    public var isFree = false
    /// Whether bytes that nothing can verify are passed on before their piece is complete.
    public var isEager = false
    /// Whether each fetch costs all bytes before it, so that one had better take all that are missing.
    public var isWhole: @Sendable () -> Bool = { false }

    /// - Parameter hashes: may wait for the disk; nil if the file has not been hashed yet.
    public init(
        _ id: FileID, length: ByteCount, in cache: PieceCache, hashes: (@Sendable () throws -> [Bytes32])?,
        fetch: @escaping Fetch
    ) {
        (self.id, geometry, self.cache, self.hashes, self.fetch) = (
            id, PieceGeometry(length: length), cache, hashes, fetch
        )
    }

    public func isAvailable(_ bytes: Range<Int64>) -> Bool { !isFailing || cache.contains(bytes, of: id) }
    public func isHereOrArriving(_ bytes: Range<Int64>) -> Bool { cache.contains(bytes, of: id, hasArrived: false) }
    public var isWhollyCached: Bool { cache.contains(0..<geometry.length.bytes, of: id) }
    public var reader: ByteReader { { _ = try await read($0, of: $0).withUnsafeBytes($1) } }

    /// About how many billed bytes are fetched for a reader who asks for these, even if it then takes none.
    public func firstFetch(for bytes: Range<Int64>) -> Int64 {
        let start = geometry.bytes(of: geometry.pieces(covering: bytes.prefix(Int(3 * Self.partSize))))
        return isFree || isHereOrArriving(start) ? 0 : isWhole() ? geometry.length.bytes : Int64(start.count)
    }

    /// Never waits.
    /// - Parameter wanted: all bytes that the reader takes, in their order.
    public func readyPart(at offset: Int64, of wanted: Range<Int64>) -> Part? {
        guard let extent = cache.extent(of: self, at: offset, of: wanted),
            let file = try? OpenFile(cache.path(of: extent), O_RDONLY)
        else { return nil }
        let (bytes, start, known) = (
            bytes(at: offset, of: wanted, in: extent), extent.bytes.lowerBound, extent.verification
        )
        guard extent.isFilling || known.holds(ifChanged: file.changed),
            hashes == nil ? extent.isFresh : geometry.pieces(covering: bytes).allSatisfy(known.pieces.contains),
            clinux_is_all_cached(file.descriptor, offset - start, Int64(bytes.count)) != 0
        else { return nil }
        return try? (file.duplicate(), start, bytes.upperBound)
    }

    public func part(at offset: Int64, of wanted: Range<Int64>) async throws -> Part {
        var attempts = 0
        while attempts < Self.attemptLimit {
            try Task.checkCancellation()
            if let part = readyPart(at: offset, of: wanted) { return part }
            guard let extent = cache.extent(of: self, at: offset, of: wanted) else {
                try await cache.wait(for: self, at: offset, of: wanted)
                continue
            }
            do {
                return try await load(bytes(at: offset, of: wanted, in: extent), in: extent)
            } catch is DamagedPiece, StorageError.wrongLength, StorageError.system {
                cache.discard(extent)
                attempts += 1
            }
        }
        throw StorageError.noSuchFile(id)
    }

    public func read(_ bytes: Range<Int64>, of wanted: Range<Int64>) async throws -> [UInt8] {
        var all: [UInt8] = []
        while all.count < bytes.count {
            let offset = bytes.lowerBound + Int64(all.count)
            let part = try await part(at: offset, of: wanted)
            defer { close(part.descriptor) }
            let count = Int(min(part.end, bytes.upperBound) - offset)
            let block = [UInt8](unsafeUninitializedCapacity: count) {
                $1 = max(0, pread(part.descriptor, $0.baseAddress, count, Int(offset - part.start)))
            }
            guard !block.isEmpty else { throw StorageError.wrongLength(id) }
            all += block
        }
        return all
    }

    /// For a thread of its own, which reads in order. Reads fewer bytes only at the end.
    public func readBlocking(at offset: Int64, count: Int) throws -> [UInt8] {
        let rest = (offset..<Int64.max).clamped(to: 0..<geometry.length.bytes)
        let result = Mutex<Result<[UInt8], any Error>>(.success([]))
        let done = DispatchSemaphore(value: 0)
        let finish: @Sendable (Result<[UInt8], any Error>) -> Void = { outcome in
            result.withLock { $0 = outcome }
            done.signal()
        }
        Task { do { finish(.success(try await read(rest.prefix(count), of: rest))) } catch { finish(.failure(error)) } }
        done.wait()
        return try result.withLock { $0 }.get()
    }

    private func bytes(at offset: Int64, of wanted: Range<Int64>, in extent: Extent) -> Range<Int64> {
        // A slow reader keeps its part open, so it need not be fetched again if it is evicted meanwhile.
        offset..<min(offset + max(PieceCache.longestFetch, geometry.pieceSize.bytes), wanted.upperBound, extent.end)
    }

    private func load(_ bytes: Range<Int64>, in extent: Extent) async throws -> Part {
        let (file, hashes) = try await DispatchQueue.global().perform {
            (try OpenFile(cache.path(of: extent), O_RDONLY), try self.hashes?())
        }
        let (pieces, changed, start) = (geometry.pieces(covering: bytes), file.changed, extent.bytes.lowerBound)
        guard hashes != nil || extent.isFresh && (extent.isFilling || changed == extent.verification.changed) else {
            throw DamagedPiece(pieces.lowerBound)
        }
        if hashes == nil, extent.isFilling {
            clinux_load(file.descriptor, bytes.lowerBound - start, Int64(bytes.count))
            return (try file.duplicate(), start, bytes.upperBound)
        }
        // Read-ahead would bring bytes into memory that then pass for verified.
        posix_fadvise(file.descriptor, 0, 0, POSIX_FADV_RANDOM)
        try await cache.stream(of: self, hashes: hashes).run(
            file.reader(of: id, from: start), over: geometry.bytes(of: pieces))
        if hashes != nil { cache.noteVerified(pieces, in: extent, changed: changed) }
        return (try file.duplicate(), start, bytes.upperBound)
    }
}
