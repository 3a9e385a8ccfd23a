import Glibc

/// The directory in which a node keeps all its data: `node.yaml`, `identity.key`, `node.sock`, `potluck.sqlite`,
/// `indexes.sqlite`, `files/`, `certificates/`, `uploads/`.
///
/// Other users can access the directory, since commands and the daemon can run as different users. Only the owner can
/// read the secrets in the directory, and its group those in `node.yaml`.
public struct DataDirectory: Hashable, Sendable {
    /// The directory's path, without a trailing slash.
    public let path: String

    public var configurationPath: String { path + "/node.yaml" }
    public var identityPath: String { path + "/identity.key" }
    public var databasePath: String { path + "/potluck.sqlite" }
    public var indexesPath: String { path + "/indexes.sqlite" }
    public var filesPath: String { path + "/files" }
    public var certificatesPath: String { path + "/certificates" }
    public var uploadsPath: String { path + "/uploads" }
    public var torrentsPath: String { path + "/torrents" }
    var lockPath: String { path + "/" + Self.lockName }
    static let lockName = "node.lock"

    /// The data directory to which an open lock file belongs; nil if the file is not a node's lock. If the file was
    /// deleted after it was opened, the system adds " (deleted)" to its path.
    public static func path(ofLock file: String) -> String? {
        let file = file.hasSuffix(deletion) ? file.dropLast(deletion.count) : file[...]
        return file.hasSuffix("/" + lockName) ? String(file.dropLast(lockName.count + 1)) : nil
    }

    private static let deletion = " (deleted)"

    /// Opens an existing directory.
    public init(existing path: String) throws(StorageError) {
        self.init(named: path)
        guard access(self.path, F_OK) == 0 else {
            throw errno == ENOENT ? .noSuchDirectory(path: self.path) : StorageError(code: errno, path: self.path)
        }
        guard isDirectory(self.path) else { throw .notADirectory(path: self.path) }
        guard access(self.path, R_OK | W_OK | X_OK) == 0 else { throw StorageError(code: errno, path: self.path) }
    }

    /// Creates the directory and its parents where they are missing.
    public init(creating path: String) throws(StorageError) {
        let directory = DataDirectory(named: path)
        var made = directory.path.hasPrefix("/") ? "" : "."
        for part in directory.path.split(separator: "/") {
            made += "/" + part
            if !isDirectory(made) { try makeDirectory(made, mode: 0o755) }
        }
        try self.init(existing: path)
    }

    /// Locks the directory for this process. The lock ends when the `DirectoryLock` is released, or when the process
    /// ends, even if it is killed.
    public func lock() throws(StorageError) -> DirectoryLock {
        let lock = try DirectoryLock(self)
        // Removes the unfinished files of an earlier process that was killed while it wrote them.
        for path in [configurationPath, identityPath, successorPath] { try removeFile(draftPath(of: path)) }
        return lock
    }

    /// Refers to a directory without checking it, for example to read from a disk that is read-only.
    public init(named path: String) {
        var path = path
        while path.count > 1, path.hasSuffix("/") { path.removeLast() }
        self.path = path
    }
}
