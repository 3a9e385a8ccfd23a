import Glibc
public import Primitives

/// Why an operation on the disk failed. Each description is a sentence that says what happened and what to do.
public enum StorageError: Error, Hashable, Sendable {
    /// The path exists, but is not a directory.
    case notADirectory(path: String)
    /// There is no data directory at this path.
    case noSuchDirectory(path: String)
    case noPermission(path: String)
    case readOnly(path: String)
    /// The folder has none of the node's files.
    case notMounted(path: String)
    case full(path: String)
    /// A limit on the size of files (`ulimit -f`, or the file system's own) was reached.
    case fileTooLarge(path: String)
    case tooManyOpenFiles(path: String)
    /// Another process holds the directory's lock.
    case inUse(path: String, process: Int32?)
    case identityMissing(path: String)
    case identityExists(path: String)
    /// Other users can read the secret keys.
    case identityExposed(path: String, mode: UInt32)
    case identityMalformed(path: String)
    /// The node's identity cannot be replaced: the path for keeping the old identity already holds a different one.
    case identityKept(path: String)
    case databaseNewer(path: String)
    case databaseDamaged(path: String, detail: String)
    case databaseBusy(path: String)
    /// The backup of the allowance record, a file beside the database, is damaged.
    case ledgerBackupDamaged(path: String)
    /// This node holds no bytes of the file.
    case noSuchFile(FileID)
    /// The file on disk is shorter or longer than its manifest says.
    case wrongLength(FileID)
    /// The file is longer than Potluck allows.
    case beyondLimit(ByteCount)
    /// The upload ended before all bytes of the file had arrived.
    case abandoned
    /// Any other error from the system.
    case system(path: String, code: Int32)
}

extension StorageError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .notADirectory(let path):
            "\(path) is not a directory; choose another data directory, or move it away."
        case .noSuchDirectory(let path):
            "There is no node in \(path); create one with `\(program) init`, or give the right directory with --data."
        case .noPermission(let path):
            "There is no permission to use \(path); grant it to the user who runs the node, or choose another data directory."
        case .readOnly(let path):
            "\(path) is on a file system that is read-only; make it writable, then try again."
        case .notMounted(let path):
            "None of this node's files are in \(path), so it serves and stores none; mount their disk, or, if they are "
                + "gone for good, run `touch \(path)/\(FolderMark.consentName)`."
        case .full(let path):
            "There is no room left on the disk for \(path); free some, then try again."
        case .fileTooLarge(let path):
            "\(path) would exceed this system's limit for files; raise the limit (ulimit -f), or post something smaller."
        case .tooManyOpenFiles(let path):
            "\(path) cannot be opened, since too many files are open; raise the limit (ulimit -n)."
        case .inUse(let path, let process?):
            "A node runs in \(path) already (process \(process)); stop it first, or choose another data directory."
        case .inUse(let path, nil):
            "A node runs in \(path) already; stop it first, or choose another data directory."
        case .identityMissing(let path):
            "The identity \(path) is missing; if there was a node here, \(Self.wayBack), and otherwise make one with `\(program) init`."
        case .identityExists(let path):
            "There is a node already, with the identity \(path); start it with `\(program) run`, or choose another data directory."
        case .identityExposed(let path, let mode):
            "\(path) holds secret keys, but others can use it (mode 0\(String(mode, radix: 8))); run `chmod 600 \(path)`."
        case .identityMalformed(let path):
            "\(path) is not a valid identity; \(Self.wayBack)."
        case .identityKept(let path):
            "Another identity is kept in \(path); move it away, then try again."
        case .databaseNewer(let path):
            "\(path) was written by a newer version of Potluck; install that version, or a newer one."
        case .databaseDamaged(let path, let detail):
            "\(path) is damaged (\(detail)); \(Self.wayBack)."
        case .databaseBusy(let path):
            "\(path) is in use by another program; end that program, then try again."
        case .ledgerBackupDamaged(let path):
            "\(path) is damaged; remove it to use the allowance record in the database."
        case .noSuchFile(let file):
            "The file \(file) is not on this disk."
        case .wrongLength(let file):
            "The file \(file) on this disk does not have the length that it should have."
        case .beyondLimit(let limit):
            "The file is longer than \(limit), the limit for files."
        case .abandoned:
            "The file did not arrive completely; post it again."
        case .system(let path, let code):
            "Reading or writing \(path) failed (\(String(cString: strerror(code)))); check the disk."
        }
    }

    /// The same error with another path. Use it to replace an internal path with one that the operator knows.
    public func at(_ path: String) -> StorageError {
        switch self {
        case .noPermission: .noPermission(path: path)
        case .readOnly: .readOnly(path: path)
        case .full: .full(path: path)
        case .system(_, let code): .system(path: path, code: code)
        case .notADirectory, .noSuchDirectory, .notMounted, .fileTooLarge, .tooManyOpenFiles, .inUse, .identityMissing,
            .identityExists, .identityExposed, .identityMalformed, .identityKept, .databaseNewer, .databaseDamaged,
            .databaseBusy, .ledgerBackupDamaged, .noSuchFile, .wrongLength, .beyondLimit, .abandoned:
            self
        }
    }

    /// The error for a failed system call on `path`; `code` is its `errno`.
    public init(code: Int32, path: String) {
        switch code {
        case ENOSPC, EDQUOT: self = .full(path: path)
        case EFBIG: self = .fileTooLarge(path: path)
        case EACCES, EPERM: self = .noPermission(path: path)
        case EROFS: self = .readOnly(path: path)
        case ENOTDIR: self = .notADirectory(path: path)
        case EMFILE, ENFILE: self = .tooManyOpenFiles(path: path)
        default: self = .system(path: path, code: code)
        }
    }
}

extension StorageError {
    /// The advice for a node that cannot start. It deletes nothing, and the restored node finds the posted files again.
    public static var wayBack: String {
        "move all but the folder “files” out of the data directory, keep it, and run `\(program) restore` with your recovery key or a backup"
    }
}
