import Primitives
import Testing
import Transport

@testable import Edge

@Suite("What readers are told about the operator")
struct OperatorDetailsTests {
    private let details = OperatorDetails(
        contact: "abuse@example.org", notice: "Jane <b>Doe</b>, https://example.org/notice.")

    @Test
    func `is on the front page`() async throws {
        let world = try await EdgeWorld(length: 1, details: details)
        let client = try world.client()
        let plain = try await client.exchange(world.get("/", "Accept: */*"))
        #expect(plain["Content-Type"] == "text/plain; charset=utf-8")
        #expect(
            plain.text == """
                a node

                A Potluck node: publishers who share the bandwidth they have to spare.

                node          \(world.own.nodeID)
                network       \(world.member.nodeID)
                version       1
                contact       abuse@example.org
                legal notice  Jane <b>Doe</b>, https://example.org/notice.

                """)
        await world.stop()
    }

    @Test
    func `follows errors, but not those for nodes, nor while few bytes are left for errors`() async throws {
        let world = try await EdgeWorld(length: 1, details: details)
        let client = try world.client()
        let sentence = "There is nothing at this address.\n"
        let lines = "Contact: abuse@example.org\nLegal notice: Jane <b>Doe</b>, https://example.org/notice.\n"
        #expect(try await client.exchange(world.get("/nothing")).text == sentence + lines)
        let resumed = try await client.exchange(world.get(world.path + "?rest", "User-Agent: Wget/1.21.3"))
        #expect(resumed.status == 409 && resumed.text.hasSuffix(lines))
        #expect(resumed["Access-Control-Allow-Origin"] == "*")
        #expect(try await client.exchange(world.signed("GET", "/nothing")).text == sentence)
        world.allowance.setCannotLease(true)
        #expect(try await client.exchange(world.get("/nothing")).text == sentence)
        await world.stop()
    }
}
