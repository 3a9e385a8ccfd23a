import Catalogue
import Foundation
import Overlay
import Primitives
import Testing

@testable import Simulation

@Suite struct AbsenceTests {
    enum Absence: CaseIterable { case crash, crashWithoutPublisher, crashWithNewTrackers, pause, partition }

    /// With this variable, the nodes have their real limits, and so many files are withdrawn.
    private static let realCount = ProcessInfo.processInfo.environment["POTLUCK_WITHDRAWALS"].flatMap { Int($0) }

    private func network(seed: UInt64, nodes: Int = 5, keepsLists: Bool = true, filesPerStep: Int = 16)
        -> VirtualNetwork
    {
        var conditions = VirtualNetworkSettings()
        conditions.exchangesStatements = true
        if Self.realCount == nil {
            conditions.catalogueLimits.withdrawals = 8
            conditions.catalogueLimits.withdrawalsPerPublisher = 4
            if keepsLists {
                conditions.catalogueLimits.announcedAgain = 5
                conditions.catalogueLimits.filesPerStep = filesPerStep
                conditions.catalogueLimits.unpacked = 20
            }
        }
        return VirtualNetwork.settled(nodes, seed: seed, conditions: conditions) { _ in .gigabytes(100) }
    }

    private func post(_ count: Int, copies: UInt8, in network: inout VirtualNetwork) -> [FileID] {
        let files = (0..<count).map { _ in network.post(.kibibytes(1), on: 0, replicas: copies) }
        network.run(for: .seconds(150 + count / 20))
        #expect(files.allSatisfy { network.holders(of: $0).count > copies })
        return files
    }

    /// How many statements about files the nodes have sent since the log began.
    private func statementsSent(in network: VirtualNetwork) -> Int {
        network.log.count { $0.contains("CatalogueRequest.announce") || $0.contains("CatalogueRequest.confirm") }
    }

    @Test(arguments: Absence.allCases, realCount == nil ? [false, true] : [true])
    func `more withdrawals than the memory holds reach a holder that was away`(absence: Absence, keepsLists: Bool) {
        var network = network(seed: 1, keepsLists: keepsLists)
        var files = post(1 + (Self.realCount ?? 40), copies: 4, in: &network)
        let kept = files.removeLast()
        switch absence {
        case .crash, .crashWithoutPublisher, .crashWithNewTrackers: network.crash(4)
        case .pause: _ = network.begin(.pause, on: [4])
        case .partition: network.part([4])
        }
        network.run(for: .seconds(60))
        for file in files { network.withdraw(file, on: 0) }
        network.run(for: .seconds(1000))
        #expect((0..<5).map(network.heldWhole) == [1, 1, 1, 1, files.count + 1])
        if absence == .crashWithoutPublisher { network.crash(0) }
        if absence == .crashWithNewTrackers {
            for _ in 0..<8 { network.create(share: .gigabytes(100)) }
            network.introduceAll()
            for index in network.nodes.indices.dropFirst(5) { network.start(index) }
        }
        network.run(for: .seconds(60))
        if network.nodes[4].isUp {
            network.heal()
        } else {
            network.start(4)
            let asked = files.prefix(10).map { network.ask($0, at: 4, near: nil) }
            network.run(for: .seconds(20))
            #expect(!asked.contains { network.clients[$0]?.outcome.isServed == true })
        }
        network.run(for: .seconds(600))
        #expect(files.count { !network.copies(of: $0).isEmpty } == 0)
        #expect(network.askEverywhere(for: kept).allSatisfy { $0.isServed })
        #expect(network.violations.isEmpty, "\(network.violations.prefix(3))")
    }

