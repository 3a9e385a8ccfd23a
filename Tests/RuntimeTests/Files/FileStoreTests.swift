import Catalogue
import Foundation
import Logging
import Operations
import Overlay
@_spi(Verification) import Primitives
import Storage
import Testing

@testable import Runtime
@testable import Workers

/// Posting a file while the overlay changes the same file.
@Suite struct FileStoreTests {
    private func withShelf(_ body: (FileStore, PieceFolder) async throws -> Void) async throws {
        let directory = FileManager.default.temporaryDirectory.appending(path: "shelf-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: directory) }
        let folder = try PieceFolder(at: directory.path)
        try await body(
            FileStore(
                folder: folder, inbox: Inbox(), holdings: [], logger: Logger(label: "test"),
                alerts: ActiveAlerts(logger: Logger(label: "test"))), folder)
    }

    private func ingested(
        into folder: PieceFolder, _ content: [UInt8] = [UInt8](repeating: 7, count: 300_000), name: String = "a"
    ) async throws -> (IngestedFile, Verified<Manifest>) {
        let ingest = try folder.ingest(expecting: ByteCount(content.count))
        try await ingest.write(content)
        let file = try await ingest.finish()
        let posting = Posting(
            file: file.digests.fileID, publisher: NodeID(.zero), length: file.digests.length, name: name,
            mediaType: "a/b", sha256: file.sha256, audience: .network, replicas: 0,
            postedAt: WallTime(milliseconds: 1), expires: nil, sequence: 1)
        let manifest = Manifest(posting: try #require(posting), pieces: file.digests.pieces)
        return (file, Verified(checked: manifest))
    }

    @Test func `a request for a file that was just withdrawn blames no disk`() async throws {
        try await withShelf { _, folder in
            let (file, logger) = (try await ingested(into: folder).1.value.file, Logger(label: "test"))
            let alerts = ActiveAlerts(logger: logger)
            FileStore(folder: folder, inbox: Inbox(), holdings: [], logger: logger, alerts: alerts).unreadable(
                file, StorageError.noSuchFile(file), isOwn: false)
            #expect(alerts.current.isEmpty)
        }
    }

    @Test func `manifests come from the database or from an intact file, until it is removed`() async throws {
        try await withShelf { _, folder in
            let (file, manifest) = try await ingested(into: folder)
            let holding = Holding(
                manifest: manifest, pieces: Bitfield(count: 2, full: true), sha256: file.sha256, isOwn: true)
            let database = try Database(at: folder.path + "/potluck.sqlite")
            let manifests = StoredManifests(try PieceHashReader(database))
            var files = KnownFiles(own: NodeID(.zero))
            files.restore(holding)
            manifests.follow(files.entries)
            #expect(throws: StorageError.self) { try manifests.manifest(of: holding.file) }
            let withoutDatabase = StoredManifests(nil)
            withoutDatabase.follow(files.entries)
            try folder.prepare(holding.file, length: file.digests.length)
            #expect(!withoutDatabase.recover(holding.file, from: folder))
            try folder.commit([(file, holding.file)])
            #expect(withoutDatabase.recover(holding.file, from: folder))
            #expect(try withoutDatabase.manifest(of: holding.file) == manifest.value)
            try database.write([.holding(.holding(holding))])
            #expect(try manifests.manifest(of: holding.file) == manifest.value)
            manifests.set(nil, of: holding.file)
            manifests.follow(files.entries)
            #expect(try manifests.manifest(of: holding.file) == nil)
        }
    }

    @Test(.timeLimit(.minutes(1))) func `a lost record raises an alert, although its file is served again`()
        async throws
    {
        try await withShelf { _, folder in
            let (file, manifest) = try await ingested(into: folder)
            let (id, logger) = (manifest.value.file, Logger(label: "test"))
            try folder.commit([(file, id)])
            let alerts = ActiveAlerts(logger: logger)
            let hashes = try PieceHashReader(Database(at: folder.path + "/potluck.sqlite"))
            let store = FileStore(
                folder: folder, inbox: Inbox(), holdings: [], hashes: hashes, logger: logger, alerts: alerts)
            var files = KnownFiles(own: NodeID(.zero))
            files.restore(
                Holding(manifest: manifest, pieces: Bitfield(count: 2, full: true), sha256: file.sha256, isOwn: true))
            store.manifests.follow(files.entries)
            #expect(store.manifest(of: id) == nil)
            while alerts.databaseAlert == nil { try await Task.sleep(for: .milliseconds(5)) }
            #expect(alerts.databaseAlert?.sentence.contains("\(id)") == true)
            #expect(store.manifest(of: id) == manifest.value)
        }
    }

    /// Returns when the file store has done everything that it was asked for: it does one thing after the other.
    private func drain(_ fileStore: FileStore, _ folder: PieceFolder) async throws {
        let (file, manifest) = try await ingested(into: folder, [1, 2, 3])
        try await fileStore.store([(file, manifest)])
    }

    @Test(arguments: 0..<30 as Range<UInt64>)
    func `what is posted outlives what was decided of an earlier copy`(seed: UInt64) async throws {
        var generator = SeededGenerator(seed: seed)
        try await withShelf { fileStore, folder in
            let (file, manifest) = try await ingested(into: folder)
            let id = manifest.value.file
            if Bool.random(using: &generator) { fileStore.prepare(manifest.value) }
            if Bool.random(using: &generator) { fileStore.discard(id) }
            try await fileStore.store([(file, manifest)])
            // The overlay decided this before it heard of the posting, but it arrives late.
            if Bool.random(using: &generator) { fileStore.discard(id) }
            if Bool.random(using: &generator) { fileStore.prepare(manifest.value) }
            fileStore.release(id, isHeld: true)
            try await drain(fileStore, folder)
            #expect(try folder.examine(manifest.value).sha256 == file.sha256)
            #expect(fileStore.manifest(of: id) == manifest.value)
        }
    }

    @Test func `what is withdrawn while it is posted is removed in the end`() async throws {
        try await withShelf { fileStore, folder in
            let (file, manifest) = try await ingested(into: folder)
            let id = manifest.value.file
            try await fileStore.store([(file, manifest)])
            fileStore.discard(id)
            fileStore.release(id, isHeld: false)
            try await drain(fileStore, folder)
            #expect(try folder.length(of: id) == nil)
            #expect(fileStore.manifest(of: id) == nil)
        }
    }

    // MARK: Missing files that were posted here

    private func withTroubles(
        _ count: Int, pieces: Bitfield = Bitfield(count: 1), isOwn: Bool = true,
        _ body: (FileStore, PieceFolder, ActiveAlerts, [Holding]) async throws -> Void
    ) async throws {
        let directory = FileManager.default.temporaryDirectory.appending(path: "shelf-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: directory) }
        let folder = try PieceFolder(at: directory.path)
        var holdings: [Holding] = []
        for number in 0..<count {
            let (_, manifest) = try await ingested(
                into: folder, [UInt8](repeating: UInt8(number), count: 1000), name: "film \(number)")
            holdings.append(
                Holding(manifest: manifest, pieces: pieces, sha256: pieces.isFull ? .zero : nil, isOwn: isOwn))
        }
        let alerts = ActiveAlerts(logger: Logger(label: "test"))
        let fileStore = FileStore(
            folder: folder, inbox: Inbox(), holdings: holdings, logger: Logger(label: "test"), alerts: alerts)
        try await body(fileStore, folder, alerts, holdings)
    }

    @Test func `a posted file that is missing at the start is a trouble until it is posted again or taken back`()
        async throws
    {
        try await withTroubles(5) { fileStore, folder, alerts, holdings in
            #expect(
                alerts.current.map(\.sentence) == [
                    "“film 0”, “film 1”, “film 2” and 2 more, posted here, are not complete on this disk. The node fetches those of which a member has a copy, "
                        + "as soon as that answers; `node list` shows how far that is. If you still have the files, you can post them again."
                ])
            for holding in holdings[1..<4] { fileStore.discard(holding.file) }
            let (file, manifest) = try await ingested(into: folder, [UInt8](repeating: 4, count: 1000))
            #expect(manifest.value.file == holdings[4].file)
            try await fileStore.store([(file, manifest)])
            fileStore.release(manifest.value.file, isHeld: true)
            #expect(
                alerts.current.map(\.sentence) == [
                    "“film 0”, posted here, is not complete on this disk. The node fetches it if a member has a copy, "
                        + "as soon as that answers; `node list` shows how far that is. If you still have the file, you can post it again."
                ])
            // Space is reserved again, but the content is not there yet.
            fileStore.prepare(holdings[0].manifest.value)
            try await drain(fileStore, folder)
            #expect(alerts.current.map(\.kind) == [.lostFiles])
            // The content was fetched from another holder.
            fileStore.complete(holdings[0].file)
            try await drain(fileStore, folder)
            #expect(alerts.current.isEmpty)
        }
    }

    @Test func `a posted file that is missing when it is to be sent is a trouble until it is posted again`()
        async throws
    {
        try await withTroubles(1, pieces: Bitfield(count: 1, full: true)) { fileStore, folder, alerts, holdings in
            let file = holdings[0].file
            #expect(alerts.current.isEmpty)
            for _ in 0..<2 { fileStore.unreadable(file, StorageError.noSuchFile(file), isOwn: true) }
            #expect(alerts.current.map(\.kind) == [.lostFiles])
            // The disk itself is not at fault, so the file can be posted again at once.
            #expect(alerts.diskAlert == nil)
            let (again, manifest) = try await ingested(into: folder, [UInt8](repeating: 0, count: 1000))
            try await fileStore.store([(again, manifest)])
            fileStore.release(file, isHeld: true)
            #expect(alerts.current.isEmpty)
        }
    }

    @Test func `a copy that is missing when it is to be sent keeps nobody from posting`() async throws {
        try await withTroubles(1, pieces: Bitfield(count: 1, full: true), isOwn: false) { store, _, alerts, holdings in
            store.unreadable(holdings[0].file, StorageError.noSuchFile(holdings[0].file), isOwn: false)
            #expect(alerts.diskAlert == nil)
            store.unreadable(holdings[0].file, StorageError.system(path: "/x", code: 5), isOwn: false)
            #expect(alerts.diskAlert?.kind == .diskFailing)
        }
    }

    @Test func `a posted file that the disk does not read is a trouble of the disk too`() async throws {
        try await withTroubles(1, pieces: Bitfield(count: 1, full: true)) { fileStore, _, alerts, holdings in
            fileStore.unreadable(
                holdings[0].file, StorageError.system(path: "/x", code: 5), isOwn: true)
            #expect(alerts.current.map(\.kind) == [.diskFailing, .lostFiles])
            fileStore.unreadable(holdings[0].file, StorageError.tooManyOpenFiles(path: "/x"), isOwn: true)
            #expect(alerts.current.map(\.kind) == [.diskFailing, .lostFiles, .descriptors])
        }
    }

    @Test func `the publisher of a file that the disk has changed is told that it can post it again`() async throws {
        try await withTroubles(1, pieces: Bitfield(count: 1, full: true)) { fileStore, _, alerts, holdings in
            fileStore.unreadable(holdings[0].file, DamagedPiece(0), isOwn: true)
            let alert = alerts.current.first { $0.kind == .damagedFiles }
            #expect(alert?.sentence.contains("not sent. Check the disk, and post the file again, unless") == true)
        }
    }

    @Test func `a piece that the disk has changed is a trouble until it is there again`() async throws {
        try await withTroubles(2, pieces: Bitfield(count: 1, full: true), isOwn: false) {
            fileStore, _, alerts, holdings in
            #expect(alerts.current.isEmpty)
            for holding in holdings { fileStore.unreadable(holding.file, DamagedPiece(0), isOwn: false) }
            #expect(
                alerts.current.map(\.sentence) == [
                    "The disk has changed parts of “film 0” and 1 more; they are not sent. Check the disk. The node repairs "
                        + "its copy if a member has the file."
                ])
            fileStore.stored(0..<1, of: holdings[0].file)
            #expect(alerts.current.map(\.kind) == [.damagedFiles])
            fileStore.discard(holdings[1].file)
            #expect(alerts.current.isEmpty)
        }
    }

