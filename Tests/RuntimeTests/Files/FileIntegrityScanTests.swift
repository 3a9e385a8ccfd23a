import Catalogue
import Foundation
import Glibc
import Logging
import Operations
import Overlay
@_spi(Verification) import Primitives
import Storage
import Testing

@testable import Runtime
@testable import Workers

/// Files that no client requests are read from time to time, too.
@Suite struct DiskScanTests {
    private let directory = FileManager.default.temporaryDirectory.appending(path: "scan-\(UUID().uuidString)")
    private let folder: PieceFolder
    private let database: Storage.Database
    private let alerts = ActiveAlerts(logger: Logger(label: "test"))
    private let fileStore: FileStore

    init() throws {
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        folder = try PieceFolder(at: directory.path + "/files")
        database = try Storage.Database(at: directory.path + "/database")
        fileStore = FileStore(
            folder: folder, inbox: Inbox(), holdings: [], logger: Logger(label: "test"), alerts: alerts)
    }

    private func post(_ seed: UInt8) async throws -> FileID {
        let ingest = try folder.ingest()
        try await ingest.write([UInt8](repeating: seed, count: 600_000))
        let file = try await ingest.finish()
        let posting = Posting(
            file: file.digests.fileID, publisher: NodeID(.zero), length: file.digests.length, name: "film \(seed)",
            mediaType: "a/b", sha256: file.sha256, audience: .network, replicas: 0,
            postedAt: WallTime(milliseconds: 1), expires: nil, sequence: 1)
        let manifest = Manifest(posting: try #require(posting), pieces: file.digests.pieces)
        try await fileStore.store([(file, Verified(checked: manifest))])
        return manifest.file
    }

    private func change(_ file: FileID) throws {
        let descriptor = open(directory.path + "/files/\(file.description.prefix(2))/\(file)", O_WRONLY)
        defer { close(descriptor) }
        #expect(pwrite(descriptor, [UInt8(255)], 1, 500_000) == 1)
    }

    /// Scans until `isDone`, but no longer than three seconds.
    private func scan(interval: Duration = .seconds(1000), until isDone: () throws -> Bool) async throws {
        let scan = FileIntegrityScan(
            fileStore: fileStore, folder: folder,
            writeQueue: DurableWriteQueue(database: database, alerts: alerts),
            own: NodeID(.zero), interval: interval, firstPause: .zero, busyPause: .zero, isWhole: { _ in true })
        let running = Task { try await scan.run() }
        for _ in 0..<300 where try !isDone() { try await Task.sleep(for: .milliseconds(10)) }
        running.cancel()
        try await running.value
    }

    @Test func `finds what the disk has changed once in each interval`() async throws {
        defer { try? FileManager.default.removeItem(at: directory) }
        let files = [try await post(1), try await post(2)]
        try change(files[0])
        func isOver() throws -> Bool { try database.setting(.diskScan)?.hasSuffix(" over") == true }
        try await scan(until: isOver)
        #expect(try isOver())
        #expect(alerts.current.map(\.sentence).first?.contains("“film 1”; they are not sent") == true)
        // A restart does not begin a new pass early.
        try change(files[1])
        try await scan { false }
        #expect(alerts.current.map(\.sentence).first?.contains("and 1 more") == false)
        // When the interval is over, the next pass finds the change.
        let isFound = { alerts.current.first?.sentence.contains("and 1 more") == true }
        try await scan(interval: .zero, until: isFound)
        #expect(isFound())
    }

    @Test func `remembers how far it has come`() {
        var progress = ScanProgress(began: WallTime(milliseconds: 1_700_000_000_000))
        #expect(ScanProgress(progress.description) == progress)
        progress.file = FileID(Bytes32(1, 2, 3, 4))
        #expect(ScanProgress(progress.description) == progress)
        progress.isOver = true
        #expect(ScanProgress(progress.description) == progress)
        for text in ["", " ", "x", "-"] { #expect(ScanProgress(text) == nil) }
    }
}
