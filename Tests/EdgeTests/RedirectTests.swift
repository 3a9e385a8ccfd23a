import Primitives
import Routing
import Testing

@testable import Edge

/// The wall clock of these worlds stands still, so the text of each redirect could be used again.
@Suite("Redirects in one second") struct RedirectTests {
    private let other = NodeID(Bytes32(9, 9, 9, 9))

    private func world() async throws -> EdgeWorld {
        let world = try await EdgeWorld(length: 100_000, copy: .none)
        world.route(other, url: "http://other.example", remaining: .gigabytes(1))
        world.routing.apply(.file(world.facts(of: world.file, .none, holders: [other])))
        return world
    }

    @Test func `pass on the parameters of their own request, and never those of an earlier one`() async throws {
        let world = try await world()
        let client = try world.client()
        func location(_ rest: String, _ field: String = "Accept: */*") async throws -> String {
            let location = try #require(
                try await client.exchange(world.get("/f/\(world.file)/\(rest)", field))["Location"])
            return location.replacing("/f/\(world.file)", with: "").replacing(/via=\w+/, with: "via").replacing(
                /from=\w+&full/, with: "from")
        }
        let cases = [
            ("b", "b?via&from"), ("a?by=anna", "a?via&by=anna&from"), ("a?since=7", "a?via&since=7&from"),
            ("a?part", "a?via&part&from"),
            ("a?at=/x/a", "a?via&from&at=/x/a"), ("a?is=\(world.file).7", "a?via&from&is=\(world.file).7"),
        ]
        for special in cases {
            for (asked, wanted) in [special, special, ("a", "a?via&from"), ("a", "a?via&from")] {
                #expect(try await location(asked) == "http://other.example/" + wanted)
            }
        }
        #expect(try await location("a", "Range: bytes=5-9") == "http://other.example/a?via&full")
        world.route(other, url: "http://moved.example", remaining: .gigabytes(1))
        #expect(try await location("a") == "http://moved.example/a?via&from")
        await world.stop()
    }

    @Test func `arrive whole and in order if the client reads them late`() async throws {
        let world = try await world()
        let client = try RawClient(to: world.server.endpoint, receiveBuffer: 2048)
        let paths = (0..<300).map { "/f/\(world.file)/\($0)" }
        for path in paths { try await client.send(world.get(path)) }
        for path in paths {
            #expect(try await client.response()["Location"]?.hasPrefix("http://other.example\(path)?") == true)
        }
        await world.stop()
    }
}
