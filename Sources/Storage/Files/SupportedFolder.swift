public import Catalogue
import Glibc
public import Primitives

/// The copies that this node holds as a supporter. Each has its manifest beside it, and no other record. They are in no
/// backup, since their publishers offer them again. Calls block until the disk has finished.
public struct SupportedFolder: Sendable {
    private let files: PieceFolder

    /// Creates nothing until the first copy arrives.
    public init(in folder: PieceFolder) { files = PieceFolder(reading: folder.path + "/supported") }

    /// The postings of all whole copies, and of those that were begun for readers. Deletes all that is incomplete.
    public func postings() throws(StorageError) -> (whole: [Posting], begun: [Posting]) {
        guard isDirectory(files.path) else { return ([], []) }
        var postings: (whole: [Posting], begun: [Posting]) = ([], [])
        for file in try PieceFolder(at: files.path).files() {
            if let manifest = manifest(of: file), try files.length(of: file) == manifest.posting.length {
                postings.whole.append(manifest.posting)
            } else {
                if let manifest = manifest(of: file, at: draftPath(of: file)) {
                    postings.begun.append(manifest.posting)
                }
                try discard(file)
            }
        }
        return postings
    }

    /// Reserves the space for a copy.
    /// - Parameter manifest: set if the copy gets readers before it is whole.
    public func prepare(_ posting: Posting, with manifest: Manifest?) throws(StorageError) {
        try makeDirectory(files.path)
        try discard(posting.file)
        try files.prepare(posting.file, length: posting.length, isDurable: false)
        if let manifest { try makeFile(draftPath(of: posting.file), manifest.wireBytes, mode: 0o600) }
    }

    public func write(_ bytes: [UInt8], at offset: Int64, of file: FileID) throws(StorageError) {
        try OpenFile(files.path(of: file), O_WRONLY).write(bytes, at: offset)
    }

    /// Reads a copy whose parts are all written, and makes it durable. Nil unless it has the posted bytes.
    public func examine(_ posting: Posting) throws(StorageError) -> Manifest? {
        var hasher = RemoteHasher()
        try read(0..<posting.length.bytes, of: posting.file) {
            hasher.update(Array($0))
            return true
        }
        let file = hasher.finish()
        guard file.digests.fileID == posting.file, file.sha256 == posting.sha256 else { return nil }
        try files.synchronize([posting.file])
        return Manifest(posting: posting, pieces: file.digests.pieces)
    }

    /// From now on, the copy counts as whole.
    public func keep(_ manifest: Manifest) throws(StorageError) {
        try makeFile(manifestPath(of: manifest.file), manifest.wireBytes, mode: 0o600)
        try removeFile(draftPath(of: manifest.file))
    }

    /// Puts a later posting of a copy in the place of its present one.
    public func renew(_ posting: Posting) throws(StorageError) {
        guard let pieces = manifest(of: posting.file)?.pieces else { throw .noSuchFile(posting.file) }
        let (draft, path) = (draftPath(of: posting.file), manifestPath(of: posting.file))
        try removeFile(draft)
        try makeFile(draft, Manifest(posting: posting, pieces: pieces).wireBytes, mode: 0o600)
        guard rename(draft, path) == 0 else { throw StorageError(code: errno, path: path) }
    }

    public func open(_ file: FileID) throws(StorageError) -> Int32 { try files.open(file) }

    /// The bytes are not verified. Stops when the sink returns false.
    public func read(_ bytes: Range<Int64>, of file: FileID, into sink: (UnsafeRawBufferPointer) -> Bool)
        throws(StorageError)
    {
        let (opened, step) = (try OpenFile(files.path(of: file), O_RDONLY), 1 << 20)
        for offset in stride(from: bytes.lowerBound, to: bytes.upperBound, by: step) {
            let part = try opened.read(atMost: min(step, Int(bytes.upperBound - offset)), at: offset)
            guard part.withUnsafeBytes(sink) else { return }
        }
    }

    /// Nil if it is missing or damaged.
    public func manifest(of file: FileID) -> Manifest? { manifest(of: file, at: manifestPath(of: file)) }

    private func manifest(of file: FileID, at path: String) -> Manifest? {
        guard let opened = try? OpenFile(path, O_RDONLY), let length = try? opened.length(),
            length <= .mebibytes(4), let bytes = try? opened.read(atMost: Int(length.bytes), at: 0),
            let manifest = try? Manifest(wireBytes: Array(bytes)), manifest.file == file, manifest.isConsistent
        else { return nil }
        return manifest
    }

    public func discard(_ file: FileID) throws(StorageError) {
        try removeFile(manifestPath(of: file))
        try removeFile(draftPath(of: file))
        try files.discard(file)
    }

    private func manifestPath(of file: FileID) -> String { files.path(of: file) + ".manifest" }
    private func draftPath(of file: FileID) -> String { manifestPath(of: file) + ".new" }
}
