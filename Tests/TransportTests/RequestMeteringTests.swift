import Allowance
import CLinux
import Catalogue
import Membership
import Overlay
import Primitives
import Testing

@testable import Transport

/// All bytes that other nodes receive from this one are paid for, including acknowledgements.
@Suite(.timeLimit(.minutes(1))) struct RequestMeteringTests {
    let club = Club()
    let asker = identity(2)
    let holder = identity(3)
    let file = FileID(Bytes32(1, 2, 3, 4))
    /// Paid in advance for closing the connection, or for a reset instead.
    let after = 4 * PacketHeaders.tcp(isIPv6: false)

    private func client(_ payer: LockedAllowance, _ httpClient: HTTPClient) -> PeerClient {
        let statementVerifier = club.statementVerifier(knowing: [
            club.card(holder, by: club.founder), club.card(asker, by: club.founder),
        ])
        return PeerClient(
            httpClient: httpClient, identity: asker, statementVerifier: statementVerifier, allowance: payer,
            now: { present })
    }

    private func card(of server: TinyServer) -> ContactCard { club.card(holder, by: club.founder, url: server.url) }

    private func fetch(
        _ count: Int64, _ client: PeerClient, from server: TinyServer
    ) async -> Result<Void, FetchFailure> {
        await client.fetch(
            file, bytes: 0..<count, of: ByteCount(count), from: card(of: server)
        ) { _ in true }
    }

    private func head(_ count: Int64) -> String { "HTTP/1.1 200 OK\r\nContent-Length: \(count)\r\n\r\n" }

    @Test func `acknowledgements of a fetch are its holder's class`() async throws {
        let content = [UInt8](repeating: 1, count: 8 << 20)
        let server = TinyServer { _ in .binary(head(Int64(content.count)), content) }
        defer { server.close() }
        let (payer, httpClient) = (allowance(), try HTTPClient())
        try await fetch(Int64(content.count), client(payer, httpClient), from: server).get()
        let (spent, heard) = (payer.usage.spent, server.heard)
        #expect(spent == ClassTotals(replication: spent.sum))
        #expect(heard > 1_000 && spent.sum.bytes >= heard)
        #expect(spent.sum.bytes <= server.heardAtMost + after)
        httpClient.stop()
        try await until { server.heard > heard }
        #expect(payer.usage.spent.sum.bytes >= server.heard)
        #expect(payer.usage.reserved == .zero)
    }

    /// A holder that sends each byte in its own packet costs more than it delivers. The download goes on as far as this
    /// node can pay, and no further.
    @Test(arguments: [false, true]) func `a holder of tiny packets is paid for as far as that goes`(isPoor: Bool)
        async throws
    {
        let count: Int64 = isPoor ? 4 << 20 : 20_000
        let server = TinyServer { _ in
            isPoor ? .endless(head(count), piece: "x") : .drip(head(count), String(repeating: "x", count: Int(count)))
        }
        defer { server.close() }
        // If each byte is acknowledged separately, 20,000 bytes cost 1.3 MB.
        let (payer, httpClient) = (allowance(share: .megabytes(isPoor ? 1 : 4)), try HTTPClient())
        let room = payer.usage.remaining(for: .replication)
        if isPoor { #expect(payer.spend(room - ByteCount(60_000), for: .replication)) }
        let before = payer.usage.spent.sum.bytes
        let result = await fetch(count, client(payer, httpClient), from: server)
        if isPoor { #expect(throws: FetchFailure.unaffordable) { try result.get() } } else { try result.get() }
        let (spent, heard) = (payer.usage.spent.sum.bytes - before, server.heard)
        #expect(heard > 1_000 && spent >= heard)
        if !isPoor { #expect(spent <= server.heardAtMost + after) }
        #expect(payer.usage.reserved == .zero)
    }

    @Test func `a connection that another exchange takes is paid for by both`() async throws {
        let content = [UInt8](repeating: 1, count: 1 << 20)
        let answer = PeerAnswer.table([]).wireBytes
        let server = TinyServer { request in
            request.line.hasPrefix("GET")
                ? .binary(head(Int64(content.count)), content) : .binary(head(Int64(answer.count)), answer)
        }
        defer { server.close() }
        let (payer, httpClient) = (allowance(), try HTTPClient())
        let client = client(payer, httpClient)
        for round in 1...3 {
            try await fetch(Int64(content.count), client, from: server).get()
            let replication = payer.usage.spent[.replication]
            #expect(try await client.call(.introduce([]), to: card(of: server)).get().value == .table([]))
            // A late acknowledgement is charged to the download.
            #expect(payer.usage.spent[.replication].bytes <= replication.bytes + after)
            let (spent, heard) = (payer.usage.spent, server.heard)
            #expect(spent.sum.bytes >= heard && spent.sum.bytes <= server.heardAtMost + after, "round \(round)")
            #expect(spent[.overlay].bytes > 300 * Int64(round))
        }
        #expect(Set(server.requests.map(\.connection)) == [1])
    }

    @Test func `files and messages can have connections of their own`() async throws {
        let answer = PeerAnswer.table([]).wireBytes
        let server = TinyServer { _ in .binary(head(Int64(answer.count)), answer) }
        defer { server.close() }
        var client = client(allowance(), try HTTPClient())
        client.fileClient = try HTTPClient()
        for _ in 1...2 {
            try await fetch(Int64(answer.count), client, from: server).get()
            _ = try await client.call(.introduce([]), to: card(of: server)).get()
        }
        #expect(server.requests.map(\.connection) == [1, 2, 1, 2])
    }

    @Test func `what fails costs what it sent`() async throws {
        let silent = TinyServer { _ in .thenClose("") }
        defer { silent.close() }
        let (payer, httpClient) = (allowance(), try HTTPClient())
        let client = client(payer, httpClient)
        #expect(await client.call(.introduce([]), to: card(of: silent)) == .failure(.unreachable))
        let (spent, heard) = (payer.usage.spent.sum.bytes, silent.heard)
        #expect(spent >= heard && spent <= heard + 20 * PacketHeaders.tcp(isIPv6: false))
        let absent = club.card(holder, by: club.founder, url: "http://127.0.0.1:1")
        #expect(await client.call(.introduce([]), to: absent) == .failure(.unreachable))
        let refused = payer.usage.spent.sum.bytes - spent
        #expect(refused > 0 && refused <= after)
        let unresolved = club.card(holder, by: club.founder, url: "http://a.invalid")
        #expect(await client.call(.introduce([]), to: unresolved) == .failure(.unreachable))
        #expect(payer.usage.spent.sum.bytes == spent + refused)
    }

    @Test func `a fetch that is given up pays for what was on its way`() async throws {
        let server = TinyServer { _ in .endless(head(1 << 30), piece: String(repeating: "x", count: 100_000)) }
        defer { server.close() }
        let (payer, httpClient) = (allowance(), try HTTPClient())
        let client = client(payer, httpClient)
        let task = Task { await fetch(1 << 30, client, from: server) }
        try await until { server.heard > 3_000 }
        task.cancel()
        let result = await task.value
        #expect(throws: FetchFailure.failed(.cancelled)) { try result.get() }
        #expect(payer.usage.spent.sum.bytes >= server.heard)
        #expect(payer.usage.reserved == .zero)
    }

    /// The lengths of `tcp_info` in Linux 4.5 and 4.18. The first is not enough to count bytes; the second lacks only
    /// the bytes sent.
    @Test(arguments: [
        MemoryLayout<clinux_tcp_info>.offset(of: \.notsent_bytes),
        MemoryLayout<clinux_tcp_info>.offset(of: \.bytes_sent),
    ])
    func `an older kernel gives nothing back that was sent`(_ end: Int?) async throws {
        let content = [UInt8](repeating: 1, count: 1 << 20)
        let server = TinyServer { _ in .binary(head(Int64(content.count)), content) }
        defer { server.close() }
        let (payer, httpClient) = (allowance(), try HTTPClient())
        let length = UInt32(try #require(end))
        // The setting is per thread, so it is made on the client's thread, during a download from another server.
        let other = TinyServer { _ in .thenClose(head(1) + "x") }
        defer { other.close() }
        let answer = try await httpClient.download(
            HTTPClientRequest("GET", other.url),
            accepting: { _ in
                clinux_shorten_tcp_info(length)
                return true
            }, into: { _ in true })
        #expect(answer.status == 200)
        try await fetch(Int64(content.count), client(payer, httpClient), from: server).get()
        #expect(payer.usage.spent.sum.bytes >= server.heard)
        #expect(payer.usage.reserved == .zero)
        httpClient.stop()
    }

    @Test func `what was paid in another period is not given back in this`() async throws {
        let payer = allowance()
        let metering = try #require(
            await RequestMetering.paying(for: ByteCount(100_000), answer: .megabytes(1), from: .replication, of: payer))
        #expect(payer.usage.spent[.replication] > ByteCount(100_000))
        #expect(metering.count(60_000))
        payer.begin(limits: AllowanceLimits(share: .gigabytes(8)), durable: .zero)
        #expect(metering.count(30_000))
        #expect(payer.usage.spent[.replication] >= ByteCount(30_000))
        metering.settle()
        #expect(payer.usage.spent == ClassTotals(replication: ByteCount(30_000)))
        #expect(metering.count(66))
        #expect(payer.usage.spent == ClassTotals(replication: ByteCount(30_066)))
    }

    @Test func `what is sent counts though nothing is left`() async throws {
        let payer = allowance(share: .megabytes(1))
        let metering = try #require(
            await RequestMetering.paying(for: ByteCount(1_000), answer: .megabytes(1), from: .replication, of: payer))
        #expect(payer.spend(payer.usage.remaining(for: .replication), for: .replication))
        let before = payer.usage.spent.sum
        #expect(metering.count(15_000), "paid ahead")
        #expect(payer.usage.spent.sum == before)
        #expect(!metering.count(50_000))
        #expect(payer.usage.spent.sum > before + ByteCount(40_000))
    }

    private func until(_ condition: () -> Bool) async throws {
        for _ in 0..<1_000 where !condition() { try await Task.sleep(for: .milliseconds(5)) }
        #expect(condition())
    }
}
