internal import Primitives

/// Runs random scenarios, each generated from a seed. The scenarios combine faults in ways that a person would not
/// think of, and run with all checkers.
public struct RandomScenario: Sendable {
    /// The result of one seed.
    public struct Outcome: Sendable {
        public let seed: UInt64
        /// A line for each broken promise, with the checker, the virtual time, the node, and what happened.
        public let failures: [String]
        /// The name of the checker that failed first.
        public let checker: String?
        /// The hash over all events and actions with their whole content. `lines` is the number of events and actions.
        public let digest: UInt64
        public let lines: Int
        /// All events and actions as text, if logging was on.
        public let log: [String]

        /// The result in one line. A seed gives the same line in every process.
        public var line: String {
            let word = String(digest, radix: 16)
            let digest = String(repeating: "0", count: 16 - word.count) + word
            return "\(seed) \(digest) \(lines) \(checker ?? "ok")"
        }
    }

    /// Runs the random scenario of a seed, and then two small scenarios without faults, which check that copies follow
    /// demand, and readers speed. One has holders outside the network, one a crowd for a new file,
    /// and the last has readers of all kinds.
    public static func run(seed: UInt64, isLogging: Bool = false) -> Outcome {
        var story = RandomScenarioRun(RandomScenarioPlan(seed: seed), isLogging: isLogging)
        story.tell()
        var demand = DemandScenario(seed: seed, isLogging: isLogging)
        demand.run()
        var speed = SpeedScenario(seed: seed, isLogging: isLogging)
        speed.run()
        var outside = OutsideScenario(seed: seed, isLogging: isLogging)
        outside.run()
        let withReaders = [Topology(premiereOfSeed: seed), Topology(readersOfSeed: seed)].map { topology in
            var network = VirtualNetwork(topology, seed: seed)
            (network.eventHasher, network.isLogging) = (EventHasher(), isLogging)
            network.run(for: topology.length)
            return network
        }
        let networks = [story.network, demand.network, speed.network, outside.network] + withReaders
        let (violations, hashers) = (networks.flatMap(\.violations), networks.compactMap(\.eventHasher))
        return Outcome(
            seed: seed, failures: violations.map(\.description), checker: violations.first?.checker.rawValue,
            digest: hashers.reduce(0) { SeededGenerator.mix($0 ^ $1.digest) },
            lines: hashers.reduce(0) { $0 + $1.lines }, log: networks.flatMap(\.log))
    }
}
