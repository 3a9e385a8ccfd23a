import Glibc
import Primitives

/// Ensures that only one daemon uses a data directory. The kernel releases the lock when the process ends, even if the
/// process is killed.
public final class DirectoryLock: Sendable {
    private let file: OpenFile

    /// How many times to try to get the lock. One try is not enough, since a command holds the lock for an instant when
    /// it checks whether a node runs (`isHeld`).
    private static let patience = 10
    /// The pause between tries, in microseconds.
    private static let pause: UInt32 = 10_000

    init(_ directory: DataDirectory) throws(StorageError) {
        file = try OpenFile(directory.lockPath, O_RDWR | O_CREAT)
        var tries = 1
        while flock(file.descriptor, LOCK_EX | LOCK_NB) != 0 {
            let code = errno
            guard code == EWOULDBLOCK else { throw StorageError(code: code, path: directory.lockPath) }
            guard tries < Self.patience else { throw .inUse(path: directory.path, process: Self.holder(in: file)) }
            tries += 1
            usleep(Self.pause)
        }
        // The process ID in the file is only information for people; the kernel enforces the lock.
        try file.truncate(to: .zero)
        try file.write(Array("\(getpid())\n".utf8), at: 0)
    }

    /// The process ID in the lock file; nil if it has not been written yet.
    private static func holder(in file: OpenFile) -> Int32? {
        guard let bytes = try? file.read(atMost: 16, at: 0) else { return nil }
        return String(decoding: bytes, as: UTF8.self).split(separator: "\n").first.flatMap { Int32($0) }
    }
}

extension DirectoryLock {
    /// Whether a process has locked a data directory. If so, the directory's node is starting, running or stopping.
    public static func isHeld(in directory: String) -> Bool {
        let path = directory + "/" + DataDirectory.lockName
        do throws(StorageError) {
            let file = try OpenFile(path, O_RDONLY)
            return flock(file.descriptor, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK
        } catch {
            // The lock file does not exist, or is unreadable because the node belongs to another user.
            return isListed(path)
        }
    }

    /// Whether the system lists a lock on a file. Works for unreadable files too (proc_locks(5)).
    static func isListed(_ path: String) -> Bool {
        var facts = stat()
        guard stat(path, &facts) == 0, let locks = try? OpenFile("/proc/locks", O_RDONLY) else { return false }
        var text: [UInt8] = []
        while let part = try? locks.read(atMost: 4096, at: Int64(text.count)), !part.isEmpty { text += part }
        // "3: FLOCK  ADVISORY  WRITE 8634 fe:00:16261694 0 EOF". Only the inode is compared, since on some file systems
        // the listed device differs from the one that stat(2) returns.
        return String(decoding: text, as: UTF8.self).split(separator: "\n").contains { line in
            let words = line.split(separator: " ")
            return words.count > 5 && words[1] == "FLOCK" && words[3] == "WRITE"
                && words[5].split(separator: ":").last == "\(facts.st_ino)"
        }
    }
}
