import Allowance
import Foundation
import NIOCore
import Primitives
import Routing
import Synchronization
import Testing
import Transport

@testable import Edge

/// One port for HTTP and HTTPS.
struct EncryptionTests {
    private let client: HTTPClient
    /// The test certificates, as authorities to trust.
    private let authorities: URL

    init() throws {
        client = try HTTPClient()
        authorities = FileManager.default.temporaryDirectory.appending(path: "authorities-\(UUID()).pem")
        try Data((TestCertificate.first.chain + TestCertificate.second.chain).utf8).write(to: authorities)
    }

    private func request(
        _ world: EdgeWorld, _ path: String? = nil, scheme: String = "https", host: String = "127.0.0.1"
    ) -> HTTPClientRequest {
        var request = HTTPClientRequest("GET", "\(scheme)://\(host):\(world.server.endpoint.port)\(path ?? world.path)")
        request.address = .v4(0x7F00_0001)
        request.authority = authorities.path(percentEncoded: false)
        request.answerLimit = .mebibytes(64)
        return request
    }

    @Test func `a file is the same over both, from one port, and a range is too`() async throws {
        let world = try await EdgeWorld(length: 5_000_000, isVerifying: true)
        try world.server.shared.services.certificates.replace(with: [TestCertificate.first])
        for scheme in ["http", "https"] {
            let whole = try await client.send(request(world, scheme: scheme))
            #expect(whole.status == 200)
            #expect(whole.body == world.content)
            var part = request(world, scheme: scheme)
            part.range = 1_000_000..<3_000_001
            #expect(try await client.send(part).body == Array(world.content[1_000_000..<3_000_001]))
        }
        await world.stop()
    }

    @Test func `the certificate is the one for the host`() async throws {
        let world = try await EdgeWorld()
        try world.server.shared.services.certificates.replace(with: [TestCertificate.first, TestCertificate.second])
        for host in ["127.0.0.1", "cdn.example.org", "new.films.example", "other.example.org"] {
            #expect(try await client.send(request(world, host: host)).status == 200)
        }
        await #expect(throws: HTTPClientError.self) { try await client.send(request(world, host: "films.example")) }
        await world.stop()
    }

    @Test func `a new certificate does not break a download`() async throws {
        let world = try await EdgeWorld(length: 20_000_000)
        let certificates = world.server.shared.services.certificates
        try certificates.replace(with: [TestCertificate.first])
        let received = Mutex<[UInt8]>([])
        let answer = try await client.download(request(world, host: "cdn.example.org")) { bytes in
            received.withLock { $0 += bytes }
            try? certificates.replace(with: [TestCertificate.second])
            return true
        }
        #expect(answer.status == 200)
        #expect(received.withLock { $0 == world.content })
        #expect(try await client.send(request(world, host: "other.example.org")).status == 200)
        await world.stop()
    }

    @Test func `a certificate with another's key is refused, and the old one stays`() async throws {
        let world = try await EdgeWorld()
        let certificates = world.server.shared.services.certificates
        try certificates.replace(with: [TestCertificate.first])
        var wrong = TestCertificate.second
        wrong.key = TestCertificate.first.key
        #expect(throws: (any Error).self) { try certificates.replace(with: [wrong]) }
        #expect(try await client.send(request(world)).status == 200)
        await world.stop()
    }

    @Test func `without a certificate, https fails and http works`() async throws {
        let world = try await EdgeWorld()
        await #expect(throws: HTTPClientError.self) { try await client.send(request(world)) }
        #expect(try await client.send(request(world, scheme: "http")).status == 200)
        await world.stop()
    }

    @Test func `readers with https are only redirected to https`() async throws {
        let world = try await EdgeWorld(copy: .none)
        try world.server.shared.services.certificates.replace(with: [TestCertificate.first])
        let (plain, secure) = (NodeID(Bytes32(1, 1, 1, 1)), NodeID(Bytes32(2, 2, 2, 2)))
        world.route(plain, url: "http://192.0.2.1:8080", remaining: .gigabytes(10))
        world.routing.apply(.file(world.facts(of: world.file, .none, holders: [plain])))
        #expect(try await client.send(request(world, scheme: "http")).head.fields.value(of: "location") != nil)
        let refused = try await client.send(request(world))
        #expect(refused.status == 503)
        #expect(refused.head.fields.value(of: "retry-after") == "30")
        #expect(
            String(decoding: refused.body, as: UTF8.self)
                == "No node that has this file, and can send it now, can be reached over https.\n")

