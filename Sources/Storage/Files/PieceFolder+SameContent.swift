import Glibc
public import Primitives

// The same content has another ID under each private link. After a restore, the records may name it by one ID while the disk has it
// under another.
extension PieceFolder {
    /// A member may report a file's withdrawal some time before another one reports the newer vault.
    private static let retirement = Duration.seconds(600)

    private var retiredPath: String { path + "/retired" }

    /// Takes a file's bytes out of use. They stay among the `spareFiles` until `discardRetired`.
    public func retire(_ file: FileID) throws(StorageError) {
        try makeDirectory(retiredPath)
        let target = retiredPath + "/" + file.description
        guard rename(path(of: file), target) == 0 else { throw StorageError(code: errno, path: target) }
    }

    /// Deletes the files that have been retired for long enough.
    public func discardRetired(at now: WallTime) throws(StorageError) {
        for path in paths(in: retiredPath) {
            var facts = stat()
            guard lstat(path, &facts) == 0 else { continue }
            let since = WallTime(milliseconds: Int64(facts.st_ctim.tv_sec) * 1000)
            if now - since > Self.retirement { try removeFile(path) }
        }
    }

    /// The paths of the files that were retired or set aside.
    public func spareFiles() -> [String] { paths(in: retiredPath) + paths(in: orphansPath) }

    /// Nil unless the path is that of a readable file with one of these lengths. Follows no link.
    public static func sha256(at path: String, ifLengthIsAmong lengths: Set<ByteCount>) -> Bytes32? {
        guard let opened = try? OpenFile(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK), let length = try? opened.length(),
            lengths.contains(length)
        else { return nil }
        defer { withExtendedLifetime(opened) {} }
        return try? hashFile(on: opened.descriptor, length: length, path: path).sha256
    }

    /// Gives a missing file the bytes at another path of this folder, by a hard link.
    public func share(_ source: String, with file: FileID) throws(StorageError) {
        try makeFolder(of: file)
        guard Glibc.link(source, path(of: file)) == 0 else { throw StorageError(code: errno, path: source) }
        try synchronize([file])
    }

    private func paths(in folder: String) -> [String] { ((try? names(in: folder)) ?? []).map { folder + "/" + $0 } }
}
