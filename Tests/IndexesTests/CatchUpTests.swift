import Primitives
import Testing

@testable import Indexes

@Suite("An older copy of a node") struct CatchUpTests {
    private var world = VaultWorld(places: VaultWorld.members)
    private let old: VaultWorld.Disk
    private let newer: Set<Int>

    init() throws {
        world.change(0)
        world.settle()
        old = try #require(world.servers[0].disk)
        world.change(0)
        world.settle()
        newer = world.changes(at: 0)
    }

    private mutating func settle(reaching count: Int) {
        world.servers[0].unreachable = Set(world.places.dropFirst(count))
        world.settle()
    }

    private mutating func forkInSilence() throws -> Int {
        world.start(0, with: old)
        settle(reaching: 0)
        let change = world.change(0)
        settle(reaching: 3)
        return try #require(change)
    }

    @Test mutating func `serves while nobody answers, and catches up at the first answer`() {
        world.start(0, with: old)
        settle(reaching: 0)
        #expect(world.machine(0)?.stage == .serving && world.servers[0].countedBounds == 0)
        settle(reaching: 1)
        #expect(world.changes(at: 0) == newer && world.machine(0)?.notice == nil && world.servers[0].countedBounds == 1)
    }

    @Test mutating func `counts what only a late holder knows to be spent`() throws {
        let snapshot = try #require(world.servers[0].disk)
        world.servers[0].unreachable = Set(world.places.dropLast())
        world.settle()
        world.start(0, with: snapshot)
        settle(reaching: 2)
        #expect(world.servers[0].countedBounds == 0)
        settle(reaching: 3)
        #expect(world.servers[0].countedBounds == 1)
    }

    @Test mutating func `is told from one that has only crashed`() {
        world.change(0)
        world.start(0)
        world.settle()
        #expect(world.machine(0)?.notice == nil && world.servers[0].countedBounds == 0)
        #expect(world.changes(at: world.places[0]).count == newer.count + 1)
    }

