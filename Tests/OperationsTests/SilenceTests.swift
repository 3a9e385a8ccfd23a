import Membership
import Overlay
@_spi(Verification) import Primitives
import Testing

@testable import Operations

@Suite struct SilenceTests {
    @Test func `members that do not answer are in the status, and those that do are not`() throws {
        let reading = NodeSnapshot(facts: Sample.facts, overlay: try Sample.overlay(), usage: Sample.usage)
        #expect(reading.status().silentMembers == nil)
        let votes = [Sample.own, Sample.founder].map { issuer in
            Verified(checked: FailureVote(subject: Sample.other.short, issuer: issuer.short, version: 1))
                .part { MemberNews.vote($0) }
        }
        let cards = [Sample.card(Sample.founder, "kitchen"), Sample.card(Sample.other, "cellar")]
        let overlay = try Sample.overlay(members: cards.map { $0.part { MemberNews.card($0) } } + votes)
        var later = Sample.facts
        (later.now, later.wallClock) = (.zero + .seconds(60), Sample.noon + .seconds(60))
        let silence = NodeSnapshot(facts: later, overlay: overlay, usage: Sample.usage)
        #expect(
            silence.status().silentMembers == [
                SilentMemberView(node: NodeReference(id: Sample.other, name: "cellar"), since: Sample.noon)
            ])
        #expect(silence.peers().compactMap(\.silentSince) == [Sample.noon])
    }

    /// A member that has proven its URL, but does not answer there 20 seconds later.
    private func reading(_ outcome: DialBackResult.Outcome, after seconds: Int) throws -> NodeSnapshot {
        var overlay = try Sample.overlay()
        var actions: [OverlayNode.Action] = []
        for (answer, asked) in [(DialBackResult.Outcome.answered, 0), (outcome, 20)] {
            let asked = Instant.zero + .seconds(asked)
            overlay.handle(.redirecting(to: [Sample.other], .mebibytes(1)), at: asked, into: &actions)
            overlay.handle(.proved(Sample.other, answer), at: asked + .seconds(1), into: &actions)
        }
        var facts = Sample.facts
        (facts.now, facts.wallClock) = (.zero + .seconds(20 + seconds), Sample.noon + .seconds(20 + seconds))
        return NodeSnapshot(facts: facts, overlay: overlay, usage: Sample.usage)
    }

    @Test func `who does not answer over HTTP is told of once that is not the beginning of a silence`() throws {
        let cellar = NodeReference(id: Sample.other, name: "cellar")
        let early = try reading(.silent, after: 5)
        #expect(early.status().silentMembers == nil && early.status().members.withoutHTTP == nil)
        let late = try reading(.silent, after: 30)
        #expect(late.status().silentMembers == [SilentMemberView(node: cellar, answersDatagrams: true)])
        #expect(late.status().members.withoutHTTP == 1)
        #expect(late.peers().map(\.answersHTTP) == [nil, false, nil])
    }

    @Test func `that somebody else answers at a member's URL is told at once`() throws {
        let reading = try reading(.someoneElse, after: 2)
        #expect(reading.status().silentMembers?.map(\.leadsElsewhere) == [true])
        #expect(reading.peers().filter { $0.leadsElsewhere == true }.map(\.name) == ["cellar"])
    }
}
