import Foundation
import Testing

extension NetworkTests {
    /// Two machines connected by a cable. The tests cut the cable, change addresses, and take away the name server.
    @Suite("A machine that was cut off") struct Outages {
        private static let obstacle = Village.obstacle
        private static let port: UInt16 = 8080

        /// Runs two nodes, the second one with the given flags.
        private static func withPair(
            _ flags: [String] = [], _ body: (Village, _ hub: TestNode, _ far: TestNode) async throws -> Void
        ) async throws {
            let plans = [NodePlan(name: "hub", country: "ZA"), NodePlan(name: "far", country: "US", flags: flags)]
            try await Addresses.withVillage(plans) { village, nodes in
                try await body(village, nodes[0], nodes[1])
            }
        }

        private static func join(_ hub: TestNode, _ far: TestNode) async throws {
            let invite = try await hub.succeed(["invite"])
            try far.start(["join", invite] + far.settings)
            try await far.isUp()
            try await know(hub, far, within: .seconds(30))
        }

        @discardableResult
        private static func know(_ hub: TestNode, _ far: TestNode, within limit: Duration) async throws -> Duration {
            try await eventually("they know each other as alive", within: limit) {
                let (one, other) = try await (hub.status(), far.status())
                return one.members.alive == 1 && other.members.alive == 1
            }
        }

        @Test(.enabled(if: obstacle == nil, "\(obstacle ?? "")"))
        func `is found again within a minute after its interface is back, and says meanwhile what is wrong`()
            async throws
        {
            try await Self.withPair { village, hub, far in
                try await Self.join(hub, far)
                let (home, away) = (village.houses[0], village.houses[1])
                func cut(for pause: Duration, _ body: () async throws -> Void = {}) async throws {
                    try village.run("-n", away.namespace, "link", "set", "road1", "down")
                    try await Task.sleep(for: pause)
                    try await body()
                    try village.run("-n", away.namespace, "link", "set", "road1", "up")
                    try village.run(
                        "-n", away.namespace, "route", "replace", home.address, "dev", "road1", "src", away.address)
                }
                try await cut(for: .seconds(3))
                figure("3 s without interface, found after", try await Self.know(hub, far, within: .seconds(60)))
                try await cut(for: .seconds(20)) {
                    let sentence = try await far.status().trouble("network")
                    figure("  says:", sentence ?? "nothing")
                    #expect(
                        sentence?.contains("This machine cannot reach other members (Network is unreachable)") == true)
                }
                figure("20 s without interface, found after", try await Self.know(hub, far, within: .seconds(60)))
                try await eventually("nothing is wrong any more", within: .seconds(60)) {
                    try await far.status().trouble("network") == nil
                }
            }
        }

        @Test(.enabled(if: obstacle == nil, "\(obstacle ?? "")"))
        func `starts although no name server answers, says so, and goes on when one does`() async throws {
            try await Self.withPair(["--url", "http://far.example:\(Self.port)"]) { village, hub, far in
                let entry = "\(village.houses[1].address) far.example"
                defer { for house in village.houses { HostNames.remove(of: house) } }
                for house in village.houses { try HostNames.write([entry], for: house) }
                // Restart the hub, so that it sees the names.
                #expect(await hub.stop() == 0)
                try hub.start()
                try await hub.isUp()
                try await Self.join(hub, far)
                #expect(await far.stop() == 0)

                try HostNames.write([], for: village.houses[1])
                try far.start()
                try await far.isUp()
                let sentence = try await far.status().trouble("address")
                figure("no name server, says:", sentence ?? "nothing")
                #expect(sentence?.hasPrefix("The name far.example cannot be looked up yet") == true)
                // The others still know the node's earlier address.
                try await Self.know(hub, far, within: .seconds(30))
                try HostNames.write([entry], for: village.houses[1])
                let relief = try await eventually("the name is there", within: .seconds(30)) {
                    try await far.status().troubles.isEmpty
                }
                figure("the name was there, all well after", relief)
                #expect(await far.stop() == 0)
            }
        }

        @Test(.enabled(if: obstacle == nil, "\(obstacle ?? "")"))
        func `waits for the address that it is to listen on, and for the name of the node that lets it in`()
            async throws
        {
            try await Self.withPair { village, hub, far in
                let (home, away) = (village.houses[0], village.houses[1])
                defer { for house in village.houses { HostNames.remove(of: house) } }
                func says(_ sentence: String) async throws {
                    try await eventually("it says so", within: .seconds(20)) {
                        try String(contentsOf: far.log, encoding: .utf8).contains(sentence)
                    }
                }
                let entry = "\(home.address) hub.example"
                for house in village.houses { try HostNames.write([entry], for: house) }
                #expect(await hub.stop() == 0)
                try hub.start(["run", "--url", "http://hub.example:\(Self.port)"])
                try await hub.isUp()
                let invite = try await hub.succeed(["invite"])
                try HostNames.write([], for: away)
                try far.start(["join", invite] + far.settings)
                try await says("The host name hub.example does not resolve yet")
                try HostNames.write([entry], for: away)
                try await Self.know(hub, far, within: .seconds(30))
                #expect(await far.stop() == 0)

                try village.run("-n", away.namespace, "address", "delete", "\(away.address)/32", "dev", "lo")
                try far.start()
                try await says("This machine does not have the address \(away.address) yet, and the node waits for it")
                let status = try await far.run(["status"])
                let isOnItsWay = status.errors.contains("is starting or stopping, and does not answer yet")
                #expect(status.status == 1 && isOnItsWay)
                try village.run("-n", away.namespace, "address", "add", "\(away.address)/32", "dev", "lo")
                try village.run(
                    "-n", away.namespace, "route", "replace", home.address, "dev", "road1", "src", away.address)
                try await far.isUp()
                try await Self.know(hub, far, within: .seconds(30))
            }
        }

        @Test(.enabled(if: obstacle == nil, "\(obstacle ?? "")"))
        func `tells the others where it is when it gets another address`() async throws {
            try await Self.withPair(["--listen", "0.0.0.0:\(Self.port)"]) { village, hub, far in
                try await Self.join(hub, far)
                let (home, away) = (village.houses[0], village.houses[1])
                let next = "44.128.1.77"
                try village.run("-n", home.namespace, "route", "add", next, "dev", "road1", "src", home.address)
                try village.run("-n", away.namespace, "address", "add", "\(next)/32", "dev", "lo")
                try village.run("-n", away.namespace, "route", "replace", home.address, "dev", "road1", "src", next)
                try village.run("-n", away.namespace, "address", "delete", "\(away.address)/32", "dev", "lo")
                let telling = try await eventually("the hub knows the new address", within: .seconds(60)) {
                    try await hub.succeed(["peers", "--json"]).contains("http://\(next):\(Self.port)")
                }
                figure("another address, known to others after", telling)
                try await Self.know(hub, far, within: .seconds(30))
            }
        }
    }
}
