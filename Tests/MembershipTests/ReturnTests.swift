@_spi(Verification) import Primitives
import TestSupport
import Testing

@testable import Membership

/// Nodes and networks that come back after a long time.
@Suite struct ReturnTests {
    private func spreadNewCard(of subject: NodeID, in world: inout World) {
        world.renewCard(of: subject)
        for id in world.running {
            world.tell([.card(world[subject].card.value)], by: world.ids[id == world.ids[0] ? 1 : 0], to: id)
        }
    }

    @Test func `a node forgotten by all returns, though all but one have moved`() {
        for seed in 1...4 as ClosedRange<UInt64> {
            var world = World.settled(10, seed: seed)
            let returner = world.ids[3]
            world.crash(returner)
            // A month later, no member remembers the node, and it knows the current address of only one member.
            for id in world.ids where id != returner {
                world.crash(id)
                world[id].disk.apply(.forget(returner))
                if id != world.ids[7] { world.move(id) } else { world.renewCard(of: id) }
            }
            let others = world.ids.filter { $0 != returner }
            for id in others {
                world.install(others, on: id)
            }
            for id in others { world.start(id) }
            world.run(for: .seconds(5))
            world.renewCard(of: returner)
            world.start(returner)
            #expect(world.run(for: .seconds(60)) { $0.isAgreed }, "seed \(seed)")
        }
    }

    @Test func `a network of which all were down comes back, in any order`() {
        for seed in 1...4 as ClosedRange<UInt64> {
            var world = World.settled(8, seed: seed)
            for id in world.ids {
                world.crash(id)
                world.run(for: .seconds(2))
            }
            var chance = SeededGenerator(seed: seed)
            for id in world.ids.shuffled(using: &chance) {
                world.renewCard(of: id)
                world.start(id)
                world.run(for: .seconds(Int64.random(in: 0...20, using: &chance)))
            }
            #expect(world.run(for: .seconds(60)) { $0.isAgreed }, "seed \(seed)")
        }
    }

