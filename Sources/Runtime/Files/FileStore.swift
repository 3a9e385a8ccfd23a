import Catalogue
import Dispatch
import Logging
import Operations
import Overlay
import Primitives
import Storage
import Synchronization
import Workers

/// The files on this node's disk. Slow work runs on separate queues, so that hashing a large file never delays a pulse
/// (a gossip exchange with a neighbour).
final class FileStore: Sendable {
    private let folder: PieceFolder
    private let inbox: Inbox
    private let logger: Logger
    private let alerts: ActiveAlerts
    /// Called if a file at a source no longer has the bytes that were posted.
    let sourceChanged: @Sendable (FileID) -> Void
    private let queue = DispatchQueue(label: "potluck.files")
    /// Reads damaged files again. This queue is separate, since a failing disk may take minutes to read a file.
    private let rereading = DispatchQueue(label: "potluck.rereading", qos: .utility)
    /// Files that are damaged or incomplete on disk.
    private let damages: DamagedFileRegistry
    /// Damaged files that were posted here. They are read again from time to time.
    private let awaitingReread = Mutex<Set<FileID>>([])
    /// Files that are being posted.
    private let posts = Mutex<[FileID: RunningPosts]>([:])

    private struct UnreadableManifest: Error {}

    private struct RunningPosts {
        var count = 0
        /// Whether the overlay wanted to delete the file while it was being posted.
        var isDiscarded = false
    }

    /// The manifests for verifying pieces of the files that are here or being fetched.
    let manifests: StoredManifests
    let remote: RemoteFiles
    private let reading = DispatchQueue(label: "potluck.manifests")
    /// Files whose hashes are being computed again, or could not be lately.
    private let recovering = Mutex<Set<FileID>>([])
    /// Files for which a call of `unreadable` is queued.
    private let reported = Mutex<Set<FileID>>([])
    /// Files whose pieces have all arrived, and that wait to be made durable and checked.
    private let arrived = Mutex<[Manifest]>([])
    /// Each takes a file descriptor.
    private static let filesPerSynchronisation = 128

    /// - Parameter holdings: at least the incomplete ones.
    init(
        folder: PieceFolder, inbox: Inbox, holdings: [Holding], hashes: PieceHashReader? = nil,
        remote: RemoteFiles = RemoteFiles(), logger: Logger,
        alerts: ActiveAlerts, sourceChanged: @escaping @Sendable (FileID) -> Void = { _ in }
    ) {
        self.sourceChanged = sourceChanged
        self.folder = folder
        self.inbox = inbox
        self.logger = logger
        self.alerts = alerts
        manifests = StoredManifests(hashes)
        self.remote = remote
        damages = DamagedFileRegistry(holdings, alerts: alerts)
        for holding in holdings { keep(holding.manifest.value) }
    }

    /// Nil if the file is not here, or its hashes cannot be read now. May wait for the disk.
    func manifest(of file: FileID) -> Manifest? { try? manifestIfStored(file) }

    /// Nil if the file is not here. If its hashes cannot be read, throws, and has them computed again.
    func manifestIfStored(_ file: FileID) throws -> Manifest? {
        do { return try manifests.manifest(of: file) } catch {
            if error.meaning != .damage { alerts.raise(error) }
            if recovering.withLock({ $0.insert(file).inserted }) { rereading.async { self.recoverHashes(of: file) } }
            throw UnreadableManifest()
        }
    }

    private func recoverHashes(of file: FileID) {
        let pause = manifests.recover(file, from: folder) ? .zero : Self.lastReread
        // A file that is being removed loses its record a moment earlier.
        if manifests.contains(file) {
            alerts.raise(
                .database,
                "The record of the file \(file) cannot be read from the database; check the disk, and post the file again if it is yours."
            )
        }
        rereading.asyncAfter(deadline: .now() + .nanoseconds(Int(pause.wholeNanoseconds))) {
            self.recovering.withLock { _ = $0.remove(file) }
        }
    }

    /// Lets a task use `manifest(of:)` without blocking its thread.
    func readingManifests<Value: Sendable>(_ body: @escaping @Sendable () -> Value) async -> Value {
        await reading.perform(body)
    }

    /// Tries again while the hashes cannot be read.
    private func withManifest(of file: FileID, _ body: @escaping @Sendable (Manifest?) -> Void) {
        do { body(try manifestIfStored(file)) } catch {
            reading.asyncAfter(deadline: .now() + Self.retryDelay) { self.withManifest(of: file, body) }
        }
    }

    /// All files that are here or being fetched, in ascending order.
    var files: [FileID] { manifests.files }

    private func keep(_ manifest: Manifest) {
        manifests.set(manifest, of: manifest.file)
    }

