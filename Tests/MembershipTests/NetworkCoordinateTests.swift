import Foundation
import Primitives
import TestSupport
import Testing

@testable import Membership

/// Measured round trips between real hosts, as a tab-separated matrix: a header with the hosts' names from the fourth
/// column on, then a row for each host.
private struct Delays {
    /// Milliseconds; nil if unknown.
    let rows: [[Double?]]

    /// The path in `POTLUCK_LATENCY`, or a file beside the repository.
    static let path =
        ProcessInfo.processInfo.environment["POTLUCK_LATENCY"]
        ?? URL(filePath: #filePath).appending(path: "../../../../shared/latency/planetlab490.tsv").standardized.path

    /// A fast selection of hosts, or all of them if `POTLUCK_LATENCY` is set.
    static let hosts = ProcessInfo.processInfo.environment["POTLUCK_LATENCY"] == nil ? 90 : .max

    static var isThere: Bool { FileManager.default.fileExists(atPath: path) }

    /// Reads the rows of at most this many hosts, evenly spread over the file.
    init(hosts limit: Int) throws {
        let text = try String(contentsOfFile: Self.path, encoding: .utf8)
        let all = text.split(separator: "\n").dropFirst()
        let step = max(1, all.count / limit)
        let chosen = Array(stride(from: 0, to: all.count, by: step).prefix(limit))
        let lines = Array(all)
        rows = chosen.map { row in
            let cells = lines[row].split(separator: "\t", omittingEmptySubsequences: false).dropFirst(3).map {
                Double($0)
            }
            return chosen.map { cells[$0] }
        }
    }

    func between(_ one: Int, _ other: Int) -> Double? {
        guard let delay = rows[one][other] ?? rows[other][one], delay > 0 else { return nil }
        return delay
    }
}

/// Compares the coordinates that the membership protocol learns from pulses with the measured round trips.
@Suite struct CoordinateTests {
    /// The quality of predictions: from the present coordinates of all nodes, and from the coordinates in each node's
    /// own table.
    private struct Quality {
        var samples = 0.0
        var error = 0.0
        var penalty = 0.0
        var errorByTables = 0.0
        var penaltyByTables = 0.0

        var row: String {
            [samples, error, penalty, errorByTables, penaltyByTables]
                .map { String(format: "%.3f", $0) }.joined(separator: "\t")
        }
    }

    private func quality(_ world: World, _ delays: Delays) -> Quality {
        var generator = SeededGenerator(seed: 7)
        var quality = Quality()
        let coordinates = world.nodes.map { $0.membership.vivaldi.coordinate }
        (quality.error, quality.penalty) = judge(world, delays, using: &generator) { coordinates[$1] }
        (quality.errorByTables, quality.penaltyByTables) = judge(world, delays, using: &generator) { observer, other in
            world.nodes[observer].membership[world.ids[other]]?.status?.value.coordinate
        }
        quality.samples = samples(world)
        return quality
    }

    /// The mean number of round trips that a node has learnt from.
    private func samples(_ world: World) -> Double {
        Double(world.nodes.reduce(0) { $0 + $1.membership.roundTripsMeasured }) / Double(world.nodes.count)
    }

    /// The median relative error, and the mean penalty in milliseconds: of three nodes, how much farther than the
    /// nearest is the one that the coordinates choose.
    private func judge(
        _ world: World, _ delays: Delays, using generator: inout SeededGenerator,
        coordinate: (Int, Int) -> NetworkCoordinate?
    ) -> (Double, Double) {
        var errors: [Double] = []
        var penalties: [Double] = []
        for observer in world.nodes.indices {
            guard let own = world.nodes[observer].membership.vivaldi.coordinate else { continue }
            func foretold(_ other: Int) -> Double? { coordinate(observer, other).map { own.milliseconds(to: $0) } }
            for other in world.nodes.indices where other != observer {
                guard let truth = delays.between(observer, other) else { continue }
                errors.append(foretold(other).map { ($0 - truth).magnitude / truth } ?? 1)
            }
            for _ in 0..<40 {
                let replicas = (0..<3).map { _ in Int.random(in: world.nodes.indices, using: &generator) }
                    .filter { $0 != observer && delays.between(observer, $0) != nil }
                let nearest = replicas.compactMap { delays.between(observer, $0) }.min()
                let chosen = replicas.min { foretold($0) ?? 155 < foretold($1) ?? 155 }
                guard let nearest, let chosen, let met = delays.between(observer, chosen) else { continue }
                penalties.append(met - nearest)
            }
        }
        guard !errors.isEmpty, !penalties.isEmpty else { return (1, 1_000) }
        return (errors.sorted()[errors.count / 2], penalties.reduce(0, +) / Double(penalties.count))
    }

    @Test(.enabled(if: Delays.isThere, "there is no ../shared/latency/planetlab490.tsv"))
    func `round trips between real hosts are foretold to a tenth`() throws {
        let delays = try Delays(hosts: Delays.hosts)
        var settings = MembershipProtocol.Settings(pulse: .seconds(60))
        settings.viewLimit = 6
        let network = World.Network(
            delay: .zero ... .zero,
            extraDelay: { one, other, generator in
                // Half of the round trip in each direction, and sometimes a queue.
                let isQueued = Double.random(in: 0..<1, using: &generator) < 0.05
                let queue = isQueued ? Double.random(in: 0...50, using: &generator) : 0
                return .milliseconds((delays.between(one, other) ?? 200) / 2 + queue)
            })
        var world = World.settled(delays.rows.count, seed: 1, settings: settings, network: network)
        print("samples\terror\tpenalty\terror by tables\tpenalty by tables")
        var last = Quality()
        var own = last
        for wanted in [10.0, 30, 60, 100, 200, 300] {
            while last.samples < wanted {
                world.run(for: .seconds(30))
                last.samples = samples(world)
            }
            last = quality(world, delays)
            print(last.row)
            if wanted == 200 { own = last }
        }
        #expect(own.error <= 0.11 && own.penalty <= 4)
        // The coordinates in the tables are older, because nodes send theirs only now and then.
        #expect(last.errorByTables <= 0.11 && last.penaltyByTables <= 4)
    }
}
