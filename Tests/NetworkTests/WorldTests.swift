import Foundation
import IOTestSupport
import Primitives
import Testing

extension NetworkTests {
    /// Checks that a simulated network behaves like a real one. Otherwise, its results would be worth little.
    @Suite("A virtual world") struct Worlds {
        /// The values that are compared.
        private struct Figures {
            /// The median time between two exchanges of the same neighbours, in seconds.
            var interval: Double
            /// The mean size of pulses and replies, with the headers of IP and UDP.
            var bytes: Double
            /// The median time from a death to the first and third failure vote, in seconds.
            var firstVerdict: Double
            var thirdVerdict: Double

            var rows: [(name: String, unit: String, value: Double)] {
                [
                    ("from pulse to pulse", "s", interval), ("a pulse", "bytes", bytes),
                    ("first verdict after a death", "s", firstVerdict),
                    ("third verdict after a death", "s", thirdVerdict),
                ]
            }
        }

        /// The same nodes as in `topology/neighbours.yaml`.
        private static let plans = (1...5).map { number in
            NodePlan(
                name: "neighbour-\(number)", country: "DE", allowance: "10GB/month",
                flags: ["--share", "8GB", "--pulse", "2s", "--log", "debug"])
        }
        private static let topology = URL(filePath: #filePath).appending(path: "../../../topology/neighbours.yaml")
            .standardized.path(percentEncoded: false)
        private static let watched = Duration.seconds(20)
        private static let deaths = 7
        private static let tolerance = 0.15

        @Test(.enabled(if: Wiretap.obstacle == nil, "\(Wiretap.obstacle ?? "")"))
        func `shows what five processes show: pulses of the same size, and three votes after each death`()
            async throws
        {
            let simulated = try await Self.simulated()
            try await TestNetwork.with(Self.plans) { network in
                let real = try await Self.measured(network)
                for (real, simulated) in zip(real.rows, simulated.rows) {
                    let ratio = real.value / simulated.value
                    figure(
                        "\(real.name):",
                        String(
                            format: "real %.3f %@, simulated %.3f, %+.1f %%", real.value, real.unit, simulated.value,
                            (ratio - 1) * 100))
                    reportTiming("\(real.name), % off the simulation", (ratio - 1).magnitude * 100)
                }
                #expect((real.bytes / simulated.bytes - 1).magnitude <= Self.tolerance)
            }
        }

        @Test
        func `is lived through with exit status 1 where a promise was broken, and 0 where none was`() async throws {
            let directory = try TemporaryDirectory("world")
            defer { directory.remove() }
            let deaf = directory.url.appending(path: "deaf.yaml")
            let lines = [
                "days: 0.06", "pulse: 1s", "nodes: [{name: node, count: 2}]", "links: {loss: 100 %}",
                "files: [{name: film, length: 1MB, publisher: node, posted: 1min}]",
            ]
            try Data(lines.joined(separator: "\n").utf8).write(to: deaf)
            let broken = try await Self.simulate(deaf.path(percentEncoded: false), "--json")
            #expect(broken.status == 1 && broken.errors.contains("A promise was broken in this world"))
            #expect(broken.output.contains("\"violations\""))
            let kept = try await Self.simulate("--swarm", "--seeds", "1-2")
            #expect(kept.status == 0 && kept.output == "2 worlds, and no promise was broken.\n", "\(kept)")
        }

        @Test
        func `is compared with those of other seeds, each as it is by itself`() async throws {
            let directory = try TemporaryDirectory("world")
            defer { directory.remove() }
            let path = directory.url.appending(path: "small.yaml")
            let lines = [
                "name: Small", "days: 0.06", "pulse: 10s", "nodes: [{name: node, count: 3, share: 1GB}]",
                "clients: [Berlin]", "files: [{name: film, length: 1MB..9MB, publisher: node, posted: 1min}]",
                "demand: {requests: 2000/day}",
            ]
            try Data(lines.joined(separator: "\n").utf8).write(to: path)
            let topology = path.path(percentEncoded: false)
            let several = try await Self.simulate(topology, "--seeds", "4-6", "--json")
            #expect(several.status == 0, "\(several.errors)")
            let json = try JSONSerialization.jsonObject(with: Data(several.output.utf8)) as? [String: Any]
            let seeds = try #require(json?["seeds"] as? [[String: Any]])
            #expect(seeds.map { $0["seed"] as? String } == ["4", "5", "6"])
            let single = try await Self.simulate(topology, "--seed", "5", "--json")
            let report = try JSONSerialization.jsonObject(with: Data(single.output.utf8)) as? [String: Any]
            let service = try #require(report?["service"] as? [String: Any])
            let optimum = try #require(service["optimumBytes"] as? Int)
            #expect(optimum > 0 && seeds[1]["optimumBytes"] as? Int == optimum)
            let table = try await Self.simulate(topology, "--seeds", "4-6")
            #expect(table.output.hasPrefix("Small, 3 seeds."), "\(table.output)")
        }

        /// It computes for many seconds, and may get only a small part of a busy processor.
        private static func simulate(_ arguments: String...) async throws -> Outcome {
            try await Outcome.of(
                Program.path, ["simulate"] + arguments, environment: Program.environment, limit: .seconds(600))
        }

        // MARK: Virtual

        private static func simulated() async throws -> Figures {
            let outcome = try await simulate(topology, "--json")
            guard outcome.status == 0 else { throw NeverHappened(description: outcome.errors) }
            let world = try JSONDecoder().decode(View.World.self, from: Data(outcome.output.utf8))
            return Figures(
                interval: world.pulses.intervalSeconds.p50, bytes: world.pulses.meanBytes,
                firstVerdict: world.liveness.firstVerdictSeconds.p50,
                thirdVerdict: world.liveness.thirdVerdictSeconds.p50)
        }

        // MARK: Real

        private static func measured(_ network: TestNetwork) async throws -> Figures {
            let tap = try Wiretap(on: network.nodes.map(\.port))
            defer { tap.end() }
            // Wait until there is no more news to pass on.
            try await Task.sleep(for: .seconds(10))
            _ = tap.take()
            try await Task.sleep(for: watched)
            let datagrams = tap.take()
            let intervals = intervals(of: datagrams)
            let sizes = datagrams.map { Double($0.size) }
            let edges = network.nodes.count * (network.nodes.count - 1) / 2
            // Expects at least seven intervals for each pair of nodes, and two datagrams for each exchange.
            #expect(intervals.count >= edges * 7 && sizes.count >= 2 * intervals.count)
            var votes: [(first: Double, third: Double)] = []
            for number in 0..<deaths { votes.append(try await death(number, in: network)) }
            figure("verdicts after", votes.map { String(format: "%.2f and %.2f s", $0.first, $0.third) })
            return Figures(
                interval: middle(intervals), bytes: sizes.reduce(0, +) / Double(sizes.count),
                firstVerdict: middle(votes.map(\.first)), thirdVerdict: middle(votes.map(\.third)))
        }

        /// The times between exchanges. Requests and replies look alike from outside, but a reply follows at once.
        private static func intervals(of datagrams: [Wiretap.Datagram]) -> [Double] {
            var begun: [Set<UInt16>: ContinuousClock.Instant] = [:]
            var intervals: [Double] = []
            for datagram in datagrams {
                let edge: Set = [datagram.sender, datagram.receiver]
                guard let before = begun[edge] else {
                    begun[edge] = datagram.at
                    continue
                }
                guard datagram.at - before > .milliseconds(500) else { continue }
                intervals.append((datagram.at - before) / .seconds(1))
                begun[edge] = datagram.at
            }
            return intervals
        }

        /// Kills a node, and starts it again.
        /// - Returns: the seconds until the first and third failure vote of the others.
        private static func death(
            _ number: Int, in network: TestNetwork
        ) async throws -> (first: Double, third: Double) {
            let victim = network.nodes[1 + number % (network.nodes.count - 1)]
            let survivors = network.nodes.filter { $0 !== victim }
            let heard = try survivors.map { try votes(of: $0) }
            let died = ContinuousClock.now
            await victim.kill()
            var times: [Double] = []
            var waiting = Array(zip(survivors, heard))
            while times.count < 3 {
                guard died.duration(to: .now) < .seconds(20) else {
                    throw NeverHappened(description: "three verdicts against \(victim.name)")
                }
                try await Task.sleep(for: .milliseconds(10))
                let count = waiting.count
                try waiting.removeAll { try votes(of: $0) > $1 }
                times += Array(repeating: died.duration(to: .now) / .seconds(1), count: count - waiting.count)
            }
            try victim.start()
            try await victim.isUp()
            try await eventually("all know that \(victim.name) is back", within: .seconds(20)) {
                try await network.isComplete()
            }
            // Each death happens at another point of the interval between pulses.
            try await Task.sleep(for: .milliseconds(3000 + number * 900 % 2000))
            return (times[0], times[2])
        }

        private static func votes(of node: TestNode) throws -> Int {
            try String(contentsOf: node.log, encoding: .utf8).split(separator: "\n")
                .count { $0.contains("A node does not answer this one") }
        }

        private static func middle(_ values: [Double]) -> Double {
            let sorted = values.sorted()
            return sorted.isEmpty ? 0 : sorted[sorted.count / 2]
        }
    }
}