    /// Moves posted files to their final paths. An earlier `discard` of the same file finishes
    /// first, since the queue is serial. A later `discard` deletes nothing until `release` is called.
    func store(_ files: [(file: IngestedFile, manifest: Verified<Manifest>)]) async throws {
        for (_, manifest) in files { posts.withLock { $0[manifest.value.file, default: RunningPosts()].count += 1 } }
        try await queue.perform {
            try self.folder.commit(files.map { ($0.file, $0.manifest.value.file) })
            for (_, manifest) in files {
                self.keep(manifest.value)
                self.damages.settle(manifest.value.file)
            }
        }
    }

    /// A new posting counts all pieces as sound, so the damaged ones are reported again.
    func notePosted(_ manifest: Manifest) {
        if manifests.contains(manifest.file) { keep(manifest) }
        guard let sound = damages[manifest.file]?.sound else { return }
        for run in manifest.pieces.indices.split(whereSeparator: { sound[$0] }) {
            inbox.post(.file(.checked(manifest.file, run, isSound: false)))
        }
    }

    func isKeptBySource(_ file: FileID) -> Bool {
        remote[file].map { $0.store == nil } ?? (folder.target(of: file) != nil)
    }

    /// Lets the link of a source's file lead to another path with the same content.
    func link(_ file: FileID, to target: String) async throws {
        try await queue.perform { if self.folder.target(of: file) != nil { try self.folder.link(file, to: target) } }
    }

    /// Whether each step of a download is made durable. A new file of one piece has no progress to lose, so it is made
    /// durable only in `complete`.
    func savesProgress(of manifest: Manifest) -> Bool { manifest.pieces.count > 1 || damages[manifest.file] != nil }

    /// Call this after each `store`, when the file's record is on disk or the caller no longer waits for it.
    /// - Parameter isHeld: whether the overlay holds the file.
    func release(_ file: FileID, isHeld: Bool) {
        let wasDiscarded = posts.withLock { posts -> Bool in
            guard var running = posts[file] else { return false }
            running.count -= 1
            posts[file] = running.count > 0 ? running : nil
            return running.count == 0 && running.isDiscarded
        }
        if wasDiscarded, !isHeld { discard(file) }
    }

    func prepare(_ manifest: Manifest) {
        keep(manifest)
        let file = manifest.file
        // If the disk is full, a copy is given up. For a file that was posted here, the node tries again until there is
        // space.
        let refusal = damages[file]?.isOwn == true ? StorageError.Meaning.damage : .noRoom
        queue.async {
            self.attempt(.file(.noRoom(file)), when: refusal) { () throws(StorageError) in
                try self.folder.prepare(
                    file, length: manifest.geometry.length, isDurable: self.savesProgress(of: manifest))
                guard self.damages[file] != nil else { return self.inbox.post(.file(.prepared(file))) }
                // Finds the pieces that are here, so that only the others are fetched.
                self.rereading.async {
                    if let known = self.damages[file], known.isTold {
                        for run in self.folder.furtherDamage(of: manifest, among: known.sound).runs {
                            self.damaged(run, of: manifest, isOwn: known.isOwn)
                        }
                    }
                    self.reread(file)
                    self.inbox.post(.file(.prepared(file)))
                    if self.damages[file]?.isOwn == true { self.awaitRepair(of: file) }
                }
            }
        }
    }

    func reopen(_ file: FileID) {
        withManifest(of: file) { if let manifest = $0 { self.prepare(manifest) } }
    }

    /// Records pieces that have arrived and are on disk.
    func stored(_ pieces: Range<Int>, of file: FileID) {
        damages.repair(pieces, of: file)
    }

    func complete(_ file: FileID) {
        withManifest(of: file) { [self] manifest in
            guard let manifest else { return inbox.post(.file(.damaged(file))) }
            arrived.withLock { $0.append(manifest) }
            queue.async { self.completeArrived() }
        }
    }

    private func completeArrived() {
        let group = arrived.withLock { arrived in
            defer { arrived.removeFirst(min(arrived.count, Self.filesPerSynchronisation)) }
            return Array(arrived.prefix(Self.filesPerSynchronisation))
        }
        let unsaved = group.filter { $0.pieces.count <= 1 }.map(\.file)
        var lost: [FileID] = []
        do throws(StorageError) {
            try folder.synchronize(unsaved)
        } catch {
            // A second attempt could succeed although the kernel has dropped the bytes.
            alerts.raise(error)
            lost = unsaved
        }
        for manifest in group {
            if lost.contains(manifest.file) { inbox.post(.file(.damaged(manifest.file))) } else { examine(manifest) }
        }
    }

    private func examine(_ manifest: Manifest) {
        let file = manifest.file
        guard remote[file] == nil else { return inbox.post(.file(.completed(file, sha256: manifest.posting.sha256))) }
        attempt(.file(.damaged(file)), when: .damage) { () throws(StorageError) in
            let (digest, damaged) = try self.folder.examine(manifest)
            guard damaged.isEmpty else {
                return damaged.forEach { self.damaged($0..<$0 + 1, of: manifest, isOwn: false) }
            }
            self.damages.settle(file)
            self.inbox.post(.file(.completed(file, sha256: digest)))
        }
    }