    @Test func `a node that started before its wires finds the others when it is connected, though they forgot it`() {
        for seed in 1...4 as ClosedRange<UInt64> {
            var world = World.settled(5, seed: seed)
            let late = world.ids[2]
            world.crash(late)
            for id in world.ids where id != late {
                world.crash(id)
                world[id].disk.apply(.forget(late))
                world.start(id)
            }
            world.network.groups[late] = 1
            world.renewCard(of: late)
            world.start(late)
            world.run(for: .seconds(120))
            world.network.groups = [:]
            #expect(world.run(for: .seconds(60)) { $0.isAgreed }, "seed \(seed)")
        }
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func `nodes agree on the death of a member whose last card is newer than the votes`(seed: UInt64) {
        var world = World.settled(8, seed: seed)
        let subject = world.ids[7]
        world.crash(subject)
        #expect(world.run(for: .seconds(60)) { $0.everyoneSees(subject, as: .dead) })
        spreadNewCard(of: subject, in: &world)
        // These two discard the old votes when they start, and are too few for a quorum.
        for id in world.ids[1...2] {
            world.crash(id)
            world.start(id)
            #expect(world.condition(of: subject, seenBy: id) == .alive)
        }
        #expect(world.run(for: .seconds(900)) { $0.everyoneSees(subject, as: .dead) })
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func `a node votes again if a newer card has outdated its vote`(seed: UInt64) {
        var world = World.settled(4, seed: seed)
        let subject = world.ids[3]
        world.crash(subject)
        #expect(world.run(for: .seconds(60)) { $0[$0.ids[0]].membership[subject]?.votes.isEmpty == false })
        spreadNewCard(of: subject, in: &world)
        #expect(world.everDead.isEmpty)
        #expect(world.run(for: .seconds(60)) { $0.everyoneSees(subject, as: .dead) })
    }

    @Test func `the month of a dead member goes on over restarts`() {
        var settings = MembershipProtocol.Settings(pulse: .seconds(1))
        settings.deadKept = .seconds(100)
        settings.statusAge = .seconds(20)
        var world = World.settled(4, seed: 1, settings: settings)
        let victim = world.ids[3]
        world.crash(victim)
        for _ in 0..<5 {
            world.run(for: .seconds(20))
            #expect(world.condition(of: victim, seenBy: world.ids[0]) == .dead)
            world.crash(world.ids[0])
            world.start(world.ids[0])
        }
        world.run(for: .seconds(45))
        #expect(world[world.ids[0]].membership[victim] == nil)
    }

    @Test(arguments: [(2, 1), (6, 3), (6, 2)], 1...3)
    func `two sides find each other after a split that outlasts the memory of the dead`(
        sizes: (all: Int, away: Int), seed: UInt64
    ) {
        var settings = MembershipProtocol.Settings(pulse: .seconds(1))
        (settings.deadKept, settings.statusAge, settings.lostProbeSpacing) = (.seconds(60), .seconds(20), .seconds(30))
        var world = World.settled(sizes.all, seed: seed, settings: settings)
        let away = Array(world.ids.suffix(sizes.away))
        for id in away { world.network.groups[id] = 1 }
        world.run(for: .seconds(300))
        let (first, last) = (world.ids[0], away[0])
        #expect(world[last].membership.isLost(first, at: world.now))
        #expect((world[first].membership[last] == nil) == (sizes.all > 2 * sizes.away))
        world.network.groups = [:]
        #expect(world.run(for: .seconds(120)) { $0.isAgreed })
    }

    @Test func `who died elsewhere under a later version stays dead, in whatever order that is told`() {
        for verdictsFirst in [false, true] {
            var world = World.settled(6, seed: 5)
            let (subject, observer) = (world.ids[5], world.ids[0])
            var last = world[subject].membership.own.status!.value
            last.version += 1_000
            world.crash(subject)
            #expect(world.run(for: .seconds(8)) { $0.everyoneSees(subject, as: .dead) })
            let told = world.conditions.count
            let votes = world.ids[1...3].map {
                MemberNews.vote(FailureVote(subject: subject.short, issuer: $0.short, version: last.version))
            }
            let news = verdictsFirst ? votes + [.status(last)] : [.status(last)] + votes
            world.tell(news, by: world.ids[1], to: observer)
            world.run(for: .seconds(5))
            #expect(world[observer].membership[subject]?.status?.value.version == last.version)
            let rumours = world.conditions[told...].filter { $0.member == subject }.compactMap(\.condition)
            #expect(world.isAgreed && rumours.allSatisfy { $0 == .dead }, "verdicts first: \(verdictsFirst)")
        }
    }

    @Test func `who is dead stays so for who begins anew, whatever it said before it fell silent`() {
        for step in 0...1 as ClosedRange<UInt64> {
            var world = World.settled(6, seed: 3)
            let (subject, observer) = (world.ids[5], world.ids[0])
            var old = world[subject].membership.own.status!.value
            old.version -= step
            world.crash(subject)
            #expect(world.run(for: .seconds(8)) { $0.everyoneSees(subject, as: .dead) })
            world.crash(observer)
            world.renewCard(of: observer)
            let told = world.conditions.count
            world.start(observer)
            world.tell([.status(old)], by: world.ids[1], to: observer)
            world.run(for: .seconds(5))
            let rumours = world.conditions[told...].filter { $0.member == subject }.compactMap(\.condition)
            #expect(world.isAgreed && rumours.allSatisfy { $0 == .dead }, "\(step) before: \(rumours)")
        }
    }

    @Test func `both ends of a link measure the round trip`() {
        for count in [2, 6] {
            let world = World.settled(count, seed: 5)
            for id in world.ids {
                #expect(world[id].membership.members.allSatisfy { $0.roundTrip != nil })
            }
        }
    }
}
