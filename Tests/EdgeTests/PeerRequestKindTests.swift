import Allowance
import Catalogue
import IOTestSupport
import Membership
import Overlay
import Primitives
import Synchronization
import Testing
import Transport

@testable import Edge

/// The exceptions are spelt out here and not taken from the table, so a new request is held to the strictest rules.
@Suite("Each request between nodes")
struct PeerRequestKindTests {
    private static let open: Set = ["join", "application", "introduce", "prove", "vault", "move"]

    /// The names of the requests whose body the node asks for. It must refuse the others with this status.
    private func read(
        in world: EdgeWorld, by signer: Identity? = nil, length: Int = 1, orRefusedWith refusal: Int
    ) async throws -> Set<String> {
        var names: Set<String> = []
        for (index, name) in (PeerRequestKind.allCases.map(\.rawValue) + ["unknown"]).enumerated() {
            let (client, body) = (try world.client(network: UInt32(index + 1)), [UInt8](repeating: 0, count: length))
            try await client.send(
                world.signed("POST", "/peer/v1/" + name, "Expect: 100-continue", body: body, by: signer))
            let status = try await client.response(hasBody: false).status
            #expect([100, refusal].contains(status), "\(name)")
            guard status == 100 else { continue }
            names.insert(name)
            try await client.send(body.dropLast() + [1])
            #expect(try await client.response().status == 401, "\(name) with another body than was signed")
        }
        return names
    }

    @Test func `is read only from those who may send it`() async throws {
        let world = try await EdgeWorld()
        #expect(try await read(in: world, orRefusedWith: 403).count == PeerRequestKind.allCases.count + 1)
        #expect(try await read(in: world, by: .generate(), orRefusedWith: 403) == Self.open)
        #expect(
            try await read(in: world, by: world.partner, orRefusedWith: 403)
                == Self.open.union(["support", "download-counts", "blocks"]))
        let member = world.member.nodeID
        let ban = try #require(
            Ban(subject: member, issuer: world.own.nodeID, network: member, sequence: 1, at: EdgeWorld.wallTime))
        world.statementVerifier.ban([BannedNode(node: member, ban: ban)])
        #expect(try await read(in: world, orRefusedWith: 403) == ["prove", "rules"])
        await world.stop()
    }

    @Test func `is refused after reading if its sender turns out to have no right to it`() async throws {
        let world = try await EdgeWorld()
        let body = PeerRequest.introduce([]).wireBytes
        for kind in [PeerRequestKind.introduce, .vault, .downloadCounts] {
            let head = world.signed("POST", kind.path, body: body, by: world.partner)
            #expect(try await world.client().exchange(head, body).status == 403, "\(kind)")
        }
        #expect(world.backend.asked.withLock { $0.isEmpty })
        await world.stop()
    }

    @Test func `has a limit, which is small if strangers may send it`() async throws {
        let world = try await EdgeWorld()
        #expect(try await read(in: world, length: 4097, orRefusedWith: 413).isDisjoint(with: Self.open))
        #expect(try await read(in: world, length: 262_145, orRefusedWith: 413) == [])
        await world.stop()
    }

    @Test func `is answered from the class that should pay, and with few exceptions only while that lasts`()
        async throws
    {
        let world = try await EdgeWorld(share: .megabytes(100))
        func status(_ kind: PeerRequestKind) async throws -> Int {
            try await world.client().exchange(world.signed("POST", kind.path, body: [0]), [0]).status
        }
        var (ofOverlay, answered) = (Set<String>(), Set<String>())
        for kind in PeerRequestKind.allCases {
            let before = world.allowance.usage.spent.overlay
            #expect(try await status(kind) == (kind == .join ? 200 : 400), "\(kind)")
            if world.allowance.usage.spent.overlay > before { ofOverlay.insert(kind.rawValue) }
        }
        #expect(
            ofOverlay == [
                "announce", "offer", "manifest", "pieces", "confirm", "demand", "compare", "batch", "audit",
                "introduce", "prove", "rules", "call-back", "join", "move", "arrivals", "certificate-check",
                "file-report",
            ])
        while world.allowance.canAnswerRequests { try #require(world.allowance.spend(.kibibytes(1), for: .overlay)) }
        let before = world.allowance.usage.spent.overlay
        for kind in PeerRequestKind.allCases where try await status(kind) != 503 { answered.insert(kind.rawValue) }
        #expect(answered == ["announce", "prove", "file-budget", "torrent", "index", "vault", "support", "blocks"])
        #expect(world.allowance.usage.spent.overlay == before)
        await world.stop()
    }
}
