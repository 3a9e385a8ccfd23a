import Allowance
import IOTestSupport
import Primitives
import Testing
import Transport

@testable import Edge

struct MemoryLimitsTests {
    private func settings(mebibytes: Int64, descriptors: Int = 1 << 20) -> EdgeSettings {
        var settings = EdgeSettings()
        settings.fit(descriptors: descriptors)
        settings.fit(memory: .mebibytes(mebibytes))
        return settings
    }

    @Test(arguments: [0, 128, 192, 1024, 2048] as [Int64])
    func `downloads leave room for answers, members and other prefixes`(mebibytes: Int64) throws {
        let settings = settings(mebibytes: mebibytes)
        let downloads = try #require(settings.downloadLimit)
        #expect(settings.connectionLimit - settings.memberReserve - downloads >= 32)
        #expect(settings.memberReserve >= 16 && settings.prefixDownloadLimit < downloads && settings.pacesAccepting)
    }

    @Test func `plenty of memory changes no limit`() {
        let settings = settings(mebibytes: 6000)
        #expect(settings.downloadLimit == nil && settings.largeBufferLimit == 2048 && !settings.pacesAccepting)
        #expect(
            [settings.connectionLimit, settings.memberReserve, settings.prefixDownloadLimit] == [16_384, 256, 2048])
        #expect(self.settings(mebibytes: 1024, descriptors: 1024).connectionLimit == 384)
    }

    @Test func `a reader is fast by its rate, not by its total`() {
        var (slow, fast) = (SendBuffers(), SendBuffers())
        for step in 1...100 {
            slow.count(30_000)
            slow.advance(to: .zero + .milliseconds(100 * step))
            #expect(!slow.isFast)
            fast.count(30_000)
            fast.advance(to: .zero + .milliseconds(step))
        }
        #expect(fast.isFast)
    }

    @Test func `a new connection is spared until its first request, or for a few seconds`() {
        var limiter = ConnectionLimiter<Int>(.init(connections: 3, reserve: 1, perPrefix: 3, perMember: 1))
        if case .admitted(let ticket, _) = limiter.admit(1, from: .proxy) {
            _ = limiter.setPace(.brisk, of: ticket)
            _ = limiter.setPace(.idle, of: ticket)
        }
        _ = limiter.admit(2, from: .proxy)
        let early = limiter.makeRoom(for: 2, at: .zero + .seconds(1))
        let late = limiter.makeRoom(for: 2, at: .zero + HandshakeGrace.length)
        #expect(early.room == .soon && early.removed == [1])
        #expect(late.room == .enough && late.removed == [2])
    }

    @Test func `after many silent connections, none is spared for a while`() {
        var grace = HandshakeGrace()
        let now = Instant.zero + HandshakeGrace.length
        for _ in 0..<HandshakeGrace.silentLimit { _ = grace.spares(openedAt: .zero, at: now) }
        let spared = [now, now + HandshakeGrace.period].map { grace.spares(openedAt: $0, at: $0) }
        #expect(spared == [false, true])
    }

    @Test func `with full memory, a reader is told to come back, and a member is served`() async throws {
        let world = try await EdgeWorld(
            length: 20_000_000,
            settings: { ($0.downloadLimit, $0.largeBufferLimit, $0.progressCheckInterval) = (1, 0, .seconds(150)) })
        let reader = try world.client(receiveBuffer: 8192, network: 1)
        try await reader.send(world.get())
        #expect(try await world.settled { $0.allowance.usage.reserved.serving > .megabytes(10) })
        let refusal = try await world.client(network: 2).exchange(world.get())
        #expect(refusal.status == 503 && refusal["Retry-After"] == "30" && world.server.counts[.memory] == 1)
        #expect(
            try await world.client(network: 3).exchange(world.signed("GET", world.path, "Range: bytes=0-9")).status
                == 206)
        #expect(try await reader.response().body == world.content)
        await world.stop()
    }

    @Test func `a reader who takes nothing cannot keep the memory`() async throws {
        let world = try await EdgeWorld(
            length: 20_000_000, settings: { ($0.downloadLimit, $0.progressCheckInterval) = (1, .milliseconds(50)) })
        let reader = try world.client(receiveBuffer: 8192, network: 1)
        try await reader.send(world.get())
        #expect(try await world.settled { $0.allowance.usage.reserved.serving > .megabytes(10) })
        #expect(try await world.settled { $0.server.shared.takeDownload(for: nil) == .taken })
        #expect(try await reader.rest().count < 20_000_000)
        await world.stop()
    }
}
