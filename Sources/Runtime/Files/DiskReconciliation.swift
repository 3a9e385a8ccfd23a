import Catalogue
import Dispatch
import Logging
import NodeSettings
import Overlay
import Primitives
import Storage
import Synchronization

/// Compares the database with the files on disk when the node starts, before anything else uses the database or the
/// files.
struct DiskReconciliation {
    let folder: PieceFolder
    let database: Database
    let logger: Logger
    var survey: FolderSurvey?
    var remote = RemoteFiles()
    /// After a restore: where the files of sources are. Neither a backup nor a vault has the links to them.
    var sourcePaths: [FileID: String] = [:]
    /// Whether the records are of another time than the files may be.
    var isAfterRestore = false

    /// How many bytes of each file are hashed at most, to find pieces that are on disk but not in the database. The
    /// node records new pieces once a second, so pieces that arrived in the last second before a stop may have no
    /// record. A gigabit line delivers about this many bytes in a second, and hashing them takes less than a second.
    static let findLimit = ByteCount.mebibytes(128)

    /// Throws if the database is new although there are files on disk already. A new database has no records of these
    /// files, so the node would no longer serve them.
    func refuseFilesWithoutRecords(at data: DataDirectory) throws {
        guard try database.membership() == nil, try !folder.files().isEmpty else { return }
        throw SettingsError(
            data.databasePath,
            "this database is new, but \(data.filesPath) holds files; restore the old database, or \(StorageError.wayBack)"
        )
    }

    /// Reads the records of all files, and corrects them by what is on the disk.
    func restoreFiles(of own: NodeID) throws -> (files: KnownFiles, incomplete: [Holding]) {
        var (batch, incomplete, returned, lost) = ([Holding](), [Holding](), [Holding](), [Holding]())
        let table = FileTableBuilder(own: own)
        let (lengths, orphans) = (survey?.take(), folder.orphans())
        let shared = isAfterRestore ? try shareContents(of: lengths?.ids ?? folder.files(), orphans: orphans) : []
        try database.visitHoldings { stored throws(StorageError) in
            var holding = stored
            let isBack = holding.isOwn && orphans.contains(holding.file) && (try? folder.takeBack(holding.file)) == true
            if (isBack || shared.contains(holding.file)) && examine(&holding) || holding.isOwn && linkAgain(&holding) {
                returned.append(holding)
            }
            try check(&holding, length: lengths?[holding.file])
            if holding.pieces.isEmpty, !stored.pieces.isEmpty { lost.append(holding) }
            batch.append(holding)
            if batch.count == FileTableBuilder.batchSize { table.add(exchange(&batch, with: [])) }
            if !holding.isComplete { incomplete.append(holding) }
            return true
        }
        table.add(batch)
        if !returned.isEmpty { try database.write(returned.map { .holding(.holding($0)) }) }
        let files = table.finish()
        guard (try? folder.checkMounted()) != nil else { return (files, incomplete) }
        // A file gets its full length before its pieces arrive, so the next start would believe the earlier record. If the
        // disk is too full for the new record, it is too full for the file as well.
        if !lost.isEmpty { try? database.write(lost.map { .holding(.holding($0)) }) }
        try clear(lengths?.ids ?? folder.files(), keeping: files.entries)
        return (files, incomplete)
    }

    /// Gives missing posted files the bytes of others with the same content, as a backup has them if a private link was made or
    /// renewed after it. Returns the files that have got bytes.
    /// - Parameter orphans: these come back by their own IDs.
    private func shareContents(of found: [FileID], orphans: Set<FileID>) throws -> Set<FileID> {
        let spare = folder.spareFiles()
        guard !found.isEmpty || !spare.isEmpty else { return [] }
        var (missing, lengths, unrecorded) = ([Bytes32: [FileID]](), Set<ByteCount>(), Set(found))
        try database.visitHoldings { holding in
            let (file, posting) = (holding.file, holding.manifest.value.posting)
            guard unrecorded.remove(file) == nil, holding.isOwn, !orphans.contains(file), remote[file] == nil,
                sourcePaths[file] == nil
            else { return true }
            missing[posting.sha256, default: []].append(file)
            lengths.insert(posting.length)
            return true
        }
        guard !missing.isEmpty else { return [] }
        var shared: Set<FileID> = []
        func offer(_ path: String) {
            guard let sha256 = PieceFolder.sha256(at: path, ifLengthIsAmong: lengths) else { return }
            for file in missing.removeValue(forKey: sha256) ?? [] where (try? folder.share(path, with: file)) != nil {
                shared.insert(file)
            }
        }
        try database.visitHoldings { holding in
            if holding.sha256.flatMap({ missing[$0] }) != nil { offer(folder.path(of: holding.file)) }
            return !missing.isEmpty
        }
        for path in spare + unrecorded.map(folder.path(of:)) where !missing.isEmpty { offer(path) }
        return shared
    }

