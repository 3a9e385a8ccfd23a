public import Catalogue
import Glibc
public import Overlay
public import Primitives

/// The folder that stores the files' bytes. Each FileID has one file on disk, so that any range can be read at once.
///
/// A file's path is `<first two characters of the FileID>/<FileID>`. While pieces are missing, disk space for the whole
/// file is reserved. `incoming/` holds files that are being posted. The database records which pieces are present.
/// Names given by people are not part of any path. Calls block until the disk has finished.
public struct PieceFolder: LocalFileOpener {
    /// The folder's path, without a trailing slash.
    public let path: String
    var mark: FolderMark?

    /// Refers to a folder without creating or changing anything.
    public init(reading path: String) { self.path = path }

    /// Opens the folder, or creates it. Removes files that were still being posted when the node last stopped.
    public init(at path: String) throws(StorageError) {
        self.path = path
        try makeDirectory(path)
        try makeDirectory(incomingPath)
        for name in try names(in: incomingPath) { try removeFile(incomingPath + "/" + name) }
    }

    /// Opens a file for reading, and returns its descriptor. The caller must close the descriptor.
    public func open(_ file: FileID) throws(StorageError) -> Int32 {
        let path = path(of: file)
        var descriptor: Int32
        repeat {
            descriptor = Glibc.open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        } while descriptor < 0 && errno == EINTR
        guard descriptor >= 0 else {
            throw errno == ENOENT ? .noSuchFile(file) : StorageError(code: errno, path: path)
        }
        // Turns off read-ahead, which would load more than the requested bytes into the page cache.
        // `CachingPieceVerifier` could not distinguish these additional bytes from verified ones.
        posix_fadvise(descriptor, 0, 0, POSIX_FADV_RANDOM)
        return descriptor
    }

    /// Reserves the disk space for a file: afterwards it has its full length, and writing its pieces cannot fail for
    /// lack of space. If the file exists with a wrong length, its bytes up to `length` are kept, since they may be the
    /// only copy.
    /// - Parameter isDurable: if false, the caller has to call `synchronize` later.
    public func prepare(_ file: FileID, length: ByteCount, isDurable: Bool = true) throws(StorageError) {
        try makeFolder(of: file)
        let path = path(of: file)
        if target(of: file) != nil { try removeFile(path) }
        let opened = try OpenFile(path, O_RDWR | O_CREAT | O_NOFOLLOW)
        let old = try opened.length()
        guard old != length || length == .zero else { return }
        do {
            if old > length { try opened.truncate(to: length) }
            try opened.reserve(length)
        } catch {
            // Undoes an incomplete reservation, which would only waste space.
            if old == .zero { unlink(path) } else { try? opened.truncate(to: old) }
            throw error
        }
        if isDurable { try synchronize([file]) }
    }

    /// Removes a file's bytes, if they exist. They can still be read through descriptors that are already open.
    public func discard(_ file: FileID) throws(StorageError) {
        try removeFile(path(of: file))
    }

    /// Moves a file's bytes to `orphansPath`, where people can look at them.
    public func setAside(_ file: FileID) throws(StorageError) {
        try makeDirectory(orphansPath)
        let target = orphansPath + "/" + file.description
        guard rename(path(of: file), target) == 0 else { throw StorageError(code: errno, path: target) }
    }

    /// For a file whose bytes are elsewhere, writes a note to `orphansPath` instead.
    public func setAside(_ file: FileID, leaving note: String) throws(StorageError) {
        try makeDirectory(orphansPath)
        try makeFile(notePath(of: file), Array(note.utf8), mode: 0o600)
    }

    /// Undoes `setAside`. Returns whether bytes have come back; they do so only if the folder has no others of the file.
    public func takeBack(_ file: FileID) throws(StorageError) -> Bool {
        try removeFile(notePath(of: file))
        let source = orphansPath + "/" + file.description
        guard access(source, F_OK) == 0, try length(of: file) == nil else { return false }
        try makeFolder(of: file)
        guard rename(source, path(of: file)) == 0 else { throw StorageError(code: errno, path: source) }
        return true
    }

    /// The files that have bytes or a note in `orphansPath`.
    public func orphans() -> Set<FileID> {
        Set(((try? names(in: orphansPath)) ?? []).compactMap { FileID(String($0.prefix { $0 != "." })) })
    }

    public func hasNote(about file: FileID) -> Bool { access(notePath(of: file), F_OK) == 0 }

    private func notePath(of file: FileID) -> String { "\(orphansPath)/\(file).txt" }

    /// The folder to which `setAside` moves files.
    public var orphansPath: String { path + "/orphans" }

    /// Whether `orphansPath` contains any files.
    public func hasOrphans() throws(StorageError) -> Bool {
        do {
            return try !names(in: orphansPath).isEmpty
        } catch .system(_, ENOENT) {
            return false
        }
    }

    /// The length that is reserved for a file; nil if the folder does not contain the file.
    public func length(of file: FileID) throws(StorageError) -> ByteCount? {
        try existing(file, O_RDONLY)?.length()
    }

    /// All files that have bytes here, sorted by name.
    public func files() throws(StorageError) -> [FileID] {
        var files: [FileID] = []
        for folder in try names(in: path) where folder.utf8.count == Self.prefixLength {
            files += try names(in: path + "/" + folder).compactMap { FileID($0) }
                .filter { folderName(of: $0) == folder }
        }
        return files
    }

