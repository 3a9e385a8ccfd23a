import Glibc

/// The folder for the bytes of uploads that are not posted yet. Unlike the files of an `Ingest`, they survive a
/// restart. The folder is created for the first upload. Names must not come from outside. Calls block until the disk
/// has finished.
public struct UploadFolder: Sendable {
    private let path: String

    public init(at path: String) { self.path = path }

    /// Creates an empty file, durably.
    public func create(_ name: String) throws(StorageError) {
        if try makeDirectory(path) { try synchronizeDirectory(parentPath(of: path)) }
        _ = try OpenFile(path(of: name), O_WRONLY | O_CREAT | O_EXCL)
        try synchronizeDirectory(path)
    }

    public func write(_ bytes: [UInt8], to name: String, at offset: Int64) throws(StorageError) {
        try OpenFile(path(of: name), O_WRONLY).write(bytes, at: offset)
    }

    /// Waits until the written bytes are on the disk.
    public func synchronize(_ name: String) throws(StorageError) {
        try OpenFile(path(of: name), O_WRONLY).synchronize()
    }

    /// Reads up to `count` bytes; fewer only at the end of the file.
    public func read(_ name: String, atMost count: Int, at offset: Int64) throws(StorageError) -> [UInt8] {
        Array(try OpenFile(path(of: name), O_RDONLY).read(atMost: count, at: offset))
    }

    public func remove(_ name: String) throws(StorageError) { try removeFile(path(of: name)) }

    /// The names of all files.
    public func files() throws(StorageError) -> [String] { isDirectory(path) ? try names(in: path) : [] }

    private func path(of name: String) -> String { path + "/" + name }
}
