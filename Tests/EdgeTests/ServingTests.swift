import Allowance
import Glibc
import Overlay
import Primitives
import Routing
import Testing
import Transport

@testable import Edge

@Suite("Files over the public door")
struct ServingTests {
    @Test
    func `a whole file comes with all that is known of it, and is paid to the byte`() async throws {
        let world = try await EdgeWorld(length: 3_000_000)
        let response = try await world.client().exchange(world.get())
        #expect(response.status == 200)
        #expect(response.body == world.content)
        let fields = Dictionary(uniqueKeysWithValues: response.fields.map { ($0.name, $0.value) })
        #expect(
            fields == [
                "Date": "Tue, 14 Nov 2023 22:13:20 GMT", "Content-Type": "video/mp4",
                "Content-Disposition": "inline; filename=\"a film.mp4\"", "X-Content-Type-Options": "nosniff",
                "Accept-Ranges": "bytes", "ETag": "\"\(world.file)\"",
                "Repr-Digest": "sha-256=:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAE=:",
                "Cache-Control": "public, max-age=86400, immutable, no-transform",
                "Access-Control-Allow-Origin": "*",
                "Access-Control-Expose-Headers":
                    "Accept-Ranges, Content-Disposition, Content-Range, ETag, Repr-Digest",
                "Cross-Origin-Resource-Policy": "cross-origin", "Content-Length": "3000000",
                "Last-Modified": "Tue, 14 Nov 2023 22:13:19 GMT", "X-Accel-Buffering": "no",
            ])
        let usage = world.allowance.usage
        #expect(usage.spent == ClassTotals(serving: ByteCount(response.byteCount)))
        #expect(usage.reserved == .zero)
        await world.stop()
    }

    @Test
    func `parts of a file are sent as parts, each paid to the byte`() async throws {
        let world = try await EdgeWorld()
        let client = try world.client()
        var sent: Int64 = 0
        for (range, part) in [
            ("0-0", 0..<1), ("5-", 5..<100_000), ("-10", 99_990..<100_000), ("99999-200000", 99_999..<100_000),
        ] {
            let response = try await client.exchange(world.get(nil, "Range: bytes=\(range)"))
            #expect(response.status == 206)
            #expect(response["Content-Range"] == "bytes \(part.lowerBound)-\(part.upperBound - 1)/100000")
            #expect(response.body == Array(world.content[part]))
            sent += response.byteCount
        }
        let several = try await client.exchange(world.get(nil, "Range: bytes=0-1,3-4"))
        let boundary = try #require(several["Content-Type"]?.split(separator: "multipart/byteranges; boundary=").first)
        let type = try #require(world.routing.file(world.file)?.mediaType)
        let parts = [0...1, 3...4].flatMap {
            Array("\r\n--\(boundary)\r\nContent-Type: \(type)\r\n".utf8)
                + Array("Content-Range: bytes \($0.lowerBound)-\($0.upperBound)/100000\r\n\r\n".utf8)
                + world.content[$0]
        }
        #expect(several.status == 206 && several.body == parts + "\r\n--\(boundary)--\r\n".utf8)
        sent += several.byteCount
        #expect(world.allowance.usage.spent == ClassTotals(serving: ByteCount(sent)))
        let beyond = try await client.exchange(world.get(nil, "Range: bytes=100000-"))
        #expect(beyond.status == 416)
        #expect(beyond["Content-Range"] == "bytes */100000")
        #expect(
            world.allowance.usage.spent == ClassTotals(serving: ByteCount(sent), answers: ByteCount(beyond.byteCount)))
        #expect(world.allowance.usage.reserved == .zero)
        await world.stop()
    }

    @Test
    func `conditions are answered without a byte of the file`() async throws {
        let world = try await EdgeWorld()
        let client = try world.client()
        let fresh = try await client.exchange(world.get(nil, "If-None-Match: \"\(world.file)\""), hasBody: false)
        #expect(fresh.status == 304)
        #expect(fresh["ETag"] == "\"\(world.file)\"")
        #expect(fresh["Content-Length"] == nil)
        let failed = try await client.exchange(world.get(nil, "If-Match: \"x\""))
        #expect(failed.status == 412)
        let stale = try await client.exchange(world.get(nil, "If-Range: \"x\"", "Range: bytes=1-2"))
        #expect(stale.status == 200)
        let current = try await client.exchange(world.get(nil, "If-Range: \"\(world.file)\"", "Range: bytes=1-2"))
        #expect(current.status == 206)
        let usage = world.allowance.usage
        #expect(usage.spent.answers == ByteCount(fresh.byteCount + failed.byteCount))
        #expect(usage.spent.serving == ByteCount(stale.byteCount + current.byteCount))
        await world.stop()
    }

    @Test
    func `HEAD says what GET would, and costs a head`() async throws {
        let world = try await EdgeWorld()
        let client = try world.client()
        let head = try await client.exchange(world.get(method: "HEAD"), hasBody: false)
        let get = try await client.exchange(world.get())
        #expect(head.status == 200)
        #expect(head.lines == get.lines)
        #expect(world.allowance.usage.spent.answers == ByteCount(head.byteCount))
        await world.stop()
    }

    @Test(.enabled(if: OneFile.canForget, "temporary files are in memory on this machine"))
    func `a file that is not in memory is served whole, and nobody waits for it but who asked`() async throws {
        let world = try await EdgeWorld(length: 20_000_000)
        for _ in 0..<3 {
            world.forgetContent()
            // All threads that read from the disk are blocked.
            let disk = HeldPool(SharedServerState.loaders)
            defer { disk.letGo() }
            // The server checks for each client whether the file is in memory. The check itself must not load any of
            // it.
            let cold = try (0..<6).map { _ in try world.client() }
            for client in cold { try await client.send(world.get()) }
            #expect(try await world.settled { $0.allowance.usage.reserved.serving > .megabytes(100) })
            #expect(try await world.client().exchange(world.get("/")).status == 200)
            #expect(cold.allSatisfy { $0.isSilent })
            disk.letGo()
            for client in cold { #expect(try await client.response().body == world.content) }
        }
        await world.stop()
    }

    private struct Refusing: FileOpenError {
        var lacksDescriptors: Bool
    }

    @Test
    func `who is idle goes for a file that finds no descriptor, and stays when it is the disk that fails`() async throws
    {
        let world = try await EdgeWorld()
        let (idle, client) = (try world.client(), try world.client())
        #expect(try await world.settled { $0.server.counts.connections == 2 })
        world.fail(with: Refusing(lacksDescriptors: false))
        // Sets `errno` to an unrelated error.
        _ = Glibc.open("/dev/null/none", O_RDONLY)
        #expect(try await client.exchange(world.get()).status == 503)
        #expect(world.server.counts.connections == 2)
        world.fail(with: Refusing(lacksDescriptors: true))
        #expect(try await client.exchange(world.get()).status == 503)
        #expect(try await idle.rest() == [])
        #expect(world.server.counts[.descriptors] == 1 && world.server.counts[.displaced] == 1)
        await world.stop()
    }

    @Test
    func `an empty file is served`() async throws {
        let world = try await EdgeWorld(length: 0)
        let client = try world.client()
        let response = try await client.exchange(world.get())
        #expect(response.status == 200)
        #expect(response["Content-Length"] == "0")
        #expect(try await client.exchange(world.get(nil, "Range: bytes=0-")).status == 416)
        #expect(world.allowance.usage.spent.serving == ByteCount(response.byteCount))
        await world.stop()
    }

    @Test
    func `a page that could run scripts is saved, and a name in any script survives`() async throws {
        let world = try await EdgeWorld(length: 10, name: "страница.html", mediaType: "text/html\u{E4}")
        let response = try await world.client().exchange(world.get())
        #expect(response["Content-Type"] == "application/octet-stream")
        let encoded = "%D1%81%D1%82%D1%80%D0%B0%D0%BD%D0%B8%D1%86%D0%B0.html"
        #expect(
            response["Content-Disposition"] == "attachment; filename=\"________.html\"; filename*=UTF-8''\(encoded)")
        await world.stop()
    }

    @Test
    func `requests sent ahead are answered in order, on one connection`() async throws {
        let world = try await EdgeWorld(length: 2_500_000)
        let client = try world.client()
        let unknown = FileID(Bytes32(1, 1, 1, 1))
        let requests = [
            world.get(nil, "Range: bytes=0-9"), world.get(), world.get("/f/\(unknown)/a"), world.get(method: "HEAD"),
            world.get("/", "Connection: close"),
        ]
        try await client.send(requests.joined())
        #expect(try await client.response().body == Array(world.content[..<10]))
        #expect(try await client.response().body == world.content)
        #expect(try await client.response().status == 404)
        #expect(try await client.response(hasBody: false).status == 200)
        let front = try await client.response()
        #expect(front.status == 200)
        #expect(front["Connection"] == "close")
        #expect(front.text.contains("\(world.own.nodeID)"))
        #expect(try await client.rest() == [])
        await world.stop()
    }

    @Test
    func `a client that ends its side after asking gets its whole answer`() async throws {
        let world = try await EdgeWorld(length: 5_000_000)
        let client = try world.client()
        try await client.send(world.get() + world.get(nil, "Range: bytes=0-0"))
        client.endOutput()
        #expect(try await client.response().body == world.content)
        #expect(try await client.response().status == 206)
        #expect(try await client.rest() == [])
        await world.stop()
    }

    @Test
    func `HTTP/1.0 is answered and closed`() async throws {
        let world = try await EdgeWorld()
        let client = try world.client()
        let response = try await client.exchange("GET \(world.path) HTTP/1.0\r\n\r\n")
        #expect(response.status == 200)
        #expect(response["Connection"] == "close")
        #expect(try await client.rest() == [])
        await world.stop()
    }

    @Test(
        "what is not a request for a file is told so",
        arguments: [
            ("PUT / HTTP/1.1\r\nHost: a\r\n\r\n", 405), ("BREW / HTTP/1.1\r\nHost: a\r\n\r\n", 501),
            ("GET / HTTP/1.1\r\n\r\n", 400), ("GET /nothing HTTP/1.1\r\nHost: a\r\n\r\n", 404),
            ("GET /f/../x HTTP/1.1\r\nHost: a\r\n\r\n", 400), ("GET /peer/v1/join HTTP/1.1\r\nHost: a\r\n\r\n", 405),
            ("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nhello", 405),
            ("POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", 411),
            ("GET / HTTP/1.1\nHost: a\n\n", 400),
            ("GET /\(String(repeating: "a", count: 20_000)) HTTP/1.1\r\nHost: a\r\n\r\n", 414),
        ])
    func refused(_ request: String, _ status: Int) async throws {
        let world = try await EdgeWorld(length: 1)
        let response = try await world.client().exchange(request)
        #expect(response.status == status)
        let allowed = request.contains(" /peer/") ? "POST" : "GET, HEAD"
        #expect(response["Allow"] == (status == 405 ? allowed : nil))
        #expect(response.text.hasSuffix(".\n"))
        #expect(world.allowance.usage.spent == ClassTotals(answers: ByteCount(response.byteCount)))
        await world.stop()
    }

    @Test
    func `a page of another site may ask`() async throws {
        let world = try await EdgeWorld(length: 1)
        let response = try await world.client().exchange(world.get(method: "OPTIONS"))
        #expect(response.status == 204)
        #expect(
            response["Access-Control-Allow-Headers"]
                == "Range, If-Range, If-Match, If-None-Match, If-Modified-Since, If-Unmodified-Since, *")
        await world.stop()
    }
}
