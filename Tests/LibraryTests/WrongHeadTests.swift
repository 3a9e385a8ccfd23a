import Edge
import Primitives
import Synchronization
import Testing

@testable import Library

@Suite("A website whose HEAD disagrees with its GET") struct WrongHeadTests {
    private static let chunked: [String: String?] = ["Content-Length": nil, "Transfer-Encoding": "chunked"]

    private let world: SourceWorld

    init() throws { world = try SourceWorld(.website) }

    private func answerHead(status: Int = 200, fields: [String: String?] = [:]) {
        world.server.state.withLock {
            var file = $0.files["a.mp4"]
            file?.status = status
            file?.fields = fields
            $0.heads["a.mp4"] = file
        }
    }

    private func expectOneRefusal() async throws {
        #expect(await world.status(of: "a.mp4") != .ok && world.posted == [:])
        try await world.until { await world.paths.paths["blog/a.mp4"]?.version == nil }
        world.time.advance(by: .seconds(10))
    }

    @Test(arguments: [0, 204, 302, 400, 401, 403, 404, 405, 410, 500, 501, 502, 503])
    func `gives its file whatever the status is`(status: Int) async throws {
        let id = try world.write(sample(500_000), to: "a.mp4", age: 1000)
        answerHead(status: status)
        #expect(try await world.read("a.mp4") == id && world.posted == ["blog/a.mp4": id])
        #expect(world.fetched < 500_010)
    }

    @Test(
        arguments: [
            ["Content-Length": "0"], ["Content-Length": "900", "Content-Type": "text/html"], ["ETag": "\"other\""],
            ["ETag": nil, "Last-Modified": nil],
        ] as [[String: String?]], [false, true])
    func `gives its file despite wrong fields`(fields: [String: String?], isChunked: Bool) async throws {
        let id = try world.write(sample(500_000), to: "a.mp4", age: 1000, fields: isChunked ? Self.chunked : [:])
        world.server.state.withLock { $0.hasRanges = !isChunked }
        answerHead(fields: fields)
        #expect(try await world.read("a.mp4") == id && world.posted == ["blog/a.mp4": id])
    }

    @Test(arguments: [20, 100_000, 499_999, 500_001], [false, true])
    func `never has its file cut to a wrong length, and serves the next reader`(length: Int, isChunked: Bool)
        async throws
    {
        let id = try world.write(sample(500_000), to: "a.mp4", age: 1000, fields: isChunked ? Self.chunked : [:])
        world.server.state.withLock { $0.hasRanges = !isChunked }
        answerHead(fields: ["Content-Length": "\(length)"])
        try await expectOneRefusal()
        #expect(try await world.read("a.mp4") == id)
    }

    @Test(arguments: [0, 20]) func `keeps a posted file`(length: Int) async throws {
        let id = try world.write(sample(500_000), to: "a.mp4", age: 1000)
        _ = try await world.read("a.mp4")
        answerHead(fields: ["Content-Length": "\(length)"])
        await world.maintain(after: .seconds(100_000))
        #expect(try await world.read("a.mp4") == id && world.claims.ended == [])
    }

    @Test func `never has a body that breaks off with its connection taken for the file`() async throws {
        try world.write(sample(300_000), to: "a.mp4", age: 1000, fields: ["Content-Length": nil])
        world.server.state.withLock { $0.hasRanges = false }
        answerHead(fields: ["Content-Length": "600000"])
        for _ in 0..<3 { try await expectOneRefusal() }
    }

    @Test(arguments: [(20, true), (100_000_000_000, false)])
    func `is asked with GET before a reader could be refused for the length`(length: Int, resumes: Bool) async throws {
        let id = try world.write(sample(500_000), to: "a.mp4", age: 1000)
        world.server.state.withLock { $0.hasRanges = false }
        answerHead(fields: ["Content-Length": "\(length)"])
        let file = try await world.paths.file(for: SourcePaths.Wish(key: "blog/a.mp4", wantsLaterPart: resumes))
        #expect(SourceWorld.id(of: try await world.take(nil, of: try #require(file))) == id)
    }

    @Test(arguments: [false, true], [false, true])
    func `tells a reader who resumes the right length`(isChunked: Bool, followsLinkChecker: Bool) async throws {
        let id = try world.write(sample(500_000), to: "a.mp4", age: 1000, fields: isChunked ? Self.chunked : [:])
        world.server.state.withLock { $0.hasRanges = !isChunked }
        answerHead(fields: ["Content-Length": "400000"])
        if followsLinkChecker { _ = try await world.find("a.mp4", wantsBytes: false) }
        let file = try await world.paths.file(for: SourcePaths.Wish(key: "blog/a.mp4", wantsLaterPart: true))
        #expect(SourceWorld.id(of: try await world.take(nil, of: try #require(file))) == id)
    }

    @Test(arguments: [400_000, 500_000]) func `has a file that 0.4.0 has posted measured once`(kept: Int) async throws {
        let tag: [String: String?] = ["ETag": "\"same\""]
        world.server.state.withLock { $0.hasRanges = false }
        try world.write(sample(kept), to: "a.mp4", age: 1000, fields: tag)
        answerHead(fields: tag)
        _ = try await world.read("a.mp4")
        await world.paths.forgetThatLengthsAreSure()

        let id = try world.write(sample(500_000), to: "a.mp4", age: 1000, fields: Self.chunked.merging(tag) { $1 })
        #expect(try await world.read("a.mp4") == id && world.posted == ["blog/a.mp4": id])
        let requests = world.requests
        #expect(try await world.read("a.mp4") == id && world.requests == requests)
        #expect(world.claims.ended.count == (kept == 500_000 ? 0 : 1))
    }

    @Test(arguments: [2_000_000, 3_000_000]) func `gives a first range only under the right length`(stated: Int)
        async throws
    {
        try world.write(sample(3_000_000), to: "a.mp4", age: 1000, fields: Self.chunked)
        world.server.state.withLock { $0.hasRanges = false }
        answerHead(fields: ["Content-Length": "\(stated)"])
        let bytes = try? await world.take(0..<100, of: world.find("a.mp4"))
        #expect(bytes == (stated == 3_000_000 ? sample(100) : nil))
    }

    @Test func `lacks a file that only HEAD finds`() async throws {
        try world.write(sample(500_000), to: "a.mp4", age: 1000)
        answerHead()
        try world.delete("a.mp4")
        try await expectOneRefusal()
        #expect(await world.status(of: "a.mp4") == .notFound)
    }
}

extension SourcePaths {
    fileprivate func forgetThatLengthsAreSure() {
        for key in paths.keys { paths[key]?.posted?.record.isLengthSure = nil }
    }
}
