import Allowance
import Membership
import Overlay
import Primitives
import Testing

@testable import Simulation

/// Nodes whose allowance for gossip is too small for a pulse to each neighbour every ten minutes.
@Suite struct GossipPaceTests {
    @Test func `a node with 100 MB a month never counts as dead`() throws {
        let yaml = """
            days: 29
            nodes:
              - {name: small, location: Vienna, share: 100MB}
              - {name: friend, count: 7, location: {europe: 1}, share: 1GB}
            """
        let topology = try Topology(yaml: yaml, file: "small.yaml", seed: 1) { _ in nil }
        var world = World(topology)
        for day in 1...29 {
            world.run(for: .seconds(86_400))
            let small = world.network.nodes[0].id
            #expect(world.network.nodes[1].process?.overlay.membership[small]?.condition == .alive, "day \(day)")
        }
        #expect(world.network.measures.spent[0].overlay < ByteCount(2_700_000))
        #expect(world.report().violations == [])
    }
}
