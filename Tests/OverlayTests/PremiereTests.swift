import Allowance
import Primitives
import Testing

@testable import Simulation

/// The publisher needs 40 s to send the film once, and 16 minutes to send it to all readers.
@Suite("A crowd for a new film") struct PremiereTests {
    private func world(friends: Int = 2, role: String = "", faults: String = "[]", seed: UInt64 = 1) throws -> World {
        let yaml = """
            nodes:
              - {name: studio, location: Berlin, share: 100GB, uplink: 20Mbit}
              - {name: friend, count: \(friends), location: Frankfurt, share: 100GB, uplink: 400Mbit\(role)}
            clients: [Berlin]
            files: [{name: film, length: 100MB, publisher: studio, posted: 600s, replicas: \(friends)}]
            demand: {downlink: 100Mbit, resume: true, crowds: [{file: film, at: 603s, for: 5s, requests: 24}]}
            faults: \(faults)
            """
        var world = World(try Topology(yaml: yaml, file: "premiere.yaml", seed: seed) { _ in nil })
        world.run(for: .seconds(2400))
        return world
    }

    @Test(arguments: [2, 4], 1...3 as ClosedRange<UInt64>)
    func `is served by friends while they copy it, and the publisher sends it about once`(friends: Int, seed: UInt64)
        throws
    {
        var world = try world(friends: friends, seed: seed)
        let (report, spent) = (world.report(), world.network.measures.spent[0])
        #expect(report.violations.isEmpty && report.service.publishers.map(\.served) == [24])
        #expect(spent.serving + spent.replication < .megabytes(150))
        let median: Double? = report.service.downloads.network.median
        #expect(median ?? .infinity < 55)
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>) func `is served by a supporter while it copies it`(seed: UInt64)
        throws
    {
        var world = try world(friends: 1, role: ", supports: studio", seed: seed)
        let (report, spent) = (world.report(), world.network.measures.spent[0])
        #expect(report.violations.isEmpty && report.service.publishers.map(\.served) == [24])
        // A supporter does not measure its publisher's line, so four readers have to show that it is full.
        #expect(spent.serving < .megabytes(410) && spent.replication < .megabytes(110))
        let median: Double? = report.service.downloads.network.median
        #expect(median ?? .infinity < 55)
    }

    @Test(arguments: ["crash", "pause"], ["", ", supports: studio"]) func `is served although a filling friend fails`(
        kind: String, role: String
    ) throws {
        var world = try world(role: role, faults: "[{kind: \(kind), who: friend-1, at: 620s, for: 100s}]")
        let report = world.report()
        #expect(report.violations.isEmpty && report.service.publishers.map(\.served) == [24])
    }
}
