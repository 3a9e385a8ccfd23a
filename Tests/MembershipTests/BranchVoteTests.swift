@_spi(Verification) import Primitives
import TestSupport
import Testing

@testable import Membership

/// Failure votes count by the branches of the tree of invites.
@Suite struct BranchVoteTests {
    /// - Parameter inviter: the number of each node's inviter.
    private static func world(_ count: Int, seed: UInt64, inviter: (Int) -> Int) -> World {
        var world = World(seed: seed, settings: MembershipProtocol.Settings(pulse: .seconds(1)))
        for _ in 0..<count { world.create() }
        let ids = world.ids
        for index in 1..<count {
            let certificate = MembershipCertificate(
                subject: ids[index], issuer: ids[inviter(index)], network: ids[0], issuedAt: World.epoch)
            world.renewCard(of: ids[index]) { $0.certificate = certificate }
        }
        world.startAll()
        world.run(for: .seconds(10))
        return world
    }

    @Test func `ten identities of one member have one vote, and cannot keep out the votes of others`() throws {
        var world = Self.world(30, seed: 1) { $0 > 20 ? 20 : 0 }
        let (ids, subject) = (world.ids, world.ids[1])
        let neighbours = world[subject].membership.neighbours
        let observer = try #require(ids[4..<20].first { !neighbours.contains($0) })
        let version = world.version(of: subject)
        func vote(_ voters: ArraySlice<NodeID>) -> Condition? {
            let votes = voters.map { FailureVote(subject: subject.short, issuer: $0.short, version: version) }
            world.deliver(.told(votes.map { MemberNews.vote($0).signed }), to: observer)
            return world.condition(of: subject, seenBy: observer)
        }
        #expect(vote(ids[20..<30]) == .alive)
        #expect(vote(ids[2...2]) == .alive)
        #expect(vote(ids[3...3]) == .dead)
    }

    @Test func `many deaths at once are noticed although each node has to check each of them itself`() {
        var world = Self.world(36, seed: 1) { $0 > 12 ? 12 : 0 }
        let dead = world.ids[..<12]
        for id in dead { world.crash(id) }
        #expect(world.run(for: .seconds(90)) { world in dead.allSatisfy { world.everyoneSees($0, as: .dead) } })
    }

    @Test func `a death is noticed everywhere although all other members are of one branch`() {
        for seed in 1...3 as ClosedRange<UInt64> {
            var world = Self.world(20, seed: seed) { $0 > 1 ? 1 : 0 }
            let founder = world.ids[0]
            world.crash(founder)
            #expect(world.run(for: .seconds(30)) { $0.everyoneSees(founder, as: .dead) }, "seed \(seed)")
            #expect(world.everDead == [founder], "seed \(seed)")
        }
    }
}