        world.route(secure, url: "http://192.0.2.2:8080", remaining: .gigabytes(10))
        world.routing.apply(.secureURL(secure, "https://secure.example:8080"))
        world.routing.apply(.file(world.facts(of: world.file, .none, holders: [plain, secure])))
        let found = try await client.send(request(world))
        #expect(found.status == 302)
        let location = found.head.fields.value(of: "location")
        #expect(location?.hasPrefix("https://secure.example:8080/f/") == true)
        await world.stop()
    }

    @Test func `a proxy's reader with https is only redirected to https`() async throws {
        let world = try await EdgeWorld(copy: .none) {
            $0.trustedProxies = TrustedProxies([AddressRange("127.0.0.0/8")!])
        }
        let plain = NodeID(Bytes32(1, 1, 1, 1))
        world.route(plain, url: "http://192.0.2.1:8080", remaining: .gigabytes(10))
        world.routing.apply(.file(world.facts(of: world.file, .none, holders: [plain])))
        let reader = "X-Forwarded-For: 198.51.100.7"
        #expect(try await world.client().exchange(world.get(nil, reader)).status == 302)
        for field in ["X-Forwarded-Proto: https", "Forwarded: for=198.51.100.7;proto=https"] {
            #expect(try await world.client().exchange(world.get(nil, reader, field)).status == 503)
        }
        #expect(try await world.client().exchange(world.get(nil, reader, "X-Forwarded-Proto: http")).status == 302)
        await world.stop()
    }

    @Test func `what is sent over TLS is paid for, with its own bytes`() async throws {
        let world = try await EdgeWorld(length: 8_000_000) { $0.countsPacketOverhead = true }
        try world.server.shared.services.certificates.replace(with: [TestCertificate.first])
        var request = request(world)
        request.opensConnection = true
        #expect(try await client.send(request).body.count == 8_000_000)
        #expect(try await world.settled { $0.server.counts.connections == 0 })
        // 22 bytes for each record of 16 KiB, and the handshake.
        let least = 8_000_000 + 8_000_000 / 16_384 * 22 + 1_000
        // Besides, 4.5 % for the packets' headers, and more if the kernel has sent packets again.
        let spent = world.allowance.usage.spent.sum.bytes
        #expect(spent >= least && spent < least + least / 8)
        await world.stop()
    }

    @Test func `an authority finds the answer to its check`() async throws {
        let world = try await EdgeWorld()
        let certificates = world.server.shared.services.certificates
        let path = "/.well-known/acme-challenge/a_token-1"
        #expect(try await world.client().exchange(world.get(path)).status == 404)
        certificates.setAnswer("a_token-1.thumbprint", to: "a_token-1")
        #expect(try await world.client().exchange(world.get(path)).text == "a_token-1.thumbprint")
        certificates.setAnswer(nil, to: "a_token-1")
        #expect(try await world.client().exchange(world.get(path)).status == 404)
        await world.stop()
    }
}

/// The first message of a TLS client.
struct ClientHelloTests {
    /// What OpenSSL sends for `openssl s_client -servername CDN.example.org -alpn acme-tls/1,http/1.1`, shortened to the
    /// extensions that matter.
    private static func message(_ name: String = "CDN.example.org", _ protocols: [String] = ["acme-tls/1", "http/1.1"])
        -> [UInt8]
    {
        func vector(_ size: Int, _ bytes: [UInt8]) -> [UInt8] {
            (0..<size).reversed().map { UInt8(truncatingIfNeeded: bytes.count >> ($0 * 8)) } + bytes
        }
        let names = vector(2, [0] + vector(2, Array(name.utf8)))
        let offered = vector(2, protocols.flatMap { vector(1, Array($0.utf8)) })
        let extensions = [0, 0] + vector(2, names) + [0, 43] + vector(2, [2, 3, 4]) + [0, 16] + vector(2, offered)
        let body =
            [3, 3] + [UInt8](repeating: 7, count: 32) + vector(1, [1, 2]) + vector(2, [0x13, 1]) + vector(1, [0])
            + vector(2, extensions)
        return [1] + vector(3, body)
    }

    private static func records(_ message: [UInt8], of size: Int = 1 << 14) -> [UInt8] {
        stride(from: 0, to: message.count, by: size).flatMap { start in
            let part = message[start..<min(start + size, message.count)]
            return [22, 3, 1, UInt8(part.count >> 8), UInt8(part.count & 255)] + part
        }
    }

    private static let expected = ClientHello(serverName: "cdn.example.org", protocols: ["acme-tls/1", "http/1.1"])

    @Test func `name and protocols are read, in one record or many`() {
        for size in [1 << 14, 40, 1] {
            #expect(ClientHello.read(Self.records(Self.message(), of: size)) == .complete(Self.expected))
        }
    }

    @Test func `every beginning is incomplete`() {
        let whole = Self.records(Self.message(), of: 60)
        for count in 0..<whole.count { #expect(ClientHello.read(whole.prefix(count)) == .incomplete) }
    }

    @Test func `what is no first message is invalid, and nothing traps`() {
        #expect(ClientHello.read([22, 2, 1, 0, 1, 1]) == .invalid)
        #expect(ClientHello.read([22, 3, 1, 0, 1, 2]) == .invalid)
        #expect(ClientHello.read([22, 3, 1, 0, 0]) == .invalid)
        #expect(
            ClientHello.read(Self.records([1, 0xFF, 0xFF, 0xFF] + [UInt8](repeating: 0, count: 20_000))) == .invalid)
        var generator = SeededGenerator(seed: 5)
        let whole = Self.records(Self.message())
        for _ in 0..<20_000 {
            var bytes = whole
            for _ in 0...(generator.next() % 3) {
                bytes[Int(generator.next() % UInt64(bytes.count))] = UInt8(truncatingIfNeeded: generator.next())
            }
            _ = ClientHello.read(bytes.prefix(Int(generator.next() % UInt64(bytes.count + 1))))
        }
    }
}
