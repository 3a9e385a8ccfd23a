import Glibc

/// Creates a directory if it does not exist. With the default mode, only its owner can use it. Returns whether it was
/// created.
@discardableResult
func makeDirectory(_ path: String, mode: mode_t = 0o700) throws(StorageError) -> Bool {
    if mkdir(path, mode) == 0 { return true }
    let code = errno
    guard code == EEXIST else { throw StorageError(code: code, path: path) }
    guard isDirectory(path) else { throw .notADirectory(path: path) }
    return false
}

func isDirectory(_ path: String) -> Bool {
    var facts = stat()
    return stat(path, &facts) == 0 && facts.st_mode & S_IFMT == S_IFDIR
}

/// Waits until the creation, renaming and removal of files in a directory are durable.
func synchronizeDirectory(_ path: String) throws(StorageError) {
    let directory = try OpenFile(path, O_RDONLY | O_DIRECTORY)
    guard fsync(directory.descriptor) == 0 else { throw StorageError(code: errno, path: path) }
}

/// Creates a file that appears only when it is complete and durable, and never replaces an existing one. Returns
/// whether it was created. The caller must hold the directory's lock.
@discardableResult
func makeFile(_ path: String, _ bytes: [UInt8], mode: mode_t) throws(StorageError) -> Bool {
    let draft = draftPath(of: path)
    try removeFile(draft)
    defer { unlink(draft) }
    let file = try OpenFile(draft, O_WRONLY | O_CREAT | O_EXCL)
    guard fchmod(file.descriptor, mode) == 0 else { throw StorageError(code: errno, path: draft) }
    try file.write(bytes, at: 0)
    try file.synchronize()
    if link(draft, path) != 0 {
        let code = errno
        guard code != EEXIST else { return false }
        // Some file systems have no hard links, so the file is renamed instead. Renaming would replace an existing
        // file, so the code first checks that there is none. No other process can create the file in between, since the
        // caller holds the directory's lock.
        guard [EPERM, EOPNOTSUPP, ENOSYS, EMLINK].contains(code) else { throw StorageError(code: code, path: path) }
        guard access(path, F_OK) != 0 else { return false }
        guard rename(draft, path) == 0 else { throw StorageError(code: errno, path: path) }
    }
    try synchronizeDirectory(parentPath(of: path))
    return true
}

/// The directory that contains the file at `path`. The path must contain a slash.
func parentPath(of path: String) -> String { String(path[..<(path.lastIndex(of: "/") ?? path.endIndex)]) }

/// The temporary path to which a file is written before it gets its final name.
func draftPath(of path: String) -> String { path + ".new" }

/// The names in a directory, sorted, without "." and "..".
public func names(in path: String, limit: Int = .max) throws(StorageError) -> [String] {
    guard let directory = opendir(path) else { throw StorageError(code: errno, path: path) }
    defer { closedir(directory) }
    var names: [String] = []
    while names.count < limit {
        errno = 0
        guard let entry = readdir(directory) else { break }
        let name = withUnsafePointer(to: &entry.pointee.d_name) { pointer in
            pointer.withMemoryRebound(to: CChar.self, capacity: Int(NAME_MAX) + 1) { String(cString: $0) }
        }
        if name != ".", name != ".." { names.append(name) }
    }
    guard errno == 0 else { throw StorageError(code: errno, path: path) }
    return names.sorted()
}

/// Removes a file if it exists. Returns whether it existed.
@discardableResult
func removeFile(_ path: String) throws(StorageError) -> Bool {
    if unlink(path) == 0 { return true }
    guard errno == ENOENT else { throw StorageError(code: errno, path: path) }
    return false
}
