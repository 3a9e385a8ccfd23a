import Catalogue
import Membership
import Primitives
import Routing
import Testing

@testable import Overlay
@testable import Simulation

/// Holders that die while clients are sent to them, with pulses too rare to detect it.
@Suite struct BusyTests {
    @Test(arguments: [0, 0.1])
    func `a busy holder that dies gets no clients after two seconds, and gets them again when it is back`(loss: Double)
    {
        for seed in UInt64(1)...3 {
            var network = VirtualNetwork.settled(
                4, seed: seed, conditions: VirtualNetworkSettings(pulse: .seconds(60)), share: { _ in .gigabytes(100) })
            let file = network.post(.mebibytes(3), on: 0)
            network.run(for: .seconds(60)) { $0.holders(of: file).count == 3 }
            guard let victim = network.holders(of: file).last, victim != 0 else {
                Issue.record("seed \(seed): nobody else holds the file")
                continue
            }
            // A new holder gets readers once its line is measured.
            network.run(for: .seconds(5))
            /// Sends four clients a second from near the victim to another node. Returns when those that reached no
            /// server asked.
            func send(for seconds: Int) -> [Instant] {
                var asked: [(ClientID, Instant)] = []
                for _ in 0..<seconds * 4 {
                    asked.append((network.ask(file, at: 0, near: network.nodes[victim].place), network.now))
                    network.run(for: .milliseconds(250))
                }
                network.run(for: .seconds(2))
                let id = network.nodes[victim].id
                return asked.filter { network.clients[$0.0]?.outcome == .cutOff(by: id) }.map(\.1)
            }
            func isPassedOver(_ network: borrowing VirtualNetwork) -> Bool {
                network.nodes[0].process?.overlay.membership.isPassedOver(network.nodes[victim].id) ?? false
            }
            // The holder gets clients before packets are lost: otherwise it might first have to prove its URL.
            _ = send(for: 2)
            #expect(network.clients.values.contains { $0.outcome == .served(by: network.nodes[victim].id) })
            network.conditions.links.loss = loss
            _ = send(for: 10)
            #expect(!isPassedOver(network), "seed \(seed)")
            network.crash(victim)
            let died = network.now
            let lost = send(for: 8)
            #expect(lost.allSatisfy { $0 - died <= .seconds(2) }, "seed \(seed)")
            #expect(isPassedOver(network), "seed \(seed)")
            network.conditions.links.loss = 0
            network.start(victim)
            #expect(network.run(for: .seconds(61)) { !isPassedOver($0) }, "seed \(seed)")
            #expect(network.violations.isEmpty, "seed \(seed): \(network.violations)")
        }
    }

