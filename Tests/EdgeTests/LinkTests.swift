import Allowance
import Primitives
import Routing
import Testing
import Transport

@testable import Edge

@Suite("Links")
struct LinkTests {
    @Test
    func `whoever has the file since it was posted, by the clock, gets no byte of it again`() async throws {
        let world = try await EdgeWorld()
        let client = try world.client()
        let posted = try #require(try await client.exchange(world.get(nil, "Range: bytes=0-0"))["Last-Modified"])
        let before = world.allowance.usage.spent.serving
        for field in ["If-Modified-Since: \(posted)", "If-Modified-Since: Wednesday, 15-Nov-23 00:00:00 GMT"] {
            let fresh = try await client.exchange(world.get(nil, field), hasBody: false)
            #expect(fresh.status == 304)
            #expect(fresh["Last-Modified"] == posted)
        }
        #expect(
            try await client.exchange(world.get(nil, "If-Unmodified-Since: Sat, 01 Jan 2000 00:00:00 GMT")).status
                == 412)
        #expect(world.allowance.usage.spent.serving == before)
        let part = try await client.exchange(world.get(nil, "Range: bytes=1-2", "If-Range: \(posted)"))
        #expect(part.status == 206)
        // A date in the future is ignored.
        world.routing.apply(
            .file(world.facts(of: world.file, .complete, postedAt: EdgeWorld.wallTime + .seconds(1))))
        let early = try await client.exchange(world.get(nil, "If-Modified-Since: Wed, 15 Nov 2023 00:00:00 GMT"))
        #expect(early.status == 200)
        #expect(early["Last-Modified"] == nil)
        await world.stop()
    }

    @Test
    func `a link without its name, or with slashes more or less, is the link`() async throws {
        let world = try await EdgeWorld(length: 100, name: "Urlaub (1).mp4")
        let (client, id) = (try world.client(), world.file.description)
        let names = [
            "\(id)": "Urlaub (1).mp4", "\(id)/": "Urlaub (1).mp4", "\(id.uppercased())/": "Urlaub (1).mp4",
            "/\(id)//urlaub.mp4/": "urlaub.mp4", "\(id)/%55rlaub": "Urlaub",
        ]
        for (path, name) in names {
            let response = try await client.exchange(world.get("/f/" + path))
            #expect(response.body == world.content)
            #expect(response["Content-Disposition"] == "inline; filename=\"\(name)\"")
        }
        await world.stop()
    }

    @Test
    func `a client is sent on with the whole link, whatever form it asked in`() async throws {
        let world = try await EdgeWorld(copy: .none, name: "Urlaub (1).mp4")
        let other = NodeID(Bytes32(9, 9, 9, 9))
        world.route(other, url: "http://other.example", remaining: .gigabytes(1))
        world.routing.apply(.file(world.facts(of: world.file, .none, holders: [other], name: "Urlaub (1).mp4")))
        let id = world.file.description
        // A redirect keeps the name in the link. Without one, it uses the name under which the file was posted.
        for (path, name) in ["\(id)": "Urlaub%20%281%29.mp4", "\(id.uppercased())//x%20y/": "x%20y"] {
            let location = try await world.client().exchange(world.get("//f/" + path))["Location"]
            #expect(location?.hasPrefix("http://other.example/f/\(id)/\(name)?via=") == true)
        }
        await world.stop()
    }
}
