import Allowance
import Catalogue
public import Foundation
import Glibc
import Indexes
import Library
import NodeSettings
import Operations
import Overlay
public import Primitives
import Storage
import Transport
import Workers

extension LocalNode {
    /// A summary of a restored node, for the operator.
    public struct RestoredNode: Equatable, Sendable {
        public let id: NodeID
        /// How much of the share counts as sent in the current period, which ends at `periodEnds`.
        public let used: ByteCount
        public let periodEnds: WallTime
        /// Whether the owner's figure does not count, because the node's records show more.
        public let isFigureTooLow: Bool
        /// A sentence for each thing that has not come back.
        public internal(set) var gaps: [String]
        /// Whether members or a store had its records, with which it can catch up.
        public let hasVault: Bool
    }

    /// Where the records of a restored node come from.
    enum Origin {
        /// - Parameter catchesUp: false if the backup counts even if a vault is newer.
        case backup(catchesUp: Bool)
        /// - Parameters:
        ///   - newest: differs if the owner has chosen another version.
        ///   - traffic: what fetching it has cost.
        case vault(VaultVersion, newest: VaultVersion, traffic: ByteCount)
    }

    /// Creates a node from a backup.
    ///
    /// If `used` is nil, the whole share of the current period counts as sent. The node may have sent more after the
    /// backup was made, and the same share must not be spent twice.
    /// - Parameter used: how much the node has sent in the current period. If the backup records a larger amount, the
    ///   larger amount counts.
    public static func restore(
        _ file: FileHandle, to data: String, used: ByteCount?, catchesUp: Bool = true, environment: [String: String]
    ) throws -> RestoredNode {
        try restore(.backup(catchesUp: catchesUp), to: data, used: used, environment) {
            try Archive(file: file).extract(into: $0)
        }
    }

    static func refuseNode(in data: String) throws(AdminError) {
        guard exists(in: data) else { return }
        throw AdminError(
            .conflict, "There is already a node in \(data); stop it, and move the content of this directory away first."
        )
    }

    /// - Parameter unpack: writes the node's files into a folder, and returns their paths.
    static func restore(
        _ origin: Origin, to data: String, used: ByteCount?, _ environment: [String: String],
        unpack: (String) throws -> [String]
    ) throws -> RestoredNode {
        try refuseNode(in: data)
        let rollback = InitRollback(at: data)
        let directory = try DataDirectory(creating: data)
        let lock = try directory.lock()
        defer { withExtendedLifetime(lock) {} }
        do {
            try directory.checkFileSystem()
            let folder = try PieceFolder(at: directory.filesPath)
            // The posted files are unpacked on the disk where they stay, which may not be that of the rest.
            return try withPrivateFolder(at: folder.path + "/restoring") { unpacked in
                let entries = try unpack(unpacked).filter { !$0.hasPrefix("files/") }
                let written =
                    switch origin {
                    case .backup: Database.lastWritten(at: DataDirectory(named: unpacked).databasePath)
                    case .vault(let version, _, _): version.note.readAt as WallTime?
                    }
                return try withPrivateFolder(at: data + "/restoring") { draft in
                    for name in entries { try move("\(unpacked)/\(name)", to: "\(draft)/\(name)") }
                    let node = try prepare(
                        DataDirectory(existing: draft), from: origin, written: written, for: directory, unpacked, used,
                        environment)
                    try install(entries, from: draft, in: data)
                    return node
                }
            }
        } catch {
            rollback.erase()
            throw error
        }
    }

    /// Puts the posted files in their place, and makes the draft's records true.
    private static func prepare(
        _ draft: DataDirectory, from origin: Origin, written: WallTime?, for directory: DataDirectory,
        _ unpacked: String, _ used: ByteCount?, _ environment: [String: String]
    ) throws -> RestoredNode {
        let identity = try Identity(draft.identity())
        let settings = try settings(of: draft, for: directory, environment)
        let database = try Database(at: draft.databasePath)
        var gaps = try database.repair().sentence(path: directory.databasePath).map { [$0] } ?? []
        try database.noteInheritedSources(settings.sources, written: written.map { min($0, SystemClock.wallTime) })
        let missing = try placeFiles(from: unpacked, in: directory, database)
        var (vault, beforeToday, proof) = (try VaultState(in: database), ByteCount.zero, ByteCount.zero)
        let (now, periodEnds) = (SystemClock.wallTime, settings.period(containing: SystemClock.wallTime).ends)
        let recorded = try database.recordedSpending(settings, at: now).leased.sum
        // Printed figures have three digits.
        var isFigureTooLow = used.map { $0 < recorded && "\($0)" != "\(recorded)" } ?? false
        var (figure, used) = (isFigureTooLow ? nil : used, used)
        switch origin {
        case .backup(let catchesUp):
            gaps += missing.map { $0.gap + " The node fetches it if a member has a copy; otherwise post it again." }
            vault.noteRestore(writer: VaultState.newWriter())
            if !catchesUp { vault.goBack(at: SystemClock.wallTime) }
            // The backup's own figure says nothing of what the node has sent since, but its vault may.
            if vault.isKeptElsewhere, catchesUp, figure ?? .zero <= recorded { figure = nil }
        case .vault(let version, let newest, let traffic):
            let note = newest.note
            gaps += sentences(onMissing: missing.map(\.posting), of: identity.nodeID)
            vault = VaultState(recovering: newest, writer: VaultState.newWriter(), at: SystemClock.wallTime)
            if version != newest { vault.goBack(at: max(SystemClock.wallTime, note.readAt)) }
            try database.merge(version.lineage.steps)
            try database.set("\(identity.nodeID)", for: .shownRecoveryKey)
            if let given = figure, !note.bound.admits(given, inPeriodUntil: periodEnds) {
                (figure, isFigureTooLow) = (nil, true)
            }
            let bound = note.bound.spent(inPeriodUntil: periodEnds, of: settings.strictestLimit)
            proof = note.bound.proof(inPeriodUntil: periodEnds)
            used = max(proof, figure ?? max(used ?? .zero, min(bound, settings.share))) + traffic
            beforeToday = note.bound.spent(beforeDayOf: SystemClock.wallTime)
        }
        vault.spending = RestoredSpending(figure: figure, periodEnds: periodEnds, at: now)
        if !vault.isRestored { try database.addStep() }
        try database.set(nil, for: .usedCorrection)
        vault.settingsDigest = FileManager.default.contents(atPath: draft.configurationPath).map(VaultState.digest)
        try vault.save(in: database)
        let ledger = try database.recordSpent(
            used, proof: proof, isEstimate: figure == nil, beforeToday: beforeToday, settings)
        if case .backup = origin {
            // These may have become the only copies since the backup.
            try database.remove(remoteFiles: database.remoteFiles().filter { !$0.isWanted })
            try MirrorLedger.noteRestoredBackup(in: database, periodStart: ledger.period.starts)
        }
        try StoreKeeper.noteRestored(database)
        try database.checkpoint()
        for path in settings.filesToRead.map({ $0.replacing(draft.path, with: directory.path) })
        where access(path, R_OK) != 0 && access(path.replacing(directory.path, with: draft.path), R_OK) != 0 {
            gaps.append("The settings refer to \(path), which cannot be read here.")
        }
        if settings.store != nil {
            gaps.append(
                "Once this is the node in service, run `\(program) take-over`; until then, it deletes nothing in its store, and saves its records there only beside the earlier ones."
            )
        }
        return RestoredNode(
            id: identity.nodeID, used: ledger.leased.sum, periodEnds: ledger.period.ends,
            isFigureTooLow: isFigureTooLow, gaps: gaps,
            hasVault: vault.isKeptElsewhere)
    }

