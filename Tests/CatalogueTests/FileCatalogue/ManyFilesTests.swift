import Primitives
import TestSupport
import Testing

@testable import Catalogue

@Suite struct ManyFilesTests {
    private static func archive(_ count: UInt64, by publisher: UInt64 = 0, replicas: UInt8 = 2) -> [Manifest] {
        (0..<count).map {
            Sample.manifest(
                length: .kibibytes(20), publisher: Sample.node(publisher), replicas: replicas,
                seed: $0 + publisher << 32)
        }
    }

    @Test(arguments: 0..<6 as Range<UInt64>)
    func `packed entries lead to the same actions, through losses, liars, crashes and withdrawals`(seed: UInt64) {
        let logs = [0, 1000].map { unpacked in
            var settings = World.Settings(jitter: .milliseconds(40), lostCalls: 100, brokenFetches: 100, liars: [4])
            settings.limits.unpacked = unpacked
            settings.limits.placements = 1
            var world = World(6, settings: settings, seed: seed)
            world.isLogging = true
            let manifests = (0..<8 as Range<UInt64>).map { number in
                Sample.manifest(
                    length: .kibibytes(20 + 500 * Int64(number / 2 * 2)), publisher: Sample.node(number % 3),
                    seed: number / 2,
                    audience: number == 5 ? .named([Sample.node(1), Sample.node(3)]) : .network,
                    key: number == 7 ? Sample.key(1) : nil)
            }
            for (number, manifest) in manifests.enumerated() { world.post(manifest, on: number % 3) }
            world.crash(3, after: .milliseconds(300), for: .seconds(20))
            world.crash(0, after: .seconds(40), for: .seconds(700))
            world.run(for: .seconds(60))
            world.handle(.withdraw(manifests[1].file), at: 1)
            for manifest in manifests {
                world.handle(.wanted(manifest.file), at: 5)
                world.handle(
                    .sent(
                        [ReaderTraffic(file: manifest.file, region: nil, size: .megabytes(50))],
                        remaining: .megabytes(1)), at: 2)
            }
            world.run(for: .seconds(900))
            return world.log
                + world.nodes.flatMap { node in
                    manifests.map { "\(node.harness.catalogue.files[$0.file]?.fields as Any)" }
                }
        }
        #expect(logs[0].count > 200 && logs[0].count == logs[1].count)
        #expect(zip(logs[0], logs[1]).first { $0 != $1 }.map { [$0, $1] } == nil)
    }

    @Test func `no field is new to the packing`() {
        let manifest = Self.archive(1)[0]
        let values: [Any] = [
            FileEntry(file: manifest.file).fields,
            PlacementState(notBefore: .zero, number: 0, needsOtherTrackers: false), manifest.posting,
        ]
        #expect(values.map { Mirror(reflecting: $0).children.count } == [24, 17, 13])
    }

    @Test func `an archive gets its copies within a minute, and another publisher does not wait behind it`() {
        var world = World(3, seed: 1)
        let (archive, other) = (Self.archive(1500), Self.archive(1, by: 1)[0])
        for manifest in archive { world.post(manifest, on: 0) }
        world.post(other, on: 1)
        world.run(for: .seconds(60)) { $0.holders(of: other.file).count == 3 }
        #expect(archive.count { world.holders(of: $0.file).count == 3 } < 1000)
        world.run(for: .seconds(60))
        #expect((archive + [other]).allSatisfy { world.holders(of: $0.file).count == 3 })
    }

    @Test func `a member that returns gets the archive that was posted meanwhile, and restarts lose nothing`() {
        var settings = World.Settings()
        (settings.limits.filesPerStep, settings.limits.unpacked, settings.limits.placements) = (10, 20, 4)
        var world = World(3, settings: settings, seed: 2)
        let archive = Self.archive(95, replicas: 3)
        world.crash(2, after: .zero, for: .seconds(100))
        world.run(for: .seconds(5))
        for manifest in archive { world.post(manifest, on: 0) }
        for node in [0, 1, 2] {
            world.run(for: .seconds(200))
            #expect(archive.allSatisfy { world.holders(of: $0.file) == [0, 1, 2] })
            #expect(world.nodes.allSatisfy { $0.harness.catalogue.routes.allSatisfy { $0.holders.count == 2 } })
            world.crash(node, after: .zero, for: .seconds(10))
        }
    }