    func discard(_ file: FileID) {
        // If the file is being posted, the overlay may have decided to delete the file before it learnt of the posting.
        // So the file stays on disk until `release` is called, which knows whether the overlay still holds it.
        let isBeingPosted = posts.withLock { posts in
            posts[file]?.isDiscarded = true
            return posts[file] != nil
        }
        guard !isBeingPosted else { return }
        damages.settle(file)
        manifests.set(nil, of: file)
        remote.set(nil, of: file)
        queue.async {
            self.attempt(nil, when: .damage) { () throws(StorageError) in try self.folder.discard(file) }
        }
    }

    /// Moves a file's bytes to where the operator finds them. Those in the store stay there, and a note leads to them.
    func setAside(_ file: FileID, called name: String) {
        if let url = remote[file]?.store {
            // The note keeps the object from being deleted, so it cannot wait for the queue.
            let note =
                "“\(FileNameCheck.printable(name))” is in the bucket \(url), as the object \(file) in a folder whose "
                + "name begins with .potluck-. The node no longer needs it, and does not delete it.\n"
            attempt(nil, when: .damage) { () throws(StorageError) in try self.folder.setAside(file, leaving: note) }
        }
        move(file) { () throws(StorageError) in try self.folder.setAside(file) }
    }

    /// Keeps a file's bytes for a while, since newer records may have the same content under another ID.
    func retire(_ file: FileID) {
        move(file) { () throws(StorageError) in try self.folder.retire(file) }
    }

    private func move(_ file: FileID, by work: @escaping @Sendable () throws(StorageError) -> Void) {
        queue.async {
            self.attempt(nil, when: .damage) { () throws(StorageError) in
                if self.folder.target(of: file) == nil, try self.folder.length(of: file) != nil { try work() }
            }
        }
    }

    // MARK: Damaged and unreadable files

    /// See `PostingHost.isIntact`. A file in a bucket is verified and repaired whenever it is read.
    func isIntact(own file: FileID) async throws -> Bool {
        guard remote[file] == nil else { return true }
        return try await DispatchQueue.global().perform { [self] in
            guard let manifest = try manifestIfStored(file) else { return false }
            do throws(StorageError) {
                let pieces = try folder.examine(manifest).damaged
                for piece in pieces { damaged(piece..<piece + 1, of: manifest, isOwn: true) }
                return pieces.isEmpty
            } catch {
                guard error.meaning != .passing else { throw error }
                unreadable(file, error, isOwn: true)
                return false
            }
        }
    }

    /// Calls `unreadable` without waiting for the disk. Further reports of the file are dropped meanwhile.
    func reportUnreadable(_ file: FileID, _ error: any Error, isOwn: Bool) {
        guard reported.withLock({ $0.insert(file).inserted }) else { return }
        reading.async {
            self.reported.withLock { _ = $0.remove(file) }
            // It may have been posted again since.
            if error as? StorageError == .noSuchFile(file), (try? self.folder.length(of: file)) != nil { return }
            self.unreadable(file, error, isOwn: isOwn)
        }
    }

    /// Call this if a file could not be read for sending, or is not intact. Damaged and missing parts are fetched from
    /// other holders. A file that was posted here may exist nowhere else, so it is also read again later, in case the
    /// disk recovers or somebody restores the file.
    func unreadable(_ file: FileID, _ error: any Error, isOwn: Bool) {
        // The file itself is not at fault.
        guard !(error is UnreadableManifest), remote[file] == nil else { return }
        if isOwn, folder.target(of: file) != nil {
            // While a source cannot be read, other holders go on serving its files.
            return error is StorageError ? () : sourceChanged(file)
        }
        if let damage = error as? DamagedPiece {
            if let cause = damage.cause as? StorageError { alerts.raise(cause) }
            guard let manifest = manifest(of: file) else { return }
            return damaged(damage.piece..<damage.piece + 1, of: manifest, isOwn: isOwn)
        }
        let error = error as? StorageError
        // It was withdrawn a moment before the routing table has learnt of that.
        if error == .noSuchFile(file), !manifests.contains(file) { return inbox.post(.file(.damaged(file))) }
        if let error { alerts.raise(error) }
        switch error?.meaning {
        case .noRoom, .passing: return
        // A file that is missing or too short, as after a restore, says nothing about the disk.
        case .damage: break
        case .failure, nil:
            alerts.raise(
                .diskFailing,
                "The file \(file) cannot be read from the disk without errors; check the disk"
                    + (isOwn ? ", and post the file again." : "; it is fetched again if a member has it."))
        }
        guard manifests.contains(file) else { return inbox.post(.file(.damaged(file))) }
        guard let manifest = manifest(of: file) else { return }
        if isOwn { damages.noteUnreadable(file, name: manifest.posting.name) }
        damaged(manifest.pieces.indices, of: manifest, isOwn: isOwn, isTold: false)
    }

