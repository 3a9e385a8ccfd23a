import Primitives
import Routing
import Synchronization
import Testing
import Transport

@testable import Edge

/// The node has the first of three pieces, and a member has all.
@Suite("A reader of a copy that is filling") struct FillingCopyTests {
    private static let piece: Int64 = 262_144

    private func show(_ pieces: Int64, isGrowing: Bool = true, in world: EdgeWorld) {
        let has = pieces == 0 ? [] : [0..<pieces * Self.piece]
        let copy = RoutingFile.OwnCopy.filling(pieceSize: ByteCount(Self.piece), has: has, isGrowing: isGrowing)
        world.routing.apply(.file(world.facts(of: world.file, copy, holders: [world.member.nodeID])))
    }

    /// Returns when the reader waits for the first missing piece.
    private func begin(with pieces: Int64 = 1) async throws -> (EdgeWorld, RawClient) {
        let world = try await EdgeWorld(length: 3 * Int(Self.piece), isVerifying: true)
        world.route(world.member.nodeID, url: "http://member.example", remaining: .gigabytes(10))
        show(pieces, in: world)
        let client = try world.client()
        try await client.send(world.get(world.path + "?direct"))
        #expect(try await world.settled { $0.backend.awaited.withLock(\.self) == [pieces * Self.piece] })
        return (world, client)
    }

    @Test func `gets each piece when it has arrived`() async throws {
        let (world, client) = try await begin()
        async let response = client.response()
        show(2, in: world)
        #expect(try await world.settled { $0.backend.awaited.withLock(\.last) == 2 * Self.piece })
        world.routing.apply(.file(world.facts(of: world.file, .complete)))
        #expect(try await response.body == world.content)
        await world.stop()
    }

    @Test func `gets no piece that is wrong on the disk`() async throws {
        let (world, client) = try await begin()
        world.overwrite([~world.content[Int(Self.piece) + 5]], at: Int(Self.piece) + 5)
        show(3, in: world)
        _ = try await client.response(hasBody: false)
        let body = try await client.rest()
        #expect(body.count <= Self.piece && world.content.starts(with: body))
        await world.stop()
    }

    @Test func `is broken off when the copy has lost its source, so that it can resume elsewhere`() async throws {
        let (world, client) = try await begin()
        show(1, isGrowing: false, in: world)
        #expect(try await client.response(hasBody: false).status == 200)
        #expect(try await client.rest() == Array(world.content.prefix(Int(Self.piece))))
        await world.stop()
    }

    @Test func `is sent to another holder if that happens before its first byte`() async throws {
        let (world, client) = try await begin(with: 0)
        show(0, isGrowing: false, in: world)
        #expect(try await client.response()["Location"]?.hasPrefix("http://member.example/") == true)
        await world.stop()
    }
}
