import Allowance
import Primitives
import Testing
import Transport

@testable import Edge

@Suite("While the disk takes no leases, the public door")
struct LastWordsTests {
    private static let unkept = "This node cannot save its allowance record now.\n"

    private func isRefusal(_ response: RawClient.Response) -> Bool {
        response.status == 503 && response["Retry-After"] == "30" && response.text == Self.unkept
    }

    @Test
    func `refuses a download that has waited for a lease since before it said anything`() async throws {
        let world = try await EdgeWorld(length: 3_000_000, meter: .once(.kibibytes(300)))
        let client = try world.client()
        try await client.send(world.get() + world.get("/nothing"))
        #expect(try await world.settled { $0.allowance.usage.reserved.serving > .zero })
        #expect(world.allowance.usage.spent == .zero)
        world.allowance.setCannotLease(true)
        let refusal = try await client.response()
        #expect(isRefusal(refusal))
        let next = try await client.response()
        #expect(next.status == 404)
        let usage = world.allowance.usage
        #expect(usage.spent == ClassTotals(answers: ByteCount(refusal.byteCount + next.byteCount)))
        #expect(usage.reserved == .zero)
        await world.stop()
    }

    @Test
    func `lets a download that has begun wait for the disk`() async throws {
        let world = try await EdgeWorld(length: 3_000_000, meter: .once(ByteCount(1_100_000)))
        let client = try world.client()
        try await client.send(world.get())
        #expect(try await world.settled { $0.allowance.usage.spent.serving > .zero })
        world.allowance.setCannotLease(true)
        try await Task.sleep(for: .milliseconds(100))
        #expect(world.allowance.usage.reserved.serving > .zero)
        world.allowance.setCannotLease(false)
        world.allowance.extend(to: ClassTotals(serving: .gigabytes(1)))
        #expect(try await client.response().body == world.content)
        await world.stop()
    }

    @Test
    func `serves what the lease covers, tells others to come back, and is silent when nothing is leased any more`()
        async throws
    {
        let world = try await EdgeWorld(length: 40_000, meter: .once(ByteCount(100_000)))
        world.allowance.setCannotLease(true)
        var received: (serving: Int64, answers: Int64) = (0, 0)
        var statuses: [Int] = []
        while true {
            let client = try world.client()
            try await client.send(world.get(nil, "Connection: close"))
            let bytes = try await client.rest()
            guard !bytes.isEmpty else { break }
            let text = String(decoding: bytes.prefix(400), as: UTF8.self)
            statuses.append(text.hasPrefix("HTTP/1.1 200 ") ? 200 : text.hasPrefix("HTTP/1.1 503 ") ? 503 : 0)
            if statuses.last == 200 {
                received.serving += Int64(bytes.count)
                #expect(Array(bytes.suffix(world.content.count)) == world.content)
            } else {
                received.answers += Int64(bytes.count)
                #expect(text.contains("\r\nRetry-After: 30\r\n") && text.hasSuffix(Self.unkept))
            }
        }
        let usage = world.allowance.usage
        #expect(statuses.prefix(2) == [200, 200])
        #expect(statuses.count > 250 && statuses.dropFirst(2).allSatisfy { $0 == 503 })
        #expect(usage.spent.serving == ByteCount(received.serving))
        #expect(usage.spent.answers == ByteCount(received.answers))
        #expect(usage.spent.answers <= usage.durable.answers)
        #expect(usage.reserved == .zero)
        await world.stop()
    }

    @Test
    func `has few words where many do not fit any more`() async throws {
        let world = try await EdgeWorld(length: 40_000, meter: .once(ByteCount(100_000)))
        let client = try world.client()
        let long = try await client.exchange(world.get("\(world.path)?why"))
        #expect(long.status == 200)
        world.allowance.setCannotLease(true)
        let left = ByteCount(long.byteCount - 1)
        let usage = world.allowance.usage
        #expect(world.allowance.spend(usage.durable.answers - usage.spent.answers - left, for: .answers))
        let before = world.allowance.usage.spent.answers
        let refusal = try await client.exchange(world.get("\(world.path)?why"))
        #expect(isRefusal(refusal) && refusal.byteCount < long.byteCount)
        #expect(world.allowance.usage.spent.answers == before + ByteCount(refusal.byteCount))
        await world.stop()
    }

    @Test
    func `keeps its last words from others while the disk is only slow`() async throws {
        let world = try await EdgeWorld(length: 10, meter: .once(ByteCount(20_000)))
        var count: Int64 = 0
        let client = try world.client()
        while world.allowance.usage.reserved == .zero, count < 200 {
            try await client.send(world.get("/nothing"))
            count += 1
            _ = try await world.settled { $0.log.count == count || $0.allowance.usage.reserved != .zero }
        }
        let usage = world.allowance.usage
        #expect(usage.spent.answers <= ByteCount(10_000))
        #expect(usage.reserved.answers > .zero, "the last of them waits")
        world.allowance.setCannotLease(true)
        #expect(try await world.settled { $0.allowance.usage.reserved == .zero && $0.log.count == count })
        #expect(world.allowance.usage.spent.answers > usage.spent.answers)
        await world.stop()
    }
}
