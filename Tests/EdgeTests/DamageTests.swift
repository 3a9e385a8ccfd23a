import Allowance
import Overlay
import Primitives
import Routing
import Testing
import Transport

@testable import Edge

/// Verification of a file with one wrong byte, without hashing anything.
private final class OneBadByte: OutgoingPieceVerifier {
    let offset: Int64

    init(_ offset: Int64) {
        self.offset = offset
    }

    func isVerified(_ bytes: Range<Int64>, of file: FileID, isFilling: Bool, on descriptor: Int32) -> Bool {
        !bytes.contains(offset)
    }

    func verify(_ bytes: Range<Int64>, of file: FileID, isFilling: Bool, on descriptor: Int32) throws {
        throw DamagedPiece(Int(offset / 1_048_576))
    }
}

@Suite("A damaged file")
struct DamageTests {
    @Test
    func `that nobody else has is not sent, and costs nothing`() async throws {
        let world = try await EdgeWorld(length: 3_000_000, verification: OneBadByte(1000))
        let client = try world.client()
        for _ in 0..<2 {
            let response = try await client.exchange(world.get())
            #expect(response.status == 503)
            #expect(response["retry-after"] == "30")
            #expect(response.text == "This node cannot read the file now.\n")
        }
        #expect(try await client.exchange(world.get("/")).status == 200)
        #expect(try await world.settled { $0.allowance.usage.reserved == .zero })
        #expect(world.allowance.usage.spent.serving == .zero)
        await world.stop()
    }

    @Test
    func `is to be had from another holder`() async throws {
        let world = try await EdgeWorld(length: 3_000_000, verification: OneBadByte(1000))
        let other = world.member.nodeID
        world.route(other, url: "http://other.example", remaining: .gigabytes(1))
        world.routing.apply(.file(world.facts(of: world.file, .complete, holders: [other])))
        let why = try await world.client().exchange(world.get(world.path + "?why"))
        #expect(why.text.contains(#""choice":"here""#))
        let response = try await world.client().exchange(world.get())
        #expect(response.status == 302)
        #expect(response["location"]?.hasPrefix("http://other.example/f/\(world.file)/") == true)
        await world.stop()
    }

    @Test
    func `is broken off before the piece that is damaged, so that no client takes it for whole`() async throws {
        let world = try await EdgeWorld(length: 3_000_000, verification: OneBadByte(2_200_000))
        let client = try world.client()
        try await client.send(world.get())
        await #expect(throws: RawClient.Failure.self) { try await client.response() }
        // The pieces before and after the damaged one are good.
        for part in [0...2_097_151, 2_500_000...2_999_999] as [ClosedRange<Int>] {
            let response = try await world.client().exchange(
                world.get(nil, "Range: bytes=\(part.lowerBound)-\(part.upperBound)"))
            #expect(response.status == 206)
            #expect(response.body == Array(world.content[part]))
        }
        await world.stop()
    }

    @Test
    func `is refused to a member, who takes nobody for a liar then`() async throws {
        let world = try await EdgeWorld(length: 3_000_000, verification: OneBadByte(0))
        let response = try await world.client().exchange(world.signed("GET", world.path))
        #expect(response.status == 503)
        #expect(try await world.settled { $0.allowance.usage.reserved == .zero })
        #expect(world.allowance.usage.spent.replication == .zero)
        await world.stop()
    }
}
