import CDispatch
import CoreFoundation
import Foundation
import Glibc
import Operations
import Primitives

/// A file on this machine that can be posted: it exists, is readable, and has a name that a link can contain.
struct PostSource: Equatable, Sendable {
    let path: String
    let name: String
    let mediaType: String
    let length: ByteCount

    /// - Parameter isAmongOthers: whether several arguments were given. They may be the words of one name with spaces.
    init(path: String, name: String?, mediaType: String?, isAmongOthers: Bool = false) throws {
        let shown = path.printable
        // Invalid UTF-8 in arguments is replaced by U+FFFD, so the path no longer names the file.
        guard !path.contains("\u{FFFD}") || FileManager.default.fileExists(atPath: path) else {
            throw CommandError(
                "The path “\(shown)” is not UTF-8, so a link cannot contain it; rename the file, or give it a second name "
                    + "with `ln -s`.")
        }
        var status = stat()
        guard stat(path, &status) == 0 else {
            throw CommandError(Self.reason(errno, for: shown, isAmongOthers: isAmongOthers))
        }
        switch status.st_mode & S_IFMT {
        case S_IFREG: break
        case S_IFDIR:
            throw CommandError(
                "“\(shown)” is a directory; post it alone, and give it a name, as with --as project/.")
        default:
            throw CommandError(
                "“\(shown)” is not a regular file, so its length is not known; copy it into a regular file and post that."
            )
        }

        self.path = path
        self.name = name ?? URL(fileURLWithPath: path, isDirectory: false).lastPathComponent
        try FileNameCheck.check(self.name)
        self.mediaType = mediaType ?? MediaType.of(name: self.name)
        length = ByteCount(Int64(status.st_size))
        let handle = try open()
        defer { try? handle.close() }
        // Generated files, such as those in /proc, report a length of zero although they have content. So a file of
        // length zero is refused if a byte can be read from it.
        var byte: UInt8 = 0
        guard length > .zero || read(handle.fileDescriptor, &byte, 1) <= 0 || isLonger(handle) else {
            throw CommandError("“\(shown)” does not say how long it is; copy it into a file on disk and post that.")
        }
    }

    /// Whether the file has grown since its length was read.
    private func isLonger(_ handle: FileHandle) -> Bool {
        FileVersion(descriptor: handle.fileDescriptor).map { $0.length > .zero } ?? false
    }

    /// Opens the file read-only. The caller closes it.
    func open() throws -> FileHandle {
        let descriptor = Glibc.open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw CommandError(Self.reason(errno, for: path.printable)) }
        return FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
    }

    static func reason(_ code: Int32, for path: String, isAmongOthers: Bool = false) -> String {
        switch code {
        case ENOENT where isAmongOthers, ENOTDIR where isAmongOthers:
            "There is no file “\(path)”; check its name, and put a name with spaces into quotes."
        case ENOENT, ENOTDIR: "There is no file “\(path)”; check its name."
        case EACCES, EPERM: "You may not read “\(path)”; change its permissions or post it as its owner."
        default: "“\(path)” cannot be read (\(String(cString: strerror(code)))); try a copy of it."
        }
    }
}
