import Allowance
import Catalogue
import Overlay
import Primitives
import Testing

@testable import Simulation

/// All three trackers of a file have used up their allowance for answers.
@Suite struct SubstituteTrackerTests {
    private struct Scene {
        var network: VirtualNetwork
        let file: FileID
        let trackers: [Int]

        /// Posts files until the publisher is no tracker of the last one.
        init(seed: UInt64, replicas: UInt8) {
            network = VirtualNetwork.settled(10, seed: seed)
            var file = network.post(.kibibytes(300), on: 0, replicas: replicas)
            while network.trackers(of: file).contains(0) {
                file = network.post(.kibibytes(300), on: 0, replicas: replicas)
            }
            network.run(for: .seconds(10))
            (self.file, trackers) = (file, network.trackers(of: file))
        }

        /// The nodes that have to look the file up.
        var others: [Int] { network.nodes.indices.filter { !trackers.contains($0) } }

        mutating func exhaust(_ indices: [Int]) {
            for index in indices {
                let run = network.currentRun(of: index)
                while network.canAnswerRequests(run) {
                    _ = network.nodes[index].process?.publicServer.meter.record(
                        .kibibytes(16), for: .overlay,
                        in: network.nodes[index].process?.publicServer.meter.usage.periodNumber ?? 0)
                    network.run(for: .milliseconds(1))
                }
                network.run(for: .seconds(15))
            }
        }

        /// Leaves the nodes nothing for requests or announcements, neither of the overlay's class nor of that for copies.
        mutating func silence(_ indices: [Int]) {
            for index in indices {
                while network.nodes[index].process?.publicServer.meter.canAnnounce == true {
                    _ = network.nodes[index].process?.publicServer.meter.record(
                        .kibibytes(16), for: .overlay,
                        in: network.nodes[index].process?.publicServer.meter.usage.periodNumber ?? 0)
                }
                var size = ByteCount.gigabytes(1)
                while size > .zero {
                    if network.nodes[index].process?.publicServer.meter.admitAsReplication(size) != true {
                        size = ByteCount(size.bytes / 2)
                    }
                }
            }
            network.run(for: .seconds(15))
        }

        /// Leaves the node nothing of the overlay's class.
        mutating func drain(_ index: Int) {
            silence([index])
            var size = network.nodes[index].share
            while size > .zero {
                if !network.reserve(size, for: .overlay, at: network.currentRun(of: index)) { size = size / 2 }
            }
        }

