import Membership
import Overlay
import Primitives
import Testing

@testable import Simulation

/// The only holder of a file stops for a moment, as on a machine that is busy or being moved.
@Suite struct StalledHolderTests {
    @Test(arguments: UInt64(1)...6, [true, false])
    func `a reader waits for a suspected holder, but not for long`(seed: UInt64, wakesUp: Bool) throws {
        var network = VirtualNetwork.settled(4, seed: seed)
        let file = network.post(.kibibytes(300), on: 0, replicas: 0)
        let holder = network.nodes[0].id
        network.run(for: .seconds(30))
        let first = network.ask(file, at: 1, near: network.nodes[1].place)
        network.run(for: .seconds(10))
        try #require(network.clients[first]?.outcome == .served(by: holder))

        let stall = network.begin(.pause, on: [0])
        let isSuspected = network.run(for: .seconds(600)) {
            $0.nodes[1].process?.overlay.membership[holder]?.condition == .suspect
        }
        try #require(isSuspected)
        let reader = network.ask(file, at: 1, near: network.nodes[1].place)
        network.run(for: .milliseconds(400))
        #expect(network.clients[reader]?.outcome == nil)
        if wakesUp { network.end(stall) }
        network.run(for: .seconds(wakesUp ? 10 : 3))
        let outcome = try #require(network.clients[reader]?.outcome)
        #expect((outcome == .served(by: holder)) == wakesUp, "\(outcome)")
    }
}
