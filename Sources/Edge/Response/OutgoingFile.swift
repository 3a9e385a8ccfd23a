import CLinux
import Catalogue
import Glibc
import NIOCore
import Overlay
import Primitives

/// The file on disk is shorter than it should be.
struct TruncatedFile: Error {}

/// An open file that is being sent. Other programs might write to the file meanwhile, so its bytes are verified.
struct OutgoingFile {
    let handle: NIOFileHandle
    /// The offset of its first byte, if it is a part of a `FileBody`.
    var start: Int64 = 0
    private let id: FileID
    /// Whether pieces of the file are still being written. If so, verified bytes are not verified again after each
    /// change.
    private let isFilling: Bool
    /// Nil to send the bytes unverified.
    private let verification: (any OutgoingPieceVerifier)?
    /// See `OutgoingPieceVerifier.hold`.
    private let hold: (any Sendable)?
    /// The file's state at the last check; nil if changes do not matter.
    private var state: State?

    /// A file's length and timestamps. A change in them shows that a program may have written to the file.
    private struct State: Equatable {
        let length: Int
        let modified: Duration
        /// Only the system sets this time, whereas programs can set back `modified`.
        let changed: Duration

        init(_ facts: stat) {
            length = facts.st_size
            modified = .seconds(facts.st_mtim.tv_sec) + .nanoseconds(facts.st_mtim.tv_nsec)
            changed = .seconds(facts.st_ctim.tv_sec) + .nanoseconds(facts.st_ctim.tv_nsec)
        }
    }

    /// Takes over the descriptor, and checks the file's length, so that no response begins that cannot end.
    init(
        _ id: FileID, _ descriptor: CInt, length: Int64, isFilling: Bool, isWatched: Bool,
        _ verification: (any OutgoingPieceVerifier)?
    ) throws(TruncatedFile) {
        handle = NIOFileHandle(_deprecatedTakingOwnershipOfDescriptor: descriptor)
        (self.id, self.isFilling, self.verification) = (id, isFilling, verification)
        hold = verification?.hold(id)
        var facts = stat()
        guard fstat(descriptor, &facts) == 0, Int64(facts.st_size) >= length else {
            close()
            throw TruncatedFile()
        }
        if isWatched { state = State(facts) }
    }

    // MARK: Verification

    /// Whether the bytes can be sent at once, because they are in memory and verified.
    func isReady(_ bytes: Range<Int64>) -> Bool {
        let isReady = try? handle.withUnsafeFileDescriptor { descriptor in
            verification?.isVerified(bytes, of: id, isFilling: isFilling, on: descriptor)
                ?? (clinux_is_cached(descriptor, bytes.lowerBound - start, Int64(bytes.count)) != 0)
        }
        return isReady ?? true
    }

    /// The whole of a short file, if it is in memory and has its ID. Hashing it takes less time than asking another thread.
    func verifiedCopy(ofLength length: Int64, with allocator: ByteBufferAllocator) -> ByteBuffer? {
        guard isWatched, length <= PieceGeometry.blockSize.bytes * 2,
            (try? handle.withUnsafeFileDescriptor { clinux_is_all_cached($0, 0, length) }) ?? 0 != 0,
            let body = try? copy(0..<length, with: allocator)
        else { return nil }
        var hasher = FileHasher()
        body.withUnsafeReadableBytes { hasher.update($0) }
        return hasher.finish().fileID == id ? body : nil
    }

    /// Loads the bytes into memory and verifies them. Waits for the disk.
    func load(_ bytes: Range<Int64>) throws {
        try handle.withUnsafeFileDescriptor { descriptor in
            guard let verification else { return clinux_load(descriptor, bytes.lowerBound - start, Int64(bytes.count)) }
            try verification.verify(bytes, of: id, isFilling: isFilling, on: descriptor)
        }
    }

    // MARK: Changes

    var isWatched: Bool { state != nil }

    /// The file or its metadata has changed since the last check.
    var hasChanged: Bool { isWatched && state != currentState }

    /// The file has no name any more, so its damage says nothing about a copy that the node has got since.
    var isDeleted: Bool {
        var facts = stat()
        return (try? handle.withUnsafeFileDescriptor { fstat($0, &facts) }) == 0 && facts.st_nlink == 0
    }

    /// Whether the content is the same as at the last check. If a program has written to the file and restored the
    /// modification time, the change is not noticed. Changes to the name or permissions do not count, since they happen
    /// when the file is withdrawn or posted again.
    mutating func hasSameContent() -> Bool {
        guard let before = state, let now = currentState, now != before else { return true }
        state = now
        return now.length == before.length && now.modified == before.modified
    }

    private var currentState: State? {
        try? handle.withUnsafeFileDescriptor { descriptor in
            var facts = stat()
            return fstat(descriptor, &facts) == 0 ? State(facts) : nil
        }
    }

    /// Copies these bytes of the file, as they are now, into memory.
    func copy(_ bytes: Range<Int64>, with allocator: ByteBufferAllocator) throws -> ByteBuffer {
        var copy = allocator.buffer(capacity: bytes.count)
        while copy.readableBytes < bytes.count {
            let rest = bytes.count - copy.readableBytes
            let offset = Int(bytes.lowerBound - start) + copy.readableBytes
            let count = try handle.withUnsafeFileDescriptor { descriptor in
                copy.writeWithUnsafeMutableBytes(minimumWritableBytes: rest) { buffer in
                    max(0, pread(descriptor, buffer.baseAddress, rest, offset))
                }
            }
            guard count > 0 else { throw TruncatedFile() }
        }
        return copy
    }

    func close() { try? handle.close() }
}
