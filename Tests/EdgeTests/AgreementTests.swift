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
/// of its nodes, and the same reader. `why` is asked with a scheme and a port, but not with a range or a program.
@Suite("The server, the simulation and why") struct AgreementTests {
    private enum Answer: Hashable {
        case served, waits, refused, trial
        case sent(to: String)
    }

    private static let places = [(52.5, 13.4), (40.7, -74.0), (35.7, 139.7)].map { Place(latitude: $0, longitude: $1) }
    private static let agents = ["git/2.47", "Java/21", "Wget/1.21", "Googlebot/2.1"]

    @Test(arguments: 1...10 as ClosedRange<UInt64>) func `agree in a hundred random situations`(seed: UInt64)
        async throws
    {
        var (network, chance) = (VirtualNetwork(seed: seed), SeededGenerator(seed: seed))
        for index in 0..<4 {
            network.create(
                Topology.Node(
                    place: VirtualNetwork.place(index), share: .megabytes(.random(in: 20...120, using: &chance)),
                    hasStandardPort: .random(using: &chance),
                    schemes: Topology.Schemes.allCases.randomElement(using: &chance)!))
        }
        network.introduceAll()
        for index in 0..<4 { network.start(index) }
        network.run(for: .seconds(5))
        let files = [30_000, 400_000, 2_000_000 as Int64].map { network.post(ByteCount($0), on: 0, replicas: 2) }
        network.run(for: .seconds(30))
        var (seen, explainedCount) = ([Answer](), 0)
        while explainedCount < 100 {
            let (file, place) = (files.randomElement(using: &chance)!, Self.places.randomElement(using: &chance)!)
            let (entry, other) = (Int.random(in: 0..<4, using: &chance), Int.random(in: 1..<4, using: &chance))
            if Int.random(in: 0..<15, using: &chance) == 0 {
                if network.nodes[other].isUp { network.crash(other) } else { network.start(other) }
            }
            _ = network.ask(files[2], at: 0, near: place)
            network.run(for: .milliseconds(.random(in: 0...3000, using: &chance)))
            guard network.nodes[entry].isUp else { continue }
            let location = NetworkLocation(word: chance.next(), place: place, access: .zero)
            var client = VirtualClient(file: file, location: location, asked: network.now, entry: entry)
            client.hasSecureLink = network.nodes[entry].machine.schemes.isSecure(preferring: .random(using: &chance))
            // The server in this test counts no packets, and makes no handshakes.
            client.handshakeIfSecure = .zero
            var agent: String?
            if Bool.random(using: &chance) {
                agent = (Self.agents + [nil]).randomElement(using: &chance)!
                client.traits = ClientTraits(userAgent: (agent ?? "").utf8)
                client.asksInRanges = .random(using: &chance)
                client.received = file == files[2] ? .random(in: 0...1, using: &chance) : 0
            }
            // Only such readers have quotas, which matter for a crawler's first request.
            (client.isPassing, network.nodes[entry].quotas) = (client.isCrawler, ReaderQuotas())
            let (id, run) = (network.ask(client), network.currentRun(of: entry))
            guard let length = network.request(of: client, at: run)?.file.length else { continue }
            // The server looks at a quota before it asks the router only once that has been near its limit.
            _ = network.limit(on: client, at: run)
            let (served, explained) = try await answers(
                at: network.nodes[entry], to: client, agent, length, network.now)
            network.decide(id, at: run)
            let simulated = try answer(to: id, in: network)
            #expect(
                served == simulated, "situation \(seen.count), \(agent ?? "no program"), \(client.bytes(of: length))")
            network.conclude(id, .gaveUp)
            if agent == nil, !client.isRange, served != .waits {
                #expect(explained == served, "situation \(seen.count)")
                explainedCount += 1
            }
            seen.append(served)
        }
        #expect(seen.contains(.served) && Set(seen).count >= 4 && seen.count > 150)
    }

    private func answer(to id: ClientID, in network: VirtualNetwork) throws -> Answer {
        let client = try #require(network.clients[id])
        guard !client.hasWaited else { return .waits }
        guard let redirect = client.redirect else { return client.hasBegun ? .served : .refused }
        let holder = network.nodes[redirect.node]
        return redirect.isTrial
            ? .trial : .sent(to: (redirect.isSecure ? holder.secureURL : nil) ?? holder.card.value.url)
    }

    private func answers(
        at node: VirtualNode, to client: VirtualClient, _ agent: String?, _ length: ByteCount, _ now: Instant
    ) async throws -> (served: Answer, explained: Answer) {
        let (state, own, place) = (try #require(node.process).publicServer, node.id, client.place)
        let routing = RoutingTable(state.router)
        let (usage, proxy) = (state.meter.usage, try #require(AddressRange("127.0.0.0/8")))
        let world = try await EdgeWorld(
            length: 2_000_000, share: usage.limits.share, spent: usage.spent + usage.reserved,
            settings: { if client.isSecure { $0.trustedProxies = TrustedProxies([proxy]) } },
            services: { ($0.own, $0.routing, $0.place, $0.now) = (own, routing, { _ in place }, { now }) })
        world.server.shared.services.readers.withQuotas { $0 = node.quotas }
        let isStandard = node.machine.hasStandardPort
        let explanation = world.server.explain(
            client.file, to: try #require(IPAddress("127.0.0.1")), isSecure: client.isSecure,
            port: isStandard ? .standard : .other)
        var explained = explanation.refusal == nil ? Answer.served : .refused
        if explanation.refusal == nil, case .redirect(let holder) = explanation.decision.choice {
            explained = .sent(to: holder.url)
        }
        var head = ["GET /f/\(client.file)/a%20file HTTP/1.1", isStandard ? "Host: a:80" : "Host: a:8080"]
        if client.isSecure { head += ["X-Forwarded-For: 192.0.2.200", "X-Forwarded-Proto: https"] }
        if let agent { head.append("User-Agent: \(agent)") }
        if client.isRange, case let bytes = client.bytes(of: length) {
            head.append("Range: bytes=\(bytes.lowerBound)-\(bytes.upperBound - 1)")
        }
        let response = try await world.client().exchange(head.map { $0 + "\r\n" }.joined() + "\r\n", hasBody: false)
        await world.stop()
        let redirect = response["Location"].map {
            $0 == "?rest" ? Answer.trial : .sent(to: String($0.split(separator: "/f/")[0]))
        }
        let answer = response.status == (client.isRange ? 206 : 200) ? .served : redirect ?? .refused
        return (world.backend.lookUps.withLock(\.self) > 0 ? .waits : answer, explained)
    }
}
