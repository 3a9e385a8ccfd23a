import Foundation
import IOTestSupport
import Primitives
import Testing

extension NetworkTests {
    @Suite("In a network with fewer members than copies") struct SmallNetwork {
        @Test
        func `a copy on each member is enough, and the node that joins later takes one too`() async throws {
            try await TestNetwork.with(Array(TestNetwork.world.prefix(2))) { network in
                let file = try network.makeFile("Urlaub 2026.bin", .mebibytes(4)).path(percentEncoded: false)
                let publisher = network.founder
                let posted = try await publisher.run(["post", "--wait", file])
                #expect(posted.status == 0, "\(posted.errors)")
                #expect(
                    posted.errors.contains(
                        "1 copy of “Urlaub 2026.bin”, on every other node that may hold it; 2 more follow as members "
                            + "join."))
                #expect(
                    try await publisher.succeed(["show", "urlaub", "2026.bin"])
                        .contains("1 of 3 wanted; more as members join"))

                let port = try #require(FreePorts.take(1).first)
                let invite = try await publisher.succeed(["invite"])
                let late = TestNode(TestNetwork.world[2], in: network.directory.url, port: port)
                try late.start(["join"] + late.settings, environment: ["NODE_INVITE": invite])
                do {
                    try await late.isUp()
                    try await eventually("the newcomer has a copy", within: .seconds(60)) {
                        try await publisher.detail(of: "Urlaub 2026.bin").file.replicas == 2
                    }
                } catch {
                    await late.kill()
                    throw error
                }
                await late.kill()
            }
        }

        @Test
        func `a node that is alone posts at once, and says so`() async throws {
            try await TestNetwork.with(Array(TestNetwork.world.prefix(1))) { network in
                let file = try network.makeFile("a.bin", .mebibytes(1)).path(percentEncoded: false)
                let posted = try await network.founder.run(["post", "--wait", file])
                #expect(posted.status == 0, "\(posted.errors)")
                #expect(posted.errors.contains("“a.bin” is only on this node; other nodes take copies as they join."))
                #expect(try await network.founder.succeed(["unpost", "A.BIN"]).hasPrefix("“a.bin” is withdrawn"))
            }
        }
    }
}
