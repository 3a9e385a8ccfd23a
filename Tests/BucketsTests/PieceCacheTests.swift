import Catalogue
import Foundation
import Overlay
import Primitives
import Storage
import Synchronization
import Testing

@Suite("The cache of pieces")
final class PieceCacheTests: Sendable {
    private static let piece: Int64 = 256 << 10
    private let sample: Sample
    private let fetched = Mutex<[Range<Int64>]>([])

    init() throws { sample = try Sample(length: 5_000_000) }

    private func cache(_ limit: ByteCount = .megabytes(100)) -> PieceCache {
        PieceCache("test", in: sample.folder, limit: limit)
    }

    private func file(in cache: PieceCache, wrongAt offset: Int64 = -1) -> CachedFile {
        CachedFile(
            sample.id, length: sample.length, in: cache, hashes: { self.sample.manifest.pieces },
            fetch: { take in
                try await take { bytes, sink in
                    self.fetched.withLock { $0.append(bytes) }
                    try await self.sample.reader(wrongAt: offset)(bytes, sink)
                }
            })
    }

    private func isRight(_ bytes: Range<Int64>, of file: CachedFile) async throws -> Bool {
        try await Data(file.read(bytes, of: bytes)) == Data(sample.part(bytes))
    }

    @Test(arguments: [ByteCount.megabytes(1), .megabytes(100)])
    func `a crowd gets the right bytes within the limit, and shares each fetch if there is room`(limit: ByteCount)
        async throws
    {
        let cache = cache(limit)
        try await withThrowingDiscardingTaskGroup { group in
            for reader: Int64 in 0..<8 {
                group.addTask { [self] in
                    let isRight = try await isRight(reader * 500_001..<sample.length.bytes, of: file(in: cache))
                    #expect(isRight && cache.size <= limit)
                }
            }
        }
        #expect(limit < sample.length || fetched.withLock { $0.map(\.count).reduce(0, +) } == sample.bytes.count)
    }

    @Test func `a range takes only its piece`() async throws {
        #expect(try await isRight(7 * Self.piece + 5..<7 * Self.piece + 9, of: file(in: cache())))
        #expect(fetched.withLock { $0 } == [7 * Self.piece..<8 * Self.piece])
    }

    @Test func `a wrong piece is neither handed out nor kept`() async throws {
        let (cache, start) = (cache(), 0..<4 * Self.piece)
        await #expect(throws: DamagedPiece.self) {
            try await self.file(in: cache, wrongAt: 2 * Self.piece).read(start, of: start)
        }
        #expect(try await isRight(start, of: file(in: cache)))
        #expect(fetched.withLock(\.last) == 2 * Self.piece..<4 * Self.piece)
    }

    @Test(arguments: [nil, 0, 300_000] as [UInt64?])
    func `a restart keeps sound pieces, and fetches changed or cut ones again`(damage: UInt64?) async throws {
        try await sample.folder.copy(sample.manifest, from: [sample.reader()])
        await cache().adopt(sample.id, length: sample.length)
        #expect(try sample.folder.files().isEmpty)
        let path = sample.folder.path + "/cache/test/"
        let handle = try FileHandle(
            forWritingTo: URL(filePath: path + FileManager.default.contentsOfDirectory(atPath: path)[0]))
        if damage == 0 {
            try handle.write(contentsOf: [9])
        } else if let damage {
            try handle.truncate(atOffset: damage)
        }
        let file = file(in: cache())
        for bytes in [400_000..<400_001, sample.all] { #expect(try await isRight(bytes, of: file)) }
        #expect(fetched.withLock(\.isEmpty) == (damage == nil))
    }

    @Test func `a piece without a known hash has to stay what it first was`() async throws {
        let cache = cache(.megabytes(1))
        func file(wrongAt offset: Int64) -> CachedFile {
            CachedFile(sample.id, length: sample.length, in: cache, hashes: nil) {
                try await $0(self.sample.reader(wrongAt: offset))
            }
        }
        #expect(try await isRight(sample.all, of: file(wrongAt: -1)))
        await #expect(throws: DamagedPiece.self) { try await file(wrongAt: 5).read(0..<9, of: 0..<9) }
    }

    @Test func `a cache goes on when another process has marked the folder`() async throws {
        let database = try Database(at: sample.folder.path + "/potluck.sqlite")
        let file = file(
            in: PieceCache(
                "test", in: try PieceFolder(at: sample.folder.path, holding: [], database), limit: .megabytes(9)))
        #expect(try await isRight(0..<1, of: file))
        _ = try PieceFolder(at: sample.folder.path, holding: [], database)
        #expect(try await isRight(sample.all, of: file))
    }
}
