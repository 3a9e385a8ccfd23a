import Allowance
import Primitives
import Routing
import Testing
import Transport

@testable import Edge

@Suite("While clients get nothing, the public door")
struct SuspensionTests {
    private static let sentence = "This node serves no files now. Its operator has been told why.\n"

    private func isRefusal(_ response: RawClient.Response) -> Bool {
        response.status == 503 && response["Retry-After"] == "30" && response.text == Self.sentence
    }

    @Test
    func `says so, to members too, and serves again afterwards`() async throws {
        let world = try await EdgeWorld(length: 3_000)
        let client = try world.client()
        world.allowance.suspend(true)
        #expect(world.allowance.isSuspended && world.allowance.remaining == .zero)
        #expect(isRefusal(try await client.exchange(world.get())))
        #expect(isRefusal(try await client.exchange(world.get(nil, "Range: bytes=0-0"))))
        #expect(isRefusal(try await client.exchange(world.signed("GET", world.path))))
        let usage = world.allowance.usage
        #expect(usage.spent.serving == .zero && usage.spent.replication == .zero && usage.spent.answers > .zero)
        world.allowance.suspend(false)
        #expect(try await client.exchange(world.get()).body == world.content)
        await world.stop()
    }

    @Test
    func `sends the client to another holder, if there is one`() async throws {
        let world = try await EdgeWorld(length: 3_000_000)
        let other = NodeID(Bytes32(9, 9, 9, 9))
        world.route(other, url: "http://other.example:81", remaining: .gigabytes(1))
        world.routing.apply(.file(world.facts(of: world.file, .complete, holders: [other])))
        world.allowance.suspend(true)
        let response = try await world.client().exchange(world.get())
        #expect(response.status == 302)
        #expect(response["Location"]?.hasPrefix("http://other.example:81\(world.path)?via=") == true)
        await world.stop()
    }

    @Test
    func `lets no download get further that has begun`() async throws {
        let world = try await EdgeWorld(length: 40_000_000)
        let client = try world.client(receiveBuffer: 65_536)
        try await client.send(world.get())
        _ = try await client.skip(atLeast: 100_000)
        world.allowance.suspend(true)
        _ = try? await client.rest()
        #expect(try await world.settled { $0.allowance.usage.reserved == .zero && $0.log.count == 1 })
        #expect(world.log.allSatisfy { !$0.isComplete && $0.sent < .megabytes(30) })
        await world.stop()
    }

    @Test
    func `or limits that were lowered, lets no download get further than they allow`() async throws {
        let world = try await EdgeWorld(length: 40_000_000)
        let client = try world.client(receiveBuffer: 65_536)
        try await client.send(world.get())
        _ = try await client.skip(atLeast: 100_000)
        let limit = world.allowance.usage.spent.sum + .megabytes(5)
        world.allowance.amend(AllowanceLimits(share: limit))
        _ = try? await client.rest()
        #expect(try await world.settled { $0.allowance.usage.reserved == .zero && $0.log.count == 1 })
        #expect(world.allowance.usage.mostSpent.sum <= limit && world.log.allSatisfy { !$0.isComplete })
        await world.stop()
    }
}
