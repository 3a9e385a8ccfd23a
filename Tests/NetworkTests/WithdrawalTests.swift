import Foundation
import Membership
import Overlay
import Primitives
import Storage
import Testing

extension NetworkTests {
    @Suite("A withdrawn file") struct Withdrawal {
        @Test
        func `is gone everywhere: 410 at every node, and no byte left; posted again, it is back`() async throws {
            try await TestNetwork.with(Array(TestNetwork.world.prefix(4))) { network in
                let file = try network.makeFile("regret.bin", .mebibytes(8))
                let publisher = network.founder
                let link = try await publisher.post(file, replicas: 3)
                let said = try await publisher.succeed(["unpost", link])
                #expect(said == "“regret.bin” is withdrawn; 3 other nodes delete their copies.")
                let vanishing = try await eventually("it is gone everywhere", within: .seconds(20)) {
                    for node in network.nodes where try await Self.status(of: link, at: node) != 410 { return false }
                    for node in network.nodes where node !== publisher {
                        guard try Self.stored(at: node) == [] else { return false }
                    }
                    return true
                }
                figure("withdrawn, gone everywhere after", vanishing)
                for arguments in [["unpost", link], ["show", link]] {
                    let again = try await publisher.run(arguments)
                    #expect(again.status == 1 && again.errors.contains("withdrawn"), "\(again.errors)")
                }
                #expect(try await publisher.post(file, replicas: 3) == link)
                try await eventually("it is back", within: .seconds(20)) {
                    for node in network.nodes where try await Self.status(of: link, at: node) != 200 { return false }
                    return true
                }
            }
        }

        @Test
        func `is not served by a holder that was away, not even for a moment`() async throws {
            try await TestNetwork.with(Array(TestNetwork.world.prefix(4))) { network in
                let file = try network.makeFile("regret.bin", .mebibytes(8))
                let publisher = network.founder
                let link = try await publisher.post(file, replicas: 3)
                let sleeper = network.nodes[2]
                #expect(await sleeper.stop() == 0)
                _ = try await publisher.succeed(["unpost", link])
                try sleeper.start()
                let clock = ContinuousClock()
                // Starts when the node accepts connections, which may take longer on a busy machine.
                var answers: [Int] = []
                try await eventually("its door opens", within: .seconds(20)) {
                    answers.append(try await Self.status(of: link, at: sleeper))
                    return answers.last != 0
                }
                let end = clock.now + .seconds(5)
                while clock.now < end {
                    answers.append(try await Self.status(of: link, at: sleeper))
                    try await Task.sleep(for: .milliseconds(20))
                }
                let told = Set(answers.drop { $0 == 0 })
                #expect(told.contains(410) && told.isSubset(of: [410, 503]), "\(told)")
                try await eventually("its bytes are gone", within: .seconds(20)) { try Self.stored(at: sleeper) == [] }
            }
        }

        @Test
        func `was held by those of a list alone`() async throws {
            try await TestNetwork.with(Array(TestNetwork.world.prefix(4))) { network in
                let publisher = network.founder
                let friend = network.nodes[2]
                let identity = try await friend.status().id
                #expect(await publisher.stop() == 0)
                let settings = publisher.directory.appending(path: "node.yaml")
                let text = try String(contentsOf: settings, encoding: .utf8)
                try Data((text + "\nlists: {friends: [\(identity)]}\n").utf8).write(to: settings)
                try publisher.start()
                try await publisher.isUp()
                try await eventually("all are there again", within: .seconds(20)) { try await network.isComplete() }

                let file = try network.makeFile("party.bin", .mebibytes(4))
                let path = file.path(percentEncoded: false)
                let link = try await publisher.succeed(["post", "--wait", "--to", "friends", path])
                try await Task.sleep(for: .seconds(3))
                let holders = try await publisher.detail(of: link).holders.map(\.node.name)
                #expect(Set(holders) == [publisher.name, friend.name])
                let wrong = try await publisher.run(["post", "--to", "frends", path])
                #expect(wrong.status == 1 && wrong.errors.contains("its lists are friends"), "\(wrong.errors)")
            }
        }

        /// The status for a client that does not follow redirects. 0 if there is no answer.
        private static func status(of link: String, at node: TestNode) async throws -> Int {
            let path = try #require(URL(string: link)).path(percentEncoded: true)
            let outcome = try await Outcome.of(
                "/usr/bin/curl",
                [
                    "--disable", "--silent", "--head", "--location", "--max-time", "5", "--output", "/dev/null",
                    "--write-out", "%{http_code}", node.url + path,
                ], environment: Program.environment)
            return Int(outcome.output) ?? 0
        }

        /// The files in a node's store.
        private static func stored(at node: TestNode) throws -> [String] {
            let folder = node.directory.appending(path: "files").path(percentEncoded: false)
            return try FileManager.default.subpathsOfDirectory(atPath: folder).filter { $0.count > 52 }
        }
    }

