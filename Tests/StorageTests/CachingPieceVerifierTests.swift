import Catalogue
import Dispatch
import Glibc
import Overlay
import Primitives
import Synchronization
import Testing

@testable import Storage

/// The disk changes a byte, and the piece that contains it must not be sent.
@Suite struct CachingPieceVerifierTests {
    let scratch: Scratch
    let folder: PieceFolder
    let content = bytes(1_000_001)
    let manifest: Manifest
    let verifier: CachingPieceVerifier
    private let whole = 0..<1_000_001 as Range<Int64>

    init() throws {
        scratch = try Scratch()
        folder = try PieceFolder(at: scratch.path + "/files")
        let manifest = described(content)
        self.manifest = manifest
        verifier = CachingPieceVerifier { $0 == manifest.file ? manifest : nil }
        try folder.prepare(manifest.file, length: manifest.geometry.length)
        try OpenFile(path, O_WRONLY).write(content, at: 0)
    }

    private var path: String { folder.path(of: manifest.file) }

    private func isVerified(_ bytes: Range<Int64>) throws -> Bool {
        let descriptor = try folder.open(manifest.file)
        defer { close(descriptor) }
        return verifier.isVerified(bytes, of: manifest.file, isFilling: false, on: descriptor)
    }

    /// The damaged piece, if there is one.
    private func verify(_ bytes: Range<Int64>) throws -> Int? {
        let descriptor = try folder.open(manifest.file)
        defer { close(descriptor) }
        do {
            try verifier.verify(bytes, of: manifest.file, isFilling: false, on: descriptor)
            return nil
        } catch let damage as DamagedPiece {
            return damage.piece
        }
    }

    private func flip(_ offset: Int64) throws {
        try OpenFile(path, O_WRONLY).write([~content[Int(offset)]], at: offset)
    }

    /// Drops the file from the page cache.
    private func forget() throws {
        verifier.aheadQueue.sync {}
        try #require(try PageCache.drop(path, length: whole.upperBound))
        #expect(try !isVerified(whole))
    }

    @Test func `hashes each piece once and only those that are asked for`() throws {
        #expect(try !isVerified(0..<10))
        #expect(try verify(300_000..<300_010) == nil)
        #expect(try isVerified(262_144..<524_288))
        #expect(try !isVerified(262_143..<524_288))
        #expect(try verify(whole) == nil)
        #expect(try isVerified(whole))
    }

    @Test(arguments: [0, 262_143, 262_144, 999_999, 1_000_000] as [Int64])
    func `finds a byte that has changed since also where other times are set back`(offset: Int64) throws {
        #expect(try verify(whole) == nil)
        var facts = stat()
        #expect(stat(path, &facts) == 0)
        usleep(20_000)
        try flip(offset)
        #expect(utimensat(AT_FDCWD, path, [facts.st_atim, facts.st_mtim], 0) == 0)
        #expect(try !isVerified(whole))
        #expect(try verify(whole) == Int(offset / 262_144))
        // The other pieces can be sent.
        let other: Range<Int64> = offset < 262_144 ? 262_144..<524_288 : 0..<262_144
        #expect(try verify(other) == nil)
        #expect(try isVerified(other))
    }

    @Test func `finds a byte that had changed before`() throws {
        try flip(700_000)
        #expect(try verify(0..<500_000) == nil)
        #expect(try verify(600_000..<1_000_001) == 2)
    }

    @Test(PageCache.canDrop) func `verifies again what has left the memory`() throws {
        #expect(try verify(whole) == nil)
        try forget()
        #expect(try verify(whole) == nil)
        #expect(try isVerified(whole))
    }

