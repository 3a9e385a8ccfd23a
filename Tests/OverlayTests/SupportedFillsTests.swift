import Catalogue
import Overlay
import Primitives
import Routing
import Testing

@Suite("The copies that a supporter has begun") struct SupportedFillsTests {
    private static let piece: Int64 = 262_144

    private func posting(_ number: UInt64, pieces: Int64, lifetime: Duration? = nil) throws -> Posting {
        let posted = WallTime(milliseconds: 1_700_000_000_000)
        return try #require(
            Posting(
                file: FileID(Bytes32(number, 0, 0, 0)), publisher: NodeID(Bytes32(9, 9, 9, 9)),
                length: ByteCount(pieces * Self.piece),
                name: "film.mp4", mediaType: "video/mp4", sha256: .zero, audience: .network, replicas: 2,
                postedAt: posted,
                expires: lifetime.map { posted + $0 }, sequence: 1))
    }

    private func fetch(_ fills: inout SupportedFills, else posting: Posting? = nil, at now: Instant = .zero) throws
        -> SupportedFills.Part
    {
        let next = fills.next(else: posting, at: now)
        let part = try #require(next)
        if fills.arrive(part) { fills.end(part.posting.file) }
        return part
    }

    @Test func `go on in order, with a short part first`() throws {
        var (fills, film) = (SupportedFills(), try posting(1, pieces: 30))
        let parts = try (0..<3).map { _ in try fetch(&fills, else: film).pieces }
        #expect(parts == [0..<4, 4..<20, 20..<30])
        film = try posting(2, pieces: 16)
        #expect(fills.copy(of: film) == .none)
        let part = try fetch(&fills, else: film)
        #expect(part.pieces == 0..<16)
    }

    @Test func `fetch first what readers wait for, also of another file, and nothing twice`() throws {
        var fills = SupportedFills()
        let (archive, film) = (try posting(1, pieces: 100), try posting(2, pieces: 20))
        _ = try fetch(&fills, else: archive)
        fills.readerWaits(at: 10 * Self.piece + 5, in: film, .zero)
        fills.readerWaits(at: 8 * Self.piece, in: film, .zero)
        var parts = try (0..<2).map { _ in try fetch(&fills) }
        #expect(
            fills.copy(of: film)
                == .filling(pieceSize: film.pieceSize, has: [8 * Self.piece..<14 * Self.piece], isGrowing: true))
        parts += try (0..<3).map { _ in try fetch(&fills, at: .zero + .seconds(60)) }
        #expect(parts.map(\.pieces) == [10..<14, 8..<10, 0..<8, 14..<20, 4..<20])
        #expect(parts.map(\.posting) == [film, film, film, film, archive])
    }

    @Test func `are given up after five failures in a row`() throws {
        var fills = SupportedFills()
        let next = fills.next(else: try posting(1, pieces: 30), at: .zero)
        let part = try #require(next)
        let pauses = (0..<5).map { _ in fills.fail(part) }
        #expect(pauses == [.seconds(2), .seconds(4), .seconds(8), .seconds(16), nil])
    }
}
