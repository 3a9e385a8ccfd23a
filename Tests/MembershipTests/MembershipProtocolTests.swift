@_spi(Verification) import Primitives
import TestSupport
import Testing

@testable import Membership

/// Single steps of one node's membership protocol, checked by its actions.
@Suite struct MembershipProtocolTests {
    /// Two nodes with each other's cards; the second is not running.
    private func pair() -> (world: World, own: NodeID, other: NodeID) {
        var world = World(seed: 1)
        let (own, other) = (world.create(), world.create())
        world.install([other], on: own)
        world.start(own)
        world.run(for: .milliseconds(1))
        return (world, own, other)
    }

    @Test func `a start takes a version from the clock, keeps it, and asks another member for its table`() {
        var world = World(seed: 1)
        let (own, other) = (world.create(), world.create())
        var membership = MembershipProtocol(
            own: world[own].card,
            known: [world[own].card.part(MemberNews.card), world[other].card.part(MemberNews.card)],
            lastVersion: 5, settings: MembershipProtocol.Settings(pulse: .seconds(1)),
            generator: SeededGenerator(seed: 1))
        var actions: [MembershipProtocol.Action] = []
        membership.handle(
            .measured(remaining: .gigabytes(8), load: 2, freeDisk: .gigabytes(9)), at: .zero, into: &actions)
        #expect(actions.isEmpty && membership.nextDeadline == nil)
        membership.handle(.start(World.epoch + .seconds(1)), at: .zero, into: &actions)
        let status = ResourceStatus(
            node: own.short, version: 1_800_000_001_000, remaining: QuantisedByteCount(.gigabytes(8)), load: 2,
            freeDisk: QuantisedByteCount(.gigabytes(9)))
        #expect(
            actions == [
                .persist([.ownVersion(1_800_000_001_000), .news(world[own].card.part(MemberNews.card))], then: []),
                .sign(.status(status)), .introduce(to: other),
            ])
        // The clock went back, but the version did not.
        membership = MembershipProtocol(
            own: world[own].card, known: [], lastVersion: 1_800_000_005_000, settings: MembershipProtocol.Settings(),
            generator: SeededGenerator(seed: 1))
        actions = []
        membership.handle(.start(World.epoch + .seconds(1)), at: .zero, into: &actions)
        #expect(
            actions.contains(
                .persist([.ownVersion(1_800_000_005_001), .news(world[own].card.part(MemberNews.card))], then: [])))
    }

    @Test func `a node that was admitted shows its card at once to one of those it was told of`() {
        var (world, own, other) = pair()
        let newcomer = world.create()
        world.start(newcomer)
        world.run(for: .milliseconds(10))
        let table = [own, other].map { world[$0].card.part(MemberNews.card) }
        let told = world.actions(of: newcomer, on: .admitted(world[newcomer].card, table))
        #expect(told.contains(.introduce(to: own)) != told.contains(.introduce(to: other)))
    }

    @Test func `a node that knows nobody any more can say good-bye`() throws {
        var world = World(seed: 1)
        let own = world.create()
        world.start(own)
        world.run(for: .milliseconds(10))
        let departures = world.actions(of: own, on: .leave).compactMap { action in
            if case .sign(.departure(let departure)) = action { departure } else { nil }
        }
        #expect(departures.map(\.node) == [own.short])
        let news = Verified(checked: MemberNews.departure(try #require(departures.first)))
        #expect(world.actions(of: own, on: .signed(news)).contains(.persist([.news(news)], then: [])))
    }

    @Test func `facts become a status only when their quantised values change, and at once when exhausted`() throws {
        var (world, own, _) = pair()
        world.run(for: .milliseconds(10))
        let start = world.now
        #expect(
            world.actions(of: own, on: .measured(remaining: .gigabytes(8), load: 0, freeDisk: .gigabytes(50))).isEmpty
        )
        // A few bytes less are the same quantised value. A change of the load waits for its turn.
        #expect(
            world.actions(
                of: own, on: .measured(remaining: .gigabytes(8) - ByteCount(9), load: 0, freeDisk: .gigabytes(50))
            ).isEmpty)
        #expect(
            world.actions(of: own, on: .measured(remaining: .gigabytes(8), load: 3, freeDisk: .gigabytes(50))).isEmpty
        )
        #expect(try #require(world[own].membership.statusDue) - start < .seconds(1))
        let exhausted = world.actions(of: own, on: .measured(remaining: .zero, load: 3, freeDisk: .gigabytes(50)))
        let drafts = exhausted.compactMap { action in
            if case .sign(.status(let status)) = action { status } else { nil }
        }
        #expect(drafts.map(\.isExhausted) == [true])
    }

    @Test func `everybody hears at once that less is left than clients ask for, and only once`() {
        var world = World.settled(30, seed: 1)
        let own = world.ids[0]
        func measured(_ remaining: ByteCount) -> MembershipProtocol.Event {
            .measured(remaining: remaining, load: 0, freeDisk: .gigabytes(50))
        }
        world.deliver(measured(.megabytes(100)), to: own)
        world.run(for: .seconds(60))
        world.deliver(.fallingShort(of: .megabytes(60)), to: own)
        world.deliver(measured(.megabytes(50)), to: own)
        world.run(for: .milliseconds(500))
        let heard = world.ids.dropFirst().compactMap { world[$0].membership[own]?.status?.value.remaining }
        #expect(heard.count == 29)
        #expect(heard.allSatisfy { $0 == QuantisedByteCount(.megabytes(50)) })
        // The change is not urgent if others already know of the shortage, or if the file can still be sent.
        for (length, remaining) in [
            (ByteCount.megabytes(60), ByteCount.megabytes(40)), (.megabytes(20), .megabytes(30)),
        ] {
            #expect(world.actions(of: own, on: .fallingShort(of: length)).isEmpty)
            #expect(world.actions(of: own, on: measured(remaining)).isEmpty)
        }
    }

    @Test func `what is left after a change of the limits is told at once, together with the new card`() {
        var (world, own, _) = pair()
        world.run(for: .milliseconds(10))
        let less = MembershipProtocol.Event.measured(remaining: .gigabytes(1), load: 0, freeDisk: .gigabytes(50))
        #expect(world.actions(of: own, on: less).isEmpty)
        world.renewCard(of: own)
        let drafts = world.actions(of: own, on: .renewed(world[own].card)).compactMap { action in
            if case .sign(.status(let status)) = action { status.remaining } else { nil }
        }
        #expect(drafts == [QuantisedByteCount(.gigabytes(1))])
    }

    @Test func `a suspicion of the current version is refuted when answers are in vain, one of an older only answered`()
        throws
    {
        var (world, own, other) = pair()
        let version = world.version(of: own)
        func isRefuted(_ actions: [MembershipProtocol.Action]) -> Bool {
            actions.contains { if case .sign(.status(let draft)) = $0 { draft.version > version } else { false } }
        }
        for number in 1...3 as ClosedRange<UInt32> {
            let current = Verified(checked: Envelope(.suspicion(number: number, version: version)))
            let answers = world.actions(of: own, on: .received(current, from: other))
            #expect(answers.contains(.send(Envelope(.probeReply(number: number)), to: other)))
            #expect(!isRefuted(answers))
        }
        let index = try #require(world[own].membership.table.index(of: other))
        let interval = world[own].membership.interval(of: index)
        world[own].membership.table[link: index].suspicion = ReceivedSuspicions(
            since: world.now - interval / 2, last: world.now)
        let last = Verified(checked: Envelope(.suspicion(number: 9, version: version)))
        #expect(isRefuted(world.actions(of: own, on: .received(last, from: other))))
        let older = Verified(checked: Envelope(.suspicion(number: 10, version: version - 1)))
        let second = world.actions(of: own, on: .received(older, from: other))
        let status = try #require(world[own].membership.own.status?.value)
        #expect(second.contains(.send(Envelope(.probeReply(number: 10), news: [.status(status)]), to: other)))
        #expect(!second.contains { if case .sign = $0 { true } else { false } })
    }

    @Test func `after a pause or a pulse, a suspicion is only answered again; who is held gone cannot be answered`()
        throws
    {
        var world = World.settled(2, seed: 1)
        let (own, other) = (world.ids[0], world.ids[1])
        let index = try #require(world[own].membership.table.index(of: other))
        let interval = world[own].membership.interval(of: index)
        func isRefuted() -> Bool {
            let suspicion = Verified(checked: Envelope(.suspicion(number: 1, version: world.version(of: own))))
            return world.actions(of: own, on: .received(suspicion, from: other)).contains {
                if case .sign(.status) = $0 { true } else { false }
            }
        }
        let pause = world.settings.suspicionPause
        world[own].membership.table[link: index].suspicion = ReceivedSuspicions(
            since: world.now - pause * 2, last: world.now - pause)
        #expect(!isRefuted())
        #expect(world[own].membership.table[link: index].suspicion?.since == world.now)
        world.run(for: interval * 3)
        #expect(world[own].membership.table[link: index].suspicion == nil)
        var effects = Effects()
        let now = world.now
        world[own].membership.become(.dead, index, at: now, &effects)
        #expect(isRefuted())
    }

    @Test func `where it stands is told only while enough is left for levels`() throws {
        let (world, own, _) = pair()
        var membership = world[own].membership
        membership.settings.pulse = nil
        membership.rateControl.quartile = .megabytes(1)
        membership.ownStatements.facts.remaining = QuantisedByteCount(.gigabytes(8))
        var effects = Effects()
        for _ in 0..<4 { membership.raiseVersion(urgently: false, at: world.now, &effects) }
        membership.hasMoved = true
        let due = try #require(membership.statusDue)
        #expect(due - world.now > membership.settings.firstMovedAge)
        membership.ownStatements.facts.remaining = QuantisedByteCount(.gigabytes(1))
        let sooner = try #require(membership.statusDue)
        #expect(sooner == world.now + membership.pulse)
    }

    @Test func `one liar's votes kill nobody, and are refuted`() {
        var world = World.settled(5, seed: 2)
        let liar = world.ids[0]
        for subject in world.ids.dropFirst() {
            let version = world.version(of: subject)
            let lie = FailureVote(subject: subject.short, issuer: liar.short, version: version)
            world.deliver(.signed(MemberNews.vote(lie).signed), to: liar)
            let boast = FailureVote(subject: subject.short, issuer: liar.short, version: StatementVersion.limit - 1)
            world.deliver(.signed(MemberNews.vote(boast).signed), to: liar)
        }
        world.run(for: .seconds(20))
        #expect(world.everDead.isEmpty && world.isAgreed)
    }

    @Test func `a vote of the last version there is does not silence its subject`() {
        var world = World.settled(4, seed: 8)
        let (liar, subject) = (world.ids[0], world.ids[2])
        let lie = FailureVote(subject: subject.short, issuer: liar.short, version: StatementVersion.limit - 1)
        world.deliver(.signed(MemberNews.vote(lie).signed), to: liar)
        world.run(for: .seconds(3))
        for load in 1...3 as ClosedRange<UInt8> {
            world.deliver(.measured(remaining: .gigabytes(8), load: load, freeDisk: .gigabytes(50)), to: subject)
            world.run(for: .seconds(4))
            let heard = world.ids.map { world[$0].membership[subject]?.status?.value.load }
            #expect(heard == [load, load, load, load])
        }
        #expect(world.isAgreed && world.everDead.isEmpty)
    }

    @Test func `votes do not outweigh one's own ears`() {
        var world = World.settled(6, seed: 3)
        let subject = world.ids[5]
        let version = world.version(of: subject)
        for liar in world.ids.prefix(3) {
            let lie = FailureVote(subject: subject.short, issuer: liar.short, version: version)
            world.deliver(.told([MemberNews.vote(lie).signed]), to: world.ids[4])
        }
        #expect(world.condition(of: subject, seenBy: world.ids[4]) == .alive)
        world.run(for: .seconds(5))
        #expect(world.everDead.isEmpty && world.isAgreed)
    }

    @Test func `who heard a member before others gave votes on it asks it at once`() {
        var world = World.settled(6, seed: 3, settings: MembershipProtocol.Settings(pulse: .seconds(100)))
        let (subject, listener) = (world.ids[5], world.ids[4])
        let version = world.version(of: subject)
        world.crash(subject)
        for issuer in world.ids.prefix(3) {
            #expect(world.condition(of: subject, seenBy: listener) == .alive)
            #expect(!world[listener].membership.isAsking(subject))
            let vote = FailureVote(subject: subject.short, issuer: issuer.short, version: version)
            world.deliver(.told([MemberNews.vote(vote).signed]), to: listener)
            world.run(for: .milliseconds(100))
        }
        #expect(world[listener].membership.isAsking(subject))
        world.run(for: .seconds(5))
        #expect(world.condition(of: subject, seenBy: listener) == .dead)
    }

    @Test func `a node that lost its memory learns its own version from the others`() {
        var world = World.settled(4, seed: 4)
        let forgetful = world.ids[1]
        for _ in 0..<3 {
            world.deliver(.measured(remaining: .megabytes(9), load: 1, freeDisk: .zero), to: forgetful)
            world.run(for: .seconds(2))
            world.deliver(.measured(remaining: .gigabytes(9), load: 1, freeDisk: .zero), to: forgetful)
            world.run(for: .seconds(2))
        }
        world.crash(forgetful)
        world[forgetful].disk.version = 0
        world.start(forgetful)
        // The node's clock is wrong too.
        world.deliver(.wallClock(WallTime(milliseconds: 5)), to: forgetful)
        world.run(for: .seconds(5))
        #expect(world.isAgreed && world.everDead.isEmpty)
    }

    @Test func `the dead are probed now and then, and forgotten after a month`() {
        var settings = MembershipProtocol.Settings(pulse: .seconds(1))
        settings.deadKept = .seconds(60)
        var world = World.settled(3, seed: 5, settings: settings)
        let victim = world.ids[2]
        world.crash(victim)
        world.run(for: .seconds(30))
        #expect(world.everyoneSees(victim, as: .dead))
        world.run(for: .seconds(60))
        #expect(world[world.ids[0]].membership[victim] == nil)
        #expect(!world[world.ids[0]].disk.news.values.contains { $0.value.subject == victim.short })
    }

    @Test func `strangers are not listened to, and a full table takes nobody in`() {
        var world = World.settled(2, seed: 6)
        let (own, stranger) = (world.ids[0], world.create())
        let greeting = Verified(checked: Envelope(.probe(number: 1)))
        #expect(world.actions(of: own, on: .received(greeting, from: stranger)).isEmpty)
        world[own].membership.settings.memberLimit = 1
        world.deliver(.told([world[stranger].card.part(MemberNews.card)]), to: own)
        #expect(world[own].membership[stranger] == nil)
    }

    @Test func `everybody is pulsed in a small network; in a larger one, who was chosen, and chooses in turn`() throws {
        for count in [7, 8, 40] {
            let world = World.settled(count, seed: 4)
            var chosen = 0
            for id in world.ids {
                let view = world[id].membership.view
                #expect(view.slots.count == 6, "\(count) nodes")
                chosen += view.slots.count
                #expect(view.members == Set(view.members).sorted() && !view.contains(id))
                // Both ends know of each link.
                for slot in view.slots {
                    #expect(world[slot.id].membership.view.contains(id), "\(count) nodes")
                }
            }
            if count > 7 {
                let view = world[world.ids[0]].membership.view
                #expect([ActiveView.Role.near, .random, .elsewhere].allSatisfy { view.count(of: $0) == 2 })
            }
        }
    }

    @Test func `a member that began anew is known since then, however briefly it was away`() throws {
        for limit in [6, 2] {
            var settings = MembershipProtocol.Settings(pulse: .seconds(1))
            settings.viewLimit = limit
            var world = World.settled(5, seed: 3, settings: settings)
            let before = world.now
            let sinces = { (world: World) in
                world.ids.dropFirst().compactMap { world[$0].membership[world.ids[0]]?.since }
            }
            #expect(sinces(world).allSatisfy { $0 < before })
            world.crash(world.ids[0])
            world.renewCard(of: world.ids[0])
            world.start(world.ids[0])
            world.run(for: .seconds(3))
            #expect(sinces(world).count == 4 && sinces(world).allSatisfy { $0 >= before }, "view of \(limit)")
            let others = world.ids.dropFirst().compactMap { world[$0].membership[world.ids[1]]?.since }
            #expect(others.allSatisfy { $0 < before })
        }
    }

    @Test func `what the console shows of a member is measured`() throws {
        let world = World.settled(3, seed: 7)
        let member = try #require(world[world.ids[0]].membership[world.ids[1]])
        let roundTrip = try #require(member.roundTrip)
        #expect((.microseconds(400) ... .milliseconds(4)).contains(roundTrip))
        #expect(member.condition == .alive && world.now - (member.heard ?? .zero) < .milliseconds(1100))
    }

    @Test(arguments: [1, 7200])
    func `a node that wants the time after a start has it in seconds, and then asks no more`(secondsDown: Int) {
        var world = World.settled(4, seed: 3, settings: MembershipProtocol.Settings(pulse: .seconds(600)))
        let own = world.ids[0]
        world.run(for: .seconds(1200))
        world.crash(own)
        world.run(for: .seconds(secondsDown))
        #expect(world.condition(of: own, seenBy: world.ids[1]) == (secondsDown > 1 ? .dead : .alive))
        world.start(own)
        #expect(world[own].membership.peerClocks(at: world.now).count == 0)
        world.deliver(.timeWanted, to: own)
        world.run(for: .seconds(2))
        #expect(world[own].membership.peerClocks(at: world.now).count == 3)
        #expect(world.actions(of: own, on: .timeWanted).isEmpty)
    }

    @Test func `neighbours tell what their calendars say, and one that is wrong by a month moves nobody's median`()
        throws
    {
        var world = World.settled(6, seed: 3)
        let ahead = world.wallTime + .seconds(31 * 86_400)
        for _ in 0..<4 {
            world.deliver(.wallClock(ahead), to: world.ids[1])
            world.run(for: .seconds(1))
        }
        let peerClocks = world[world.ids[0]].membership.peerClocks(at: world.now)
        #expect(peerClocks.count == 5 && peerClocks.possible == 5)
        let gap = try #require(peerClocks.time) - world.wallTime
        #expect((.seconds(-31) ... .seconds(31)).contains(gap), "\(gap)")

        // Members that are dead no longer count.
        for id in world.ids[2...] { world.crash(id) }
        world.run(for: .seconds(8))
        let left = world[world.ids[0]].membership.peerClocks(at: world.now)
        #expect(left.count == 1 && left.possible == 1)
        #expect(try #require(left.time) - world.wallTime > .seconds(30 * 86_400))
    }
}

extension MembershipProtocol {
    /// Whether an exchange with a member is pending.
    fileprivate func isAsking(_ id: NodeID) -> Bool {
        if let index = table.index(of: id), case .waiting = table.phase(index) { true } else { false }
    }
}
