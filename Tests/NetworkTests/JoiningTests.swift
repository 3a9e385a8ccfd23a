import Foundation
import IOTestSupport
import Testing

/// Real processes on loopback, controlled by commands as a person would type them. Network namespaces are named
/// after the process, so each process runs one network at a time.
@Suite("A network of processes", .serialized) enum NetworkTests {}

extension NetworkTests {
    @Suite("Joining") struct Joining {
        @Test
        func `becomes known to everybody`() async throws {
            try await TestNetwork.with(Array(TestNetwork.world.prefix(3))) { network in
                let invite = try await network.founder.succeed(["invite"])
                try await network.withGuest("nairobi", ["join", invite]) { newcomer in
                    try await newcomer.isUp()
                    let all = network.nodes + [newcomer]
                    let joining = try await eventually("all know the newcomer", within: .seconds(10)) {
                        for node in all {
                            guard try await node.status().members.alive == all.count - 1 else { return false }
                        }
                        return true
                    }
                    reportTiming("all know a newcomer", joining)
                    // Most tests ask the socket. The commands have to print the same.
                    let status: View.Status = try await newcomer.ask(["status"])
                    #expect(try await status.id == newcomer.status().id)
                    let allowance: View.AllowanceState = try await newcomer.ask(["allowance"])
                    #expect(try await allowance.share == newcomer.allowance().share)
                    let names = try await newcomer.peers().map(\.name)
                    #expect(Set(names) == Set(all.map(\.name)))
                    for node in all {
                        #expect(try await node.status().network == network.founder.status().id)
                    }
                    #expect(await newcomer.stop() == 0)
                }
            }
        }

        @Test
        func `does not outlive a death: a killed node is known dead, and taken back as itself`()
            async throws
        {
            try await TestNetwork.with(TestNetwork.world) { network in
                let victim = network.nodes[3]
                let survivors = network.nodes.filter { $0 !== victim }
                let identity = try await victim.status().id
                await victim.kill()
                let dying = try await eventually("everybody knows that \(victim.name) is dead", within: .seconds(15)) {
                    for node in survivors {
                        guard try await node.status().members == .init(alive: 3, suspect: 0, dead: 1, left: 0) else {
                            return false
                        }
                    }
                    return true
                }
                reportTiming("all know of a death", dying)

                try victim.start()
                try await victim.isUp()
                let returning = try await eventually("everybody knows that it is back", within: .seconds(15)) {
                    try await network.isComplete()
                }
                reportTiming("all know of a return", returning)
                #expect(try await victim.status().id == identity)
                for node in network.nodes {
                    let conditions = try await node.peers().map(\.condition)
                    #expect(conditions == Array(repeating: "alive", count: network.nodes.count))
                }
            }
        }

        @Test
        func `takes an invite that is not used up; without one, nobody comes in`() async throws {
            try await TestNetwork.with([NodePlan(name: "club", country: "FR")]) { network in
                let club = network.founder
                let invite = try await club.succeed(["invite"])
                try await network.withGuest("first", ["join", invite]) { guest in
                    try await guest.waitUntilJoined()
                    let late = try network.guest("late")
                    for peer in [invite, "127.0.0.1:\(club.port)"] {
                        let refused = try await late.run(["join", peer] + late.settings)
                        #expect(refused.status != 0)
                        #expect(
                            refused.errors.contains("invite") && !refused.errors.contains("Error Domain"), "\(refused)")
                    }
                    #expect(try await club.status().members.alive == 1)
                    // A node that is already a member does not use up the invite.
                    let fresh = try await club.succeed(["invite"])
                    let answer = try await guest.succeed(["join", fresh, "--name", "first"])
                    #expect(answer == "This node is already a member of that network, which has 2 members.")
                    try await network.withGuest("second", ["join", fresh]) { try await $0.waitUntilJoined() }
                    // Neither does a member that was stopped.
                    let last = try await club.succeed(["invite"])
                    #expect(await guest.stop() == 0)
                    try guest.start(["join", last] + guest.settings)
                    try await guest.isUp()
                    try await eventually("it is in touch", within: .seconds(10)) {
                        try await guest.status().members.alive > 0
                    }
                    try await Task.sleep(for: .seconds(1))
                    try await network.withGuest("third", ["join", last]) { try await $0.waitUntilJoined() }
                }
            }
        }

