import Allowance
import CLinux
import IOTestSupport
import Primitives
import Testing
import Transport

@testable import Edge

@Suite("The allowance of the public door")
struct SharedAllowanceTests {
    @Test
    func `many downloads at once over leases of any size cost exactly what the clients got`() async throws {
        let world = try await EdgeWorld(length: 2_200_000, meter: .small(.kibibytes(256)))
        let sent = try await withThrowingTaskGroup(of: Int64.self) { group in
            for index in 0..<12 {
                group.addTask {
                    let client = try world.client()
                    var sum: Int64 = 0
                    for _ in 0..<3 {
                        let response = try await client.exchange(world.get(nil, "Range: bytes=\(index * 1000)-"))
                        #expect(response.body == Array(world.content[(index * 1000)...]))
                        sum += response.byteCount
                    }
                    return sum
                }
            }
            return try await group.reduce(0, +)
        }
        #expect(try await world.settled { $0.allowance.usage.reserved == .zero && $0.log.count == 36 })
        #expect(world.allowance.usage.spent == ClassTotals(serving: ByteCount(sent)))
        #expect(world.log.reduce(0) { $0 + $1.sent.bytes } == sent)
        #expect(world.log.allSatisfy { $0.isComplete && $0.status == 206 })
        await world.stop()
    }

    @Test(arguments: [0, 1])
    func `what clients that hang up did not take is given back, but for what was handed over`(_ seed: UInt64)
        async throws
    {
        let world = try await EdgeWorld(length: 40_000_000)
        var generator = SeededGenerator(seed: seed)
        var received: Int64 = 0
        for _ in 0..<6 {
            let client = try world.client(receiveBuffer: 65_536)
            try await client.send(world.get())
            received += Int64(try await client.skip(atLeast: Int.random(in: 0..<3_000_000, using: &generator)))
            client.abort()
        }
        #expect(try await world.settled { $0.allowance.usage.reserved == .zero && $0.log.count == 6 })
        let usage = world.allowance.usage
        let recorded = world.log.reduce(0) { $0 + $1.sent.bytes }
        #expect(usage.spent == ClassTotals(serving: ByteCount(recorded)))
        #expect(usage.spent.serving.bytes >= received)
        #expect(usage.spent.serving < ByteCount(6 * 40_000_000))
        #expect(world.log.allSatisfy { !$0.isComplete })
        await world.stop()
    }

    @Test
    func `where downloads under way hold what is left, the answer says so, and to come back before the period ends`()
        async throws
    {
        let world = try await EdgeWorld(
            length: 40_000_000, share: .megabytes(100), settings: { $0.limitsClients = false })
        let others = try (0..<2).map { _ in try world.client(receiveBuffer: 65_536) }
        for other in others { try await other.send(world.get()) }
        #expect(try await world.settled { $0.allowance.remaining < .megabytes(40) })
        let response = try await world.client().exchange(world.get())
        #expect(response.status == 503)
        #expect(response["Retry-After"] == "30")
        #expect(response.text.contains("reserved for downloads in progress"))
        for other in others { other.abort() }
        #expect(try await world.settled { $0.allowance.usage.reserved == .zero })
        #expect(try await world.client().exchange(world.get()).status == 200)
        await world.stop()
    }

