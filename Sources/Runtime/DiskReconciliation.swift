import Catalogue
import Logging
import Primitives
import Storage

/// Compares the database with the files on disk when the node starts, before anything else uses the database or the
/// files.
struct DiskReconciliation {
    let folder: PieceFolder
    let database: Database
    let logger: Logger

    /// When the node starts, it looks for pieces that are on disk but not in the database. For this, it hashes at most
    /// this many bytes of each file. New pieces are recorded once a second, so those of the last second before a stop
    /// can lack a record. A gigabit line delivers about this many bytes in a second, and hashing them takes less than a
    /// second.
    static let findLimit = ByteCount.mebibytes(128)

    /// Throws if the database is new although there are files on disk already. A new database has no records of these
    /// files, so the node would no longer serve them.
    func refuseFilesWithoutRecords(at data: DataDirectory) throws {
        guard try database.membership() == nil, try !folder.files().isEmpty else { return }
        throw SettingsError(
            data.databasePath,
            "this database is new, but \(data.filesPath) holds files; restore the old database, or move the files away"
        )
    }

    func reconcile(_ holdings: inout [Holding]) throws {
        for index in holdings.indices { try check(&holdings[index]) }
        try clear(keeping: Set(holdings.map(\.file)))
    }

    /// If the file has the wrong length, forgets its pieces, so that it is fetched again. Otherwise, finds pieces that
    /// arrived just before the last stop.
    private func check(_ holding: inout Holding) throws {
        let manifest = holding.manifest.value
        guard try folder.length(of: holding.file) == manifest.geometry.length else {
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

    /// Handles files on disk that have no record in the database. Those that the database lists as leftovers of an
    /// interrupted post or deletion are deleted. All others are set aside for the operator to look at.
    private func clear(keeping kept: Set<FileID>) throws {
        let leftovers = try database.leftovers()
        for file in try folder.files() where !kept.contains(file) {
            if leftovers.contains(file) {
                try folder.discard(file)
            } else {
                try folder.setAside(file)
            }
        }
        if !leftovers.isEmpty { try database.forgetLeftovers() }
    }
}
