import CDispatch
import Catalogue
import CoreFoundation
import Foundation
import Primitives
import Storage

/// The file of an unfinished download: `<name>.part`, in the directory of the final file. A name that is too long is
/// shortened. The file is sparse, and is locked while a process writes to it.
final class PartFile: Sendable {
    let path: String
    private let descriptor: Int32

    /// Opens or creates the part file, and gives it the length of the complete file.
    init(path: String, length: ByteCount) throws {
        var path = path
        var isNew = access(path, F_OK) != 0
        var descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o666)
        if descriptor < 0, errno == ENAMETOOLONG {
            let nameStart = path.lastIndex(of: "/").map { path.index(after: $0) } ?? path.startIndex
            let name = LocalFileName.shortened(String(path[nameStart...]), to: LocalFileName.shortLimit)
            path = path[..<nameStart] + name
            isNew = access(path, F_OK) != 0
            descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o666)
        }
        self.path = path
        self.descriptor = descriptor
        let shown = path.printable
        guard descriptor >= 0 else { throw Self.complaint(errno, "“\(shown)” cannot be written") }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            throw CommandError("Another download is writing to “\(shown)”; wait for it or choose another name with -o.")
        }
        do {
            var status = stat()
            guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
                throw CommandError("“\(shown)” is not a regular file; choose another name with -o.")
            }
            try Self.checkRoom(for: length, beyond: status, descriptor, shown)
            if Int64(status.st_size) != length.bytes, ftruncate(descriptor, Int(length.bytes)) != 0 {
                throw Self.complaint(errno, "“\(shown)” cannot be extended to \(length)")
            }
        } catch {
            // All properties are set, so `deinit` closes the descriptor.
            if isNew { unlink(path) }
            throw error
        }
    }

    deinit {
        close(descriptor)
    }

    /// Checks that there is room for the rest of the file before anything is downloaded.
    private static func checkRoom(
        for length: ByteCount, beyond status: stat, _ descriptor: Int32, _ shown: String
    ) throws {
        var disk = statvfs()
        // Some network file systems do not report their size.
        guard fstatvfs(descriptor, &disk) == 0, disk.f_blocks > 0 else { return }
        let (bytes, overflow) = Int64(clamping: disk.f_bavail)
            .multipliedReportingOverflow(by: Int64(clamping: disk.f_frsize))
        let free = ByteCount(overflow ? .max : bytes)
        let missing = length - ByteCount(min(length.bytes, Int64(status.st_blocks) * 512))
        guard missing > free else { return }
        throw CommandError(
            "“\(shown)” needs \(missing) more, and the disk has only \(free) left; free some space, or choose another place with -o."
        )
    }

    /// The pieces in the file that match the manifest. `progress` gets the number of bytes checked.
    func verifiedPieces(of manifest: Manifest, progress: (ByteCount) -> Void) throws -> Bitfield {
        let geometry = manifest.geometry
        var present = Bitfield(count: geometry.count)
        var hasher = PieceHasher(geometry)
        for piece in 0..<geometry.count {
            let bytes = geometry.bytes(of: piece)
            if isHole(bytes) { continue }
            try read(bytes) { hasher.update($0) }
            present[piece] = hasher.finish() == manifest.pieces[piece]
            progress(ByteCount(bytes.upperBound))
        }
        return present
    }

    /// Reads the whole file again, and returns its digests.
    func digests(length: ByteCount, progress: (ByteCount) -> Void) throws -> FileDigests {
        var hasher = FileHasher()
        var offset: Int64 = 0
        try read(0..<length.bytes) { chunk in
            hasher.update(chunk)
            offset += Int64(chunk.count)
            progress(ByteCount(offset))
        }
        return hasher.finish()
    }

    /// Like `digests`, with the SHA-256.
    func hash(length: ByteCount) throws -> (digests: FileDigests, sha256: Bytes32) {
        try hashFile(on: descriptor, length: length, path: path)
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws {
        var rest = bytes[...]
        var offset = offset
        while !rest.isEmpty {
            let count = pwrite(descriptor, UnsafeRawBufferPointer(rebasing: rest).baseAddress, rest.count, Int(offset))
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw Self.complaint(errno, "“\(path.printable)” cannot be written") }
            rest = rest.dropFirst(count)
            offset += Int64(count)
        }
    }

    /// Flushes the file to disk, then renames it to its final name.
    /// - Parameter flushing: false for one of many small files, each of which would wait for the disk.
    func become(_ destination: String, flushing: Bool = true) throws {
        guard !flushing || fsync(descriptor) == 0, rename(path, destination) == 0 else {
            throw Self.complaint(errno, "“\(path.printable)” cannot be renamed")
        }
    }

    private static let chunkSize = 1 << 20
    /// `SEEK_DATA` of Linux's lseek(2), which the Glibc module lacks.
    private static let seekData: Int32 = 3

    private func read(_ range: Range<Int64>, _ body: (UnsafeRawBufferPointer) -> Void) throws {
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.chunkSize, alignment: 64)
        defer { buffer.deallocate() }
        var offset = range.lowerBound
        while offset < range.upperBound {
            let wanted = min(buffer.count, Int(range.upperBound - offset))
            let count = pread(descriptor, buffer.baseAddress, wanted, Int(offset))
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { throw Self.complaint(errno, "“\(path.printable)” cannot be read") }
            body(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            offset += Int64(count)
        }
    }

    /// Whether nothing was ever written to this range, so that it need not be read. False if the file system does not
    /// report holes.
    private func isHole(_ range: Range<Int64>) -> Bool {
        let data = lseek(descriptor, Int(range.lowerBound), Self.seekData)
        return data < 0 ? errno == ENXIO : Int64(data) >= range.upperBound
    }

    private static func complaint(_ code: Int32, _ what: String) -> CommandError {
        switch code {
        case EFBIG: CommandError("\(what): the file is too large for that place; choose another with -o.")
        case EISDIR: CommandError("\(what): it is a directory; choose another name with -o.")
        case _ where LocalFileName.isRefusal(code):
            CommandError("\(what): its disk does not accept the name; choose another with -o.")
        case ENOSPC, EDQUOT: CommandError("\(what): there is no room; free some, or choose another place with -o.")
        case EACCES, EPERM, EROFS: CommandError("\(what): you may not write there; choose another place with -o.")
        case ENOENT, ENOTDIR: CommandError("\(what): there is no such directory; create it, or choose another with -o.")
        default:
            CommandError("\(what) (\(String(cString: strerror(code)))); try again or choose another place with -o.")
        }
    }
}
