import Allowance
import Dispatch
import IOTestSupport
import Overlay
import Primitives
import Testing
import Transport

@testable import Edge

/// Reports damage as soon as the test signals `gate`.
private final class LateDamage: OutgoingPieceVerifier {
    let gate = DispatchSemaphore(value: 0)

    func isVerified(_ bytes: Range<Int64>, of file: FileID, isFilling: Bool, on descriptor: Int32) -> Bool { false }

    func verify(_ bytes: Range<Int64>, of file: FileID, isFilling: Bool, on descriptor: Int32) throws {
        gate.wait()
        throw DamagedPiece(0)
    }
}

@Suite("A file that changes while it is being sent")
struct ChangedFileTests {
    private let wrong = [UInt8](repeating: 0, count: 100)

    /// Returns a client that has sent its request and read nothing, after the server has sent all it can.
    private func waiting(in world: EdgeWorld) async throws -> RawClient {
        let client = try world.client()
        try await client.send(world.get())
        #expect(try await world.settled { !client.isSilent && $0.allowance.usage.spent.serving.bytes > 100_000 })
        try await Task.sleep(for: .milliseconds(100))
        return client
    }

    /// A client that resumes keeps what it has, so breaking off is not enough.
    @Test(arguments: [1000, 50_000, 200_000, 1_000_000, 2_999_900])
    func `gives no wrong byte, whether that was on its way already or not`(offset: Int) async throws {
        let world = try await EdgeWorld(length: 3_000_000, isVerifying: true)
        let client = try await waiting(in: world)
        world.overwrite(wrong, at: offset)
        let got = try await client.rest()
        let body = got[try #require(got.firstRange(of: Array("\r\n\r\n".utf8))).upperBound...]
        #expect(body.count > 1100 && body.count < world.content.count)
        let isRight = world.content.starts(with: body)
        #expect(isRight)
        #expect(try await world.settled { $0.log.count == 1 && $0.allowance.usage.reserved == .zero })
        #expect(world.log.map(\.isComplete) == [false])
        await world.stop()
    }

    @Test
    func `can be resumed where somebody puts it right again`() async throws {
        let world = try await EdgeWorld(length: 3_000_000, isVerifying: true)
        let client = try await waiting(in: world)
        world.overwrite([UInt8](repeating: 0, count: world.content.count), at: 0)
        let got = try await client.rest()
        let first = got[try #require(got.firstRange(of: Array("\r\n\r\n".utf8))).upperBound...]
        world.overwrite(world.content, at: 0)
        let rest = try await world.client().exchange(world.get(nil, "Range: bytes=\(first.count)-"))
        let isRight = first + rest.body == world.content
        #expect(rest.status == 206 && isRight)
        await world.stop()
    }

    @Test
    func `is right where all of it had left already`() async throws {
        let world = try await EdgeWorld(isVerifying: true)
        let client = try await waiting(in: world)
        #expect(try await world.settled { $0.log.count == 1 })
        world.overwrite(wrong, at: 1000)
        #expect(try await client.response().body == world.content)
        // The next client is refused because the file has changed.
        #expect(try await world.client().exchange(world.get()).status == 503)
        await world.stop()
    }

    @Test
    func `is sent to its end where only its rights or names change`() async throws {
        let world = try await EdgeWorld(length: 3_000_000, isVerifying: true)
        let client = try await waiting(in: world)
        world.changeRights()
        #expect(try await client.response().body == world.content)
        await world.stop()
    }

    @Test(.tags(.timingSensitive))
    func `is whole for a program on this machine that has it all and reads it late`() async throws {
        let world = try await EdgeWorld(
            length: 160_000, settings: { $0.stallLimit = .milliseconds(300) }, isVerifying: true)
        let client = try world.client(receiveBuffer: 4 << 20)
        try await client.send(world.get())
        try await Task.sleep(for: .seconds(1))
        #expect(try await client.response().body == world.content)
        #expect(try await world.settled { $0.log.map(\.isComplete) == [true] })
        await world.stop()
    }

    @Test(arguments: [false, true])
    func `costs what the client got, in one request or many on one connection`(countsPacketOverhead: Bool) async throws
    {
        let world = try await EdgeWorld(
            length: 2_500_000, settings: { $0.countsPacketOverhead = countsPacketOverhead }, isVerifying: true)
        let client = try world.client()
        let parts = [0...2_499_999, 5...5, 0...131_071, 1...131_073, 1_000_000...2_097_660] as [ClosedRange<Int>]
        for part in parts {
            try await client.send(world.get(nil, "Range: bytes=\(part.lowerBound)-\(part.upperBound)"))
        }
        var sent: Int64 = 0
        for part in parts {
            let response = try await client.response()
            #expect(response.body == Array(world.content[part]))
            sent += response.byteCount
        }
        #expect(try await world.settled { $0.log.count == parts.count && $0.allowance.usage.reserved == .zero })
        if countsPacketOverhead {
            #expect(world.allowance.usage.spent.serving.bytes >= sent)
        } else {
            #expect(world.allowance.usage.spent == ClassTotals(serving: ByteCount(sent)))
        }
        await world.stop()
    }

    @Test
    func `gives nothing back to a period that did not pay for it`() async throws {
        let damage = LateDamage()
        let world = try await EdgeWorld(length: 3_000_000, verification: damage)
        let client = try world.client()
        try await client.send(world.get())
        #expect(try await world.settled { $0.allowance.usage.spent.serving > .zero })
        world.allowance.begin(
            limits: AllowanceLimits(share: .gigabytes(10)),
            durable: ClassTotals(serving: .megabytes(50), answers: .megabytes(1)))
        #expect(world.allowance.spend(.megabytes(20), for: .serving))
        damage.gate.signal()
        #expect(try await client.response().status == 503)
        #expect(try await world.settled { $0.allowance.usage.reserved == .zero })
        #expect(world.allowance.usage.spent.serving == .megabytes(20))
        await world.stop()
    }
}
