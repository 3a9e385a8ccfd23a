import CDispatch
import CoreFoundation
import Foundation
import Glibc
import Primitives

/// Where a backup goes: down a pipe, or into a file that gets its name only when it is complete.
struct BackupTarget {
    let handle: FileHandle
    /// Nil for a pipe or a device.
    let path: String?

    private static let sudo = ["SUDO_UID", "SUDO_GID"].compactMap {
        ProcessInfo.processInfo.environment[$0].flatMap { UInt32($0) }
    }

    init(_ name: String) throws(CommandError) {
        var facts = stat()
        let isSpecial = stat(name, &facts) == 0 && facts.st_mode & S_IFMT != S_IFREG
        let isOutput = ["-", "/dev/stdout"].contains(name)
        let isStream = isOutput || isSpecial || name.hasPrefix("/dev/fd/") || name.hasPrefix("/proc/self/fd/")
        // In a folder that everybody may write to, another user's link or pipe could receive the keys.
        let isTrusted = lstat(name, &facts) != 0 || ([0, geteuid()] + Self.sudo.prefix(1)).contains(facts.st_uid)
        guard isTrusted || !isSpecial || isOutput else {
            throw CommandError("\(name) belongs to another user; give another file.")
        }
        path = isStream ? nil : isTrusted && facts.st_mode & S_IFMT == S_IFLNK ? Self.destination(of: name) : name
        let descriptor =
            try path.map(Self.openDraft) ?? (isOutput ? dup(STDOUT_FILENO) : open(name, O_WRONLY | O_CLOEXEC))
        guard descriptor >= 0 else { throw Self.unwritable(name) }
        guard isatty(descriptor) == 0 else {
            throw CommandError("A backup has secret keys, and is not written to a terminal; give a file or a pipe.")
        }
        handle = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
    }

    /// The length of the file that the backup would replace.
    var earlierLength: ByteCount? {
        var facts = stat()
        return path.flatMap { stat($0, &facts) == 0 ? ByteCount(facts.st_size) : nil }
    }

    /// Makes the backup durable, and returns its path. One that is not whole never replaces an earlier file.
    func finish(isWhole: Bool) throws(CommandError) -> String? {
        guard fsync(handle.fileDescriptor) == 0 || errno == EINVAL else { throw Self.unwritable(path ?? "The backup") }
        guard let path else { return nil }
        let name = isWhole || earlierLength == nil ? path : path + ".incomplete"
        guard rename(path + ".part", name) == 0 else { throw Self.unwritable(name) }
        let folder = open(
            URL(filePath: name).deletingLastPathComponent().path(percentEncoded: false), O_RDONLY | O_CLOEXEC)
        fsync(folder)
        close(folder)
        return name
    }

    func discard() { if let path { unlink(path + ".part") } }

    private static func destination(of link: String) -> String {
        let path = (try? FileManager.default.destinationOfSymbolicLink(atPath: link)) ?? link
        return URL(filePath: path, relativeTo: URL(filePath: link).deletingLastPathComponent()).absoluteURL.path(
            percentEncoded: false)
    }

    private static func openDraft(of path: String) throws(CommandError) -> Int32 {
        let draft = path + ".part"
        let earlier = open(draft, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        defer { if earlier >= 0 { close(earlier) } }
        guard earlier < 0 || flock(earlier, LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK else {
            throw CommandError("Another backup is being written to \(path); wait until it is complete.")
        }
        // An existing file might be readable by others, or be a link to another file.
        if earlier >= 0 || errno != ENOENT { unlink(draft) }
        let descriptor = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw unwritable(draft) }
        flock(descriptor, LOCK_EX)
        // With `sudo`, the file belongs to the user who typed the command, not to root.
        if geteuid() == 0, sudo.count == 2 { _ = fchown(descriptor, sudo[0], sudo[1]) }
        return descriptor
    }

    private static func unwritable(_ name: String) -> CommandError {
        CommandError("\(name) cannot be written: \(String(cString: strerror(errno))).")
    }
}
