import Catalogue
import Foundation
import Membership
import Primitives
import Testing

@testable import Transport

/// An attack by a malicious member on honest nodes.
struct Attack: Sendable {
    let name: String
    /// Runs the attack, checks the expectations, and returns a summary.
    let run: @Sendable (Stage) async throws -> String
}

/// The set-up of the attacks: four honest processes, and a malicious member of their network.
struct Stage: Sendable {
    let network: TestNetwork
    let mallory: Mallory
    /// Another member, which is honest. It checks that attacks have not harmed the service for members.
    let trudy: Mallory
    let targets: [Target]
    let witness: Witness
    let readers: Readers
    /// A file that was posted before the first attack, with three replicas, so that every honest node has it.
    let file: URL
    let link: String

    var founder: Target { targets[0] }
    var victim: Target { targets[1] }

    /// Whether every honest node considers all others alive.
    func isComplete() async throws -> Bool {
        let names = Set(targets.map(\.node.name))
        for target in targets {
            let alive = try await target.node.peers().filter { $0.condition == "alive" }.map(\.name)
            guard names.isSubset(of: Set(alive)) else { return false }
        }
        return true
    }

    /// Whether a client near each honest node gets the complete file.
    func isServed(_ link: String, _ file: URL) async throws -> Bool {
        let addresses = try CountryAddresses()
        let questions = try targets.map {
            Readers.Question(
                link: link.replacing(founder.node.url, with: $0.node.url),
                address: try addresses.first(in: $0.node.plan.country))
        }
        let failed = try await readers.ask(questions).filter { !$0.isRight(file) }
        for answer in failed { figure("a reader has failed:", "\(answer.status) at \(answer.url)") }
        return failed.isEmpty
    }
}

extension NetworkTests {
    @Suite("A malicious member") struct Hostile {
        /// The result of an attack.
        private struct Row {
            var attack: String
            var outcome: String
            var operatorSees: String
        }

        /// Lies about files come last, because a member that was caught at a few is no longer asked for files. The slow
        /// attacks are floods and stalled holders that take minutes. They run only if their names contain the value of
        /// `POTLUCK_ATTACK`, which may be empty, as in `Tests/EndToEnd/run hostile`.
        private static func attacks(withSlow isThorough: Bool) -> [Attack] {
            [
                DatagramAttacks.all, RequestAttacks.all, AdmissionAttacks.all, MembershipAttacks.all,
                AddressAttacks.all, [CatalogueAttacks.replays], HolderAttacks.quick,
                isThorough ? HolderAttacks.slow : [], CatalogueAttacks.all,
                isThorough ? CatalogueAttacks.slow : [], [AuditAttacks.falseAccusations, AuditAttacks.lyingToReaders],
            ].flatMap(\.self)
        }

        @Test
        func `does no lasting harm to four honest ones, whatever it tries`() async throws {
            try await TestNetwork.with(Array(TestNetwork.world.prefix(4))) { network in
                let stage = try await Self.prepare(network)
                defer {
                    stage.mallory.stop()
                    stage.trudy.stop()
                    stage.readers.leave()
                }
                var memory = try network.nodes.map { try MemoryWatch($0) }
                var rows: [Row] = []
                var sight = try await stage.witness.look()
                let only = ProcessInfo.processInfo.environment["POTLUCK_ATTACK"]
                let chosen = Self.attacks(withSlow: only != nil).filter { attack in
                    only.map { $0.isEmpty || attack.name.contains($0) } ?? true
                }
                for attack in chosen {
                    let outcome: String
                    do {
                        outcome = try await attack.run(stage)
                    } catch {
                        Issue.record("\(attack.name): \(error)")
                        outcome = "could not be tried: \(error)"
                    }
                    try await Task.sleep(for: .milliseconds(200))
                    let after = try await stage.witness.look()
                    let seen = stage.witness.differences(from: sight, to: after)
                    rows.append(Row(attack: attack.name, outcome: outcome, operatorSees: seen))
                    figure("\(attack.name) |", "\(outcome) | \(seen)")
                    sight = after
                    for index in memory.indices { try memory[index].update() }
                }
                try await Self.review(stage, memory: memory)
                Self.print(rows)
            }
        }

        private static func prepare(_ network: TestNetwork) async throws -> Stage {
            let file = try network.makeFile("honest.bin", .mebibytes(3), seed: 11)
            let link = try await network.founder.post(file, replicas: 3)
            let mallory = try await Mallory(invite: try await network.founder.succeed(["invite"]))
            let trudy = try await Mallory(invite: try await network.nodes[2].succeed(["invite"]))
            let cards = mallory.joined.table.compactMap { news -> ContactCard? in
                guard case .card(let card) = news.value else { return nil }
                return card
            }
            let targets = try network.nodes.map { node in
                Target(node: node, card: try #require(cards.first { $0.url == node.url }))
            }
            for target in targets { try await target.learnRun() }
            await mallory.introduce(to: targets)
            // With no allowance left, she gets no copies to hold.
            await trudy.introduce(to: targets, remaining: .zero)
            let stage = Stage(
                network: network, mallory: mallory, trudy: trudy, targets: targets,
                witness: Witness(targets, mallory.httpClient), readers: try Readers(), file: file, link: link)
            try await eventually("everybody takes Mallory for a member", within: .seconds(20)) {
                for node in network.nodes {
                    guard try await node.status().members.alive == network.nodes.count + 1 else { return false }
                }
                return true
            }
            return stage
        }

        /// The memory that one malicious member may occupy on a node: its nonces, for the minutes within which a
        /// request could be replayed (75 bytes each in `NonceMemory`), and an entry for each file that it names.
        private static let memoryLimit =
            4 * NonceMemory.members.limitPerSigner * 75 + FileCatalogue.Limits().cached * (4 << 10)

        /// The final checks: all nodes are alive and agree, the file is intact, memory has not grown, and they stop
        /// cleanly.
        private static func review(_ stage: Stage, memory: [MemoryWatch]) async throws {
            try await eventually("the honest nodes take each other for alive", within: .seconds(60)) {
                try await stage.isComplete()
            }
            #expect(try await stage.isServed(stage.link, stage.file))
            for (node, var watch) in zip(stage.network.nodes, memory) {
                try watch.update()
                figure(
                    "memory of \(node.name), before and at its height:",
                    "\(ByteCount(watch.before)), \(ByteCount(watch.peak))")
                #expect(watch.peak <= watch.before + memoryLimit)
            }
            for node in stage.network.nodes {
                let status = await node.stop()
                #expect(status == 0, "\(node.name)")
                let log = (try? String(contentsOf: node.log, encoding: .utf8)) ?? ""
                #expect(!log.contains("Fatal error") && !log.contains("Crash"), "\(node.name)")
            }
        }

        private static func print(_ rows: [Row]) {
            Swift.print("| attack | outcome | what the operator sees |", "|---|---|---|", separator: "\n")
            for row in rows { Swift.print("| \(row.attack) | \(row.outcome) | \(row.operatorSees) |") }
        }
    }
}