    /// Reads the whole file once. Returns its SHA-256, and the pieces that do not match the manifest.
    public func examine(_ manifest: Manifest) throws(StorageError) -> (sha256: Bytes32, damaged: [Int]) {
        let (file, geometry) = (manifest.file, manifest.geometry)
        guard let opened = try existing(file, O_RDONLY) else { throw .noSuchFile(file) }
        guard try opened.length() == geometry.length else { throw .wrongLength(file) }
        opened.expectSequentialRead()
        // `opened` closes the descriptor when it is released, so it is kept until the reader has finished.
        defer { withExtendedLifetime(opened) {} }
        let reader = PieceChecker(manifest, on: opened.descriptor, path: path(of: file))
        var flat = WholeFileHasher()
        var damaged: [Int] = []
        for piece in 0..<geometry.count where try !reader.isSound(piece, read: { flat.update($0) }) {
            damaged.append(piece)
        }
        return (flat.finish(), damaged)
    }

    /// The pieces of a file that are on the disk and match the manifest. `read` gets the bytes as they are verified, with
    /// zeros in place of unreadable ones: the file's whole length. If no piece is sound, it gets nothing, and the result
    /// is nil.
    public func soundPieces(of manifest: Manifest, read: (UnsafeRawBufferPointer) throws -> Void = { _ in }) throws
        -> Bitfield?
    {
        guard let opened = try? existing(manifest.file, O_RDONLY) else { return nil }
        opened.expectSequentialRead()
        defer { withExtendedLifetime(opened) {} }
        let reader = PieceChecker(manifest, on: opened.descriptor, path: path(of: manifest.file))
        var (sound, first) = (Bitfield(count: manifest.geometry.count), 0)
        while first < sound.count, (try? reader.isSound(first)) != true { first += 1 }
        guard first < sound.count || sound.count == 0 else { return nil }
        for piece in 0..<sound.count {
            var (missing, outcome) = (manifest.geometry.bytes(of: piece).count, Result<Void, any Error>.success(()))
            let isSound = try? reader.isSound(piece) { block in
                missing -= block.count
                outcome = outcome.flatMap { Result { try read(block) } }
            }
            try outcome.get()
            if missing > 0 { try [UInt8](repeating: 0, count: missing).withUnsafeBytes(read) }
            sound[piece] = isSound == true
        }
        return sound
    }

    /// Builds the Merkle proof of a block by reading the piece that contains it. Returns nil if the piece is damaged.
    public func proof(ofBlock block: Int, of manifest: Manifest) throws(StorageError) -> BlockProof? {
        guard let opened = try existing(manifest.file, O_RDONLY) else { throw .noSuchFile(manifest.file) }
        defer { withExtendedLifetime(opened) {} }
        let reader = PieceChecker(manifest, on: opened.descriptor, path: path(of: manifest.file))
        var builder = BlockProof.Builder(block: block, of: manifest)
        return try reader.isSound(builder.piece) { builder.update($0) } ? builder.finish() : nil
    }

    /// Disk space that is kept free for the database and the log.
    public static let reserve = ByteCount.mebibytes(16)

    /// Checks that the folder can be written to; leaves no files behind.
    /// - Parameter isDoubted: if not, it writes only if the folder looks read-only or full, so that an idle disk can sleep.
    public func probe(isDoubted: Bool) throws(StorageError) {
        try checkMounted()
        if !isDoubted, access(incomingPath, W_OK) == 0, try freeDisk() > .zero { return }
        let path = incomingPath + "/probe"
        let file = try OpenFile(path, O_WRONLY | O_CREAT)
        defer { unlink(path) }
        try file.write([UInt8](repeating: 1, count: 4096), at: 0)
    }

    /// The disk space that is free for a process without privileges, minus the reserve.
    public func freeDisk() throws(StorageError) -> ByteCount { try space().free }

    /// `freeDisk`, and the size of the whole disk.
    public func space() throws(StorageError) -> (free: ByteCount, size: ByteCount) {
        var facts = statvfs()
        guard statvfs(path, &facts) == 0 else { throw StorageError(code: errno, path: path) }
        func bytes(_ blocks: some BinaryInteger) -> ByteCount {
            ByteCount(Int64(clamping: UInt64(blocks) &* UInt64(facts.f_frsize)))
        }
        return (max(.zero, bytes(facts.f_bavail) - Self.reserve), bytes(facts.f_blocks))
    }
}

extension PieceFolder {
    /// The length of a folder's name, in characters. Two characters of base32 allow 1,024 names, so with a million
    /// files, each folder holds about a thousand.
    private static let prefixLength = 2

    var incomingPath: String { path + "/incoming" }

    public func path(of file: FileID) -> String { folderPath(of: file) + "/" + file.description }

    func folderPath(of file: FileID) -> String { path + "/" + folderName(of: file) }

    /// Creates the folder for a file.
    func makeFolder(of file: FileID) throws(StorageError) {
        try checkMounted()
        try makeDirectory(folderPath(of: file))
    }

    /// Opens the file; returns nil if the folder does not contain it.
    func existing(_ file: FileID, _ flags: Int32) throws(StorageError) -> OpenFile? {
        do {
            return try OpenFile(path(of: file), flags | (flags == O_RDONLY ? O_NONBLOCK : O_NOFOLLOW))
        } catch .system(_, ENOENT) {
            return nil
        } catch {
            guard target(of: file) != nil else { throw error }
            return nil
        }
    }

    private func folderName(of file: FileID) -> String {
        String(file.bytes.withUnsafeBytes { Base32.encode($0.prefix(2)) }.prefix(Self.prefixLength))
    }
}

extension StorageError: FileOpenError {
    public var lacksDescriptors: Bool {
        if case .tooManyOpenFiles = self { true } else { false }
    }
}
