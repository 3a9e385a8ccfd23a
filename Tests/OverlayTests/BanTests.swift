import Catalogue
import Membership
import Overlay
@_spi(Verification) import Primitives
import Routing
import Testing

@testable import Simulation

/// Bans by the founder, node 0.
@Suite struct BanTests {
    private static func network(_ count: Int, seed: UInt64) -> VirtualNetwork {
        var network = VirtualNetwork(seed: seed)
        network.conditions.exchangesStatements = true
        for _ in 0..<count { network.create(share: .gigabytes(1)) }
        network.introduceAll()
        for index in 0..<count { network.start(index) }
        network.run(for: .seconds(5))
        return network
    }

    private static func ban(_ subject: Int, in network: inout VirtualNetwork) throws {
        let (id, now) = (network.nodes[subject].id, network.wallTime)
        let rules = try #require(network.nodes[0].process?.overlay.membership.rules)
        let ban = try #require(rules.draftBan(of: id, reason: "spam", includingInvited: false, at: now))
        network.deliver(.rules([Verified(checked: .ban(ban.signed))]), to: network.currentRun(of: 0))
    }

    private static func pardon(_ subject: Int, in network: inout VirtualNetwork) throws {
        let (id, now) = (network.nodes[subject].id, network.wallTime)
        let rules = try #require(network.nodes[0].process?.overlay.membership.rules)
        let pardon = try #require(rules.draftPardon(of: id, at: now))
        network.deliver(.rules([Verified(checked: .ban(pardon.signed))]), to: network.currentRun(of: 0))
    }

    @Test func `a banned member gets no files and no readers, and takes part again after the ban`() throws {
        for seed in 1...4 as ClosedRange<UInt64> {
            var network = Self.network(7, seed: seed)
            let file = network.post(.mebibytes(1), on: 1)
            #expect(network.run(for: .seconds(60)) { $0.holders(of: file).count == 3 }, "seed \(seed)")
            let subject = try #require(network.holders(of: file).last { $0 > 1 })
            let posted = network.post(.mebibytes(1), on: subject)
            #expect(network.run(for: .seconds(60)) { $0.holders(of: posted).count == 3 }, "seed \(seed)")

            try Self.ban(subject, in: &network)
            let others = network.nodes.indices.filter { $0 != subject }
            #expect(network.run(for: .seconds(60)) { $0.excludes(subject, at: others) }, "seed \(seed)")
            let isTold = network.run(for: .seconds(60)) { network in
                network.nodes[subject].process?.overlay.membership.ownBan?.ban.reason == "spam"
            }
            #expect(isTold, "seed \(seed)")
            // Its copy is replaced, and nobody else keeps what it has posted.
            let isReplaced = network.run(for: .seconds(120)) { network in
                network.holders(of: file).count { $0 != subject } == 3 && network.holders(of: posted) == [subject]
            }
            #expect(isReplaced, "seed \(seed): \(network.holders(of: file)), \(network.holders(of: posted))")
            let later = network.post(.mebibytes(1), on: 1, replicas: 6)
            network.run(for: .seconds(60))
            #expect(network.holders(of: later) == others, "seed \(seed)")
            let id = network.nodes[subject].id
            for outcome in others.map({ network.ask(later, at: $0) }) {
                #expect(outcome.isServed && outcome != .served(by: id), "seed \(seed): \(String(describing: outcome))")
            }
            let outcome = network.ask(posted, at: others[0])
            #expect([.gone(.denied), .notFound].contains(outcome), "seed \(seed): \(String(describing: outcome))")

            try Self.pardon(subject, in: &network)
            #expect(network.run(for: .seconds(180)) { $0.isAgreed }, "seed \(seed)")
            #expect(network.run(for: .seconds(120)) { $0.holders(of: posted).count == 3 }, "seed \(seed)")
            #expect(network.run(for: .seconds(120)) { $0.holders(of: later).count == 7 }, "seed \(seed)")
            #expect(network.askEverywhere(for: posted).allSatisfy { $0.isServed }, "seed \(seed)")
            #expect(network.violations.isEmpty, "seed \(seed): \(network.violations)")
        }
    }

    @Test func `a newcomer learns of the bans that were signed before it joined`() throws {
        var network = Self.network(5, seed: 1)
        try Self.ban(3, in: &network)
        network.run(for: .seconds(30))
        let newcomer = network.create(share: .gigabytes(1))
        network.nodes[newcomer].inviter = 1
        network.start(newcomer)
        #expect(network.run(for: .seconds(60)) { $0.excludes(3, at: [newcomer]) })
        #expect(network.violations.isEmpty, "\(network.violations)")
    }
}

extension VirtualNetwork {
    /// Whether each of these nodes has banned the node, and sends no clients to it.
    fileprivate func excludes(_ subject: Int, at observers: [Int]) -> Bool {
        let id = nodes[subject].id
        return observers.allSatisfy { index in
            guard let overlay = nodes[index].process?.overlay else { return false }
            return overlay.membership[id]?.condition == .banned && overlay.routingNode(id)?.isAlive == false
        }
    }

    /// A client requests a file from this node.
    fileprivate mutating func ask(_ file: FileID, at index: Int) -> VirtualClient.Outcome? {
        let client = ask(file, at: index, near: nil)
        run(for: .seconds(20)) { $0.clients[client]?.outcome != nil }
        return clients[client]?.outcome
    }
}