        @Test
        func `is refused with a revoked invite, and who joined with it before stays a member`() async throws {
            try await TestNetwork.with([NodePlan(name: "club", country: "FR")]) { network in
                let club = network.founder
                let invite = try await club.succeed(["invite", "--uses", "3"])
                try await network.withGuest("first", ["join", invite]) { _ in
                    try await eventually("the club knows the guest", within: .seconds(20)) {
                        try await club.status().members.alive == 1
                    }
                    let listed: [View.Invite] = try await club.ask(["invite", "--list"])
                    #expect(listed.map(\.uses) == [3] && listed.map(\.usesLeft) == [2])
                    #expect(listed.map { $0.joined.map(\.name) } == [["first"]])
                    #expect(try await club.peers().map(\.invitedBy?.name) == [nil, "club"])
                    let id = try #require(listed.first?.id.prefix(8))
                    #expect(
                        try await club.succeed(["invite", "--revoke", invite])
                            == "Invite \(id) is revoked. first had joined with it.\n"
                            + "Nodes that have joined already stay members.")
                    let late = try network.guest("late")
                    let refused = try await late.run(["join", invite] + late.settings)
                    #expect(refused.status != 0 && refused.errors.contains("was revoked"), "\(refused)")
                    let again = try await club.run(["invite", "--revoke", "\(id)"])
                    #expect(again.status == 1 && again.errors.contains(" invite --data "), "\(again)")
                    #expect(try await club.status().members.alive == 1)
                }
            }
        }

        @Test
        func `saves the flags of a node that was there before, and keeps what its operator wrote`() async throws {
            try await TestNetwork.with([NodePlan(name: "plaza", country: "ES")]) { network in
                let guest = try network.guest("settled")
                _ = try await guest.succeed(["init"] + guest.settings)
                let file = guest.directory.appending(path: "node.yaml")
                let text = try String(contentsOf: file, encoding: .utf8) + "# the end\n"
                try Data(text.utf8).write(to: file)
                let invite = try await network.founder.succeed(["invite"])
                try guest.start(["join", invite, "--allowance", "7GB/month", "--replicas", "2"])
                try await guest.waitUntilLogHas("Saved in")
                #expect(await guest.stop() == 0)
                #expect(
                    try String(contentsOf: guest.log, encoding: .utf8).contains(
                        "Saved in \(file.path(percentEncoded: false)): 'allowance: 7GB/month', 'replicas: 2'.\n"))
                let saved = text.replacing("\nallowance: 100TB/month\n", with: "\nallowance: 7GB/month\n")
                    .replacing("\n#replicas: 3\n", with: "\n#replicas: 3\nreplicas: 2\n")
                #expect(try String(contentsOf: file, encoding: .utf8) == saved)
            }
        }

        @Test
        func `needs no invite where the network is open`() async throws {
            try await TestNetwork.with([NodePlan(name: "plaza", country: "ES", flags: ["--open"])]) { network in
                try await network.withGuest("stroller", ["join", "127.0.0.1:\(network.founder.port)"]) { guest in
                    try await guest.isUp()
                    try await eventually("they know each other", within: .seconds(5)) {
                        let (plaza, stroller) = try await (network.founder.status(), guest.status())
                        return plaza.members.alive == 1 && stroller.members.alive == 1
                            && stroller.network == plaza.id
                    }
                }
            }
        }
    }

    @Suite("A data directory") struct Directories {
        @Test
        func `belongs to one daemon at a time, keeps its key private, and its settings checked`() async throws {
            try await TestNetwork.with([NodePlan(name: "alone", country: "AQ")]) { network in
                let node = network.founder
                let second = try await node.run(["run"])
                #expect(second.status != 0)
                #expect(second.errors.split(separator: "\n").count == 1)
                #expect(try await node.status().members.alive == 0)

                // A second copy of a running node does not start, and says which process is in the way.
                let copy = node.directory.appendingPathExtension("copy")
                try FileManager.default.createDirectory(at: copy, withIntermediateDirectories: false)
                for name in ["identity.key", "node.yaml"] {
                    try FileManager.default.copyItem(
                        at: node.directory.appending(path: name), to: copy.appending(path: name))
                }
                let third = try await Outcome.of(
                    Program.path, ["run", "--data", copy.path(percentEncoded: false)], environment: Program.environment)
                #expect(third.status != 0)
                #expect(third.errors.contains("stop it first: `kill \(node.identifier ?? 0)`"))

                #expect(await node.stop() == 0)
                let key = node.directory.appending(path: "identity.key").path(percentEncoded: false)
                #expect(try Self.mode(of: key) == 0o600)
                try FileManager.default.setAttributes([.posixPermissions: 0o640], ofItemAtPath: key)
                let exposed = try await node.run(["run"])
                #expect(exposed.status != 0)
                #expect(exposed.errors.contains("identity.key"))
                try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: key)

                let file = node.directory.appending(path: "node.yaml")
                let settings = try String(contentsOf: file, encoding: .utf8)
                try Data((settings + "\nalowance: 5GB/month\n").utf8).write(to: file)
                let mistyped = try await node.run(["run"])
                #expect(mistyped.status != 0)
                let line = settings.split(separator: "\n", omittingEmptySubsequences: false).count + 1
                #expect(mistyped.errors.contains("node.yaml:\(line): there is no setting “alowance”"))

                try Data(settings.utf8).write(to: file)
                try node.start()
                try await node.isUp()
            }
        }

        private static func mode(of path: String) throws -> Int? {
            try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
        }
    }
}
