import Foundation
import Primitives
import Simulation
import Synchronization

/// Simulates many random worlds, each made from a seed. Two processes simulate each world, and their reports must be
/// equal.
///
/// A process prints the report of a seed before it begins with the next seed. So if a process crashes on a failed
/// precondition, the first seed without a report caused the crash.
final class RandomScenarioRuns: Sendable {
    /// A problem that was found with a seed.
    typealias Failure = (seed: UInt64, sentence: String)

    private struct State {
        var jobs: [SeedRange]
        /// The first report on each seed, kept until the second process has reported too.
        var said: [UInt64: [String]] = [:]
        var failures: [Failure] = []
        var done = 0
    }

    private let state: Mutex<State>
    private let display: ProgressDisplay
    private let processes: SimulationProcesses

    /// How many seeds a process simulates. With fewer, much of the time would be spent on starting processes.
    private static let seedsEach: UInt64 = 8
    /// The run stops after this number of failures.
    static let failureLimit = 100

    init(_ seeds: SeedRange) throws {
        processes = try SimulationProcesses()
        display = ProgressDisplay("Swarm", total: ByteCount(seeds.seeds.count * 2), unit: .items("worlds", each: 2))
        let parts = seeds.parts(of: Self.seedsEach)
        // The jobs are in reverse order, because they are taken from the end. Each is listed twice in a row, because
        // each seed runs twice.
        state = Mutex(State(jobs: parts.reversed().flatMap { [$0, $0] }))
    }

    /// Runs as many processes at a time as there are cores.
    /// - Returns: the failures in the order of the seeds.
    func run() -> [Failure] {
        processes.onAllCores {
            while let job = next() { perform(job) }
        }
        display.end()
        return state.withLock { $0.failures }.sorted { $0 < $1 }
    }

    func end() {
        display.end()
        processes.end()
    }

    private func next() -> SeedRange? {
        processes.isEnded
            ? nil : state.withLock { $0.failures.count >= Self.failureLimit ? nil : $0.jobs.popLast() }
    }

    private func perform(_ part: SeedRange) {
        var left = part.seeds
        while true {
            let seed = runSimulation(SeedRange(left))
            guard seed <= left.upperBound else { return }
            // The process ended while it simulated this seed. Continue with the next seed.
            tell(seed, ["\(seed) ended", "\tthe process that simulated it ended by itself"])
            guard seed < left.upperBound, !processes.isEnded else { return }
            left = seed + 1...left.upperBound
        }
    }

    /// - Returns: the first seed without a report.
    private func runSimulation(_ part: SeedRange) -> UInt64 {
        var seed = part.seeds.lowerBound
        var lines: [String] = []
        var rest = Data()
        processes.run(["simulate", "--swarm", "--once", "--seeds", part.description]) { data in
            rest += data
            while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
                let line = String(decoding: rest[..<end], as: UTF8.self)
                rest = Data(rest[(end + 1)...])
                guard line.isEmpty else {
                    lines.append(line)
                    continue
                }
                // An empty line ends the report of a seed.
                tell(seed, lines)
                lines = []
                seed += 1
            }
        }
        return seed
    }

    private func tell(_ seed: UInt64, _ lines: [String]) {
        let done = state.withLock { state in
            guard !processes.isEnded else { return state.done }
            state.done += 1
            guard let first = state.said.removeValue(forKey: seed) else {
                state.said[seed] = lines
                return state.done
            }
            let complaints = lines.filter { $0.hasPrefix("\t") }.map { String($0.dropFirst()) }
            if first != lines {
                state.failures.append((seed, "two processes had different results"))
            }
            state.failures += complaints.prefix(1).map { (seed, $0) }
            return state.done
        }
        display.update(ByteCount(done))
    }
}

extension RandomScenario.Outcome {
    /// The lines that a process prints about a seed. The first line must be the same in both processes. Each failure
    /// follows on a line that begins with a tab. An empty line ends the report.
    var told: [String] { [line] + failures.map { "\t" + $0 } + [""] }
}