    /// Records pieces that do not match the manifest.
    func damaged(_ pieces: Range<Int>, of manifest: Manifest, isOwn: Bool, isTold: Bool = true) {
        let file = manifest.file
        // The file may have been deleted meanwhile, or moved to a bucket.
        guard manifests.contains(file), remote[file] == nil else { return }
        // A source's file is not damaged, but changed. Its next reader has it posted again.
        guard !isOwn || folder.target(of: file) == nil else { return sourceChanged(file) }
        let isNews = damages.note(pieces, of: manifest, isOwn: isOwn, isTold: isTold)
        if isTold, isNews {
            logger.warning(
                "The disk has changed a piece of a file.",
                metadata: ["file": "\(file)", "piece": "\(pieces.lowerBound)"])
        }
        inbox.post(.file(.checked(file, pieces, isSound: false)))
        if isOwn { awaitRepair(of: file) }
    }

    private func awaitRepair(of file: FileID) {
        if awaitingReread.withLock({ $0.insert(file).inserted }) {
            readAgain(file, after: Backoff(from: Self.firstReread))
        }
    }

    /// Reads a damaged file again, at growing intervals, until it is complete.
    private func readAgain(_ file: FileID, after last: Backoff) {
        var backoff = last
        let pause = backoff.next(upTo: Self.lastReread)
        rereading.asyncAfter(deadline: .now() + .nanoseconds(Int(pause.wholeNanoseconds))) { [backoff] in
            self.reread(file)
            // Nothing is left to repair if the file is intact again, or was removed on purpose.
            guard self.damages[file] != nil else {
                self.awaitingReread.withLock { _ = $0.remove(file) }
                return
            }
            self.readAgain(file, after: backoff)
        }
    }

    /// Looks on disk for the pieces that were missing or damaged.
    private func reread(_ file: FileID) {
        guard let manifest = manifest(of: file), let known = damages[file] else { return }
        let found = try? folder.find(
            manifest, beside: known.sound, limit: PieceGeometry.lengthLimit, isRenewing: known.isTold)
        guard var found else { return }
        // `find` does not read pieces that counted as intact before. They may have been lost meanwhile, so they are not
        // reported as intact.
        for run in known.sound.runs { for piece in run { found[piece] = false } }
        for run in found.runs {
            inbox.post(.file(.checked(file, run, isSound: true)))
            stored(run, of: file)
        }
    }

    /// Does some work on the disk. If the work fails with an error of the given `meaning`, posts `failure` to the
    /// overlay. After any other error, such as too many open files, tries again. If `failure` is nil, errors are only
    /// reported to the operator.
    private func attempt(
        _ failure: OverlayNode.Event?, when meaning: StorageError.Meaning,
        _ work: @escaping @Sendable () throws(StorageError) -> Void
    ) {
        do throws(StorageError) {
            try work()
        } catch {
            if !alerts.raise(error) { logger.error("\(error)") }
            if error.meaning == meaning {
                if let failure { inbox.post(failure) }
            } else if failure != nil {
                queue.asyncAfter(deadline: .now() + Self.retryDelay) { self.attempt(failure, when: meaning, work) }
            }
        }
    }

    /// The first and the longest pause between attempts to read an unreadable file. Both are guesses: the first pause
    /// suits a cable that is plugged in again, and the longest pause suits a broken disk.
    private static let firstReread = Duration.seconds(5)
    private static let lastReread = Duration.seconds(300)

    /// How long to wait after an error of the disk before trying again.
    private static let retryDelay = DispatchTimeInterval.seconds(5)
}

extension StorageError {
    /// Classifies an error by its consequence for the file that was read or written.
    fileprivate enum Meaning {
        /// The file is damaged or missing, and has to be fetched again.
        case damage
        /// The file does not fit on the disk.
        case noRoom
        /// A system error that could be permanent.
        case failure
        /// The error does not concern the file itself.
        case passing
    }

    fileprivate var meaning: Meaning {
        switch self {
        case .noSuchFile, .wrongLength: .damage
        case .full, .fileTooLarge: .noRoom
        case .system: .failure
        case .notADirectory, .noSuchDirectory, .noPermission, .readOnly, .notMounted, .tooManyOpenFiles, .inUse,
            .identityMissing,
            .identityExists, .identityExposed, .identityMalformed, .identityKept, .databaseNewer, .databaseDamaged,
            .databaseBusy, .ledgerBackupDamaged, .beyondLimit, .abandoned:
            .passing
        }
    }
}