        mutating func outcomes(for file: FileID) -> [VirtualClient.Outcome?] {
            let all = network.askEverywhere(for: file)
            return others.map { all[$0] }
        }
    }

    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    func `an existing file is still found everywhere`(seed: UInt64) {
        var scene = Scene(seed: seed, replicas: 0)
        scene.exhaust(seed % 2 == 0 ? scene.trackers : scene.trackers.reversed())
        let outcomes = scene.outcomes(for: scene.file)
        #expect(outcomes.allSatisfy { $0.isServed }, "\(outcomes)")
        #expect(scene.network.violations.isEmpty, "\(scene.network.violations)")
    }

    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    func `the file is still found after the substitute has restarted or is exhausted too`(seed: UInt64) throws {
        var scene = Scene(seed: seed, replicas: 0)
        scene.exhaust(scene.trackers)
        let catalogue = try #require(scene.network.nodes[scene.trackers[2]].process?.overlay.catalogue)
        let substitute = scene.network.index(of: try #require(catalogue.trackers(of: scene.file).last))
        #expect(!scene.trackers.contains(substitute))
        if seed % 2 == 0 {
            scene.network.crash(substitute)
            scene.network.start(substitute)
            scene.network.run(for: .seconds(30))
        } else if substitute != 0 {
            scene.exhaust([substitute])
        }
        let outcomes = scene.outcomes(for: scene.file)
        #expect(outcomes.allSatisfy { $0.isServed }, "\(outcomes)")
    }

    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    func `a new posting gets its copies, and its withdrawal removes them`(seed: UInt64) {
        var scene = Scene(seed: seed, replicas: 0)
        scene.exhaust(scene.trackers)
        scene.network.post(scene.network.manifest(of: scene.file, at: 0), on: 0, replicas: 2)
        scene.network.run(for: .seconds(600))
        #expect(scene.network.holders(of: scene.file).count == 3)
        scene.network.withdraw(scene.file, on: 0)
        scene.network.run(for: .seconds(900))
        #expect(scene.network.holders(of: scene.file) == [])
        #expect(scene.network.violations.isEmpty, "\(scene.network.violations)")
    }

    enum Hardship: CaseIterable {
        /// Announcements have been refused for so long that they are repeated only every ten minutes.
        case longRefusals
        case nothingLeftToSend
        /// The trackers have forgotten the holders, and nobody knows that the others' URLs are right.
        case restartedTrackers
        case absentHolder
        /// Nothing of the overlay's class has been left for an hour.
        case drainedPublisher, drainedHolder
        /// The publisher has been unable even to send datagrams for an hour, and takes all members for dead.
        case mutePublisher
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>, Hardship.allCases)
    func `a withdrawal takes effect within a minute, although no member answers`(seed: UInt64, hardship: Hardship) {
        var scene = Scene(seed: seed, replicas: 4)
        scene.network.run(for: .seconds(120))
        let (everybody, holders) = (Array(scene.network.nodes.indices), scene.network.holders(of: scene.file))
        #expect(holders.count == 5)
        scene.exhaust(everybody)
        for _ in 0..<5 { _ = scene.network.post(.kibibytes(20), on: 0, replicas: 1) }
        scene.network.run(for: .seconds(1500))
        var absence: FaultID?
        switch hardship {
        case .longRefusals: break
        case .nothingLeftToSend: scene.silence(everybody)
        case .restartedTrackers:
            scene.silence(holders)
            for tracker in scene.trackers where !holders.contains(tracker) {
                scene.network.crash(tracker)
                scene.network.start(tracker)
                scene.exhaust([tracker])
            }
        case .drainedPublisher, .drainedHolder:
            scene.drain(hardship == .drainedHolder ? holders.max() ?? 0 : 0)
            scene.network.run(for: .seconds(3600))
        case .mutePublisher:
            scene.drain(0)
            while scene.network.nodes[0].process?.publicServer.meter.admitAsAnswer(ByteCount(100)) == true {}
            scene.network.run(for: .seconds(3600))
        case .absentHolder:
            absence = scene.network.begin(.partition(oneWay: false), on: holders.filter { $0 != 0 }.suffix(1))
            scene.network.run(for: .seconds(1800))
        }
        scene.network.withdraw(scene.file, on: 0)
        scene.network.run(for: .seconds(60))
        if let absence {
            #expect(scene.network.holders(of: scene.file).count == 1)
            scene.network.end(absence)
            scene.network.run(for: .seconds(1200))
        }
        #expect(scene.network.holders(of: scene.file) == [])
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>)
    func `a publisher that cannot ask for its holders still knows them after a restart`(seed: UInt64) {
        var scene = Scene(seed: seed, replicas: 3)
        scene.network.run(for: .seconds(120))
        func knownHolders() -> Int? {
            scene.network.nodes[0].process?.overlay.catalogue.route(of: scene.file)?.holders.count
        }
        let (everybody, before) = (Array(scene.network.nodes.indices), knownHolders())
        #expect(before ?? 0 >= 3)
        scene.silence(everybody)
        scene.network.run(for: .seconds(120))
        scene.network.crash(0)
        scene.network.start(0)
        scene.silence([0])
        scene.network.run(for: .seconds(60))
        #expect(knownHolders() == before)
    }

    @Test(arguments: 1...3 as ClosedRange<UInt64>)
    func `a substitute's ignorance does not prove that a file does not exist`(seed: UInt64) {
        var scene = Scene(seed: seed, replicas: 0)
        var unknown = FileID(Bytes32(0, 1, 2, 3))
        while Set(scene.network.trackers(of: unknown)) != Set(scene.trackers) {
            unknown = FileID(Bytes32(unknown.bytes.words.0 + 1, 1, 2, 3))
        }
        scene.exhaust(scene.trackers)
        for outcome in scene.outcomes(for: unknown) {
            if case .postponed? = outcome { continue }
            Issue.record("\(String(describing: outcome))")
        }
    }
}
