import Allowance
import Primitives
import Synchronization
import Testing
import Transport

@testable import Edge

@Suite("Behind a proxy")
struct ProxyTests {
    /// A server that refuses a client which has had a quarter of what is left: after four downloads, or three if others
    /// had some, too.
    private func world(_ proxies: TrustedProxies) async throws -> EdgeWorld {
        return try await EdgeWorld(length: 1_000_000, share: .megabytes(25), settings: { $0.trustedProxies = proxies })
    }

    private func status(
        _ world: EdgeWorld, for client: String?, through network: UInt32 = 0
    ) async throws -> Int {
        let request = client.map { world.get(nil, "X-Forwarded-For: \($0)") } ?? world.get()
        return try await world.client(network: network).exchange(request).status
    }

    private let own = IPAddress.v4(0x7F00_0001)

    @Test
    func `that no setting names, readers are counted apart, and the operator is told once what to confirm`()
        async throws
    {
        let world = try await world(TrustedProxies(assumedBeside: []))
        for number in 1...5 { #expect(try await status(world, for: "9.9.\(number).9") == 200) }
        for _ in 0..<2 { #expect(try await status(world, for: "9.9.1.9") == 200) }
        #expect(try await status(world, for: "9.9.1.9") == 429)
        #expect(world.log.map { "\($0.client)" }.prefix(2) == ["9.9.1.9", "9.9.2.9"])
        let notices = world.records.proxies.withLock(\.self)
        #expect(notices == [.unconfirmed([own])])
        #expect(notices.first?.sentence.hasSuffix("trustedProxies: 127.0.0.1") == true)
        await world.stop()
    }

    @Test
    func `a node sees what arrives of its own requests, and nobody else does`() async throws {
        let world = try await EdgeWorld(length: 10)
        let mark = world.server.shared.services.ownRequestToken
        let path = "/cdn" + ProxyEcho.requestedPath
        let own = "\(OwnRequestToken.field): \(mark.value)"
        let answer = try await world.client().exchange(world.get(path, own, "X-Forwarded-For: 9.9.9.9"))
        let echo = ProxyEcho(String(decoding: answer.body, as: UTF8.self))
        #expect(echo == ProxyEcho(path: path, proxy: self.own, namesClient: true))
        #expect(try await world.client().exchange(world.get(path, "\(OwnRequestToken.field): 1")).status == 404)
        await world.stop()
    }

    @Test
    func `whoever writes false names on a private network takes nothing from those who have them`() async throws {
        let world = try await world(TrustedProxies(assumedBeside: []))
        for _ in 0..<4 { #expect(try await status(world, for: "9.9.9.9", through: 5) == 200) }
        #expect(try await status(world, for: "9.9.9.9", through: 5) == 429)
        #expect(try await status(world, for: "9.9.9.9") == 200)
        // False names also cannot make the server ignore signatures of nodes behind another proxy.
        let path = world.path
        for _ in 0..<62 {
            let signed = world.signed("GET", path, "X-Forwarded-For: 9.9.9.9")
            let forged = signed.replacing("GET \(path)", with: "HEAD \(path)")
            _ = try await world.client(network: 5).exchange(forged, hasBody: false)
        }
        let member = world.signed("GET", path, "X-Forwarded-For: 9.9.9.9", "Range: bytes=0-1")
        #expect(try await world.client(network: 5).exchange(member).status == 429)
        let same = world.signed("GET", path, "X-Forwarded-For: 9.9.9.9", "Range: bytes=0-1")
        #expect(try await world.client().exchange(same).status == 206)
        await world.stop()
    }

    @Test(arguments: [
        TrustedProxies(assumedBeside: []), TrustedProxies([AddressRange("127.0.0.0/8")].compactMap(\.self)),
    ])
    func `that does not name its readers, none is cut off, and the operator is told what to set there`(
        proxies: TrustedProxies
    ) async throws {
        let world = try await world(proxies)
        for _ in 0..<6 { #expect(try await status(world, for: nil) == 200) }
        #expect(world.records.proxies.withLock(\.self) == [.unnamed(own)])
        #expect(world.allowance.usage.reserved == .zero)
        await world.stop()
        // A request as nginx sends it is recognised at once.
        let second = try await self.world(proxies)
        _ = try await second.client().exchange("GET \(second.path) HTTP/1.0\r\nConnection: close\r\n\r\n")
        #expect(second.records.proxies.withLock(\.self) == [.unnamed(own)])
        await second.stop()
    }

    @Test
    func `that names its readers at last is not complained of any more`() async throws {
        let world = try await world(TrustedProxies([AddressRange("127.0.0.0/8")].compactMap(\.self)))
        let request = "GET \(world.path) HTTP/1.0\r\nConnection: close\r\n"
        for fields in ["", "X-Forwarded-For: 9.9.9.9\r\n", "X-Forwarded-For: 9.9.9.9\r\n", ""] {
            _ = try await world.client().exchange(request + fields + "\r\n")
        }
        #expect(world.records.proxies.withLock(\.self) == [.unnamed(own), .named(own)])
        #expect(
            ProxySetupNotice.unnamed(own).sentence.contains("(nginx: proxy_set_header X-Forwarded-For $remote_addr;"))
        await world.stop()
    }

    @Test
    func `the setting wins: who is not in it is a reader like any other`() async throws {
        let world = try await world(TrustedProxies([AddressRange("10.0.0.0/8")].compactMap(\.self)))
        for number in 1...4 { #expect(try await status(world, for: "9.9.\(number).9") == 200) }
        #expect(try await status(world, for: "9.9.5.9") == 429)
        #expect(world.records.proxies.withLock(\.self) == [])
        await world.stop()
    }

    @Test
    func `a newcomer is told where it was seen, and never that it is the proxy`() async throws {
        let world = try await world(TrustedProxies(assumedBeside: []))
        let (path, body) = (PeerRequestKind.join.path, Array("let me in".utf8))
        for field in ["X-Forwarded-For: 9.9.9.9", "Forwarded: for=\"[2600::1]:80\"", "X: y"] {
            let client = try world.client()
            try await client.send(Array(world.signed("POST", path, field, body: body, by: .generate()).utf8) + body)
            #expect(try await client.response().status == 200)
        }
        #expect(world.backend.seenAs.withLock(\.self) == [IPAddress("9.9.9.9"), IPAddress("2600::1"), nil])
        await world.stop()
    }

    @Test(arguments: [
        ("/f/ID/Urlaub%20%281%29%20%26%20~.mp4", "/f/ID/Urlaub%20(1)%20&%20%7E.mp4"),
        ("/f/ID/copy", "//f/ID/copy"), ("/f/ID/copy", "/f/ID/copy/"), ("/f/ID/copy", "/f//ID/%63opy"),
        ("/f/ID/", "/f/ID"), ("/f/ID/copy", "/f/ID/copy?"),
    ])
    func `a member's request holds whatever a proxy has made of its path`(signed: String, sent: String) async throws {
        let world = try await EdgeWorld(length: 100)
        func path(_ text: String) -> String { text.replacing("ID", with: "\(world.file)") }
        let request = world.signed("GET", path(signed), "Range: bytes=5-9", "Via: 1.0 a", "X-Forwarded-For: 1.1.1.1")
        let response = try await world.client().exchange(
            request.replacing("GET \(path(signed)) ", with: "GET \(path(sent)) "))
        #expect(response.status == 206)
        #expect(response.body == Array(world.content[5..<10]))
        let other = FileID(Bytes32(6, 6, 6, 6))
        let forged = world.signed("GET", path(signed)).replacing("\(world.file)", with: "\(other)")
        let refused = try await world.client().exchange(forged)
        #expect(refused.status == 401)
        #expect(refused["WWW-Authenticate"] == "Signature realm=\"potluck\"")
        await world.stop()
    }
}
