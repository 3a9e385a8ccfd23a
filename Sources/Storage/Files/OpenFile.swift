import CLinux
import Glibc
import Primitives

/// An open file descriptor. It is closed when the last reference to this object is gone. Reads and writes that a signal
/// interrupts are repeated.
final class OpenFile: Sendable {
    let descriptor: Int32
    private let path: String

    /// Opens a file with the flags of open(2). If this creates the file, only its owner can use it.
    init(_ path: String, _ flags: Int32) throws(StorageError) {
        var descriptor: Int32
        repeat { descriptor = Glibc.open(path, flags | O_CLOEXEC, 0o600) } while descriptor < 0 && errno == EINTR
        guard descriptor >= 0 else { throw StorageError(code: errno, path: path) }
        self.descriptor = descriptor
        self.path = path
    }

    deinit {
        close(descriptor)
    }

    /// The caller closes the result.
    func duplicate() throws(StorageError) -> Int32 {
        let copy = fcntl(descriptor, F_DUPFD_CLOEXEC, 0)
        guard copy >= 0 else { throw failure }
        return copy
    }

    func length() throws(StorageError) -> ByteCount {
        var facts = stat()
        guard fstat(descriptor, &facts) == 0 else { throw failure }
        return ByteCount(Int64(facts.st_size))
    }

    /// When it was last changed; zero if that is not known.
    var changed: Duration {
        var facts = stat()
        return fstat(descriptor, &facts) == 0
            ? .seconds(facts.st_ctim.tv_sec) + .nanoseconds(facts.st_ctim.tv_nsec) : .zero
    }

    /// Extends the file to this length, and reserves disk space for all of it.
    func reserve(_ length: ByteCount) throws(StorageError) {
        let code = clinux_reserve(descriptor, length.bytes)
        guard code == 0 else { throw StorageError(code: code, path: path) }
    }

    /// Reserves disk space for the first `length` bytes, without changing the file's length. Not all file systems can.
    func reserveAhead(_ length: ByteCount) throws(StorageError) {
        let code = clinux_reserve_ahead(descriptor, length.bytes)
        guard code == 0 else { throw StorageError(code: code, path: path) }
    }

    func truncate(to length: ByteCount) throws(StorageError) {
        guard ftruncate(descriptor, Int(length.bytes)) == 0 else { throw failure }
    }

    /// Writes all of the bytes, or throws.
    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws(StorageError) {
        var rest = bytes
        var place = offset
        while !rest.isEmpty {
            let count = pwrite(descriptor, rest.baseAddress, rest.count, Int(place))
            if count > 0 {
                rest = UnsafeRawBufferPointer(rebasing: rest[count...])
                place += Int64(count)
            } else if count == 0 {
                throw .system(path: path, code: EIO)
            } else if errno != EINTR {
                throw failure
            }
        }
    }

    func write(_ bytes: [UInt8], at offset: Int64) throws(StorageError) {
        try bytes.span.withUnsafeBytes { bytes throws(StorageError) in try write(bytes, at: offset) }
    }

    /// Reads until the buffer is full or the file ends. Returns how many bytes were read.
    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int64) throws(StorageError) -> Int {
        try readBytes(atLeast: buffer.count, into: buffer, from: descriptor, at: offset, path: path)
    }

    /// Reads up to `count` bytes; fewer only at the end of the file.
    func read(atMost count: Int, at offset: Int64) throws(StorageError) -> ArraySlice<UInt8> {
        var bytes = [UInt8](repeating: 0, count: count)
        var span = bytes.mutableSpan
        let filled = try span.withUnsafeMutableBytes { buffer throws(StorageError) in
            try read(into: buffer, at: offset)
        }
        return bytes.prefix(filled)
    }

    /// Starts the writeback of this part, so that a later `synchronize` has less to wait for.
    func beginWriteback(_ part: Range<Int64>) {
        clinux_begin_writeback(descriptor, part.lowerBound, part.upperBound - part.lowerBound)
    }

    func awaitWriteback() throws(StorageError) {
        let code = clinux_await_writeback(descriptor)
        guard code == 0 else { throw StorageError(code: code, path: path) }
    }

    /// Tells the kernel that the file will be read once, from start to end.
    func expectSequentialRead() {
        posix_fadvise(descriptor, 0, 0, POSIX_FADV_SEQUENTIAL)
    }

    /// Waits until the content is on the disk.
    func synchronize() throws(StorageError) {
        guard fdatasync(descriptor) == 0 else { throw failure }
    }

    private var failure: StorageError { StorageError(code: errno, path: path) }
}

/// Reads until there are at least `wanted` bytes in the buffer, or the file ends. Returns how many there are.
/// - Parameter path: the file's name for an error.
func readBytes(
    atLeast wanted: Int, into buffer: UnsafeMutableRawBufferPointer, from descriptor: Int32, at offset: Int64,
    path: String
) throws(StorageError) -> Int {
    var filled = 0
    while filled < wanted {
        let rest = UnsafeMutableRawBufferPointer(rebasing: buffer[filled...])
        let count = pread(descriptor, rest.baseAddress, rest.count, Int(offset) + filled)
        if count > 0 {
            filled += count
        } else if count == 0 {
            break
        } else if errno != EINTR {
            throw StorageError(code: errno, path: path)
        }
    }
    return filled
}
