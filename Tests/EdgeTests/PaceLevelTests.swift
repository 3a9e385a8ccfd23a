import Allowance
import IOTestSupport
import Primitives
import Testing
import Transport

@testable import Edge

@Suite("Slow readers", .tags(.timingSensitive))
struct PaceTests {
    /// Every client counts as slow, and the server checks often.
    private func settings(_ change: @escaping (inout EdgeSettings) -> Void) -> (inout EdgeSettings) -> Void {
        { settings in
            (settings.leastPace, settings.progressCheckInterval) = (1 << 30, .milliseconds(50))
            change(&settings)
        }
    }

    @Test
    func `go on for as long as they take something, however little that is`() async throws {
        let settings = settings { $0.stallLimit = .milliseconds(600) }
        let world = try await EdgeWorld(length: 8_000_000, settings: settings)
        let client = try world.client(receiveBuffer: 32_768)
        try await client.send(world.get())
        var count = 0
        // The download takes far longer than `stallLimit`, and the client never takes a whole slice within that limit.
        for _ in 0..<60 {
            count += try await client.skip(atLeast: 20_000)
            try await Task.sleep(for: .milliseconds(40))
        }
        #expect(world.log.isEmpty && count < 6_000_000)
        while count < 8_000_000 { count += try await client.skip(atLeast: min(100_000, 8_000_000 - count)) }
        #expect(try await world.settled { $0.log.map(\.isComplete) == [true] })
        #expect(world.server.counts[.slow] == 0)
        await world.stop()
    }

    @Test
    func `that are proxies may pause for longer: they have taken more than their readers`() async throws {
        let world = try await EdgeWorld(
            length: 20_000_000,
            settings: settings {
                $0.stallLimit = .milliseconds(200)
                $0.trustedProxies = TrustedProxies([AddressRange("127.0.0.1")].compactMap(\.self))
            })
        let proxy = try world.client(receiveBuffer: 32_768)
        let reader = try world.client(receiveBuffer: 32_768, network: 1)
        for client in [proxy, reader] { try await client.send(world.get()) }
        #expect(try await world.settled { $0.server.counts[.slow] == 1 })
        try await Task.sleep(for: .milliseconds(500))
        #expect(try await proxy.response().body == world.content)
        #expect(try await world.settled { $0.log.map(\.isComplete) == [false, true] })
        await world.stop()
    }

    @Test(arguments: [true, false])
    func `that take nothing go sooner where the allowance has no room for another`(isScarce: Bool) async throws {
        let world = try await EdgeWorld(
            length: 10_000_000, share: isScarce ? .megabytes(20) : .gigabytes(1),
            settings: settings { $0.scarceStallLimit = .milliseconds(200) })
        let client = try world.client(receiveBuffer: 8192)
        try await client.send(world.get())
        #expect(try await world.settled { $0.allowance.usage.reserved.serving > .zero })
        try await Task.sleep(for: .milliseconds(800))
        #expect(world.server.counts[.slow] == (isScarce ? 1 : 0))
        #expect((world.allowance.usage.reserved == .zero) == isScarce)
        _ = client
        await world.stop()
    }

    @Test
    func `make place for others, one for each, and only for who asks for something`() async throws {
        let world = try await EdgeWorld(
            length: 20_000_000, settings: settings { ($0.connectionLimit, $0.memberReserve) = (16, 4) })
        let readers = try (0..<12).map { try world.client(receiveBuffer: 8192, network: UInt32($0 + 1)) }
        for reader in readers { try await reader.send(world.get()) }
        #expect(try await world.settled { $0.allowance.usage.reserved.serving > .megabytes(100) })
        try await Task.sleep(for: .milliseconds(300))
        let idle = try (0..<3).map { try world.client(network: UInt32($0 + 20)) }
        #expect(try await world.settled { $0.server.counts.connections == 15 })
        #expect(world.server.counts[.displaced] == 0)
        for number in 1...5 {
            let late = try await world.client(network: UInt32(number + 30)).exchange(world.get(nil, "Range: bytes=0-9"))
            #expect(late.status == 206)
        }
        #expect(try await world.settled { $0.log.count { !$0.isComplete } == 1 })
        #expect(world.server.counts[.strangers] == 0)
        _ = idle
        await world.stop()
    }

    @Test
    func `of a network that has all its downloads make place for its others`() async throws {
        let world = try await EdgeWorld(length: 20_000_000, settings: settings { $0.prefixRequestLimit = 2 })
        let readers = try (0..<2).map { _ in try world.client(receiveBuffer: 8192, network: 1) }
        for reader in readers { try await reader.send(world.get()) }
        #expect(try await world.settled { $0.allowance.usage.reserved.serving > .megabytes(20) })
        try await Task.sleep(for: .milliseconds(300))
        #expect(try await world.client(network: 1).exchange(world.get(nil, "Range: bytes=0-1")).status == 206)
        #expect(world.server.counts[.displaced] == 1 && world.server.counts[.requestsOfPrefix] == 0)
        _ = readers
        await world.stop()
    }
}
