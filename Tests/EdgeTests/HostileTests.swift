import Allowance
import Foundation
import IOTestSupport
import NIOCore
import Primitives
import Routing
import Serving
import Synchronization
import Testing
import Transport

@testable import Edge

@Suite("Hostile clients", .serialized)
struct HostileTests {
    @Test
    func `each gets one answer of one sentence, or its file, and the server goes on`() async throws {
        let world = try await EdgeWorld(length: 50)
        for hostility in Hostility.paths + Hostility.heads + Hostility.ranges {
            let client = try world.client()
            try await client.send(hostility.bytes)
            client.endOutput()
            var statuses: [Int] = []
            while let response = try? await client.response() {
                statuses.append(response.status)
                if response.status >= 400 {
                    #expect(response.text.hasSuffix(".\n") && response.text.count < 120, "\(hostility.name)")
                    #expect(response["Content-Type"] == "text/plain; charset=utf-8")
                }
                if response.status == 405 { #expect(response["Allow"] != nil) }
                if response.status == 401 { #expect(response["WWW-Authenticate"] != nil) }
            }
            #expect(statuses == hostility.statuses, "\(hostility.name)")
        }
        #expect(try await world.client().exchange(world.get()).body == world.content)
        #expect(try await world.settled { $0.server.counts.connections <= 1 })
        #expect(world.allowance.usage.reserved == .zero)
        #expect(world.server.counts[.malformed] > 50)
        #expect(world.server.counts[.oversized] == 4)
        #expect(world.server.counts[.method] == 6)
        await world.stop()
    }

    private static let receiveBuffer = 4096

    /// The largest size, in bytes, to which the kernel lets a socket buffer grow.
    private static func largestBuffer(of kind: String) throws -> Int {
        let text = try String(contentsOfFile: "/proc/sys/net/ipv4/tcp_\(kind)", encoding: .utf8)
        return try #require(text.split(whereSeparator: \.isWhitespace).last.flatMap { Int($0) })
    }

    @Test(.tags(.timingSensitive))
    func `thousands of requests sent ahead and never read make the server wait, not grow`() async throws {
        let world = try await EdgeWorld(
            length: 10, settings: { ($0.idleLimit, $0.leastPace) = (.milliseconds(500), 1 << 20) })
        let client = try world.client(receiveBuffer: Int32(Self.receiveBuffer))
        let flood = Task { try await client.send(String(repeating: world.get("/"), count: 200_000)) }
        #expect(try await world.settled { $0.server.counts.responses > 100 })
        // A slow machine needs many seconds to fill the kernel's buffers with responses.
        var responses = world.server.counts.responses
        while try await !world.settled({ $0.server.counts.connections == 0 }) {
            try #require(world.server.counts.responses > responses, "the server neither answers nor closes")
            responses = world.server.counts.responses
        }
        // The kernel's buffers on both sides; the bytes that the channel takes until it is full; and the responses
        // written before this was noticed.
        let kernel = try Self.largestBuffer(of: "wmem") + 2 * Self.receiveBuffer + 1 << 16
        let held = Connection.waterMarks.high + Connection.readSize + 1024
        let answered = world.allowance.usage.spent.answers
        #expect(answered <= ByteCount(kernel + held), "\(answered) in \(world.server.counts.responses) answers")
        _ = await flood.result
        #expect(try await world.client().exchange(world.get()).status == 200)
        await world.stop()
    }

    @Test(.tags(.timingSensitive))
    func `a head that drips in has to be whole in time, however steadily it drips`() async throws {
        let world = try await EdgeWorld(length: 10, settings: { $0.idleLimit = .milliseconds(300) })
        let client = try world.client()
        let began = ContinuousClock.now
        let drip = Task {
            for byte in world.get().utf8 {
                try await client.send([byte])
                try await Task.sleep(for: .milliseconds(20))
            }
        }
        #expect(try await world.settled { $0.log.map(\.status) == [408] })
        reportTiming("a head is refused after its 0.3 s", ContinuousClock.now - began)
        #expect(world.server.counts[.late] == 1)
        _ = await drip.result
        await world.stop()
    }

    @Test(.tags(.timingSensitive))
    func `clients that reset while they are served leave nothing behind`() async throws {
        let world = try await EdgeWorld(length: 300_000, settings: { $0.idleLimit = .milliseconds(500) })
        for round in 0..<60 {
            let client = try world.client(receiveBuffer: 8192)
            try await client.send(round % 3 == 0 ? "GET / HT" : world.get() + world.get())
            if round % 2 == 0 { #expect(try await client.response().status == (round % 3 == 0 ? 408 : 200)) }
            client.abort()
        }
        #expect(try await world.settled { $0.server.counts.connections == 0 && $0.allowance.usage.reserved == .zero })
        #expect(try await world.client().exchange(world.get()).body == world.content)
        await world.stop()
    }

    @Test
    func `a full house lets in who comes, and out who has been idle longest; who is served stays`() async throws {
        let world = try await EdgeWorld(
            length: 20_000_000, settings: { ($0.connectionLimit, $0.memberReserve) = (20, 4) })
        let reader = try world.client(receiveBuffer: 8192, network: 1)
        try await reader.send(world.get())
        #expect(try await world.settled { $0.allowance.usage.reserved.serving > .megabytes(10) })
        let idle = try (0..<15).map { _ in try world.client(network: 2) }
        #expect(try await world.settled { $0.server.counts.connections == 16 })
        var others: [RawClient] = []
        for _ in 0..<40 {
            others.append(try world.client(network: 3))
            #expect(try await others.last?.exchange(world.get(method: "HEAD"), hasBody: false).status == 200)
        }
        #expect(try await idle[0].rest() == [])
        #expect(try await reader.response().body == world.content)
        #expect(world.server.counts[.displaced] == 40)
        await world.stop()
    }

    @Test
    func `however many strangers are served, a member is answered, and another stranger is told to come back`()
        async throws
    {
        let world = try await EdgeWorld(
            length: 20_000_000, settings: { ($0.connectionLimit, $0.memberReserve) = (16, 4) })
        let readers = try (0..<12).map { try world.client(receiveBuffer: 8192, network: UInt32($0 + 1)) }
        for reader in readers { try await reader.send(world.get()) }
        #expect(try await world.settled { $0.allowance.usage.reserved.serving > .megabytes(100) })
        let stranger = try await world.client(network: 20).exchange(world.get())
        #expect(stranger.status == 503)
        #expect(stranger["Retry-After"] == "2")
        #expect(stranger["Connection"] == "close")
        let member = try world.client(network: 21)
        #expect(try await member.exchange(world.signed("GET", world.path, "Range: bytes=0-9")).status == 206)
        #expect(world.server.counts.memberConnections == 1)
        let others = try (0..<12).map { try world.client(network: UInt32($0 + 30)) }
        #expect(try await member.exchange(world.signed("GET", world.path, "Range: bytes=1-9")).status == 206)
        #expect(world.server.counts[.strangers] == 1)
        _ = others
        await world.stop()
    }

    @Test
    func `one network gets only so many downloads at once, and others theirs`() async throws {
        let world = try await EdgeWorld(length: 20_000_000, settings: { $0.prefixRequestLimit = 2 })
        var readers = try (0..<2).map { _ in try world.client(receiveBuffer: 8192, network: 1) }
        for reader in readers { try await reader.send(world.get()) }
        #expect(try await world.settled { $0.allowance.usage.reserved.serving > .megabytes(20) })
        let third = try await world.client(network: 1).exchange(world.get())
        #expect(third.status == 429)
        #expect(third["Retry-After"] == "2")
        #expect(try await world.client(network: 2).exchange(world.get(nil, "Range: bytes=0-1")).status == 206)
        readers.removeFirst()
        #expect(try await world.settled { $0.log.count == 3 })
        #expect(try await world.client(network: 1).exchange(world.get(nil, "Range: bytes=0-1")).status == 206)
        #expect(world.server.counts[.requestsOfPrefix] == 1)
        await world.stop()
    }

    @Test
    func `a reader that had its part is told until when; its neighbours, members and HEAD are not`() async throws {
        let world = try await EdgeWorld(length: 1_000_000, share: .megabytes(25))
        func refusal(_ address: String) throws -> Duration? {
            world.server.explain(world.file, to: try #require(IPAddress(address))).limitedFor
        }
        #expect(try refusal("127.0.1.1") == nil)
        for _ in 0..<4 { #expect(try await world.client(network: 1).exchange(world.get()).status == 200) }
        let fifth = try await world.client(network: 1).exchange(world.get())
        #expect(fifth.status == 429, "it had more than a quarter of what is left")
        #expect(fifth["Retry-After"] == "4321", "a new period begins before tomorrow")
        #expect(try refusal("127.0.1.1") == .seconds(4321))
        #expect(try refusal("127.0.1.2") == nil)
        #expect(try await world.client(network: 1).exchange(world.get(method: "HEAD"), hasBody: false).status == 200)
        #expect(try await world.client(network: 1, host: 2).exchange(world.get()).status == 200)
        #expect(try await world.client(network: 1).exchange(world.signed("GET", world.path)).status == 200)
        #expect(world.allowance.usage.reserved == .zero)
        #expect(world.server.counts[.reservation] == 1)
        await world.stop()
    }

    @Test
    func `the readers of one network get a quarter of the share, and other networks the rest`() async throws {
        let world = try await EdgeWorld(length: 1_000_000, share: .megabytes(130))
        for host in 1...27 as ClosedRange<UInt32> {
            #expect(try await world.client(network: 1, host: host).exchange(world.get()).body.count == 1_000_000)
        }
        #expect(try await world.client(network: 1, host: 101).exchange(world.get()).status == 429)
        #expect(try await world.client(network: 2).exchange(world.get()).status == 200)
        await world.stop()
    }

    @Test
    func `a reader that had its part is sent to another holder where there is one`() async throws {
        let world = try await EdgeWorld(length: 1_000_000, share: .megabytes(25))
        for _ in 0..<4 { #expect(try await world.client(network: 1).exchange(world.get()).status == 200) }
        // The holder has so little left, compared with this node's 10 GB, that no client is redirected there by chance.
        world.route(world.member.nodeID, url: "http://other.example", remaining: ByteCount(1_000_001 as Int64))
        world.routing.apply(.file(world.facts(of: world.file, .complete, holders: [world.member.nodeID])))
        let fifth = try await world.client(network: 1).exchange(world.get())
        #expect(fifth.status == 302)
        #expect(fifth["Location"]?.hasPrefix("http://other.example\(world.path)") == true)
        #expect(world.server.counts[.reservation] == 0)
        await world.stop()
    }

    @Test
    func `requests that are not followed count for what was really sent`() async throws {
        let world = try await EdgeWorld(
            length: 20_000_000, share: .megabytes(100), settings: { $0.countsPacketOverhead = true })
        for count in 1...40 {
            try await world.client(receiveBuffer: 8192, network: 1).send(world.get())
            #expect(try await world.settled { $0.log.count == count })
        }
        #expect(try await world.client(network: 1).exchange(world.get()).body.count == 20_000_000)
        await world.stop()
    }

    @Test
    func `who asks for a film's rest takes of its network's share what is sent and the next 64 MiB, while that lasts`()
        async throws
    {
        let world = try await EdgeWorld(length: 150_000_000, share: .gigabytes(1))
        func view(receiveBuffer: Int32? = 8192) async throws -> RawClient {
            let viewer = try world.client(receiveBuffer: receiveBuffer, network: 1)
            try await viewer.send(world.get(nil, "Range: bytes=0-"))
            #expect(try await viewer.skip(atLeast: 1000) >= 1000)
            return viewer
        }
        let fast = try await view(receiveBuffer: nil)
        var slow = [try await view(), try await view(), try await view()]
        let fifth = try await world.client(network: 1).exchange(world.get(nil, "Range: bytes=0-"))
        #expect(fifth.status == 429)
        #expect(fifth["Retry-After"] == "2")
        let rest = try await fast.rest().count
        #expect(rest > 67_000_000 && rest < 100_000_000, "300 MB, less what three others hold")
        #expect(world.log.map(\.status) == [429, 206] && world.log[1].isComplete == false)
        slow.removeFirst(2)
        #expect(try await world.settled { $0.log.count == 4 })
        _ = try await view()
        #expect(world.server.counts[.reservation] == 2)
        await world.stop()
    }

    @Test
    func `a flood of unknown files is bounded for each network, answered from memory, and known files are not hurt`()
        async throws
    {
        let world = try await EdgeWorld(
            length: 10, settings: { ($0.lookUpLimit, $0.prefixLookUpLimit) = (6, 2) })
        let asked = Mutex(0)
        let gate = Mutex(false)
        world.backend.delay.withLock {
            $0 = { while !gate.withLock({ $0 }) { try? await Task.sleep(for: .milliseconds(5)) } }
        }
        world.backend.onResolve.withLock { $0 = { _ in asked.withLock { $0 += 1 } } }
        func path(_ number: UInt64) -> String { world.get("/f/\(FileID(Bytes32(number, 5, 5, 5)))/x") }
        let first = try (0..<2).map { _ in try world.client(network: 1) }
        for (number, client) in first.enumerated() { try await client.send(path(UInt64(number))) }
        #expect(try await world.settled { _ in asked.withLock { $0 } == 2 })
        #expect(try await world.client(network: 1).exchange(path(2)).status == 429)
        let others = try (0..<4).map { try world.client(network: UInt32(2 + $0 / 2)) }
        for (number, client) in others.enumerated() { try await client.send(path(UInt64(10 + number))) }
        #expect(try await world.settled { _ in asked.withLock { $0 } == 6 })
        let late = try await world.client(network: 9).exchange(path(3))
        #expect(late.status == 503)
        #expect(late["Retry-After"] == "2")
        #expect(try await world.client(network: 1).exchange(world.get()).status == 200)
        gate.withLock { $0 = true }
        for client in first + others { #expect(try await client.response().status == 404) }
        #expect(try await world.client(network: 1).exchange(path(0)).status == 404)
        #expect(asked.withLock { $0 } == 6)
        #expect(world.server.counts[.lookUps] == 2)
        await world.stop()
    }

    @Test
    func `a crowd that waits for a silent holder keeps nobody from looking for other files`() async throws {
        let world = try await EdgeWorld(
            length: 10, copy: .none, settings: { ($0.lookUpLimit, $0.prefixLookUpLimit) = (1, 1) })
        let other = NodeID(Bytes32(9, 9, 9, 9))
        world.route(other, url: "http://other.example:81", remaining: .gigabytes(1), isPassedOver: true)
        world.routing.apply(.file(world.facts(of: world.file, .none, holders: [other])))
        let asked = Mutex(0)
        let gate = Mutex(false)
        world.backend.onResolve.withLock { $0 = { _ in asked.withLock { $0 += 1 } } }
        world.backend.delay.withLock {
            $0 = { while !gate.withLock({ $0 }) { try? await Task.sleep(for: .milliseconds(5)) } }
        }
        let crowd = try (0..<4).map { _ in try world.client(network: 1) }
        for client in crowd { try await client.send(world.get()) }
        #expect(try await world.settled { _ in asked.withLock { $0 } == 4 })
        let seeker = try world.client(network: 1)
        try await seeker.send(world.get("/f/\(FileID(Bytes32(5, 5, 5, 5)))/x"))
        #expect(try await world.settled { _ in asked.withLock { $0 } == 5 })
        gate.withLock { $0 = true }
        for client in crowd { #expect(try await client.response().status == 503) }
        #expect(try await seeker.response().status == 404)
        await world.stop()
    }
}
