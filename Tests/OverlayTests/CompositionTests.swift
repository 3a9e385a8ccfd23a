import Allowance
import Catalogue
import Membership
@_spi(Verification) import Primitives
import Testing

@testable import Overlay
@testable import Simulation

@Suite struct CompositionTests {
    @Test func `an answer to another question than was asked counts as none`() throws {
        var network = VirtualNetwork.settled(3, seed: 1)
        // Nodes that were asked before they ran are asked again.
        network.run(for: .seconds(5))
        var overlay = try #require(network.nodes[0].process?.overlay)
        var actions: [OverlayNode.Action] = []
        let file = FileID(Bytes32(1, 2, 3, 4))
        func calls() -> [(id: CallID, to: NodeID)] {
            actions.compactMap { action in
                if case .call(let id, .catalogue(.lookUp(file)), let member) = action { (id, member) } else { nil }
            }
        }
        for node in network.nodes.dropFirst() {
            overlay.proofs.want(node.card.value, at: network.now)
            overlay.handle(.proved(node.id, .answered), at: network.now, into: &actions)
        }
        actions = []
        overlay.handle(.file(.wanted(file)), at: network.now, into: &actions)
        let first = try #require(calls().first)
        actions = []
        overlay.handle(.answered(first.id, Verified(checked: .table([]))), at: network.now, into: &actions)
        let second = try #require(calls().first)
        #expect(second.to != first.to)
        actions = []
        overlay.handle(.answered(second.id, Verified(checked: .table([]))), at: network.now, into: &actions)
        // No member has given an answer of the right kind.
        #expect(actions == [.resolved(file, .postponed(FileCatalogue.Constants.negativeLifetime))])
    }

    @Test(arguments: [CallFailure.refused(status: 404), .refused(status: 502), .malformed, .unreachable])
    func `a member in whose place somebody else answers is asked for a proof at once`(_ failure: CallFailure) throws {
        let network = VirtualNetwork.settled(3, seed: 1)
        var overlay = try #require(network.nodes[0].process?.overlay)
        var actions: [OverlayNode.Action] = []
        for node in network.nodes.dropFirst() {
            overlay.proofs.want(node.card.value, at: network.now)
            overlay.handle(.proved(node.id, .answered), at: network.now, into: &actions)
        }
        actions = []
        overlay.handle(.file(.wanted(FileID(Bytes32(1, 2, 3, 4)))), at: network.now, into: &actions)
        let call = try #require(
            actions.lazy.compactMap { action in
                if case .call(let id, _, let member) = action { (id: id, member: member) } else { nil }
            }.first)
        actions = []
        overlay.handle(.failed(call.id, failure), at: network.now + .seconds(3), into: &actions)
        #expect(actions.contains(.prove(call.member)))
    }

    @Test func `an introduction answered with something else leads to nothing`() throws {
        var network = VirtualNetwork(seed: 1)
        for _ in 0..<2 { network.create(share: .gigabytes(1)) }
        network.introduceAll()
        network.start(0)
        var overlay = try #require(network.nodes[0].process?.overlay)
        var actions: [OverlayNode.Action] = []
        let introduction = CallID(1 << 63 | 1)
        overlay.handle(
            .answered(introduction, Verified(checked: .catalogue(.accepted))), at: network.now, into: &actions)
        overlay.handle(.failed(introduction, .timedOut), at: network.now, into: &actions)
        #expect(actions.isEmpty)
    }

    @Test func `who has less than a thousandth of its share left says that it is exhausted`() throws {
        let network = VirtualNetwork.settled(3, seed: 1)
        let share = try #require(network.nodes[0].process?.overlay.ledger.limits.share)
        func said(_ remaining: ByteCount) throws -> [Bool] {
            var overlay = try #require(network.nodes[0].process?.overlay)
            var actions: [OverlayNode.Action] = []
            overlay.handle(.remaining(remaining), at: network.now, into: &actions)
            return actions.compactMap {
                if case .sign(.news(.status(let status))) = $0 { status.isExhausted } else { nil }
            }
        }
        #expect(try said(ByteCount(share.bytes / 1000 - 1)) == [true])
        let more = try said(ByteCount(share.bytes / 1000))
        #expect(!more.contains(true))
    }

    @Test func `who cannot send once more what readers take says at once what is left`() throws {
        var network = VirtualNetwork.settled(3, seed: 1)
        let file = network.post(.megabytes(60), on: 1)
        network.run(for: .seconds(60))
        var overlay = try #require(network.nodes[0].process?.overlay)
        func said(_ event: OverlayNode.Event) -> [QuantisedByteCount] {
            var actions: [OverlayNode.Action] = []
            overlay.handle(event, at: network.now, into: &actions)
            return actions.compactMap {
                if case .sign(.news(.status(let status))) = $0 { status.remaining } else { nil }
            }
        }
        let traffic = [ReaderTraffic(file: file, region: nil, size: .megabytes(60))]
        let kept = overlay.kept
        #expect(said(.sent(traffic, remaining: kept + .megabytes(100))) == [QuantisedByteCount(.megabytes(100))])
        // Enough is left to send the file once more: the next status comes at its regular time.
        #expect(said(.sent(traffic, remaining: kept + .megabytes(70))).isEmpty)
        #expect(said(.sent(traffic, remaining: kept + .megabytes(50))) == [QuantisedByteCount(.megabytes(50))])
        #expect(said(.sent(traffic, remaining: kept + .megabytes(40))).isEmpty)
    }

    @Test func `who joins a network is told of those who join after it, not of those who were there`() throws {
        let network = VirtualNetwork.settled(3, seed: 1)
        var overlay = try #require(network.nodes[0].process?.overlay)
        func joined(on event: OverlayNode.Event) -> [NodeID] {
            var actions: [OverlayNode.Action] = []
            overlay.handle(event, at: network.now, into: &actions)
            return actions.compactMap { if case .notice(.memberJoined(let id, _)) = $0 { id } else { nil } }
        }
        let cards = network.nodes.map(\.card)
        #expect(joined(on: .admitted(cards[0], [cards[1].part(MemberNews.card)])) == [])
        #expect(joined(on: .told(cards[2])) == [cards[2].value.nodeID])
    }
}
