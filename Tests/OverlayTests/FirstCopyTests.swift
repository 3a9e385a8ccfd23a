import Allowance
import Catalogue
import Overlay
import Primitives
import Testing

@testable import Simulation

@Suite("Copies that a publisher pays for") struct FirstCopyTests {
    private func world(_ yaml: String, hours: Int) throws -> World {
        var world = World(try Topology(yaml: "pulse: 5min\n" + yaml, file: "copies.yaml", seed: 1) { _ in nil })
        world.run(for: .seconds(hours * 3600))
        return world
    }

    private func copied(_ world: World) -> [Int] {
        world.network.workload.posted.indices.filter { !world.network.replicaHolders(ofFile: $0).isEmpty }
    }

    @Test func `are the newest within a twentieth of its share, also after restarts, and the rest at the period's end`()
        throws
    {
        let files = (0..<12).map { "  - {name: f\($0), length: 20MB, publisher: anna, posted: \($0 + 1)min}" }
        var world = try world(
            """
            days: 30
            nodes: [{name: anna, share: 1GB}, {name: ben, share: 1GB, starts: 1h}]
            faults: [{kind: crash, at: 3h, for: 1min, every: 5d}]
            files:
            \(files.joined(separator: "\n"))
            """, hours: 27 * 24)
        #expect(copied(world) == [9, 10, 11])
        // Asking again and again must not cost much either.
        #expect(world.network.measures.spent[0].replication < .megabytes(70))
        world.run(for: .seconds(71 * 3600))
        #expect(copied(world).count == 12)
    }

    @Test func `begin with the file that is read, when a friend joins during a crowd`() throws {
        var world = try world(
            """
            nodes: [{name: anna, share: 1GB}, {name: ben, share: 2000GB, starts: 4h}]
            clients: [Berlin]
            files:
              - {name: film, length: 20MB, publisher: anna, posted: 1min}
              - {name: old, count: 100, length: 10MB, publisher: anna, posted: 2min}
            demand: {crowds: [{file: film, at: 1h, for: 12h, requests: 130}]}
            """, hours: 14)
        #expect(world.report().service.publishers.map(\.served) == [130])
    }

    @Test(arguments: ["1GB", "8GB"]) func `of a film that is a fifth of the share come before its crowd has taken that`(
        friends: String
    ) throws {
        var world = try world(
            """
            nodes: [{name: studio, share: 1GB}, {name: friend, count: 2, share: \(friends)}]
            clients: [Berlin]
            files:
              - {name: film, length: 200MB, publisher: studio, posted: 1h}
              - {name: old, count: 12, length: 10MB, publisher: studio, posted: 2min}
            demand: {downlink: 16Mbit, crowds: [{file: film, at: 2h, for: 1h, requests: 100}]}
            """, hours: 4)
        #expect(copied(world).contains(0))
        #expect(world.report().service.publishers[0].served > 6, "alone, it serves four")
    }

    @Test func `do not begin if the share cannot pay to the end`() throws {
        let world = try world(
            """
            nodes: [{name: anna, share: 1GB}, {name: ben, share: 2000GB, starts: 3h}]
            clients: [Berlin]
            files:
              - {name: old, length: 10MB, publisher: anna, posted: 1min, withdrawn: 150min}
              - {name: long, length: 300MB, publisher: anna, posted: 4h}
              - {name: short, length: 20MB, publisher: anna, posted: 5h}
            demand: {crowds: [{file: old, at: 1h, for: 1h, requests: 100}, {file: long, at: 250min, for: 30min, requests: 9}]}
            """, hours: 6)
        let long = try #require(world.network.workload.posted[1])
        #expect(world.network.nodes[0].process?.overlay.catalogue.delay(ofCopying: long) == .unpayable)
        #expect(copied(world) == [2] && world.network.measures.spent[0].replication < .megabytes(25))
    }

    @Test(arguments: ["2000GB", "8GB"]) func `are not passed on by a small friend of a large publisher`(share: String)
        throws
    {
        let world = try world(
            """
            nodes: [{name: large, share: \(share)}, {name: small, count: 3, share: 1GB}]
            files: [{name: film, count: 10, length: \(share == "8GB" ? 30 : 80)MB, publisher: large, posted: 10min}]
            """, hours: 2)
        #expect(copied(world).count == 10)
        // Acknowledgements cost a thirtieth of the files, and passing on would cost two thirds.
        let spent = world.network.measures.spent[1...].map(\.replication)
        #expect(spent.allSatisfy { $0 < .megabytes(40) }, "\(spent)")
    }
}