    @Suite("Leaving") struct Leaving {
        @Test
        func `hands over what was held, and frees the node for another network`() async throws {
            try await TestNetwork.with(Array(TestNetwork.world.prefix(4))) { network in
                let file = try network.makeFile("heirloom.bin", .mebibytes(8))
                let publisher = network.founder
                let link = try await publisher.post(file, replicas: 1)
                let holders = try await publisher.detail(of: link).holders
                let holder = try #require(
                    network.nodes.first { node in
                        node !== publisher && holders.contains { $0.node.name == node.name && $0.isComplete }
                    })
                let identity = try await holder.status().id

                try await TestNetwork.with([NodePlan(name: "elsewhere", country: "FR")]) { other in
                    let invite = try await other.founder.succeed(["invite", "--uses", "2"])
                    let refused = try await holder.run(["join", invite])
                    #expect(refused.status == 1 && refused.errors.contains("node leave"), "\(refused.errors)")

                    let said = try await holder.succeed(["leave", "--within", "60s"])
                    #expect(said == "This node has left and stopped; 1 file it held is still served by others.")
                    #expect(await holder.stop() == 0)
                    try await eventually("another has the copy", within: .seconds(20)) {
                        let detail = try await publisher.detail(of: link)
                        return detail.file.replicas == 1 && !detail.holders.contains { $0.node.id == identity }
                    }
                    #expect(try await publisher.status().members.left == 1)

                    try holder.start(["join", invite])
                    try await holder.isUp()
                    #expect(try await holder.status().id == identity)
                    try await eventually("it belongs elsewhere", within: .seconds(10)) {
                        let (here, there) = try await (holder.status(), other.founder.status())
                        return here.network == there.id && here.members.alive == 1 && there.members.alive == 1
                    }
                }
            }
        }

        @Test
        func `leaves copies of what was posted, which end when the node joins again; the founder may leave last`()
            async throws
        {
            try await TestNetwork.with(Array(TestNetwork.world.prefix(2))) { network in
                let (founder, member) = (network.founder, network.nodes[1])
                _ = try await member.post(try network.makeFile("dog.mov", .mebibytes(1)), replicas: 1)
                let left = try await member.run(["leave", "--within", "10s"])
                #expect(
                    left.errors.contains(
                        "members that have a copy of “dog.mov” go on serving it, because it never expires"))
                #expect(await member.stop() == 0)

                try member.start()
                try await member.isUp()
                #expect(
                    try await member.succeed(["unpost", "dog.mov"])
                        == "“dog.mov” is withdrawn here. This node has left the network that \(founder.name) founded. Its members "
                        + "may still serve copies, and delete them when this node joins that network again.")
                let kept: [View.File] = try await founder.ask(["list"])
                #expect(kept.map(\.standing) == ["offered"])
                _ = try await member.succeed(["join", try await founder.succeed(["invite"])])
                try await eventually("the copy is gone", within: .seconds(20)) {
                    let files: [View.File] = try await founder.ask(["list"])
                    return files.isEmpty
                }

                _ = try await member.succeed(["leave"])
                #expect(
                    try await founder.succeed(["leave"])
                        == "This node has left and stopped; it held nothing for others.")
            }
        }

        @Test
        func `is open to a founder whose members are forgotten, and asked of it before it joins another network`()
            async throws
        {
            try await TestNetwork.with(Array(TestNetwork.world.prefix(2))) { network in
                let (founder, member) = (network.founder, network.nodes[1])
                let identity = try #require(NodeID(try await member.status().id))
                _ = try await member.succeed(["leave"])
                #expect(await member.stop() == 0)
                #expect(await founder.stop() == 0)
                // Forget the member, as the founder would after a month without it.
                let data = try DataDirectory(existing: founder.directory.path(percentEncoded: false))
                try Storage.Database(at: data.databasePath).write([.member(.forget(identity))])

                for node in [founder, member] {
                    try node.start()
                    try await node.isUp()
                }
                #expect(try await founder.peers().count == 1)
                let invite = try await member.succeed(["invite"])
                let refused = try await founder.run(["join", invite])
                #expect(refused.status == 1 && refused.errors.contains("with `node leave "), "\(refused.errors)")
                #expect(
                    try await founder.succeed(["leave"])
                        == "This node has left and stopped; it held nothing for others.")
                #expect(await founder.stop() == 0)
                try founder.start()
                try await founder.isUp()
                _ = try await founder.succeed(["join", invite])
                try await eventually("the inviter knows the newcomer", within: .seconds(10)) {
                    try await member.status().members.alive == 1
                }
            }
        }

        @Test
        func `as the founder takes a new identity, under which the network it founded takes it in like any other`()
            async throws
        {
            try await TestNetwork.with(Array(TestNetwork.world.prefix(2))) { network in
                let (founder, member) = (network.founder, network.nodes[1])
                let identity = try await founder.status().id
                let link = try await founder.post(try network.makeFile("deed.bin", .mebibytes(1)), replicas: 1)
                let left = try await founder.run(["leave", "--within", "10s"])
                #expect(left.status == 0 && left.errors.contains("so it has a new identity now"), "\(left.errors)")
                #expect(await founder.stop() == 0)
                let names = try FileManager.default.contentsOfDirectory(
                    atPath: founder.directory.path(percentEncoded: false))
                #expect(names.filter { $0.hasPrefix("identity.key") }.count == 2, "\(names)")

                try founder.start()
                try await founder.isUp()
                try await Task.sleep(for: .seconds(3))
                let alone = try await founder.status()
                #expect(alone.id != identity && alone.network == alone.id)
                #expect(alone.members.alive == 0)
                #expect(try await member.status().members.alive == 0)

                let invite = try await member.succeed(["invite"])
                _ = try await founder.succeed(["join", invite])
                try await eventually("it is a member", within: .seconds(10)) {
                    let (here, there) = try await (founder.status(), member.status())
                    return here.network == identity && here.members.alive == 1 && there.members.alive == 1
                }
                #expect(try await founder.holds("deed.bin"))
                _ = try await founder.succeed(["unpost", link])
                try await eventually("the copy that the old identity has posted is gone", within: .seconds(30)) {
                    try await !member.holds("deed.bin")
                }
            }
        }
    }
}
