import Catalogue
import Overlay
import Primitives
import Testing

@testable import Simulation

@Suite struct LookUpTests {
    @Test func `nobody is told that a file does not exist while it was not looked for`() {
        for seed in 1...5 as ClosedRange<UInt64> {
            var network = VirtualNetwork.settled(5, seed: seed)
            let file = network.post(.kibibytes(300), on: 0, replicas: 0)
            network.run(for: .seconds(5))
            let trackers = network.trackers(of: file)
            let asked = network.nodes.indices.first { $0 != 0 && !trackers.contains($0) }
            guard let asked else { continue }
            // A client asks for so many unknown files that all look-ups are in use.
            for batch in 0..<8 as Range<UInt64> {
                let ids = (0..<50).map { number in
                    network.ask(FileID(Bytes32(seed, batch, number, 7)), at: asked, near: nil)
                }
                network.run(for: .seconds(1)) { network in ids.allSatisfy { network.clients[$0]?.outcome != nil } }
                let unknown = ids.count { network.clients[$0]?.outcome == .notFound }
                let postponed = ids.count { network.clients[$0]?.isPostponed == true }
                #expect(unknown + postponed == 50)
                #expect(unknown == [50, 50, 50, 50, 50, 6, 0, 0][Int(batch)])
            }
            let outcome = network.answer(for: file, at: asked)
            guard case .postponed(let pause)? = outcome else {
                Issue.record("seed \(seed): \(outcome as Any)")
                continue
            }
            #expect(pause <= FileCatalogue.Constants.failedLookUpBudget.every)
            network.run(for: pause + .milliseconds(10))
            #expect(network.answer(for: file, at: asked).isServed)
            #expect(network.violations.isEmpty, "seed \(seed): \(network.violations)")
        }
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func `a node that has just begun a copy turns no reader away`(seed: UInt64) {
        var network = VirtualNetwork.settled(8, seed: seed)
        let file = network.post(.mebibytes(2), on: 0, replicas: 3)
        var clients: [ClientID] = []
        for _ in 0..<400 where clients.count < 60 {
            for index in 1..<8 where network.manifest(of: file, at: index) != nil {
                clients.append(network.ask(file, at: index, near: network.nodes[index].place))
            }
            network.run(for: .milliseconds(10))
        }
        network.run(for: .seconds(60))
        let refusals = clients.map { network.clients[$0]?.outcome }.filter { !$0.isServed }
        #expect(clients.count >= 60 && refusals == [])
    }
}

extension VirtualClient {
    fileprivate var isPostponed: Bool {
        if case .postponed? = outcome { true } else { false }
    }
}

extension VirtualNetwork {
    fileprivate mutating func answer(for file: FileID, at index: Int) -> VirtualClient.Outcome? {
        let id = ask(file, at: index, near: nil)
        _ = run(for: .seconds(10)) { $0.clients[id]?.outcome != nil }
        return clients[id]?.outcome
    }
}
