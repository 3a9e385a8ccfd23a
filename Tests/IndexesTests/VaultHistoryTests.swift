import Primitives
import Testing

@testable import Indexes

@Suite("Random histories of two copies of a node") struct VaultHistoryTests {
    @Test func `lose no confirmed change, and leave no fork silent`() {
        var forks = 0
        for seed in 1...1000 as ClosedRange<UInt64> {
            var world = history(seed)
            if end(&world) { forks += 1 }
            #expect(world.violations == [], "seed \(seed)")
        }
        #expect((100...900).contains(forks), "histories with and without forks are both common")
    }

    @Test(arguments: VaultWorld.Fault.allCases) func `show a fault`(fault: VaultWorld.Fault) {
        let isFound = (1...UInt64(1000)).contains { seed in
            var world = history(seed, fault: fault)
            end(&world)
            return !world.violations.isEmpty
        }
        #expect(isFound)
    }

    @Test(arguments: [false, true]) func `hold for each order of six events after a restore`(isSnapshot: Bool) throws {
        var world = VaultWorld(places: [VaultWorld.store])
        world.settle()
        let old = try #require(world.servers[0].disk)
        world.change(0)
        world.settle()
        if isSnapshot { world.start(0, with: old) } else { world.restore(old, on: 0) }
        let events: [(inout VaultWorld) -> Void] = [
            { for _ in 0..<2 { $0.work(0) } }, { $0.change(0, isWithdrawal: true) }, { $0.takeOver(0) },
            { $0.start(0) },
            { $0.servers[0].unreachable.formSymmetricDifference($0.places) },
        ]
        func explore(_ world: VaultWorld, _ order: [Int]) {
            guard order.count < 6 else {
                var world = world
                world.servers[0].unreachable = []
                world.settle(rounds: 1)
                expectNoSilence(in: &world)
                if !world.violations.isEmpty { Issue.record("\(order): \(world.violations)") }
                return
            }
            for (number, event) in events.enumerated() {
                var next = world
                next.now = next.now + .seconds(60)
                event(&next)
                explore(next, order + [number])
            }
        }
        explore(world, [])
    }

    private func history(_ seed: UInt64, fault: VaultWorld.Fault? = nil) -> VaultWorld {
        var (random, world, copies) = (SeededGenerator(seed: seed), VaultWorld(fault: fault), [VaultWorld.Disk]())
        for _ in 0..<80 {
            world.now = world.now + .milliseconds(Int.random(in: 10...20_000, using: &random))
            let (index, copy) = (Int.random(in: 0...1, using: &random), copies.randomElement(using: &random))
            let some = world.places.filter { _ in Bool.random(using: &random) }
            switch Int.random(in: 0..<100, using: &random) {
            case ..<30: for _ in 0...2 * some.count { world.work(index) }
            case ..<50:
                world.makeVersion(index)
                for place in some { world.offer(index, to: place) }
            case ..<66: world.change(index, isWithdrawal: some.count > 2)
            case ..<72: copies += [world.servers[index].disk].compactMap(\.self)
            case ..<76: world.start(index, with: copy)
            case ..<79: if let copy { world.restore(copy, on: index, catchesUp: !some.isEmpty) }
            case ..<82: world.recover(on: index)
            case ..<88:
                world.servers[index].unreachable = Set([[], some, world.places].randomElement(using: &random) ?? [])
            case ..<90: world.stop(index)
            case ..<93: world.start(index)
            case ..<94: world.damage(index)
            // A merge brings another member that may hold the vault.
            case ..<95: world.places.append(.member(NodeID(Bytes32(random.next(), 0, 0, 0))))
            case ..<96: world.handle(.duplicate(true), index)
            case ..<97: world.handle(.wasSuspended, index)
            default: world.takeOver(index, keepsRecords: some.count.isMultiple(of: 2))
            }
        }
        return world
    }

    /// The network heals. Then the owner keeps one copy, and tries the key. Returns whether there was a fork.
    @discardableResult
    private func end(_ world: inout VaultWorld) -> Bool {
        for index in 0...1 {
            world.servers[index].unreachable = []
            world.handle(.duplicate(false), index)
            if world.machine(index) == nil { world.start(index) }
        }
        world.settle(rounds: 4)
        expectNoSilence(in: &world)
        let hasForked = (0...1).contains { world.machine($0)?.otherSide != nil }
        world.stop(1)
        world.start(0)
        world.settle(rounds: 1)
        world.takeOver(0)
        world.settle(rounds: 1)
        world.expect(
            world.machine(0)?.notice == nil && world.machine(0)?.isInService == true, "a takeover has decided nothing")
        world.expect(world.places.allSatisfy { world.kept[$0]?.forks == [] }, "a fork has outlasted a takeover")
        world.recover(on: 1)
        world.expect(world.changes(at: 1) == world.changes(at: 0), "the key restores other records")
        return hasForked
    }

    private func expectNoSilence(in world: inout VaultWorld) {
        let saved = Set(world.places.flatMap(world.changes(at:)))
        for index in 0...1 where world.machine(index)?.isUndecided == false {
            world.expect(
                saved.symmetricDifference(world.changes(at: index)).isSubset(of: world.dropped), "a fork is silent")
        }
    }
}
