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
}