    @Test func `only what was read again is told as sound`() async throws {
        let directory = FileManager.default.temporaryDirectory.appending(path: "shelf-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: directory) }
        let folder = try PieceFolder(at: directory.path)
        let content = [UInt8](repeating: 7, count: 700_000)
        let (_, manifest) = try await ingested(into: folder, content)
        let file = manifest.value.file
        // The first piece was intact at the last check, but is missing now; the second one is there again.
        var pieces = Bitfield(count: 3)
        pieces[0] = true
        try folder.prepare(file, length: ByteCount(content.count))
        let descriptor = try folder.open(file)
        defer { close(descriptor) }
        let handle = try #require(FileHandle(forWritingAtPath: "/proc/self/fd/\(descriptor)"))
        try handle.seek(toOffset: 262_144)
        try handle.write(contentsOf: content[..<262_144])
        try handle.close()
        let (inbox, logger) = (Inbox(), Logger(label: "test"))
        let fileStore = FileStore(
            folder: folder, inbox: inbox,
            holdings: [Holding(manifest: manifest, pieces: pieces, sha256: .zero, isOwn: true)], logger: logger,
            alerts: ActiveAlerts(logger: logger))
        fileStore.prepare(manifest.value)
        var told: [Range<Int>] = []
        var isPrepared = false
        for _ in 0..<500 where !isPrepared {
            for case .event(let event) in inbox.drain() {
                if case .file(.checked(file, let pieces, isSound: true)) = event { told.append(pieces) }
                if case .file(.prepared(file)) = event { isPrepared = true }
            }
            try await Task.sleep(for: .milliseconds(10))
        }
        #expect(isPrepared)
        #expect(told == [1..<2])
    }

    @Test func `one damaged piece leads to the others, before the repair begins`() async throws {
        let directory = FileManager.default.temporaryDirectory.appending(path: "shelf-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: directory) }
        let (folder, inbox, logger) = (try PieceFolder(at: directory.path), Inbox(), Logger(label: "test"))
        let fileStore = FileStore(
            folder: folder, inbox: inbox, holdings: [], logger: logger, alerts: ActiveAlerts(logger: logger))
        var content = [UInt8](repeating: 7, count: 7 * 262_144)
        let (ingested, manifest) = try await ingested(into: folder, content)
        let file = manifest.value.file
        try await fileStore.store([(ingested, manifest)])
        for piece in [0, 2, 4, 5] { content[piece * 262_144] = 8 }
        try Data(content).write(to: URL(filePath: folder.path(of: file)))

        fileStore.unreadable(file, DamagedPiece(2), isOwn: false)
        fileStore.prepare(manifest.value)

        var (told, isPrepared) = ([Range<Int>](), false)
        for _ in 0..<6000 where !isPrepared {
            for case .event(let event) in inbox.drain() where !isPrepared {
                if case .file(.checked(file, let pieces, isSound: false)) = event { told.append(pieces) }
                if case .file(.prepared(file)) = event { isPrepared = true }
            }
            try await Task.sleep(for: .milliseconds(10))
        }
        #expect(isPrepared && told == [2..<3, 0..<1, 4..<6])
    }

    @Test func `what others posted is fetched again without a word`() async throws {
        try await withTroubles(1, isOwn: false) { _, _, alerts, _ in #expect(alerts.current.isEmpty) }
    }

    @Test func `files that were set aside are a trouble until somebody moves them`() async throws {
        try await withTroubles(1) { _, folder, _, holdings in
            let alerts = ActiveAlerts(logger: Logger(label: "test"))
            PeriodicTasks.check(folder, alerts)
            #expect(alerts.current.isEmpty)
            try folder.prepare(holdings[0].file, length: ByteCount(10 as Int64))
            try folder.setAside(holdings[0].file)
            PeriodicTasks.check(folder, alerts)
            #expect(
                alerts.current.map(\.sentence) == [
                    "Files without a record in the database were set aside in \(folder.orphansPath); look at them, and "
                        + "move them away once the node has all its records. They may be the only copies. Each is named by the ID in its link."
                ])
            try FileManager.default.removeItem(atPath: folder.orphansPath + "/\(holdings[0].file)")
            PeriodicTasks.check(folder, alerts)
            #expect(alerts.current.isEmpty)
        }
    }
}