    @Test(arguments: [true, false])
    func `who asks while the only holder is passed over waits a second for its next answer`(isBack: Bool) {
        for seed in UInt64(1)...3 {
            var network = VirtualNetwork.settled(
                4, seed: seed, conditions: VirtualNetworkSettings(pulse: .seconds(60)), share: { _ in .gigabytes(100) })
            let file = network.post(.mebibytes(3), on: 1, replicas: 0)
            let holder = network.nodes[1].id
            #expect(silence(1, with: file, in: &network), "seed \(seed)")
            if isBack { network.conditions.links.loss = 0 }
            let client = network.ask(file, at: 0, near: network.nodes[1].place)
            let asked = network.now
            network.run(for: .seconds(30)) { $0.clients[client]?.outcome != nil }
            let outcome = network.clients[client]?.outcome
            #expect(outcome == (isBack ? .served(by: holder) : .unavailable(.passedOver)), "seed \(seed)")
            #expect(network.clients[client]?.hasWaited == true, "seed \(seed)")
            if !isBack { #expect(network.now - asked < .milliseconds(1500), "seed \(seed)") }
        }
    }

    @Test(arguments: [DialBackResult.Outcome.answered, .silent], [true, false])
    func `readers wait for the only holder while it is checked, if its server has accepted the connection`(
        outcome: DialBackResult.Outcome, isConnected: Bool
    ) throws {
        var network = VirtualNetwork.settled(
            4, seed: 1, conditions: VirtualNetworkSettings(pulse: .seconds(60)), share: { _ in .gigabytes(100) })
        let file = network.post(.mebibytes(3), on: 1, replicas: 0)
        #expect(silence(1, with: file, in: &network))
        let (holder, asked) = (network.nodes[1].id, network.now)
        var overlay = try #require(network.nodes[0].process?.overlay)
        var checks = 0
        /// Returns whether the readers get their answer.
        func handle(_ event: OverlayNode.Event, after milliseconds: Int) -> Bool {
            var actions: [OverlayNode.Action] = []
            overlay.handle(event, at: asked + .milliseconds(milliseconds), into: &actions)
            checks += actions.count { if case .prove(holder) = $0 { true } else { false } }
            return actions.contains { if case .resolved(file, _) = $0 { true } else { false } }
        }
        #expect(!handle(.file(.wanted(file)), after: 0))
        if isConnected { _ = handle(.connected(holder), after: 100) }
        #expect(handle(.wake, after: 1000) == !isConnected)
        guard isConnected else { return }
        #expect(!handle(.wake, after: 2500) && !handle(.wake, after: 4500))
        #expect(!handle(.proved(holder, outcome), after: 4600))
        #expect(handle(.wake, after: 5600))
        // Later readers do not wait for a server that has failed, and cause no check of one that has answered.
        #expect(!handle(.file(.wanted(file)), after: 5700))
        _ = handle(.connected(holder), after: 5800)
        #expect(handle(.wake, after: 6700))
        #expect(checks == (outcome == .answered ? 1 : 2))
    }

    @Test func `readers give a slow holder that has been voted dead a second to come back`() throws {
        var network = VirtualNetwork.settled(
            2, seed: 1, conditions: VirtualNetworkSettings(pulse: .seconds(1)), share: { _ in .gigabytes(100) })
        let (file, holder) = (network.post(.mebibytes(3), on: 1, replicas: 0), network.nodes[1].id)
        network.run(for: .seconds(30))
        var (overlay, now) = (try #require(network.nodes[0].process?.overlay), network.now)
        var isResolved = false
        func handle(_ event: OverlayNode.Event) {
            var actions: [OverlayNode.Action] = []
            overlay.handle(event, at: now, into: &actions)
            for action in actions {
                if case .sign(let draft) = action { handle(.signed(draft.signed)) }
                if case .resolved = action { isResolved = true }
            }
        }
        func wait(tenths: Int) {
            for _ in 0..<tenths {
                now = now + .milliseconds(100)
                handle(.wake)
            }
        }
        handle(.file(.wanted(file)))
        handle(.connected(holder))
        wait(tenths: 45)
        #expect(overlay.membership[holder]?.condition == .dead)
        handle(.proved(holder, .answered))
        wait(tenths: 9)
        #expect(!isResolved)
        wait(tenths: 1)
        #expect(isResolved)
    }

    @Test func `who waits for a silent holder is served at once when the file is whole here`() {
        for seed in UInt64(1)...3 {
            var network = VirtualNetwork.settled(
                4, seed: seed, conditions: VirtualNetworkSettings(pulse: .seconds(60)), share: { _ in .gigabytes(100) })
            let file = network.post(ByteCount(100_000), on: 1, replicas: 0)
            #expect(silence(1, with: file, in: &network), "seed \(seed)")
            // From here on the holder is dead, and the links work again.
            network.crash(1)
            network.conditions.links.loss = 0
            let client = network.ask(file, at: 0, near: network.nodes[0].place)
            network.run(for: .milliseconds(300)) { $0.clients[client]?.hasWaited == true }
            #expect(network.clients[client]?.outcome == nil, "seed \(seed)")
            network.post(network.manifest(of: file, at: 1), on: 0)
            let posted = network.now
            network.run(for: .seconds(30)) { $0.clients[client]?.outcome != nil }
            #expect(network.clients[client]?.outcome == .served(by: network.nodes[0].id), "seed \(seed)")
            #expect(network.now - posted < .milliseconds(500), "seed \(seed)")
        }
    }

    @Test(arguments: [true, false])
    func `whose publisher has spent everything waits for a copy that is silent for a moment`(asksPublisher: Bool) {
        for seed in UInt64(1)...3 {
            var network = VirtualNetwork.settled(
                4, seed: seed, conditions: VirtualNetworkSettings(pulse: .seconds(60)),
                share: { $0 == 0 ? .megabytes(40) : .gigabytes(100) })
            let file = network.post(.mebibytes(3), on: 0, replicas: 1)
            network.run(for: .seconds(60)) { $0.holders(of: file).count == 2 }
            guard let copy = network.holders(of: file).last, copy != 0 else {
                Issue.record("seed \(seed): nobody else holds the file")
                continue
            }
            // The readers below fill the lines, which would bring further copies.
            for index in 1..<4 where index != copy { network.nodes[index].freeDisk = .zero }
            let publicServer = asksPublisher ? 0 : network.nodes.indices.first { $0 != 0 && $0 != copy } ?? 0
            // A node that runs low still serves the readers that were redirected to it.
            for _ in 0..<20 {
                let (reader, publisher) = (network.ask(file, at: 0, near: network.nodes[0].place), network.nodes[0].id)
                network.clients[reader]?.tried = [publisher.short]
                network.run(for: .seconds(1))
            }
            // The publisher has passed its last readers on, and ceases to watch the copy for them.
            network.run(for: .seconds(30))
            #expect(silence(copy, for: publicServer, with: file, in: &network), "seed \(seed)")
            // A reader that joins others in waiting stops waiting when they do.
            network.run(for: .seconds(2)) { $0.nodes[publicServer].process?.overlay.awaitedFiles.isEmpty ?? true }
            let client = network.ask(file, at: publicServer, near: nil)
            network.run(for: .milliseconds(300)) { $0.clients[client]?.hasWaited == true }
            network.conditions.links.loss = 0
            network.run(for: .seconds(30)) { $0.clients[client]?.outcome != nil }
            #expect(network.clients[client]?.outcome == .served(by: network.nodes[copy].id), "seed \(seed)")
            #expect(network.clients[client]?.hasWaited == true, "seed \(seed)")
        }
    }

    /// Sends so many clients from a node to a holder that the node watches the holder. Then all packets are lost, until
    /// the node stops sending clients there.
    private func silence(_ holder: Int, for publicServer: Int = 0, with file: FileID, in network: inout VirtualNetwork)
        -> Bool
    {
        for _ in 0..<40 {
            _ = network.ask(file, at: publicServer, near: network.nodes[holder].place)
            network.run(for: .milliseconds(250))
        }
        network.conditions.links.loss = 1
        let id = network.nodes[holder].id
        return network.run(for: .seconds(4)) {
            $0.nodes[publicServer].process?.overlay.membership.isPassedOver(id) ?? false
        }
    }
}
