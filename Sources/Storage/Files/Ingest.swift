public import Catalogue
public import Primitives
import Synchronization

/// Stores a file while it is received, and computes its digests at the same time.
///
/// One worker hashes the Merkle tree, one computes the SHA-256 of the whole file, and one writes, each on its own
/// thread. They share a fixed number of memory blocks. When all blocks are in use, `write` waits. If the ingest is
/// released before the file is committed, nothing is left on the disk.
public final class Ingest: Sendable {
    /// The size of a memory block: sixteen leaves of the Merkle tree. `SIMDLeafHasher` hashes 2, 8 or 16 leaves at
    /// once, so no leaves of a full block are left over.
    static let blockByteCount = 256 << 10
    /// The maximum number of blocks that one ingest uses. Together they take 4 MiB of memory.
    static let blockLimit = 16
    /// Each time this many bytes have arrived, the kernel is asked to write them to the disk. The number is large
    /// enough for long sequential writes. It is small enough that `finish` does not have to wait long.
    private static let writebackByteCount: Int64 = 8 << 20

    private struct IngestState {
        var free: [SharedBuffer] = []
        var made = 0
        var waiting: CheckedContinuation<SharedBuffer, Never>?
        var failure: StorageError?
        /// The block being filled.
        var current: SharedBuffer?
        var length: Int64 = 0
    }

    private struct Progress {
        var written: Int64 = 0
        /// The kernel was asked to write the bytes before this offset to the disk.
        var begun: Int64 = 0
    }

    private let incoming: IncomingFile
    private let ingestState = Mutex(IngestState())
    private let tree = SerialWorker("potluck.ingest.tree", FileHasher())
    private let flat = SerialWorker("potluck.ingest.flat", WholeFileHasher())
    private let disk = SerialWorker("potluck.ingest.disk", Progress())

    fileprivate init(in folder: PieceFolder, expecting length: ByteCount?) throws(StorageError) {
        if let length, length > PieceGeometry.lengthLimit { throw .beyondLimit(PieceGeometry.lengthLimit) }
        incoming = try IncomingFile(in: folder)
        if let length { try incoming.file.reserve(length) }
    }

    /// Takes the next bytes of the file. Waits while the disk or the hashing is behind. Only one task at a time may
    /// call this.
    public func write(_ bytes: [UInt8]) async throws(StorageError) {
        try admit(bytes.count)
        var taken = 0
        while taken < bytes.count {
            let block = try await blockToFill()
            taken += bytes.withUnsafeBytes { block.fill(from: UnsafeRawBufferPointer(rebasing: $0[taken...])) }
            if block.isFull { submit(block) } else { ingestState.withLock { $0.current = block } }
        }
    }

    /// Call this after the last bytes. Returns when they are hashed and on the disk; the file is not in its final place
    /// yet.
    public func finish() async throws(StorageError) -> IngestedFile {
        if let last = ingestState.withLock({ $0.current.take() }) { submit(last) }
        await disk.result { _ in
            // The file was extended to its expected length, but fewer bytes may have arrived.
            self.attempt { () throws(StorageError) in
                try self.incoming.file.truncate(to: ByteCount(self.ingestState.withLock { $0.length }))
                try self.incoming.file.synchronize()
            }
        }
        let digests = await tree.result { $0.finish() }
        let sha256 = await flat.result { $0.finish() }
        if let failure = ingestState.withLock({ $0.failure }) { throw failure }
        return IngestedFile(digests: digests, sha256: sha256, bytes: .incoming(incoming))
    }

    /// Adds to the file's length. Throws if the file becomes too long, or if the disk has failed already.
    private func admit(_ count: Int) throws(StorageError) {
        try ingestState.withLock { ingestState throws(StorageError) in
            if let failure = ingestState.failure { throw failure }
            guard ingestState.length + Int64(count) <= PieceGeometry.lengthLimit.bytes else {
                throw .beyondLimit(PieceGeometry.lengthLimit)
            }
            ingestState.length += Int64(count)
        }
    }

