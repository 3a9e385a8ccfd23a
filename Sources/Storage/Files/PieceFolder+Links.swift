import CDispatch
import CoreFoundation
import Glibc
public import Primitives

// A file of a `SourceFolder` is here only as a symbolic link. Nothing is ever written through such a link.
extension PieceFolder {
    /// Where a file's bytes are; nil unless it is a link.
    public func target(of file: FileID) -> String? { linkTarget(path(of: file)) }

    /// The `SourceFile.version` of the target; empty if that is missing, and nil unless the file is a link.
    public func linkedVersion(of file: FileID) -> String? {
        var facts = stat()
        return target(of: file).map { stat($0, &facts) == 0 ? SourceFile($0, facts).version : "" }
    }

    /// Bytes that are stored here already stay. Must not run beside `commit`.
    public func link(_ file: FileID, to target: String) throws(StorageError) {
        try makeFolder(of: file)
        let (path, draft) = (path(of: file), "\(incomingPath)/\(UInt64.random(in: 0 ... .max))")
        guard self.target(of: file) != nil || access(path, F_OK) != 0 else { return }
        guard symlink(target, draft) == 0, rename(draft, path) == 0 else { throw StorageError(code: errno, path: path) }
    }
}

func linkTarget(_ path: String) -> String? {
    withUnsafeTemporaryAllocation(of: CChar.self, capacity: Int(PATH_MAX)) { buffer in
        guard let start = buffer.baseAddress, case let count = readlink(path, start, buffer.count), count > 0 else {
            return nil
        }
        return String(decoding: UnsafeRawBufferPointer(start: start, count: count), as: UTF8.self)
    }
}
