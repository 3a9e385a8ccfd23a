public import Glibc

// `node.yaml` may have passwords, so only the node's user and group can read it, and its copies.
extension DataDirectory {
    public static let configurationMode: mode_t = 0o640

    /// Writes `node.yaml` if there is none. The file appears only when it is complete, and never replaces an existing
    /// one.
    public func create(configuration text: String) throws(StorageError) {
        try makeFile(configurationPath, Array(text.utf8), mode: Self.configurationMode)
        protectConfiguration()
    }

    /// Writes a file that is to replace `node.yaml`. It has the permissions that this gives to its user and group. It belongs to the
    /// node even if root writes it, since the node could not read it otherwise.
    public func write(configuration text: String, asDraft draft: String) throws(StorageError) {
        var facts = stat()
        let mode = stat(configurationPath, &facts) == 0 ? facts.st_mode & 0o770 : Self.configurationMode
        try removeFile(draft)
        try makeFile(draft, Array(text.utf8), mode: mode)
        if geteuid() == 0, stat(identityPath, &facts) == 0 { _ = lchown(draft, facts.st_uid, facts.st_gid) }
    }

    /// Takes all permissions from other users, for `node.yaml` and for copies such as `node.yaml.newer`. If a file
    /// is not the node's, the node may depend on these permissions. So root's becomes the node's, and another user's stays.
    /// - Returns: the paths of the files that others can still read.
    @discardableResult
    public func protectConfiguration() -> [String] {
        var node = stat()
        if stat(identityPath, &node) != 0 { (node.st_uid, node.st_gid) = (geteuid(), getegid()) }
        let isNode = geteuid() == node.st_uid
        let files = ((try? names(in: path)) ?? []).filter { $0.hasPrefix("node.yaml") }.map { "\(path)/\($0)" }
        return files.sorted().filter { file in
            var facts = stat()
            guard stat(file, &facts) == 0, facts.st_mode & 0o007 != 0 else { return false }
            // The node's user could otherwise have root change any file, by a link to it.
            let descriptor = open(file, O_RDONLY | O_NONBLOCK | O_CLOEXEC | (isNode ? 0 : O_NOFOLLOW))
            defer { close(descriptor) }
            let isReadable = facts.st_mode & 0o004 != 0
            guard fstat(descriptor, &facts) == 0, facts.st_mode & S_IFMT == S_IFREG, isNode || facts.st_nlink == 1
            else { return isReadable }
            if facts.st_uid == node.st_uid { return fchmod(descriptor, facts.st_mode & 0o770) != 0 && isReadable }
            guard facts.st_uid == 0, facts.st_mode & 0o004 != 0 else { return isReadable }
            return fchown(descriptor, node.st_uid, node.st_gid) != 0 || fchmod(descriptor, facts.st_mode & 0o750) != 0
        }
    }
}
