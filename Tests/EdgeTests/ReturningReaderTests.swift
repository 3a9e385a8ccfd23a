import Primitives
import Routing
import Synchronization
import Testing

@testable import Edge

@Suite("A reader that comes back") struct ReturningReaderTests {
    @Test
    func `gets another holder from the server, never a refusal while one could serve it`() async throws {
        let world = try await EdgeWorld(length: 1_000_000, copy: .none)
        let holders = [NodeID(Bytes32(8, 8, 8, 8)), NodeID(Bytes32(9, 9, 9, 9))]
        for (number, holder) in holders.enumerated() {
            world.route(holder, url: "http://holder-\(number).example", remaining: .gigabytes(1))
        }
        world.routing.apply(.file(world.facts(of: world.file, .none, holders: holders)))
        let client = try world.client()
        func ask(_ fields: String..., method: String = "GET") async throws -> String {
            let request = world.get(nil, fields.first ?? "User-Agent: a browser", method: method)
            let response = try await client.exchange(request, hasBody: method != "HEAD")
            #expect(response.status == 302)
            return String((response["Location"] ?? "").prefix { $0 != "?" })
        }
        let one = try await ask()
        try await Task.sleep(for: .milliseconds(600))
        let other = try await ask()
        #expect(one != other)
        try await Task.sleep(for: .milliseconds(600))
        // Both holders were tried, so either may be chosen again.
        _ = try await ask()
        // HEAD requests do not count as coming back.
        for _ in 0..<3 { _ = try await ask(method: "HEAD") }
        world.routing.apply(.file(world.facts(of: world.file, .none, holders: [holders[0]])))
        try await Task.sleep(for: .milliseconds(600))
        #expect(try await ask().hasPrefix("http://holder-0.example"))
        await world.stop()
    }
}

@Suite("A holder that has not answered lately") struct UntrustedHolderTests {
    private let holders = [NodeID(Bytes32(8, 8, 8, 8)), NodeID(Bytes32(9, 9, 9, 9))]

    private func route(
        _ number: Int, in routing: RoutingTable, isSilent: Bool = false, trustedUntil: Instant?
    ) {
        routing.apply(
            .node(
                RoutingNode(
                    id: holders[number], url: "http://holder-\(number).example", place: nil, remaining: .gigabytes(1),
                    share: .gigabytes(10), load: 0, isAlive: true, isSilent: isSilent, trustedUntil: trustedUntil,
                    families: [.v4, .v6], statusVersion: 1)))
    }

    @Test
    func `gets a reader only once it has answered, and one that is silent gets none`() async throws {
        let world = try await EdgeWorld(length: 1_000_000, copy: .none)
        let soon = Instant(nanoseconds: .max)
        for number in 0...1 { route(number, in: world.routing, trustedUntil: .zero) }
        world.routing.apply(.file(world.facts(of: world.file, .none, holders: holders)))
        world.backend.onResolve.withLock { onResolve in
            onResolve = { [self] _ in
                route(0, in: world.routing, isSilent: true, trustedUntil: nil)
                route(1, in: world.routing, trustedUntil: soon)
            }
        }
        for _ in 0..<10 {
            let response = try await world.client().exchange(world.get())
            #expect(response.status == 302)
            #expect(response["Location"]?.hasPrefix("http://holder-1.example") == true)
        }
        let why = try await world.client().exchange(world.signed("GET", world.path + "?why"))
        #expect(why.text.contains("does not answer over HTTP"))
        world.backend.onResolve.withLock { $0 = nil }
        await world.stop()
    }
}