    /// Returns a block with room: the one being filled, a free one, a new one if the limit allows it, or the next one
    /// that becomes free.
    private func blockToFill() async throws(StorageError) -> SharedBuffer {
        if let failure = ingestState.withLock({ $0.failure }) { throw failure }
        return await withCheckedContinuation { continuation in
            let block = ingestState.withLock { ingestState -> SharedBuffer? in
                if let block = ingestState.current.take() ?? ingestState.free.popLast() { return block }
                if ingestState.made < Self.blockLimit {
                    ingestState.made += 1
                    return SharedBuffer(byteCount: Self.blockByteCount)
                }
                precondition(ingestState.waiting == nil, "one task at a time writes to an ingest")
                ingestState.waiting = continuation
                return nil
            }
            if let block { continuation.resume(returning: block) }
        }
    }

    /// Passes a block to all three workers; the last one to finish releases it.
    private func submit(_ block: SharedBuffer) {
        block.share(among: 3)
        tree.enqueue { hasher in
            hasher.update(leaves: block.bytes)
            self.release(block)
        }
        flat.enqueue { hasher in
            hasher.update(block.bytes)
            self.release(block)
        }
        disk.enqueue { progress in
            self.attempt { () throws(StorageError) in try self.put(block.bytes, &progress) }
            self.release(block)
        }
    }

    private func release(_ block: SharedBuffer) {
        guard block.release() else { return }
        let waiting = ingestState.withLock { ingestState in
            if ingestState.waiting == nil { ingestState.free.append(block) }
            return ingestState.waiting.take()
        }
        waiting?.resume(returning: block)
    }

    private func put(_ bytes: UnsafeRawBufferPointer, _ progress: inout Progress) throws(StorageError) {
        try incoming.file.write(bytes, at: progress.written)
        progress.written += Int64(bytes.count)
        if progress.written - progress.begun >= Self.writebackByteCount {
            incoming.file.beginWriteback(progress.begun..<progress.written)
            progress.begun = progress.written
        }
    }

    /// Performs an operation on the disk, unless an earlier one has failed. So only the first failure is reported.
    private func attempt(_ work: () throws(StorageError) -> Void) {
        guard ingestState.withLock({ $0.failure == nil }) else { return }
        do throws(StorageError) {
            try work()
        } catch {
            ingestState.withLock { $0.failure = error }
        }
    }
}

/// A file that is hashed and completely on the disk, but not in its final place yet. If this value is released without
/// `commit`, the file is removed.
public struct IngestedFile: Sendable {
    public let digests: FileDigests
    /// The SHA-256 of the whole file.
    public let sha256: Bytes32
    let bytes: Bytes

    enum Bytes {
        case incoming(IncomingFile)
        /// The path of a `SourceFile`.
        case outside(String)
        /// They stay in a bucket.
        case remote
    }

    var incoming: IncomingFile? { if case .incoming(let file) = bytes { file } else { nil } }

    /// Moves the file to its final place, durably: from now on it can be opened.
    /// - Parameter file: the ID to store the file under; nil for the ID of its content.
    public func commit(as file: FileID? = nil) throws(StorageError) {
        guard let incoming else { preconditionFailure("only a folder can link to a file outside it") }
        try incoming.folder.commit([(self, file ?? digests.fileID)])
    }
}

extension PieceFolder {
    /// Begins to receive a file. If its length is known, disk space is reserved for it, so that a full disk is noticed
    /// at once.
    public func ingest(expecting length: ByteCount? = nil) throws(StorageError) -> Ingest {
        try Ingest(in: self, expecting: length)
    }

    /// Takes a stored file as if it had just been received, without room for a second copy. Reads all of it, so the
    /// digests are those of the bytes on the disk.
    public func ingest(storedAs file: FileID) throws(StorageError) -> IngestedFile {
        try IncomingFile(in: self, sharing: file).hashed()
    }
}