    @Test(arguments: [false, true]) mutating func `that was changed in silence leaves the choice to the owner`(
        keepsRecords: Bool
    ) throws {
        let own = old.records.changes.union([try forkInSilence()])
        #expect(
            world.machine(0)?.otherSide != nil && world.machine(0)?.isInService == false
                && world.machine(0)?.gate == .open)
        #expect(world.kept[world.places[0]]?.heads.map(world.changes(in:)) == [newer, own])
        world.takeOver(0, keepsRecords: keepsRecords)
        world.settle()
        let kept = try #require(world.kept[world.places[0]])
        #expect(kept.heads.map(world.changes(in:)) == [keepsRecords ? own : newer] && world.machine(0)?.notice == nil)
        #expect(Set(kept.all.map(world.changes(in:))).isSuperset(of: [own, newer]))
    }

    @Test mutating func `gives no fork to a member that would keep only that`() throws {
        world.oldMembers = Set(world.places)
        _ = try forkInSilence()
        #expect(world.places.allSatisfy { world.changes(at: $0) == newer } && world.machine(0)?.otherSide != nil)
    }

    @Test mutating func `that was restored takes only withdrawals until half of the holders answer`() throws {
        world.restore(old, on: 0)
        settle(reaching: 1)
        let (post, withdrawal) = (world.change(0), world.change(0, isWithdrawal: true))
        #expect(post == nil && world.machine(0)?.notice == .unanswered)
        settle(reaching: 2)
        #expect(
            world.changes(at: world.places[0]) == newer.union([try #require(withdrawal)])
                && world.machine(0)?.notice == nil)
    }

    @Test(arguments: [false, true]) mutating func `leaves the vault to the recovered one`(hasUnsavedChange: Bool) {
        if hasUnsavedChange { world.change(0) }
        world.stop(0)
        world.recover(on: 1)
        world.change(1)
        world.settle()
        world.change(1)
        world.settle()
        world.start(0)
        world.settle()
        #expect(world.places.allSatisfy { world.kept[$0]?.current == world.servers[1].process?.version?.pointer })
        #expect((0...1).map { world.machine($0)?.isInService } == [false, true])
        #expect((0...1).map { world.machine($0)?.isUndecided } == [true, hasUnsavedChange])
        #expect((world.changes(at: 0) == world.changes(at: 1)) != hasUnsavedChange)
    }

    @Test(arguments: [false, true], [false, true])
    mutating func `that is tried out changes nothing in the node in service`(isChanged: Bool, catchesUp: Bool) {
        world.stop(0)
        world.restore(old, on: 1, catchesUp: catchesUp)
        world.settle()
        if isChanged { world.change(1) }
        world.settle()
        world.stop(1)
        world.start(0)
        world.settle()
        #expect(world.changes(at: 0) == newer && world.servers[0].countedBounds == 0)
        #expect(world.machine(0)?.isUndecided == (isChanged || !catchesUp))
    }

    @Test(arguments: [false, true]) mutating func `is judged right after more runs than a pointer can name`(
        hasForked: Bool
    ) throws {
        world.servers[1].unreachable = Set(world.places)
        world.start(1, with: old)
        world.settle()
        if hasForked { world.change(1) }
        for _ in 0..<60 {
            world.start(0)
            world.settle(rounds: 1)
            world.change(0)
        }
        world.settle()
        world.stop(0)
        world.servers[1].unreachable = []
        world.settle()
        #expect(
            world.machine(1)?.isUndecided == hasForked && (world.changes(at: 1) == world.changes(at: 0)) != hasForked)
        #expect(world.violations == [])
    }

    @Test mutating func `keeps replaced files and yields its names until a fork is decided`() throws {
        _ = try forkInSilence()
        #expect(world.machine(0).map { [$0.defersDeletions(at: world.now), $0.yieldsNames] } == [true, true])
        world.takeOver(0)
        world.settle()
        #expect(world.machine(0).map { [$0.defersDeletions(at: world.now), $0.yieldsNames] } == [false, false])
    }

    @Test func `that is not the store's keeper has its changes kept, but only the owner makes them count`() throws {
        var world = VaultWorld(places: [VaultWorld.store])
        world.change(0)
        world.settle()
        let (backup, saved) = (try #require(world.servers[0].disk), world.changes(at: 0))
        world.restore(backup, on: 1)
        world.settle()
        world.change(1)
        world.settle()
        world.stop(1)
        #expect(world.machine(0)?.otherSide != nil && world.machine(0)?.isInService == true)
        world.recover(on: 0)
        world.settle()
        #expect(world.changes(at: 0) == saved)
        world.takeOver(0, keepsRecords: false)
        world.settle()
        #expect(world.changes(at: 0) == world.changes(at: 1) && world.changes(at: 0) != saved)
        #expect(world.machine(0)?.notice == nil && world.violations == [])
    }

    @Test func `gives way in its store to a recovered one that has not taken over`() {
        var world = VaultWorld(places: [VaultWorld.store])
        world.settle()
        world.stop(0)
        world.recover(on: 1)
        world.settle()
        world.change(1)
        world.start(0)
        world.settle()
        #expect(world.machine(0)?.isInService == false && world.machine(1)?.notice == nil)
        world.recover(on: 0)
        #expect(world.changes(at: 0).count == 1 && world.violations == [])
    }

    @Test mutating func `gets back what damage has taken`() {
        world.damage(0)
        world.settle()
        #expect(world.changes(at: 0) == newer && world.machine(0)?.notice == nil && world.violations == [])
    }

    @Test mutating func `can be had again for 30 days, even after a burst of mistakes`() throws {
        for _ in 0..<500 {
            world.now = world.now + .seconds(5)
            world.change(0)
            world.makeVersion(0)
            world.offer(0, to: world.places[0])
        }
        for (days, isKept) in [(29, true), (2, false)] {
            world.settle(rounds: 2 * days)
            let kept = try #require(world.kept[world.places[0]])
            #expect(
                kept.all.map(world.changes(in:)).contains(newer) == isKept
                    && kept.earlier.count <= KeptVersions.earlierLimit)
            #expect(try KeptVersions(wireBytes: kept.wireBytes) == kept)
        }
    }
}