    @Test
    func `with the headers of packets, what was set aside too much is given back at the end, whole or cut off`()
        async throws
    {
        let world = try await EdgeWorld(length: 8_000_000, settings: { $0.countsPacketOverhead = true })
        var client: RawClient? = try world.client()
        let response = try #require(try await client?.exchange(world.get()))
        let ahead = PacketOverhead.usual.ahead(8_000_000)
        #expect(world.allowance.usage.spent.serving.bytes > response.byteCount)
        client = nil
        #expect(try await world.settled { $0.server.counts.connections == 0 })
        let whole = world.allowance.usage.spent.serving.bytes
        #expect(whole > response.byteCount && whole < ahead - 400_000)

        client = try world.client(receiveBuffer: 8192)
        try await client?.send(world.get())
        #expect(try await world.settled { $0.allowance.usage.spent.serving.bytes > whole + 200_000 })
        let received = Int64(try #require(try await client?.skip(atLeast: 20_000)))
        client = nil
        #expect(try await world.settled { $0.server.counts.connections == 0 })
        let cut = world.allowance.usage.spent.serving.bytes - whole
        #expect(cut >= received && cut < Int64(world.log[1].sent.bytes))
        #expect(world.allowance.usage.reserved == .zero)
        await world.stop()
    }

    @Test
    func `the node's own page costs nothing where the node itself asks, and what it costs where anybody else does`()
        async throws
    {
        let world = try await EdgeWorld(settings: { $0.countsPacketOverhead = true })
        func cost(of requests: String...) async throws -> ByteCount {
            let before = world.allowance.usage.spent.sum
            var client: RawClient? = try world.client()
            for request in requests { #expect(try await client?.exchange(request).status == 200) }
            client = nil
            #expect(try await world.settled { $0.server.counts.connections == 0 })
            return world.allowance.usage.spent.sum - before
        }
        func page(_ mark: String) -> String { "GET / HTTP/1.1\r\nHost: a\r\n\(OwnRequestToken.field): \(mark)\r\n\r\n" }
        let own = page(world.server.shared.services.ownRequestToken.value)
        #expect(try await cost(of: own) == .zero)
        #expect(try await cost(of: page("0123456789abcdef")) > ByteCount(300))
        // A proxy may have carried the requests of others on the same connection.
        #expect(try await cost(of: page("0"), own) > ByteCount(600))
        await world.stop()
    }

    @Test(arguments: [40])
    func `clients that hang up while the socket takes more cost no more than was sent, however often`(rounds: Int)
        async throws
    {
        let world = try await EdgeWorld(length: 8_000_000, settings: { $0.countsPacketOverhead = true })
        for round in 0..<rounds {
            let before = world.allowance.usage.spent.serving.bytes
            var client: RawClient? = try world.client(receiveBuffer: 8192)
            try await client?.send(world.get())
            #expect(try await world.settled { $0.allowance.usage.spent.serving.bytes > before + 200_000 })
            let received = Int64(try #require(try await client?.skip(atLeast: 20_000 + 500 * round)))
            client = nil
            #expect(try await world.settled { $0.server.counts.connections == 0 && $0.log.count == round + 1 })
            let cut = world.allowance.usage.spent.serving.bytes - before
            #expect(cut >= received && cut < Int64(world.log[round].sent.bytes), "round \(round)")
        }
        #expect(world.allowance.usage.reserved == .zero)
        await world.stop()
    }

    @Test(arguments: [true, false])
    func `what went over the wire counts, also where nothing is left and nothing was answered`(isAsking: Bool)
        async throws
    {
        let world = try await EdgeWorld(length: 10, share: .zero, settings: { $0.countsPacketOverhead = true })
        var client: RawClient? = try world.client()
        if isAsking {
            for byte in world.get().utf8 { try await client?.send([byte]) }
            #expect(try await client?.rest() == [])
        }
        let packets = try #require(client?.packets)
        #expect(packets > 0)
        client = nil
        #expect(try await world.settled { $0.allowance.usage.spent.sum > .zero && $0.server.counts.connections == 0 })
        let spent = world.allowance.usage.spent
        #expect(spent == ClassTotals(answers: spent.sum))
        #expect(spent.sum.bytes >= packets * PacketOverhead.usual.frame)
        #expect(spent.sum.bytes <= (packets + ConnectionUsage.framesAround) * PacketOverhead.usual.frame)
        #expect(world.allowance.usage.remaining == .zero)
        await world.stop()
    }

    @Test(.tags(.timingSensitive))
    func `connections that never say anything end without a word, and cost the packets around them`() async throws {
        let world = try await EdgeWorld(
            length: 10, settings: { ($0.countsPacketOverhead, $0.idleLimit) = (true, .milliseconds(150)) })
        var clients = try (0..<20).map { _ in try world.client() }
        for client in clients { #expect(try await client.rest() == []) }
        #expect(try await world.settled { $0.server.counts.connections == 0 })
        let packets = clients.reduce(0) { $0 + $1.packets }
        let spent = world.allowance.usage.spent
        #expect(spent == ClassTotals(answers: spent.sum))
        #expect(spent.sum.bytes >= packets * PacketOverhead.usual.frame)
        #expect(spent.sum.bytes <= Int64(clients.count) * ConnectionUsage.framesAround * PacketOverhead.usual.frame)
        #expect(world.server.counts.responses == 0)
        clients = []
        await world.stop()
    }

    @Test
    func `a response that is cut off costs at least what its client got, packets and all`() async throws {
        let world = try await EdgeWorld(length: 30_000_000, settings: { $0.countsPacketOverhead = true })
        let client = try world.client(receiveBuffer: 65_536)
        try await client.send(world.get())
        var received = Int64(try await client.skip(atLeast: 5_000_000))
        #expect(await world.server.shutDown(grace: .zero) == ShutdownReport(cut: 1))
        received += Int64(try await client.rest().count)
        let usage = world.allowance.usage
        #expect(usage.spent.sum.bytes >= received + client.packets * PacketOverhead.usual.frame)
        #expect(usage.spent.sum < ByteCount(30_000_000))
        #expect(usage.reserved == .zero)
        await world.stop()
    }

    @Test
    func `a reset costs what was under way, and a packet for each that may yet be acknowledged`() {
        var facts = clinux_tcp_info()
        (facts.state, facts.snd_mss, facts.segs_out, facts.bytes_sent) = (1, 1448, 100, 140_000)
        (facts.unacked, facts.retrans, facts.snd_cwnd, facts.snd_wnd) = (10, 2, 20, 20_000)
        let (cost, frame) = (PacketOverhead.usual, PacketOverhead.usual.frame)
        let sent = 140_000 + 100 * frame
        let quiet = TCPUsage(facts, cost: cost, isReset: true)
        #expect(quiet.certain == sent + 12 * frame && quiet.likely == 0)
        #expect(TCPUsage(facts, cost: cost, isReset: false).certain == sent)
        facts.notsent_bytes = 1_000_000
        // The receive window has room for 5,520 more bytes, in four packets.
        let busy = TCPUsage(facts, cost: cost, isReset: true)
        #expect(busy.certain == sent + 5520 + 4 * frame + 16 * frame && busy.likely == 0)
        facts.state = TCPUsage.deadState
        let dead = TCPUsage(facts, cost: cost, isReset: true)
        #expect(dead.certain == sent && dead.likely == 0)
    }

    @Test
    func `acknowledgements cost more for packets that arrive out of order`() {
        var facts = clinux_tcp_info()
        (facts.state, facts.segs_out, facts.data_segs_out, facts.bytes_sent) = (1, 101, 1, 200)
        let inOrder = TCPUsage(facts, cost: .usual, isReset: false).certain
        facts.rcv_ooopack = 30
        #expect(TCPUsage(facts, cost: .usual, isReset: false).certain == inOrder + 30 * 28)
        facts.rcv_ooopack = 500
        #expect(TCPUsage(facts, cost: .usual, isReset: false).certain == inOrder + 100 * 28)
    }

    @Test
    func `what a proxy on this machine takes in large packets costs what it does on its way to the reader`() {
        var facts = clinux_tcp_info()
        (facts.state, facts.snd_mss, facts.segs_out, facts.bytes_sent) = (1, 65_483, 20, 1_448_000)
        let tcpUsage = TCPUsage(facts, cost: .usual, isReset: false)
        #expect(tcpUsage.certain == 1_448_000 + 1000 * PacketOverhead.usual.frame)
    }

    @Test(arguments: [false, true])
    func `bytes that are sent again cost nothing if they stay on this machine`(isLocal: Bool) {
        var cost = PacketOverhead.usual
        cost.isLocal = isLocal
        let (bytes, headers) = (1000 * cost.segment, 1000 * cost.frame)
        #expect(cost.ahead(bytes) == bytes + 2 * headers + (isLocal ? 0 : bytes / 12))
        #expect(cost.again(bytes) == (isLocal ? 0 : (bytes + headers) / 12))
        for price in [100, 5000, 1 << 20, 1 << 62] as [Int64] {
            let count = cost.affordable(price)
            #expect(cost.ahead(count) <= price)
            #expect(price < 1 << 62 ? cost.ahead(count + cost.segment + 1) > price : count > price / 2)
        }
    }

    @Test
    func `a slow reader holds its reservation and no more, and gets all of it`() async throws {
        let world = try await EdgeWorld(length: 30_000_000)
        let client = try world.client(receiveBuffer: 32_768)
        try await client.send(world.get())
        _ = try await world.settled { $0.allowance.usage.spent.serving > .zero }
        try await Task.sleep(for: .milliseconds(200))
        let early = world.allowance.usage
        #expect(early.spent.serving < .megabytes(20))
        #expect(early.spent.serving + early.reserved.serving >= .megabytes(30))
        let response = try await client.response()
        #expect(response.body == world.content)
        #expect(world.allowance.usage.spent.serving == ByteCount(response.byteCount))
        await world.stop()
    }

    @Test
    func `two hundred clients never get more than the allowance, and all others are told when to come back`()
        async throws
    {
        let world = try await EdgeWorld(
            length: 1_000_000, share: .megabytes(10), settings: { $0.limitsClients = false })
        let outcomes = try await withThrowingTaskGroup(of: (Int, Int64).self) { group in
            for _ in 0..<200 {
                group.addTask {
                    let response = try await world.client().exchange(world.get())
                    return (response.status, response.byteCount)
                }
            }
            return try await group.reduce(into: []) { $0.append($1) }
        }
        let sent = outcomes.reduce(0) { $0 + $1.1 }
        let ceiling = AllowanceLimits(share: .megabytes(10)).ceiling(.serving)
        #expect(outcomes.count { $0.0 == 200 } == Int(ceiling.bytes / 1_000_700))
        #expect(outcomes.allSatisfy { $0.0 == 200 || $0.0 == 503 })
        #expect(world.allowance.usage.spent.sum == ByteCount(sent))
        #expect(try await world.settled { $0.allowance.usage.reserved == .zero })
        await world.stop()
    }

    @Test
    func `without an allowance for answers, connections end without a word`() async throws {
        let world = try await EdgeWorld(length: 10, share: .zero)
        let client = try world.client()
        try await client.send(world.get() + world.get("/"))
        #expect(try await client.rest() == [])
        #expect(world.allowance.usage.spent == .zero)
        await world.stop()
    }

    @Test
    func `nothing is sent that no lease on disk covers`() async throws {
        let world = try await EdgeWorld(length: 3_000_000, meter: .upTo(ByteCount(1_100_000)))
        let client = try world.client()
        try await client.send(world.get())
        #expect(try await client.skip(atLeast: 1_000_000) >= 1_000_000)
        try await Task.sleep(for: .milliseconds(200))
        #expect(world.allowance.usage.spent.serving < ByteCount(1_100_000))
        #expect(world.allowance.usage.reserved.serving > .zero)
        client.abort()
        world.allowance.extend(to: ClassTotals(serving: .gigabytes(1)))
        #expect(try await world.settled { $0.allowance.usage.reserved == .zero })
        await world.stop()
    }

    @Test
    func `an answer waits for its lease and is sent then`() async throws {
        let world = try await EdgeWorld(length: 10, meter: .upTo(ByteCount(10)))
        let client = try world.client()
        try await client.send(world.get("/nothing"))
        #expect(try await world.settled { $0.allowance.usage.reserved.answers > .zero })
        world.allowance.extend(to: ClassTotals(answers: .kibibytes(100)))
        let response = try await client.response()
        #expect(response.status == 404)
        #expect(world.allowance.usage.spent == ClassTotals(answers: ByteCount(response.byteCount)))
        #expect(world.allowance.usage.reserved == .zero)
        await world.stop()
    }
}
