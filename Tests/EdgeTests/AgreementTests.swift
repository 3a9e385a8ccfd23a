import Allowance
import Membership
import Primitives
import Routing
import Serving
import Synchronization
import Testing
import Transport

@testable import Edge
@testable import Simulation

/// A simulated network spends its shares and loses nodes. Again and again, a real server is given the router and the allowance of one
/// of its nodes, and the same reader.
@Suite("The server, the simulation and why") struct AgreementTests {
    private enum Answer: Hashable {
        case served, waits, refused
        case sent(to: String)
    }

    private static let places = [(52.5, 13.4), (40.7, -74.0), (35.7, 139.7)].map { Place(latitude: $0, longitude: $1) }

    @Test(arguments: 1...10 as ClosedRange<UInt64>) func `agree in a hundred random situations`(seed: UInt64)
        async throws
    {
        var (network, chance) = (VirtualNetwork(seed: seed), SeededGenerator(seed: seed))
        for _ in 0..<4 { network.create(share: .megabytes(.random(in: 10...60, using: &chance))) }
        network.introduceAll()
        for index in 0..<4 { network.start(index) }
        network.run(for: .seconds(5))
        let files = [30_000, 400_000, 2_000_000 as Int64].map { network.post(ByteCount($0), on: 0, replicas: 2) }
        network.run(for: .seconds(30))
        var seen: [Answer] = []
        while seen.count(where: { $0 != .waits }) < 100 {
            let (file, place) = (files.randomElement(using: &chance)!, Self.places.randomElement(using: &chance)!)
            let (entry, other) = (Int.random(in: 0..<4, using: &chance), Int.random(in: 1..<4, using: &chance))
            if Int.random(in: 0..<15, using: &chance) == 0 {
                if network.nodes[other].isUp { network.crash(other) } else { network.start(other) }
            }
            _ = network.ask(files[2], at: 0, near: place)
            network.run(for: .milliseconds(.random(in: 0...3000, using: &chance)))
            guard network.nodes[entry].isUp else { continue }
            let (id, run) = (network.ask(file, at: entry, near: place), network.currentRun(of: entry))
            let client = try #require(network.clients[id])
            guard network.request(of: client, at: run) != nil else { continue }
            let (served, explained) = try await answers(at: network.nodes[entry], for: file, place, network.now)
            network.decide(id, at: run)
            let after = try #require(network.clients[id])
            let holder = after.tried.last.flatMap { network.index(of: $0) }.map { network.nodes[$0].card.value.url }
            let simulated: Answer =
                after.hasBegun ? .served : after.hasWaited ? .waits : holder.map { .sent(to: $0) } ?? .refused
            network.conclude(id, .gaveUp)
            #expect(served == simulated, "situation \(seen.count)")
            #expect(explained == served || served == .waits, "situation \(seen.count)")
            seen.append(served)
        }
        #expect(seen.contains(.served) && Set(seen).count >= 4)
    }

    private func answers(at node: VirtualNode, for file: FileID, _ place: Place?, _ now: Instant) async throws
        -> (served: Answer, explained: Answer)
    {
        let (state, own) = (try #require(node.process).publicServer, node.id)
        let routing = RoutingTable(state.router)
        let usage = state.meter.usage
        let world = try await EdgeWorld(
            length: 2_000_000, share: usage.limits.share, spent: usage.spent + usage.reserved,
            services: { ($0.own, $0.routing, $0.place, $0.now) = (own, routing, { _ in place }, { now }) })
        let explanation = world.server.explain(file, to: try #require(IPAddress("127.0.0.1")))
        var explained = explanation.refusal == nil ? Answer.served : .refused
        if explanation.refusal == nil, case .redirect(let holder) = explanation.decision.choice {
            explained = .sent(to: holder.url)
        }
        let response = try await world.client().exchange(world.get("/f/\(file)/a%20file"), hasBody: false)
        await world.stop()
        let holder = response["Location"].map { String($0.split(separator: "/f/")[0]) }
        let answer: Answer = response.status == 200 ? .served : holder.map { .sent(to: $0) } ?? .refused
        return (world.backend.lookUps.withLock(\.self) > 0 ? .waits : answer, explained)
    }
}
