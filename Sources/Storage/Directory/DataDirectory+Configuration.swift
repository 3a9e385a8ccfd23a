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

    /// Takes all permissions from other users, for `node.yaml` and for copies such as `node.yaml.newer`. Only the node's user may call
    /// this: if a file belongs to somebody else, the node may depend on these permissions.
    public func protectConfiguration() {
        for name in (try? names(in: path)) ?? [] where name.hasPrefix("node.yaml") {
            let file = "\(path)/\(name)"
            var facts = stat()
            if stat(file, &facts) == 0, facts.st_mode & 0o007 != 0 { chmod(file, facts.st_mode & 0o770) }
        }
    }
}
