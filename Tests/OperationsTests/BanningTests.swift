import Membership
import Overlay
@_spi(Verification) import Primitives
import Testing

@testable import Operations

/// What an operator sees and does about bans. “kitchen” founded the network, “attic” is this node.
@Suite struct BanningTests {
    private func ban(_ subject: NodeID, by issuer: NodeID, reason: String = "spam") throws -> Ban {
        try #require(
            Ban(
                subject: subject, issuer: issuer, network: Sample.founder, sequence: 1, at: Sample.noon, reason: reason)
        )
    }

    private func reading(_ bans: Ban...) throws -> NodeSnapshot {
        var overlay = try Sample.overlay()
        var actions: [OverlayNode.Action] = []
        let statements = bans.map { Verified(checked: NetworkStatement.ban($0)) }
        overlay.handle(.rules(statements), at: .zero, into: &actions)
        return NodeSnapshot(facts: Sample.facts, overlay: overlay, usage: Sample.usage)
    }

    private func sentence<Value>(_ body: () throws(AdminError) -> Value) throws -> String {
        try #require(throws: AdminError.self) { _ = try body() }.sentence
    }

    private func request(_ node: String, reason: String? = nil, isUndone: Bool = false) -> BanRequest {
        BanRequest(node: node, isUndone: isUndone, reason: reason)
    }

    @Test func `a member is banned by its name or its ID`() throws {
        let reading = try reading()
        for text in ["cellar", "CELLAR", Sample.other.description] {
            let draft = try reading.ban(request(text, reason: "posts spam"))
            #expect(draft.subject == Sample.other && draft.issuer == Sample.own && draft.network == Sample.founder)
            #expect(draft.reason == "posts spam" && draft.at == Sample.noon && !draft.isLifted)
        }
    }

    @Test func `what cannot be banned is refused in a sentence`() throws {
        let reading = try reading()
        func refusal(_ node: String, reason: String? = nil) throws -> String {
            try sentence { () throws(AdminError) in try reading.ban(request(node, reason: reason)) }
        }
        #expect(try refusal("attic") == "That is this node itself; `node leave` takes it out of the network.")
        #expect(try refusal("kitchen").hasPrefix("That node founded the network, and cannot be banned;"))
        #expect(
            try refusal("barn") == "“barn” is not a member that is known here; give one that `node peers` shows.")
        #expect(try refusal("cellar", reason: String(repeating: "x", count: 201)).contains("more than 200 bytes"))
        #expect(try refusal("cellar", reason: "a\u{1B}[2J").contains("control characters"))
    }

    @Test func `all views show a ban by the founder`() throws {
        let reading = try reading(try ban(Sample.other, by: Sample.founder))
        let view = BanView(
            node: NodeReference(id: Sample.other, name: "cellar"),
            by: NodeReference(id: Sample.founder, name: "kitchen"),
            reason: "spam", withInvited: false, since: Sample.noon, isInEffect: true, isForAll: true)
        #expect(reading.bans() == [view])
        #expect(reading.peers().filter { $0.ban != nil }.map(\.name) == ["cellar"])
        #expect(reading.peers().compactMap(\.ban) == [view])
        #expect(reading.status().members == MemberCounts(alive: 1, banned: 1))
        #expect(reading.status().ban == nil)
    }

    @Test func `a banned node says who banned it`() throws {
        let status = try reading(try ban(Sample.own, by: Sample.founder)).status()
        #expect(status.ban?.by.name == "kitchen" && status.ban?.reason == "spam")
    }

    @Test func `a ban by another member is shown, but has no effect`() throws {
        let reading = try reading(try ban(Sample.founder, by: Sample.other), try ban(Sample.own, by: Sample.other))
        #expect(reading.bans().map(\.isInEffect) == [false] && reading.bans().map(\.isForAll) == [false])
        #expect(reading.status().ban == nil && reading.status().members == MemberCounts(alive: 2))
    }

    @Test func `only those that made a ban can lift it, and the founder`() throws {
        let own = try reading(try ban(Sample.other, by: Sample.own))
        let pardon = try own.pardon(request("cellar", isUndone: true))
        #expect(pardon.isLifted && pardon.subject == Sample.other && pardon.sequence > 1)
        let foreign = try reading(try ban(Sample.other, by: Sample.founder))
        #expect(
            try sentence { () throws(AdminError) in try foreign.pardon(request("cellar", isUndone: true)) }
                .hasPrefix("“cellar” was banned by “kitchen”; only the operator of that node, "))
        let nobody = try reading()
        #expect(
            try sentence { () throws(AdminError) in try nobody.pardon(request("cellar", isUndone: true)) }
                == "“cellar” is not banned; `node ban --list` shows all bans.")
    }
}
