import Allowance
import Primitives
import Testing

@testable import Simulation

@Suite struct OutsideTests {
    /// Half an hour of a project with five volunteers.
    private func report(_ role: String, files: String, demand: String, faults: String = "[]", seed: UInt64 = 1) throws
        -> WorldReport
    {
        let yaml = """
            nodes:
              - {name: project, location: Zurich, share: 200MB}
              - {name: volunteer, count: 5, location: world, \(role.hasPrefix("mirrors") ? "" : "share: 250MB..400MB,") \(role)}
            clients: world
            files: \(files)
            demand: \(demand)
            faults: \(faults)
            """
        var world = World(try Topology(yaml: yaml, file: "x.yaml", seed: seed) { _ in nil })
        world.run(for: .seconds(1800))
        let report = world.report()
        #expect(report.violations == [])
        return report
    }

    private let archive = "{name: older, count: 15, length: 5MB, publisher: project}"

    @Test(arguments: ["release", "older-7"], [1, 2] as [UInt64])
    func `five supporters serve a crowd as well as five members`(file: String, seed: UInt64) throws {
        let served = try ["supports: project", ""].map {
            try report(
                $0, files: "[{name: release, length: 5MB, publisher: project, posted: 5min}, \(archive)]",
                demand: "{crowds: [{file: \(file), at: 6min, for: 10min, requests: 200}]}", seed: seed
            ).service.served
        }
        // The project alone could serve 34.
        #expect(served[0] >= served[1] - 6 && served[0] >= 194, "\(served)")
    }

    @Test func `a crowd that comes before the first copy waits for it`() throws {
        let report = try report(
            "supports: project", files: "[{name: release, length: 2MB, publisher: project, posted: 60s}]",
            demand: "{crowds: [{file: release, at: 61s, for: 1s, requests: 150}]}")
        #expect(report.service.served == 150 && report.service.returned == 0)
    }

    @Test(arguments: ["stale", "parked", "crash"]) func `readers go to the last mirror that works`(fault: String) throws
    {
        let report = try report(
            "mirrors: project", files: "[\(archive)]",
            demand:
                "{crowds: [{file: older-1, at: 1min, for: 4min, requests: 50}, {file: older-1, at: 6min, for: 10min, requests: 150}]}",
            faults: "[{kind: \(fault), who: {some: 4, of: volunteer}, at: 6min}]")
        #expect(report.service.served == 200)
    }

    @Test func `without readers, an archive at supporters costs a twentieth of the share at most`() throws {
        let spent = try report("supports: project", files: "[\(archive)]", demand: "{}").spent
        #expect((.megabytes(5) ... .megabytes(10)).contains(spent[.replication]))
    }

    @Test(arguments: [
        "supports: nobody", "supports: volunteer", "mirrors: nobody", "mirrors: project, disk: 1GB", "amount: 1GB",
    ]) func `an unknown publisher, or a key of another kind of node, is refused`(
        role: String
    ) {
        #expect(throws: TopologyError.self) { try report(role, files: "[]", demand: "{}") }
    }

    @Test func `random scenarios keep all promises, and holders outside the network serve, lie and run out in them`() {
        var seen: Set<String> = []
        for seed in 1...12 as ClosedRange<UInt64> {
            var scenario = OutsideScenario(seed: seed)
            scenario.run()
            let network = scenario.network
            #expect(network.violations == [], "seed \(seed)")
            for (index, node) in network.nodes.enumerated() where !node.isMember {
                if network.clients.values.contains(where: { $0.outcome == .served(by: node.id) }) {
                    seen.insert(node.machine.role.isSupporter ? "supporter" : "mirror")
                }
                if node.isExcluded { seen.insert("excluded") }
                if network.measures.spent[index].sum > node.share / 2 { seen.insert("low") }
            }
        }
        #expect(seen == ["supporter", "mirror", "excluded", "low"])
    }
}
