import Catalogue
import Foundation
import Logging
import Overlay
@_spi(Verification) import Primitives
import Storage
import Testing

@testable import Runtime
@testable import Workers

@Suite struct DiskReconciliationTests {
    private static func manifest(of content: [UInt8]) throws -> Manifest {
        var hasher = FileHasher()
        content.withUnsafeBytes { hasher.update($0) }
        let digests = hasher.finish()
        let posting = try #require(
            Posting(
                file: digests.fileID, publisher: NodeID(.zero), length: digests.length, name: "a", mediaType: "a/b",
                sha256: .zero, audience: .network, replicas: 1, postedAt: WallTime(milliseconds: 1), expires: nil,
                sequence: 1))
        return Manifest(posting: posting, pieces: digests.pieces)
    }

    @Test(arguments: [false, true])
    func `a missing file is still incomplete after a second start, although it has been made again`(isOwn: Bool) throws
    {
        let path = FileManager.default.temporaryDirectory.appending(path: "lost-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: path) }
        let data = try DataDirectory(creating: path)
        let (database, folder) = (try Database(at: data.databasePath), try PieceFolder(at: data.filesPath))
        let manifest = try Self.manifest(of: [UInt8](repeating: 7, count: 600_000))
        let holding = Holding(
            manifest: Verified(checked: manifest), pieces: Bitfield(count: manifest.pieces.count, full: true),
            sha256: .zero, isOwn: isOwn)
        try database.write([.holding(.holding(holding))])
        let reconciliation = DiskReconciliation(folder: folder, database: database, logger: Logger(label: "test"))
        let own = NodeID(Bytes32(1, 2, 3, 4))
        #expect(try reconciliation.restoreFiles(of: own).incomplete.map(\.file) == [manifest.file])

        try folder.setAside(manifest.file, leaving: "A note.")
        try Data(count: 600_000).write(to: URL(filePath: "\(folder.orphansPath)/\(manifest.file)"))
        try #require(try folder.takeBack(manifest.file))

        #expect(try reconciliation.restoreFiles(of: own).incomplete.map(\.pieces.isEmpty) == [true])
    }

    enum Place: CaseIterable { case posted, leftover, unrecorded, retired, setAside }

    @Test(arguments: Place.allCases, [false, true])
    func `after a restore, a private file gets the bytes that the disk has under another ID`(
        place: Place, isSame: Bool
    ) throws {
        let path = FileManager.default.temporaryDirectory.appending(path: "renewed-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: path) }
        let data = try DataDirectory(creating: path)
        let (database, folder) = (try Database(at: data.databasePath), try PieceFolder(at: data.filesPath))
        let content = (0..<600_000).map { UInt8(truncatingIfNeeded: $0 / 1000) }
        let files = try folder.ingest([isSame ? content : content.reversed(), content])
        let manifests = try zip(files, [Bytes32(1, 0, 0, 0), Bytes32(2, 0, 0, 0)]).map { file, key in
            let posting = Posting(
                file: FileID(of: file.digests.fileID, withKey: key), publisher: NodeID(.zero),
                length: file.digests.length, name: "a", mediaType: "a/b", sha256: file.sha256, audience: .network,
                keyHash: key, replicas: 0, postedAt: WallTime(milliseconds: 1), expires: nil, sequence: 1)
            return Manifest(posting: try #require(posting), pieces: file.digests.pieces)
        }
        let holdings = manifests.map { manifest in
            let isHere = manifest == manifests[0]
            return Holding(
                manifest: Verified(checked: manifest), pieces: Bitfield(count: manifest.pieces.count, full: isHere),
                sha256: isHere ? manifest.posting.sha256 : nil, isOwn: true)
        }
        let (old, new) = (manifests[0].file, manifests[1].file)
        try folder.commit([(files[0], old)])
        try database.write([.holding(.holding(holdings[1]))])
        if place == .posted || place == .leftover { try database.write([.holding(.holding(holdings[0]))]) }
        if place == .leftover { try database.write([.holding(.removed(old))]) }
        if place == .retired { try folder.retire(old) }
        if place == .setAside { try folder.setAside(old) }

        let reconciliation = DiskReconciliation(
            folder: folder, database: database, logger: Logger(label: "test"), isAfterRestore: true)
        #expect(try reconciliation.restoreFiles(of: NodeID(.zero)).incomplete.map(\.file) == (isSame ? [] : [new]))

        try folder.discard(old)
        try folder.discardRetired(at: SystemClock.wallTime + .seconds(60))
        #expect(folder.spareFiles().count == ([.posted, .leftover].contains(place) ? 0 : 1))
        try folder.discardRetired(at: SystemClock.wallTime + .seconds(3600))
        #expect(folder.spareFiles().count == ([.unrecorded, .setAside].contains(place) ? 1 : 0))
        #expect(FileManager.default.contents(atPath: folder.path(of: new)) == (isSame ? Data(content) : nil))
    }

    @Test(arguments: [false, true])
    func `a posted file that was set aside comes back, as far as it is sound`(isDamaged: Bool) throws {
        let path = FileManager.default.temporaryDirectory.appending(path: "orphans-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: path) }
        let data = try DataDirectory(creating: path)
        let (database, folder) = (try Database(at: data.databasePath), try PieceFolder(at: data.filesPath))
        var content = (0..<600_000).map { UInt8(truncatingIfNeeded: $0 / 1000) }
        let manifest = try Self.manifest(of: content)
        let holding = Holding(
            manifest: Verified(checked: manifest), pieces: Bitfield(count: manifest.pieces.count), sha256: nil,
            isOwn: true)
        try database.write([.holding(.holding(holding))])
        if isDamaged { content[0] ^= 1 }
        try folder.setAside(manifest.file, leaving: "A note.")
        try Data(content).write(to: URL(filePath: "\(folder.orphansPath)/\(manifest.file)"))

        let reconciliation = DiskReconciliation(folder: folder, database: database, logger: Logger(label: "test"))
        let incomplete = try reconciliation.restoreFiles(of: manifest.posting.publisher).incomplete

        #expect(incomplete.map(\.file) == (isDamaged ? [manifest.file] : []))
        let stored = try #require(try database.load().holdings.first)
        #expect(manifest.pieces.indices.filter { !stored.pieces.contains($0..<$0 + 1) } == (isDamaged ? [0] : []))
        #expect(try !folder.hasOrphans() && folder.files() == [manifest.file])
    }
}