    @Test(arguments: [false, true])
    func `a suspended holder serves only what still stands`(keepsLists: Bool) {
        var network = network(seed: 1, keepsLists: keepsLists)
        var files = post(41, copies: 4, in: &network)
        let kept = files.removeLast()
        _ = network.begin(.pause, on: [4])
        network.run(for: .seconds(60))
        for file in files { network.withdraw(file, on: 0) }
        network.run(for: .seconds(1000))
        network.heal()
        network.run(for: .milliseconds(5))
        #expect(files.allSatisfy { network.nodes[4].process?.overlay.catalogue.route(of: $0) == nil })
        let asked = (files + [kept]).map { network.ask($0, at: 4, near: nil) }
        network.run(for: .seconds(60))
        #expect(asked.filter { network.clients[$0]?.outcome.isServed == true } == asked.suffix(1))
        #expect(network.heldWhole(at: 4) == 1)
        #expect(network.violations.isEmpty, "\(network.violations.prefix(3))")
    }

    @Test(arguments: [[0], [2], [0, 1, 2, 3, 4]], [1, 120])
    func `unchanged files are neither announced nor confirmed after a restart`(nodes: [Int], seconds: Int) {
        var network = network(seed: 2)
        let files = post(40, copies: 2, in: &network)
        let holders = files.map(network.holders)
        network.isLogging = true
        for node in nodes { network.crash(node) }
        network.run(for: .seconds(seconds))
        for node in nodes { network.start(node) }
        network.run(for: .seconds(90))
        #expect(statementsSent(in: network) == 0)
        #expect(files.map(network.holders) == holders)
        for (file, holders) in zip(files, holders) {
            for node in holders + network.trackers(of: file) {
                #expect(network.knownHolders(of: file, at: node) == holders)
            }
        }
        network.post(.kibibytes(1), on: 0)
        network.run(for: .seconds(5))
        #expect(statementsSent(in: network) > 0)
        #expect(network.violations.isEmpty, "\(network.violations.prefix(3))")
    }

    @Test(arguments: [[0, 1, 2, 3], [3, 2, 1, 0], [2, 0, 3, 1]])
    func `nothing is copied when all nodes start in turn, and the first takes the others for dead`(order: [Int]) {
        var network = network(seed: 2, nodes: 4)
        let files = post(40, copies: 2, in: &network)
        let holders = files.map(network.holders)
        network.isLogging = true
        for node in order { network.crash(node) }
        for node in order {
            network.start(node)
            network.run(for: .seconds(60))
        }
        network.run(for: .seconds(900))
        // Without the publisher, holders have to confirm their copies.
        if order[0] == 0 { #expect(statementsSent(in: network) == 0) }
        #expect(files.map(network.holders) == holders)
        #expect(files.allSatisfy { network.askEverywhere(for: $0).allSatisfy(\.isServed) })
        #expect(network.violations.isEmpty, "\(network.violations.prefix(3))")
    }

    @Test func `nothing is announced when two members return in turn, and the others are slow to follow`() {
        // The members go through these files as slowly as through 200,000.
        var network = network(seed: 4, filesPerStep: 1)
        let files = post(400, copies: 4, in: &network)
        network.run(for: .seconds(120))
        network.isLogging = true
        for node in [1, 2] { network.crash(node) }
        for node in [1, 2] {
            network.run(for: .seconds(30))
            network.start(node)
        }
        network.run(for: .seconds(900))
        #expect(statementsSent(in: network) == 0)
        #expect(network.askEverywhere(for: files[0]).allSatisfy { $0.isServed })
        #expect(network.violations.isEmpty, "\(network.violations.prefix(3))")
    }

    @Test(arguments: [30, 1000])
    func `a tracker learns what has changed while it was away`(seconds: Int) {
        var network = network(seed: 3)
        var files = post(30, copies: 2, in: &network)
        network.crash(1)
        network.run(for: .seconds(seconds))
        let withdrawn = (0..<10).map { _ in files.removeLast() }
        for file in withdrawn { network.withdraw(file, on: 0) }
        files += post(10, copies: 2, in: &network)
        network.start(1)
        network.run(for: .seconds(120))
        for file in files {
            for tracker in network.trackers(of: file) {
                #expect(network.knownHolders(of: file, at: tracker) == network.holders(of: file))
            }
        }
        #expect(withdrawn.allSatisfy { network.knownHolders(of: $0, at: 1).isEmpty && network.copies(of: $0).isEmpty })
        #expect(network.violations.isEmpty, "\(network.violations.prefix(3))")
    }
}