    @Test func `files that nobody can take need no timers of their own`() {
        var limits = FileCatalogue.Limits()
        limits.filesPerStep = 10
        var node = CatalogueHarness(
            own: Sample.node(0), members: [], holdings: Self.archive(50).map { $0.holding(isOwn: true) }, limits: limits
        )
        while let deadline = node.catalogue.nextDeadline, deadline < .zero + .seconds(60) {
            node.now = deadline
            node.tell(.wake)
        }
        #expect(node.catalogue.routes.count == 50)
        #expect(node.catalogue.nextDeadline ?? .zero > .zero + .seconds(1000))
    }

    /// A node without members that holds 55 files of node 1, and visits ten in a step.
    private func holder(isOwn: Bool = false) -> CatalogueHarness {
        var limits = FileCatalogue.Limits()
        limits.filesPerStep = 10
        var node = CatalogueHarness(
            own: Sample.node(isOwn ? 1 : 0), members: [],
            holdings: Self.archive(55, by: 1).map { $0.holding(isOwn: isOwn) }, limits: limits)
        node.wait(.seconds(60))
        #expect(node.catalogue.routes.count == 55)
        return node
    }

    @Test(arguments: [FileCatalogue.Event.ban([Sample.node(1)]), .file(.deny(.publisher(Sample.node(1))))])
    func `a ban or denial takes steps, and reaches all files without a pause`(event: FileCatalogue.Event) {
        var node = holder()
        node.tell(event)
        #expect(node.catalogue.routes.count == 45 && node.catalogue.isCatchingUp)
        node.wait(.milliseconds(10))
        #expect(node.catalogue.routes.isEmpty && node.catalogue.entries.stored.isEmpty && !node.catalogue.isCatchingUp)
    }

    @Test func `leaving takes steps, and counts every file even if the time is up`() {
        var node = holder(isOwn: true)
        let first = node.tell(.leave(by: node.now))
        #expect(first.count { if case .sign = $0 { true } else { false } } == 10)
        #expect(node.wait(.seconds(5)).count { $0 == .left } == 1)
        let named = Array(node.catalogue.entries.stored.prefix(HandoverProgress.namedFiles))
        #expect(node.catalogue.handover?.alone == HandoverProgress.Alone(count: 55, own: 55, ownFiles: named))
        #expect(node.catalogue.handover?.of == 55)
    }

    @Test func `a full table is shared evenly, although only samples are looked at`() {
        var limits = FileCatalogue.Limits()
        (limits.filesPerStep, limits.files) = (8, 100)
        var node = CatalogueHarness(own: Sample.node(0), members: [], limits: limits)
        for manifest in Self.archive(10, by: 1) + Self.archive(90, by: 2) + Self.archive(40, by: 3) {
            node.announce(manifest.posting, by: manifest.posting.publisher)
        }
        let publishers = node.catalogue.routes.map(\.posting.publisher)
        #expect([1, 2, 3].map { number in publishers.count { $0 == Sample.node(number) } } == [10, 50, 40])
    }

    @Test func `after a restart, a reader's file does not wait for the confirmation of all others`() throws {
        let archive = Self.archive(3 * UInt64(CatalogueRequest.confirmLimit), by: 1)
        var node = CatalogueHarness(own: Sample.node(0), holdings: archive.map { $0.holding() })
        node.tell(.member(Sample.facts(Sample.node(1))))
        let first = try #require(node.tell(.start(Sample.wall)).calls.first)
        let wanted = try #require(archive.map(\.file).max())
        node.tell(.wanted(wanted))
        let second = try #require(
            node.tell(.answered(first.id, .believed(.confirmed([], [], unknown: [])))).calls.first)
        #expect(node.tell(.answered(second.id, .believed(.confirmed([], [], unknown: [])))).outcomes == [.settled])
    }
}
