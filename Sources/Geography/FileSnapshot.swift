import CMaxMindDB
import Foundation

/// A private copy of a file, for mapping into memory. If the original were mapped and another program truncated it,
/// reading the missing pages would crash this process.
final class FileSnapshot {
    private let descriptor: Int32
    /// The path of a copy on disk, which is deleted with this object; nil for a copy in memory.
    private let name: String?

    /// Files of up to this many bytes are copied into memory. Larger files are copied to disk, so that the system can
    /// evict their pages from memory. While a replaced file is being loaded, the copies of its old and its new version
    /// both exist, and both need space.
    static let memoryLimit = 32 << 20
    private static let blockLength = 1 << 20

    /// - Parameter memoryLimit: only tests override the default.
    init(of path: String, memoryLimit: Int = memoryLimit) throws(GeographyError) {
        let original = open(path, O_RDONLY | O_CLOEXEC)
        guard original >= 0 else { throw Self.failure(path, "cannot be opened", "check its permissions") }
        defer { close(original) }
        var facts = stat()
        guard fstat(original, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG else {
            throw GeographyError("\(path) is not a file: choose a *.mmdb file with --geo.")
        }
        let isSmall = facts.st_size <= memoryLimit
        guard let (descriptor, name) = (isSmall ? Self.inMemory() : nil) ?? Self.onDisk() else {
            throw Self.failure(path, "cannot be copied", "set TMPDIR to a folder for temporary files")
        }
        self.descriptor = descriptor
        self.name = name
        guard Self.copy(original, to: descriptor, length: Int(facts.st_size)) else {
            throw Self.failure(path, "cannot be copied", "check the disk and its free space")
        }
    }

    deinit {
        if let name { unlink(name) }
        close(descriptor)
    }

    /// The path at which the copy can be opened while this object exists.
    var path: String { name ?? Self.path(of: descriptor) }

    private static func path(of descriptor: Int32) -> String { "/proc/self/fd/\(descriptor)" }

    private static func inMemory() -> (Int32, String?)? {
        let descriptor = maxminddb_memory_file()
        guard descriptor >= 0 else { return nil }
        // Without /proc, as in some containers, a copy in memory has no path at which it can be opened, so the copy is
        // made on disk.
        guard access(path(of: descriptor), R_OK) == 0 else {
            close(descriptor)
            return nil
        }
        return (descriptor, nil)
    }

    private static func onDisk() -> (Int32, String?)? {
        for folder in [ProcessInfo.processInfo.environment["TMPDIR"], "/var/tmp", "/tmp"].compactMap(\.self) {
            var name = Array("\(folder)/potluck-locations-XXXXXX".utf8CString)
            let descriptor = mkstemp(&name)
            guard descriptor >= 0 else { continue }
            _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
            return (descriptor, String(decoding: name.dropLast().map(UInt8.init(bitPattern:)), as: UTF8.self))
        }
        return nil
    }

    /// Copies `length` bytes, the length of the file when it was opened. If the file has become shorter since then,
    /// copies all that it still contains.
    private static func copy(_ original: Int32, to copy: Int32, length: Int) -> Bool {
        let block = UnsafeMutableRawBufferPointer.allocate(byteCount: blockLength, alignment: 4096)
        defer { block.deallocate() }
        var rest = length
        while rest > 0 {
            let count = read(original, block.baseAddress, min(rest, block.count))
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return count == 0 }
            var written = 0
            while written < count {
                let step = write(copy, block.baseAddress?.advanced(by: written), count - written)
                guard step > 0 || errno == EINTR else { return false }
                written += max(0, step)
            }
            rest -= count
        }
        return true
    }

    private static func failure(_ path: String, _ what: String, _ advice: String) -> GeographyError {
        let reason = String(cString: strerror(errno))
        return GeographyError(
            "The location database \(path) \(what) (\(reason)): \(advice), or choose another with --geo.")
    }
}