    /// Finds the sound pieces of bytes that have come back. A restored node sets a file aside when a member reports newer terms,
    /// and needs it again if it then catches up with records that have these terms.
    private func examine(_ holding: inout Holding) -> Bool {
        let manifest = holding.manifest.value
        guard let (sha256, damaged) = try? folder.examine(manifest) else { return false }
        holding.pieces = Bitfield(count: holding.pieces.count)
        for piece in Set(manifest.pieces.indices).subtracting(damaged) { holding.pieces.insert(piece..<piece + 1) }
        holding.sha256 = damaged.isEmpty ? sha256 : nil
        return true
    }

    /// The file keeps its posting and its copies. If it has changed, the node finds that out as after any restart.
    private func linkAgain(_ holding: inout Holding) -> Bool {
        guard let path = sourcePaths[holding.file], remote[holding.file] == nil, (try? folder.checkMounted()) != nil,
            (try? folder.link(holding.file, to: path)) != nil, folder.target(of: holding.file) != nil
        else { return false }
        holding.assumeComplete()
        return true
    }

    /// Compares a file's record with the disk. If the file has the wrong length, its pieces are marked as missing, so
    /// that the node fetches them again. Otherwise, pieces that arrived just before the last stop are added to the
    /// record.
    private func check(_ holding: inout Holding, length: ByteCount?) throws(StorageError) {
        let manifest = holding.manifest.value
        guard remote[holding.file] == nil else { return holding.assumeComplete() }
        let length = if let length { length as ByteCount? } else { try folder.length(of: holding.file) }
        guard length == manifest.geometry.length else {
            // Its source may only be missing for now, and finds out what has become of it.
            if holding.isOwn, holding.isComplete, folder.target(of: holding.file) != nil { return }
            // A copy without any pieces may have no file on disk yet, so nothing is logged for it. A file that was
            // posted here gets an alert instead of a log line, since perhaps no other node has it.
            if !holding.isOwn, !holding.pieces.isEmpty || holding.pieces.count == 0 {
                logger.warning(
                    "A copy is missing or truncated on disk, and is fetched again.",
                    metadata: ["file": "\(holding.file)"])
            }
            holding.pieces = Bitfield(count: holding.pieces.count)
            holding.sha256 = nil
            return
        }
        guard !holding.pieces.isFull else { return }
        holding.pieces = try folder.find(manifest, beside: holding.pieces, limit: Self.findLimit)
    }

    /// Handles files on disk that have no record in the database. Deletes the files that the database lists as
    /// leftovers of an interrupted post or deletion. Sets all others aside for the operator to look at.
    private func clear(_ found: [FileID], keeping kept: FileEntries) throws {
        let leftovers = try database.leftovers()
        for file in found where !kept.isStored(file) {
            if leftovers.contains(file) {
                try folder.discard(file)
            } else {
                try folder.setAside(file)
            }
        }
        if !leftovers.isEmpty { try database.forgetLeftovers() }
    }
}

extension Holding {
    /// For a file whose bytes are outside the data directory.
    fileprivate mutating func assumeComplete() {
        (pieces, sha256) = (Bitfield(count: pieces.count, full: true), sha256 ?? manifest.value.posting.sha256)
    }
}

/// Builds the table of files on another thread, while the next records are being read.
private final class FileTableBuilder: Sendable {
    static let batchSize = 256

    private let files: Mutex<KnownFiles>
    private let queue = DispatchQueue(label: "potluck.restoring")
    /// Bounds the manifests in memory.
    private let room = DispatchSemaphore(value: 4)

    init(own: NodeID) { files = Mutex(KnownFiles(own: own)) }

    func add(_ holdings: [Holding]) {
        room.wait()
        queue.async {
            self.files.withLock { files in
                for holding in holdings { files.restore(holding) }
                files.packIfMany()
            }
            self.room.signal()
        }
    }

    func finish() -> KnownFiles { queue.sync { files.withLock { $0 } } }
}

/// Reads the lengths of all files on another thread, while the database is being opened and checked.
final class FolderSurvey: Sendable {
    private let lengths = Mutex<FileTable<ByteCount>?>(nil)
    private let queue = DispatchQueue(label: "potluck.survey")

    init(_ folder: PieceFolder) {
        queue.async {
            let found = try? folder.files().reduce(into: FileTable<ByteCount>()) { $0[$1] = try folder.length(of: $1) }
            self.lengths.withLock { $0 = found }
        }
    }

    /// Waits for the result; nil after any error.
    func take() -> FileTable<ByteCount>? { queue.sync { lengths.withLock { $0.take() } } }
}
