import Allowance
import Catalogue
import Membership
@_spi(Verification) import Primitives
import Routing
import Testing

@testable import Overlay
@testable import Simulation

@Suite("A member whose proof states no version") struct OutdatedMemberTests {
    private func network(_ count: Int, seed: UInt64) -> VirtualNetwork {
        var network = VirtualNetwork(seed: seed)
        for _ in 0..<count { network.create(share: .gigabytes(1)) }
        network.introduceAll()
        for index in 0..<count { network.start(index) }
        network.run(for: .seconds(5))
        return network
    }

    private func restart(_ index: Int, as release: VirtualNode.Release, in network: inout VirtualNetwork) {
        network.crash(index)
        network.nodes[index].release = release
        network.start(index)
    }

    /// The holders to which the other nodes send readers from the member's own place.
    private func servers(of file: FileID, near index: Int, in network: inout VirtualNetwork) -> Set<NodeID> {
        let outcomes = network.askEverywhere(for: file, near: network.nodes[index].place).enumerated()
        #expect(outcomes.allSatisfy { $0.element.isServed })
        return Set(outcomes.compactMap { if case .served(let id)? = $1, $0 != index { id } else { nil } })
    }

    @Test(arguments: 1...8 as ClosedRange<UInt64>, [VirtualNode.Release.previous, .current])
    func `keeps its copies if it is outdated, and gets readers for them once it is updated`(
        seed: UInt64, update: VirtualNode.Release
    ) throws {
        var network = network(5, seed: seed)
        let file = network.post(.mebibytes(2), on: 0, replicas: 2)
        network.run(for: .seconds(60))
        let old = try #require(network.holders(of: file).last { $0 != 0 })
        let id = network.nodes[old].id
        restart(old, as: .outdated, in: &network)
        network.run(for: .seconds(60))
        #expect(!servers(of: file, near: old, in: &network).contains(id))
        network.run(for: .seconds(300))
        #expect(network.nodes[0].process?.overlay.isOutdated(id) == true)
        #expect(network.holders(of: file).contains(old))
        #expect(network.holders(of: file).count { $0 != 0 && $0 != old } >= 2)

        restart(old, as: update, in: &network)
        network.run(for: .seconds(60))
        #expect(network.nodes.allSatisfy { $0.process?.overlay.isOutdated(id) == false })
        #expect(servers(of: file, near: old, in: &network).contains(id))
        #expect(network.violations.isEmpty, "\(network.violations)")
    }

    @Test(arguments: 1...8 as ClosedRange<UInt64>)
    func `gets withdrawals but no copies if it is outdated, and the missing copies once it is updated`(seed: UInt64) {
        var network = network(3, seed: seed)
        let withdrawn = network.post(.mebibytes(1), on: 0, replicas: 2)
        network.run(for: .seconds(60))
        #expect(network.holders(of: withdrawn) == [0, 1, 2])
        network.nodes[2].release = .outdated
        for index in [0, 1] { restart(index, as: .current, in: &network) }
        network.run(for: .seconds(60))
        let file = network.post(.mebibytes(1), on: 0, replicas: 2)
        network.withdraw(withdrawn, on: 0)
        network.run(for: .seconds(600))
        #expect(network.copies(of: withdrawn).isEmpty)
        #expect(network.holders(of: file) == [0, 1])

        restart(2, as: .previous, in: &network)
        network.run(for: .seconds(120))
        #expect(network.holders(of: file) == [0, 1, 2])
        #expect(network.violations.isEmpty, "\(network.violations)")
    }

    /// A node that has asked its only member for a proof.
    private struct Bench {
        var overlay: OverlayNode
        let card: ContactCard
        var now: Instant

        init(_ network: VirtualNetwork) throws {
            (overlay, now) = (try #require(network.nodes[0].process?.overlay), network.now)
            card = try #require(overlay.membership[network.nodes[1].id]).card.value
        }

        mutating func tell(_ event: OverlayNode.Event) -> [OverlayNode.Action] {
            var actions: [OverlayNode.Action] = []
            overlay.handle(event, at: now, into: &actions)
            return actions
        }

        /// Returns whether the member is asked for its version.
        mutating func prove() -> Bool {
            now = now + .seconds(20)
            overlay.proofs.want(card, at: now)
            overlay.proofs.enqueue(card.nodeID, at: now)
            #expect(overlay.proofs.takeAsked() == [card.nodeID])
            return tell(.provedWithoutVersion(card.nodeID)).contains(.askVersion(card.nodeID))
        }
    }

    @Test(arguments: [CallFailure.refused(status: 503), .refused(status: 429), .timedOut, .unreachable, .untried])
    func `takes part if it cannot answer now, and is asked again with its next proof`(failure: CallFailure) throws {
        var bench = try Bench(network(2, seed: 1))
        let id = bench.card.nodeID
        #expect(bench.prove() == true)
        _ = bench.tell(.askedVersion(id, failure))
        #expect(bench.overlay.proofs.isProven(id) && !bench.overlay.isOutdated(id))
        #expect(bench.prove() == true)
    }

    @Test(arguments: [nil, CallFailure.olderNode]) func `is asked once for each card`(failure: CallFailure?) throws {
        var bench = try Bench(network(2, seed: 1))
        var card = bench.card
        #expect(bench.prove() == true)
        _ = bench.tell(.askedVersion(card.nodeID, failure))
        #expect(bench.prove() == false)
        #expect(bench.overlay.isOutdated(card.nodeID) == (failure != nil))
        card.version += 1
        bench.overlay.proofs.changed(card, at: bench.now)
        #expect(bench.overlay.proofs.isProven(card.nodeID) == (failure == nil))
        #expect(bench.prove() == true)
    }

    @Test func `is not judged by what it has answered before its restart`() throws {
        var bench = try Bench(network(2, seed: 1))
        var card = bench.card
        #expect(bench.prove() == true)
        card.version += 1
        bench.overlay.proofs.changed(card, at: bench.now)
        #expect(bench.tell(.askedVersion(card.nodeID, .olderNode)).contains(.askVersion(card.nodeID)) == true)
        #expect(!bench.overlay.isOutdated(card.nodeID))
    }
}
