import Membership
import Overlay
@_spi(Verification) import Primitives
import Testing

@testable import Operations

/// The views and commands of an operator after “cellar” has renewed its identity.
@Suite struct RevokedKeyTests {
    private let new = NodeID(Bytes32(4, 4, 4, 4))
    private let thief = NodeID(Bytes32(5, 5, 5, 5))

    private func reading(successors: [NodeID], isDeputy: Bool = false) throws -> NodeSnapshot {
        let cards =
            [Sample.card(Sample.founder, "kitchen"), Sample.card(Sample.other, "cellar")]
            + successors.map { Sample.card($0, "cellar", invitedBy: Sample.other) }
        var overlay = try Sample.overlay(members: cards.map { $0.part { MemberNews.card($0) } })
        let charter = Charter(
            issuer: Sample.founder, network: Sample.founder, version: 1, isOpen: false,
            deputies: isDeputy ? [Sample.own] : [])
        let revocations = successors.map {
            KeyRevocation(node: Sample.other, successor: $0, network: Sample.founder, at: Sample.noon)
        }
        let statements = [NetworkStatement.charter(try #require(charter))] + revocations.map { .revocation($0) }
        var actions: [OverlayNode.Action] = []
        overlay.handle(.rules(statements.map { Verified(checked: $0) }), at: .zero, into: &actions)
        return NodeSnapshot(facts: Sample.facts, overlay: overlay, usage: Sample.usage)
    }

    private func undo(_ node: NodeID, _ reading: NodeSnapshot) throws -> Ban {
        try reading.pardon(BanRequest(node: node.description, isUndone: true))
    }

    @Test func `the old key counts as gone, and its name means the successor`() throws {
        let reading = try reading(successors: [new])
        #expect(reading.status().members == MemberCounts(alive: 2, left: 1) && reading.bans() == [])
        #expect(reading.peers().filter { $0.ban?.isRevocation == true }.map(\.id) == [Sample.other])
        #expect(try reading.node(named: "cellar") == new)
        #expect(try reading.node(named: Sample.other.description) == Sample.other)
    }

    @Test func `a deputy confirms a successor, before or after it is disputed, but never the old key`() throws {
        for successors in [[new], [new, thief]] {
            let reading = try reading(successors: successors, isDeputy: true)
            let confirmation = try undo(new, reading)
            #expect(confirmation.isLifted && confirmation.subject == new && confirmation.issuer == Sample.own)
            let refusal = try #require(throws: AdminError.self) { try undo(Sample.other, reading) }
            #expect(refusal.sentence.hasPrefix("This key of “cellar” was revoked, which cannot be undone;"))
        }
    }

    @Test func `an ordinary member is told who can confirm a successor`() throws {
        let reading = try reading(successors: [new, thief])
        let refusal = try #require(throws: AdminError.self) { try undo(new, reading) }
        #expect(refusal.sentence.hasPrefix("“cellar” is excluded because of a revoked key; only the operator of"))
    }
}
