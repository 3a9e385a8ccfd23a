import Glibc
import IOTestSupport
import Primitives
import Synchronization
import Testing

@testable import Transport

@Suite("Waiting for a connection", .timeLimit(.minutes(1))) struct HTTPClientQueueTests {
    private func order(_ number: UInt64, _ url: String, _ bytes: Range<Int64>? = nil, within: Duration? = nil)
        -> HTTPClientJob
    {
        var request = HTTPClientRequest("GET", url)
        request.range = bytes
        request.timeLimit = within
        let kind = HTTPClientJob.Kind.download(accepting: { _ in true }, sink: { _ in true })
        return HTTPClientJob(number: number, request: request, kind: bytes == nil ? .exchange : kind) { _ in }
    }

    @Test
    func `questions, short files and long ones of one host have connections of their own`() {
        var settings = HTTPClient.Settings()
        settings.connectionsPerHost = 2
        var queue = HTTPClientQueue(settings)
        let long = (1...3).map { order($0, "http://a:1/f/\($0)", 0..<4_000_000) }
        let others = [
            order(4, "http://a:1/f/4", 0..<20_000), order(5, "http://a:1/p"), order(6, "http://b:1/f/6", 0..<4_000_000),
        ]
        let areCarried = (long + others).map { queue.add($0, at: .zero) }
        #expect(areCarried == [true, true, false, true, true, true])
        let afterQuestion = queue.ended(others[1])
        let afterLong = queue.ended(long[0])
        #expect(afterQuestion.isEmpty && afterLong.map(\.number) == [3])
        #expect(queue.waiting.isEmpty)
    }

    @Test
    func `an order waits as long as its time limit, or until it is taken out`() {
        var settings = HTTPClient.Settings()
        settings.connectionsPerHost = 1
        var queue = HTTPClientQueue(settings)
        let orders = [nil, Duration.seconds(9), .seconds(5), nil].enumerated().map {
            order(UInt64($0.offset), "http://a:1/", within: $0.element)
        }
        let areCarried = orders.map { queue.add($0, at: .zero) }
        #expect(areCarried == [true, false, false, false])
        #expect(queue.nextDeadline == .zero + .seconds(5))
        let expired = [4, 5].map { queue.expire(at: .zero + .seconds($0)).map(\.number) }
        #expect(expired == [[], [2]])
        let removed = [queue.remove(1), queue.remove(1)]
        #expect(removed.map { $0?.number } == [1, nil])
        #expect(queue.nextDeadline == nil && queue.waiting.map(\.order.number) == [3])
    }

    @Test
    func `a short file and a question come at once beside eight long downloads from the same holder`() async throws {
        let server = TinyServer { request in
            request.line.contains("/long")
                ? .stall("HTTP/1.1 206 Partial Content\r\nContent-Length: 4000000\r\n\r\nx")
                : .bytes("HTTP/1.1 206 Partial Content\r\nContent-Length: 1\r\n\r\nx")
        }
        defer { server.close() }
        let httpClient = try HTTPClient()
        defer { httpClient.stop() }
        let long = (0..<12).map { _ in
            Task {
                var request = HTTPClientRequest("GET", server.url + "/long")
                request.range = 0..<4_000_000
                return try await httpClient.download(request) { _ in true }
            }
        }
        while server.requests.count < 8 { try await Task.sleep(for: .milliseconds(5)) }
        var short = HTTPClientRequest("GET", server.url + "/short")
        short.range = 0..<1
        short.timeLimit = .seconds(5)
        #expect(try await httpClient.download(short, into: { _ in true }).status == 206)
        var question = HTTPClientRequest("POST", server.url + "/question", body: [1])
        question.timeLimit = .seconds(5)
        #expect(try await httpClient.send(question).status == 206)
        #expect(server.requests.count == 10)
        for task in long { task.cancel() }
    }

    @Test
    func `who finds no connection in time was never sent, and the host is not to blame`() async throws {
        let server = TinyServer { _ in .stall("") }
        defer { server.close() }
        let httpClient = try HTTPClient()
        defer { httpClient.stop() }
        let first = (0..<8).map { _ in Task { try await httpClient.send(HTTPClientRequest("GET", server.url + "/")) } }
        while server.requests.count < 8 { try await Task.sleep(for: .milliseconds(5)) }
        var late = HTTPClientRequest("GET", server.url + "/late")
        late.timeLimit = .milliseconds(300)
        let start = ContinuousClock.now
        await #expect(throws: HTTPClientError.busy) { try await httpClient.send(late) }
        reportTiming("a queued request gives up after its 0.3 s", start.duration(to: .now))
        #expect(CallFailure(HTTPClientError.busy) == .untried)
        #expect(server.requests.count == 8)
        for task in first { task.cancel() }
    }
}

@Suite("A name server that never answers", .timeLimit(.minutes(1))) struct SilentNameServerTests {
    @Test(.enabled(if: PrivateNetwork.obstacle == nil, "\(PrivateNetwork.obstacle ?? "")"))
    func `holds up only those who ask for that name, and nobody who stops`() async throws {
        let (httpClient, server, nameServer) = try PrivateNetwork.enter {
            let nameServer = try PrivateNetwork.openSilentNameServer()
            return (
                try HTTPClient(), TinyServer { _ in .bytes("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\nx") },
                nameServer
            )
        }
        defer {
            server.close()
            close(nameServer)
        }
        let start = ContinuousClock.now
        var lost = HTTPClientRequest("GET", "http://member.example:80/")
        lost.timeLimit = .milliseconds(500)
        let unanswered = (0..<4).map { [lost] _ in Task { try await httpClient.send(lost) } }
        for task in unanswered { await #expect(throws: HTTPClientError.unresolved) { try await task.value } }
        // The client's thread is not blocked by the look-ups.
        #expect(try await httpClient.send(HTTPClientRequest("GET", server.url + "/")).status == 200)
        reportTiming("requests beside a silent name server", start.duration(to: .now))
        let open = Task { try await httpClient.send(HTTPClientRequest("GET", "http://member.example:80/")) }
        try await Task.sleep(for: .milliseconds(300))
        let stopping = ContinuousClock.now
        httpClient.stop()
        await #expect(throws: HTTPClientError.stopped) { try await open.value }
        reportTiming("stopping during a look-up", stopping.duration(to: .now))
        // A query did arrive at the name server, so it is the name server that does not answer.
        var byte: UInt8 = 0
        #expect(recv(nameServer, &byte, 1, Int32(MSG_DONTWAIT)) == 1)
    }
}
