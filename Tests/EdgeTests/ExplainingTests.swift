import Allowance
import Primitives
import Serving
import Testing
import Transport

@testable import Edge

@Suite("An explanation")
struct ExplainingTests {
    @Test(arguments: [(90, 503), (108, 503), (112, 503), (130, 200)])
    func `counts the packets of a download as the server does`(percentLeft: Int64, status: Int) async throws {
        let world = try await EdgeWorld(
            length: 900_000, settings: { ($0.countsPacketOverhead, $0.limitsClients) = (true, false) })
        let left = ByteCount(world.content.count).percent(percentLeft)
        #expect(world.allowance.reserve(world.allowance.remaining - left, for: .serving))
        let explanation = world.server.explain(world.file, to: try #require(IPAddress("127.0.0.1")))
        #expect(world.allowance.remaining == left)
        #expect(explanation.refusal?.status ?? 200 == status)
        let asked = try await world.client().exchange(world.get(world.path + "?why")).text
        let response = try await world.client().exchange(world.get())
        #expect(response.status == status)
        #expect(asked.contains(status == 200 ? #""choice":"here""# : #""choice":"nobody: "#))
        #expect(status == 200 || asked.contains(response.text.dropLast()))
        await world.stop()
    }

    @Test(arguments: [("site/style.css", true), ("style.css", true), ("site/cover.jpg", false), ("cover.jpg", false)])
    func `knows that only this node can send a style sheet at its path`(path: String, isBound: Bool) async throws {
        let world = try await EdgeWorld(length: 60_000)
        #expect(world.allowance.reserve(world.allowance.remaining, for: .serving))
        let refusal = world.server.explain(world.file, at: path, to: try #require(IPAddress("127.0.0.1"))).refusal
        #expect(refusal?.sentence.hasPrefix("Only this node can send this file") == isBound)
        await world.stop()
    }
}
