import Claims
import Edge
import Primitives
import Synchronization
import Testing
import Transport

@testable import Library

@Suite("A source behind its site") struct SiteSourceTests {
    private static let key = "blog/a.zip"
    private let world: SourceWorld
    private let id: FileID

    init() throws {
        world = try SourceWorld(.website)
        id = try world.write(sample(Int(OldLink.leastLength.bytes)), to: "a.zip", age: 9000)
        for host in ["blog.example", "other.example"] { reload(host, as: "1") }
        world.claims.outside.withLock { $0 = 206 }
    }

    private func reload(_ host: String, as worker: String?) {
        world.server.state.withLock {
            $0.files["https://\(host):443/.potluck"] = .init(
                bytes: [0], modified: 0, fields: ["Potluck-Worker": worker], status: worker == nil ? 0 : 200)
        }
    }

    private func isTaken(
        from reader: String, cookie: String? = nil, at host: String = "blog.example", isNginx: Bool = false
    ) async throws
        -> Bool
    {
        var request = SiteRequest()
        (request.host, request.name, request.folder) = ("https://\(host):443", "blog.example", "/files")
        (request.target, request.reader) = ("/files/a.zip", IPAddress(reader))
        request.isFromNginx = isNginx
        request.fields = cookie.map { [HeaderField(name: "cookie", value: $0)] } ?? []
        return try await world.paths.outcome(of: request, for: SourcePaths.Wish(key: Self.key, wantsBytes: false))
            == .taken
    }

    private func publish() async throws {
        for reader in ["91.1.1.1", "91.1.2.1"] { #expect(try await isTaken(from: reader)) }
        #expect(try await world.read("a.zip") == id && world.posted == [Self.key: id])
    }

    private func answer(with status: Int) {
        world.server.state.withLock { $0.files["a.zip"]?.status = status }
    }

    @Test func `posts a file only when strangers of two networks have passed the site's rules`() async throws {
        for (reader, cookie) in [("192.168.1.5", nil), ("91.1.1.1", nil), ("91.1.1.2", nil), ("91.1.3.1", "a=b")] {
            #expect(try await isTaken(from: reader, cookie: cookie))
            let file = try await world.find("a.zip")
            #expect(try await SourceWorld.id(of: world.take(nil, of: file)) == id && file.isBound)
            #expect(await !world.paths.admits(SourcePaths.Wish(key: Self.key)) && world.posted == [:])
        }
        try await publish()
        #expect(await world.paths.admits(SourcePaths.Wish(key: Self.key)))
    }

    @Test func `ends a file that the site has closed within an hour, but not while its web server is down`()
        async throws
    {
        try await publish()
        answer(with: 503)
        reload("blog.example", as: nil)
        for pause in [3400, 20, 20] { await world.maintain(after: .seconds(pause)) }
        #expect(world.posted == [Self.key: id])
        answer(with: 401)
        await world.maintain(after: .seconds(20))
        #expect(await !world.paths.isOpen(Self.key) && world.posted == [:])
    }

    @Test(arguments: [403, 302, 0]) func `leaves readers from outside to the site if a member does not get the file`(
        status: Int
    ) async throws {
        world.claims.outside.withLock { $0 = status }
        for reader in ["91.1.1.1", "91.1.2.1", "192.168.1.5"] { #expect(try await !isTaken(from: reader)) }
        #expect(try await isTaken(from: "127.0.0.1"))
        #expect(await !world.paths.isOpen(Self.key))
        world.claims.outside.withLock { $0 = 206 }
        world.time.advance(by: .seconds(601))
        try await publish()
    }

    @Test func `makes nothing public while no member can ask, and takes only readers who have passed all rules`()
        async throws
    {
        world.claims.outside.withLock { $0 = nil }
        for reader in ["91.1.1.1", "192.168.1.5"] { #expect(try await !isTaken(from: reader)) }
        for reader in ["91.1.1.1", "91.1.2.1"] { #expect(try await isTaken(from: reader, isNginx: true)) }
        #expect(await !world.paths.isOpen(Self.key))
        #expect(await world.paths.problem?.contains("--no-outside-check") == true)
        world.server.state.withLock { $0.files["a.zip"]?.fields["Potluck-Static"] = "yes" }
        world.time.advance(by: .seconds(11))
        #expect(try await isTaken(from: "91.1.1.1"))
        world.claims.outside.withLock { $0 = 206 }
        world.time.advance(by: .seconds(61))
        try await publish()
        #expect(await world.paths.problem == nil)
    }

    @Test(arguments: [(403, false), (0, true), (nil, true)])
    func `ends it if a later rule refuses a member, but not this machine`(status: Int?, stays: Bool) async throws {
        try await publish()
        await world.maintain(after: .seconds(20))
        world.claims.outside.withLock { $0 = status }
        await world.maintain(after: .seconds(3400))
        #expect(await world.paths.isOpen(Self.key) == stays)
    }

    @Test func `closes a source whose site hides the lines from the node, until they appear`() async throws {
        #expect(try await world.read("a.zip") == id && world.posted == [Self.key: id])
        reload("blog.example", as: nil)
        #expect(try await !isTaken(from: "91.1.1.1"))
        #expect(await !world.paths.isOpen(Self.key) && world.posted == [:])
        #expect(await world.paths.problem?.contains("/.potluck") == true)
        reload("blog.example", as: "1")
        try await publish()
        #expect(await world.paths.problem == nil)
    }

    @Test func `ends it soon after a reload`() async throws {
        try await publish()
        await world.maintain(after: .seconds(20))
        reload("blog.example", as: "2")
        answer(with: 403)
        await world.maintain(after: .seconds(20))
        #expect(world.posted == [:])
    }

    @Test func `ends it if a running web server gives no answer for it twice`() async throws {
        try await publish()
        answer(with: 0)
        await world.maintain(after: .seconds(20))
        #expect(world.posted == [Self.key: id])
        await world.maintain(after: .seconds(20))
        #expect(world.posted == [:])
    }

    @Test func `sends readers only to a host that the site has named, or that belongs to the node's`() {
        let links = ["anna.example", "www.anna.example", "eve.anna.example", "eve.example"].map { host in
            var request = SiteRequest()
            request.host = "https://\(host):443"
            return SourceSite(request).link(to: Self.key, beside: "files.anna.example")
        }
        #expect(links == ["https://anna.example/a.zip", "https://www.anna.example/a.zip", nil, nil])
    }

    @Test func `lets no reader end a file by naming another host`() async throws {
        try await publish()
        answer(with: 404)
        #expect(try await !isTaken(from: "91.1.1.1", at: "other.example") && world.posted == [Self.key: id])
        #expect(await world.paths.site?.link(to: "blog/b.zip", beside: "") == "https://blog.example/files/b.zip")
    }
}