    /// Each piece has 16 MiB of zeros, and the file takes no disk space.
    @Test(PageCache.canDrop) func `reads only the parts of a large piece that are asked for`() throws {
        let geometry = PieceGeometry(length: .gigabytes(10))
        var hasher = PieceHasher(geometry)
        let zeros = [UInt8](repeating: 0, count: 1 << 20)
        for _ in 0..<16 { zeros.withUnsafeBytes { hasher.update(leaves: $0) } }
        let pieces = Array(repeating: hasher.finish(), count: geometry.count)
        let posting = Posting(
            file: FileID(geometry: geometry, pieces: pieces), publisher: NodeID(.zero), length: geometry.length,
            name: "zeros", mediaType: "a/b", sha256: .zero, audience: .network, replicas: 0,
            postedAt: WallTime(milliseconds: 1), expires: nil, sequence: 1)
        let manifest = Manifest(posting: try #require(posting), pieces: pieces)
        let verifier = CachingPieceVerifier { $0 == manifest.file ? manifest : nil }
        let file = try OpenFile(scratch.path + "/zeros", O_RDWR | O_CREAT)
        try file.truncate(to: geometry.length)
        func verify(_ start: Int64) throws {
            try verifier.verify(
                start..<start + 10, of: manifest.file, isFilling: false, on: file.descriptor)
        }
        func isVerified(_ bytes: Range<Int64>) -> Bool {
            verifier.isVerified(bytes, of: manifest.file, isFilling: false, on: file.descriptor)
        }
        // Bytes that leave memory no longer count as verified, so the system must not drop them during this check.
        let pages = try #require(mmap(nil, 16 << 20, PROT_READ, MAP_SHARED, file.descriptor, 0))
        mlock(pages, 16 << 20)
        #expect(!isVerified(0..<10))
        try verify(0)
        #expect(isVerified(0..<16 << 20))
        verifier.aheadQueue.sync {}
        munmap(pages, 16 << 20)
        try #require(try PageCache.drop(scratch.path + "/zeros", length: 16 << 20))
        #expect((0..<16).allSatisfy { !isVerified($0 << 20..<($0 + 1) << 20) })
        try verify(5 << 20)
        #expect(isVerified(5 << 20..<6 << 20))
        #expect(!isVerified(0..<1 << 20))
        // Another thread verifies up to four parts after each request, perhaps only now.
        #expect(!isVerified(12 << 20..<13 << 20))
        // After a change, only the part with the damage is refused.
        try file.write([1], at: 5 << 20)
        #expect(throws: DamagedPiece.self) { try verify(6 << 20 - 10) }
        try verify(7 << 20)
    }

    @Test func `verifies a file that is removed while it is being sent`() throws {
        let stored = Mutex<Manifest?>(manifest)
        let verifier = CachingPieceVerifier { _ in stored.withLock(\.self) }
        try flip(900_000)
        let file = try OpenFile(path, O_RDONLY)
        try verifier.verify(0..<10, of: manifest.file, isFilling: false, on: file.descriptor)
        stored.withLock { $0 = nil }
        try folder.discard(manifest.file)
        try verifier.verify(0..<700_000, of: manifest.file, isFilling: false, on: file.descriptor)
        #expect(throws: DamagedPiece.self) {
            try verifier.verify(whole, of: manifest.file, isFilling: false, on: file.descriptor)
        }
    }

    @Test func `refuses a file that is removed before its first bytes are verified`() throws {
        let file = try OpenFile(path, O_RDONLY)
        #expect(throws: StorageError.noSuchFile(manifest.file)) {
            try CachingPieceVerifier { _ in nil }.verify(
                whole, of: manifest.file, isFilling: false, on: file.descriptor)
        }
    }

    @Test func `forgets a removed file among many others only when its last reader has gone`() throws {
        let stored = Mutex([manifest.file: manifest])
        let verifier = CachingPieceVerifier { id in stored.withLock { $0.removeValue(forKey: id) } }
        let (file, other) = (try OpenFile(path, O_RDONLY), try OpenFile(scratch.path + "/other", O_RDWR | O_CREAT))
        func verifyAfterOthers(from first: Int) throws {
            for number in first...first + CachingPieceVerifier.recordLimit {
                let content = Array("\(number)".utf8)
                let manifest = described(content)
                stored.withLock { $0[manifest.file] = manifest }
                try other.write(content, at: 0)
                try verifier.verify(0..<1, of: manifest.file, isFilling: true, on: other.descriptor)
            }
            try verifier.verify(whole, of: manifest.file, isFilling: false, on: file.descriptor)
        }
        var holds = [verifier.hold(manifest.file), verifier.hold(manifest.file)]
        try verifier.verify(0..<10, of: manifest.file, isFilling: false, on: file.descriptor)
        verifier.aheadQueue.sync {}
        holds.removeLast()
        try verifyAfterOthers(from: 10_000)
        holds.removeLast()
        #expect(throws: StorageError.noSuchFile(manifest.file)) { try verifyAfterOthers(from: 20_000) }
    }

    @Test func `a file that ends too soon is damaged there`() throws {
        #expect(truncate(path, 900_000) == 0)
        #expect(try verify(0..<100) == nil)
        #expect(try verify(800_000..<1_000_001) == 3)
    }

    @Test func `examines a whole file at once`() throws {
        let sound = try folder.examine(manifest)
        #expect(sound.sha256 == manifest.posting.sha256)
        #expect(sound.damaged == [])
        for offset in [3, 900_000] as [Int64] { try flip(offset) }
        #expect(try folder.examine(manifest).damaged == [0, 3])
    }

    @Test(PageCache.canDrop) func `scans the disk without adding to the memory`() throws {
        for piece in manifest.pieces.indices { #expect(try folder.isIntact(piece, of: manifest)) }
        try flip(400_000)
        #expect(try manifest.pieces.indices.map { try folder.isIntact($0, of: manifest) } == [true, false, true, true])
        #expect(try verify(0..<100) == nil)
        try forget()
        #expect(try folder.isIntact(0, of: manifest))
        #expect(try !isVerified(0..<100))
        try folder.discard(manifest.file)
        #expect(throws: StorageError.noSuchFile(manifest.file)) { try folder.isIntact(0, of: manifest) }
    }

    @Test func `finds the pieces that are sound and writes them anew`() throws {
        try flip(400_000)
        var expected = Bitfield(count: 4, full: true)
        expected[1] = false
        let found = try folder.find(
            manifest, beside: Bitfield(count: 4), limit: .gigabytes(1), isRenewing: true)
        #expect(found == expected)
        try flip(0)
        #expect(try folder.examine(manifest).damaged == [0, 1])
    }
}

/// Has another name than `manifest(of:)`, since the suite has a property `manifest`.
private func described(_ content: [UInt8]) -> Manifest { manifest(of: content) }
