import Glibc

// Replaces a node's identity. First, the new identity is written to a file beside the old one. Then the database
// records which identity it belongs to. Last, the new file replaces the old file. If the node is killed in between, the
// database tells it at the next start which identity to use. The caller must hold the directory's lock.
extension DataDirectory {
    public var successorPath: String { identityPath + ".next" }

    /// The new identity, if a replacement was begun and not completed; otherwise nil.
    public func successor() throws(StorageError) -> IdentityKeys? {
        access(successorPath, F_OK) == 0 ? try keys(at: successorPath) : nil
    }

    /// Writes the new identity durably, beside the old one.
    public func prepare(successor keys: IdentityKeys) throws(StorageError) {
        try dropSuccessor()
        try makeFile(successorPath, Array(keys.text.utf8), mode: 0o600)
    }

    /// Removes the prepared new identity. Call this if the replacement is cancelled.
    public func dropSuccessor() throws(StorageError) {
        try removeFile(successorPath)
    }

    /// Switches to the new identity, and keeps the old identity at `retiredPath(name)`. If that path already holds a
    /// different identity, throws and changes nothing. Repeating a successful call does nothing.
    public func succeed(keepingOldAs name: String) throws(StorageError) {
        let old = retiredPath(name)
        if access(successorPath, F_OK) != 0 {
            let code = errno
            guard code == ENOENT, access(old, F_OK) == 0, try keys(at: old) != identity() else {
                throw StorageError(code: code, path: successorPath)
            }
            // An earlier call has completed the replacement: no new identity is waiting, and the old one is retired.
            return
        }
        let current = try identity()
        if try !makeFile(old, Array(current.text.utf8), mode: 0o600) {
            guard try keys(at: old) == current else { throw .identityKept(path: old) }
        }
        // The copy at `old` must be durable before the new identity replaces the original.
        try synchronizeDirectory(path)
        guard rename(successorPath, identityPath) == 0 else { throw StorageError(code: errno, path: successorPath) }
        try synchronizeDirectory(path)
    }

    /// The path at which an earlier identity of this node is kept.
    public func retiredPath(_ name: String) -> String { identityPath + ".old-" + name }
}