    /// - Returns: the files that are not whole.
    private static func placeFiles(from unpacked: String, in directory: DataDirectory, _ database: Database) throws
        -> [(posting: Posting, gap: String)]
    {
        let (saved, folder) = (
            PieceFolder(reading: unpacked + "/files"), try PieceFolder(at: directory.filesPath, holding: [], database)
        )
        var (missing, changes) = ([(posting: Posting, gap: String)](), [StoredChange]())
        for manifest in try database.loadWithoutSources().offered {
            // The disk with the files may have outlasted the rest of the node.
            var sound = try folder.soundPieces(of: manifest)
            if let restored = try saved.soundPieces(of: manifest), restored.setCount >= sound?.setCount ?? 0 {
                try move(saved.path(of: manifest.file), to: folder.path(of: manifest.file))
                sound = restored
            }
            changes.append(.holding(.pieces(manifest.file, sound ?? Bitfield(count: manifest.geometry.count))))
            if let gap = manifest.gap(sound) { missing.append((manifest.posting, gap)) }
        }
        try database.write(changes)
        return missing
    }

    /// The backup's settings, or those that the operator has put into the directory in place of invalid ones.
    private static func settings(of draft: DataDirectory, for directory: DataDirectory, _ environment: [String: String])
        throws -> Settings
    {
        let present = FileManager.default.contents(atPath: directory.configurationPath)
        do throws(SettingsError) {
            return try Settings(environment: environment, data: draft.path)
        } catch {
            guard let present else {
                throw AdminError(
                    .unusable,
                    "The settings in the backup are not valid; write valid ones into \(directory.configurationPath), and "
                        + "restore again. \(error.description.replacing(draft.path + "/", with: ""))")
            }
            try present.write(to: URL(filePath: draft.configurationPath))
            return try Settings(environment: environment, data: draft.path)
        }
    }

    /// A directory without an identity is not a node yet. So the identity comes last, when the rest is on the disk, and a
    /// restore that was interrupted can be repeated.
    private static func install(_ entries: [String], from draft: String, in data: String) throws {
        for ending in ["-wal", "-shm"] { unlink("\(data)/potluck.sqlite\(ending)") }
        for ending in ["", "-wal", "-shm"] { unlink(DataDirectory(named: data).indexesPath + ending) }
        for name in entries + ["potluck.sqlite-account"] where name != "identity.key" {
            try move("\(draft)/\(name)", to: "\(data)/\(name)")
        }
        chmod(data + "/node.yaml", DataDirectory.configurationMode)
        sync()
        try move(draft + "/identity.key", to: data + "/identity.key")
        sync()
    }

    /// Moves a file, also to another disk, and makes it private to its owner.
    private static func move(_ source: String, to target: String) throws(AdminError) {
        let files = FileManager.default
        chmod(source, 0o600)
        try? files.createDirectory(
            at: URL(filePath: target).deletingLastPathComponent(), withIntermediateDirectories: true,
            attributes: [.posixPermissions: 0o700])
        guard rename(source, target) != 0 else { return }
        let code = errno
        // The target may be mounted by itself, as settings are in containers.
        guard !files.contentsEqual(atPath: source, andPath: target) else { return }
        if code == EXDEV, unlink(target) == 0 || errno == ENOENT,
            (try? files.copyItem(atPath: source, toPath: target)) != nil
        {
            return
        }
        let reason = code == EXDEV ? "check that its disk has room" : String(cString: strerror(code))
        throw AdminError(.failed, "\(target) cannot be written: \(reason).")
    }
}
