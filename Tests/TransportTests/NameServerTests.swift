import Allowance
import Glibc
import IOTestSupport
import Primitives
import Testing

@testable import Transport

struct NameServerTests {
    private static let addresses = ["192.0.2.1", "2001:db8::2", "192.0.2.3"].compactMap { IPAddress($0) }

    private func query(_ name: String, type: UInt8 = 1, flags: UInt8 = 1) -> [UInt8] {
        let labels = name.split(separator: ".").flatMap { [UInt8($0.utf8.count)] + Array($0.utf8) }
        return [7, 8, flags, 0, 0, 1, 0, 0, 0, 0, 0, 0] + labels + [0, 0, type, 0, 1]
    }

    private func response(_ query: [UInt8]) -> [UInt8]? {
        DNSReply(to: query, name: "cdn.friends.example", addresses: Self.addresses)?.bytes
    }

    @Test func `answers with the addresses of the wanted family, in whatever case the name is written`() throws {
        let four = query("CDN.friends.Example")
        let bytes = try #require(response(four))
        #expect(bytes.prefix(12) == [7, 8, 0x85, 0, 0, 1, 0, 2, 0, 0, 0, 0])
        #expect(bytes.dropFirst(12).prefix(four.count - 12) == four.dropFirst(12))
        let record: [UInt8] = [0xC0, 12, 0, 1, 0, 1, 0, 0, 0, 30, 0, 4]
        #expect(Array(bytes.dropFirst(four.count)) == record + [192, 0, 2, 1] + record + [192, 0, 2, 3])
        let six = try #require(response(query("cdn.friends.example", type: 28)))
        #expect(six[7] == 1 && six.suffix(16) == [0x20, 1, 0x0D, 0xB8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2])
    }

    @Test func `names its servers within one datagram, or else itself`() throws {
        let question = query("a.b", type: 2)
        func answer(_ servers: [String]) throws -> [UInt8] {
            try #require(DNSReply(to: question, name: "a.b", addresses: Self.addresses, servers: servers)).bytes
        }
        let head: [UInt8] = [7, 8, 0x85, 0, 0, 1, 0, 1, 0, 0, 0, 0]
        let start: [UInt8] = head + Array(question[12...]) + [0xC0, 12, 0, 2, 0, 1, 0, 0, 0, 0, 0]
        #expect(try answer(["c.d"]) == start + [5, 1, 99, 1, 100, 0])
        #expect(try answer([]) == start + [2, 0xC0, 12])
        let many = try answer((10..<50).map { "node-\($0).example" })
        #expect(many[7] == 16 && many.count <= 512)
    }

    @Test func `has no other records, and no names below`() throws {
        let other = try #require(response(query("cdn.friends.example", type: 16)))
        #expect(other[3] == 0 && other[7] == 0 && other[9] == 1)
        let authority = try #require(response(query("cdn.friends.example", type: 6)))
        #expect(authority[7] == 1 && authority[9] == 0 && authority.suffix(4) == [0, 0, 0, 30])
        let below = query("a.cdn.friends.example")
        let unknown = try #require(response(below))
        #expect(unknown[3] == 3 && unknown[9] == 1)
        // The authority record belongs to the name itself, which begins two bytes later in the question.
        #expect(Array(unknown.dropFirst(below.count).prefix(4)) == [0xC0, 14, 0, 6])
    }

    @Test func `lets nobody remember that no node is known`() throws {
        let question = query("cdn.friends.example")
        let empty = try #require(DNSReply(to: question, name: "cdn.friends.example", addresses: []))
        #expect(empty.bytes[3] == 0 && empty.bytes[7] == 0 && empty.bytes[9] == 1)
        #expect(empty.bytes.suffix(4) == [0, 0, 0, 0])
    }

    @Test func `refuses other names, and ignores what is no question`() throws {
        for name in ["friends.example", "example", "xcdn.friends.example.org", ""] {
            let bytes = try #require(response(query(name)))
            #expect(bytes[3] == 5 && bytes.count == query(name).count)
        }
        let update = try #require(response(query("cdn.friends.example", flags: 0x28)))
        #expect(update[3] == 4 && update[4..<12] == [0, 1, 0, 0, 0, 0, 0, 0])
        #expect(response(query("cdn.friends.example", flags: 0x81)) == nil)
        let whole = query("cdn.friends.example")
        for count in 0..<whole.count { #expect(response(Array(whole.prefix(count))) == nil) }
        #expect(response([0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0xC0, 12, 0, 1, 0, 1]) == nil)
    }

    /// A TCP connection to a port of this machine, which gives up after five seconds.
    private func connection(to port: UInt16) -> Int32 {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var (limit, address) = (timeval(tv_sec: 5, tv_usec: 0), sockaddr_in())
        setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
        (address.sin_family, address.sin_port) = (sa_family_t(AF_INET), port.bigEndian)
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                _ = connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        return descriptor
    }

    /// The number of bytes in the answer to a question; zero if the server closes the connection, and nil if it does
    /// nothing.
    private func answerLength(on connection: Int32) -> Int? {
        let question = query("cdn.friends.example")
        let message = [0, UInt8(question.count)] + question
        _ = send(connection, message, message.count, Int32(MSG_NOSIGNAL))
        var answer = [UInt8](repeating: 0, count: 512)
        let count = recv(connection, &answer, answer.count, 0)
        return count >= 0 ? count : errno == EAGAIN ? nil : 0
    }

    @Test func `answers on as many TCP connections as it may have, and closes further ones`() async throws {
        let port = try FreePorts.take(1)[0]
        let server = try #require(
            await NameServer.open(
                at: [.v4(0x7F00_0001)], port: port, for: "cdn.friends.example", allowance(),
                current: { Self.addresses }))
        let connections = (0..<NameServer.connectionLimit).map { _ in connection(to: port) }
        defer { for connection in connections { close(connection) } }
        #expect(connections.allSatisfy { answerLength(on: $0) ?? 0 > 2 })
        let further = connection(to: port)
        defer { close(further) }
        #expect(answerLength(on: further) == 0)
        await server.close()
    }

    @Test func `pays for the packets of an answer, not only for its content`() async throws {
        let port = try FreePorts.take(1)[0]
        let allowance = allowance()
        let server = try #require(
            await NameServer.open(
                at: [.v4(0x7F00_0001)], port: port, for: "cdn.friends.example", allowance,
                current: { Self.addresses }))
        let connection = connection(to: port)
        defer { close(connection) }
        let length = try #require(answerLength(on: connection))
        #expect(allowance.usage.spent.sum == ByteCount(length + 5 * 66))
        await server.close()
    }

    @Test func `stops at a hundredth of the share, and takes nothing from gossip`() async throws {
        let port = try FreePorts.take(1)[0]
        let allowance = allowance(share: .megabytes(1))
        let server = try #require(
            await NameServer.open(
                at: [.v4(0x7F00_0001)], port: port, for: "cdn.friends.example", allowance,
                current: { Self.addresses }))
        let connection = connection(to: port)
        defer { close(connection) }
        for _ in 0..<100 where answerLength(on: connection) == 0 { break }
        #expect((9000...10_000).contains(allowance.usage.spent.answers.bytes) && allowance.usage.spent.overlay == .zero)
        await server.close()
    }
}
