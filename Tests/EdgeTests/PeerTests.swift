import Allowance
import Catalogue
import IOTestSupport
import Membership
import Overlay
import Primitives
import Routing
import Synchronization
import Testing
import Transport

@testable import Edge

@Suite("Nodes at the public door")
struct PeerTests {
    private let request = PeerRequest.catalogue(.lookUp(FileID(Bytes32(1, 2, 3, 4))))

    @Test
    func `a member's request is answered, also when it waits to be told to go on`() async throws {
        let world = try await EdgeWorld()
        let body = request.wireBytes
        let client = try world.client()
        try await client.send(world.signed("POST", PeerProtocol.path(of: request), "Expect: 100-continue", body: body))
        #expect(try await client.response(hasBody: false).status == 100)
        try await client.send(body)
        let response = try await client.response()
        #expect(response.status == 200)
        #expect(response.body == PeerAnswer.catalogue(.unknown).wireBytes)
        #expect(world.backend.asked.withLock { $0.map(\.request) } == [request])
        #expect(world.backend.asked.withLock { $0.map(\.from) } == [world.member.nodeID])
        #expect(
            world.allowance.usage.spent
                == ClassTotals(
                    overlay: ByteCount("HTTP/1.1 100 Continue\r\n\r\n".utf8.count),
                    answers: ByteCount(response.byteCount)))
        await world.stop()
    }

    @Test
    func `what is unsigned, signed by a stranger, replayed or altered is refused`() async throws {
        let world = try await EdgeWorld()
        let (path, body) = (PeerProtocol.path(of: request), request.wireBytes)
        func status(_ head: String, _ body: [UInt8]) async throws -> Int {
            try await world.client().exchange(head, body).status
        }
        let good = world.signed("POST", path, body: body)
        #expect(
            try await status("POST \(path) HTTP/1.1\r\nHost: a\r\nContent-Length: \(body.count)\r\n\r\n", body) == 401)
        #expect(try await status(world.signed("POST", path, body: body, by: .generate()), body) == 403)
        #expect(try await status(good, body) == 200)
        #expect(try await status(good, body) == 401)
        let altered = body.dropLast() + [body.last! ^ 1]
        #expect(try await status(world.signed("POST", path, body: body), Array(altered)) == 401)
        let elsewhere = PeerProtocol.path(of: .introduce([]))
        #expect(try await status(world.signed("POST", elsewhere, body: body), body) == 400)
        #expect(
            try await status("POST \(path) HTTP/1.1\r\nHost: a\r\nContent-Length: 900000000\r\n\r\n", []) == 413)
        #expect(world.backend.asked.withLock { $0.count } == 1)
        await world.stop()
    }

    @Test
    func `without an allowance for answers requests are refused, but announcements take effect`() async throws {
        let world = try await EdgeWorld(share: .megabytes(100))
        while world.allowance.canAnswerRequests { try #require(world.allowance.spend(.kibibytes(1), for: .overlay)) }
        let draft = Withdrawal(
            file: world.file, publisher: world.member.nodeID, sequence: 1, at: WallTime(milliseconds: 1), keptUntil: nil
        )
        let withdrawing = PeerRequest.catalogue(.announce([], [], [world.member.sign(draft).value]))
        let announcing = PeerRequest.catalogue(.announce([], []))
        let before = world.allowance.usage.spent.overlay
        for request in [request, announcing, withdrawing] {
            let body = request.wireBytes
            let head = world.signed("POST", PeerProtocol.path(of: request), body: body)
            let response = try await world.client().exchange(head, body)
            if request.isAnnouncement {
                #expect(response.status == 200 && response[PeerProtocol.exhaustedField] == "1")
            } else {
                #expect(response.status == 503 && response.text.contains("used up its allowance"))
            }
        }
        #expect(world.allowance.usage.spent.overlay == before)
        #expect(world.backend.asked.withLock { $0.map(\.request) } == [announcing, withdrawing])
        await world.stop()
    }

    @Test
    func `a newcomer may join with its own key`() async throws {
        let world = try await EdgeWorld()
        let newcomer = Identity.generate()
        let body = Array("let me in".utf8)
        let path = PeerRequestKind.join.path
        let response = try await world.client().exchange(world.signed("POST", path, body: body, by: newcomer), body)
        #expect(response.status == 200)
        #expect(response.text == "welcome")
        #expect(world.backend.joined.withLock { $0.map(\.signer) } == [newcomer.nodeID])
        await world.stop()
    }

    @Test
    func `what a node refuses another is one sentence, and marked as a node's`() async throws {
        let world = try await EdgeWorld()
        let path = PeerRequestKind.join.path
        world.backend.joinAnswer.withLock { $0 = (403, Array("\(JoinRefusal.inviteVoid)".utf8)) }
        let body = Array("let me in".utf8)
        let refused = try await world.client().exchange(
            world.signed("POST", path, body: body, by: .generate()), body)
        #expect(refused.status == 403)
        #expect(refused.text == "\(JoinRefusal.inviteVoid)")
        #expect(refused["Content-Type"] == "text/plain; charset=utf-8")
        let unsigned = try await world.client().exchange(
            "POST \(path) HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n")
        #expect(unsigned.text == "\(RequestRefusal.unsigned)\n")
        let unread = try await world.client().exchange(
            world.signed("POST", PeerProtocol.path(of: .introduce([])), body: body, by: world.member), body)
        #expect(unread.status == 400)
        for refusal in [refused, unsigned, unread] { #expect(refusal[PeerProtocol.refusalField] == "1") }
        let strange = try await world.client().exchange(world.get("/nothing"))
        #expect(strange.status == 404)
        #expect(strange[PeerProtocol.refusalField] == nil)
        await world.stop()
    }

    @Test
    func `who calls himself a member and signs as nobody does is checked so often, and keeps no other network waiting`()
        async throws
    {
        let world = try await EdgeWorld()
        let (path, body) = (PeerProtocol.path(of: request), request.wireBytes)
        func ask(
            _ path: String, from network: UInt32, as signedPath: String? = nil
        ) async throws -> RawClient.Response {
            let head = world.signed("POST", signedPath ?? path, body: body)
            return try await world.client(network: network).exchange(
                head.replacing("POST \(signedPath ?? path) ", with: "POST \(path) "), body)
        }
        var statuses: [Int] = []
        for _ in 0..<62 { statuses.append(try await ask(path, from: 1, as: path + "?x").status) }
        #expect(statuses == Array(repeating: 401, count: 60) + [429, 429])
        let waiting = try await ask(path, from: 1)
        #expect(waiting.status == 429)
        #expect(waiting["Retry-After"] == Self.restOfMinute)
        #expect(waiting[PeerProtocol.refusalField] == "1")
        #expect(try await ask(path, from: 2).status == 200)
        await world.stop()
    }

    /// Seconds from `EdgeWorld.wallTime` to the next full minute.
    private static let restOfMinute = "40"

    @Test
    func `a stranger that sends more requests than the node can remember is told when to come back`() async throws {
        let world = try await EdgeWorld()
        let (newcomer, body) = (Identity.generate(), Array("let me in".utf8))
        let path = PeerRequestKind.join.path
        var answers: [RawClient.Response] = []
        for _ in 0..<11 {
            let request = world.signed("POST", path, body: body, by: newcomer)
            answers.append(try await world.client().exchange(request, body))
        }
        #expect(answers.map(\.status) == Array(repeating: 200, count: 10) + [429])
        #expect(answers.map { $0["Retry-After"] } == Array(repeating: nil, count: 10) + [Self.restOfMinute])
        await world.stop()
    }

    @Test
    func `a member takes its copy from here, or is told that it is not here; it is never sent elsewhere`() async throws
    {
        let world = try await EdgeWorld(copy: .filling(pieceSize: .kibibytes(16), has: [0..<16_384]))
        let other = NodeID(Bytes32(9, 9, 9, 9))
        world.route(other, url: "http://other.example", remaining: .gigabytes(1))
        let client = try world.client()
        let part = try await client.exchange(world.signed("GET", world.path, "Range: bytes=100-16383"))
        #expect(part.status == 206)
        #expect(part.body == Array(world.content[100..<16_384]))
        #expect(world.allowance.usage.spent == ClassTotals(replication: ByteCount(part.byteCount)))
        #expect(try await world.settled { $0.log.map(\.traffic) == [.replication] })
        let missing = try await client.exchange(world.signed("GET", world.path, "Range: bytes=100-16384"))
        #expect(missing.status == 404)
        #expect(try await client.exchange(world.signed("GET", world.path, by: .generate())).status == 403)
        await world.stop()
    }

    @Test
    func `others' signatures make nobody a node, and no node's request wrong`() async throws {
        let world = try await EdgeWorld(length: 100)
        let foreign = "Signature-Input: sig1=(\"@authority\");created=1;keyid=\"x\"\r\nSignature: sig1=:AAAA:"
        #expect(try await world.client().exchange(world.get(nil, foreign)).status == 200)
        let member = try await world.client().exchange(world.signed("GET", world.path, foreign))
        #expect(member.status == 200)
        #expect(try await world.settled { $0.log.map(\.traffic) == [.serving, .replication] })
        await world.stop()
    }

    @Test
    func `without an allowance for copies a member is told to come back`() async throws {
        let world = try await EdgeWorld(length: 9_500_000, share: .megabytes(10))
        let response = try await world.client().exchange(world.signed("GET", world.path))
        #expect(response.status == 503)
        #expect(response["Retry-After"] == "2")
        await world.stop()
    }

    @Test
    func `a member gets four copies of a file, and readers still get it afterwards`() async throws {
        let world = try await EdgeWorld(length: 100_000)
        var statuses: [Int] = []
        for _ in 0..<6 { statuses.append(try await world.client().exchange(world.signed("GET", world.path)).status) }
        #expect(statuses == [200, 200, 200, 200, 429, 429])
        #expect(try await world.client().exchange(world.get()).status == 200)
        await world.stop()
    }

    @Test
    func `piece hashes are there for clients that verify`() async throws {
        let world = try await EdgeWorld(length: 100)
        let posting = try #require(
            Posting(
                file: world.file, publisher: world.own.nodeID, length: ByteCount(100), name: "a film.mp4",
                mediaType: "video/mp4", sha256: .zero, audience: .network, replicas: 3, postedAt: EdgeWorld.wallTime,
                expires: nil, sequence: 1))
        let manifest = Manifest(posting: posting, pieces: [Bytes32(1, 2, 3, 4)])
        world.backend.kept.withLock { $0 = manifest }
        let response = try await world.client().exchange(world.get(world.path + ".manifest"))
        #expect(response.body == manifest.wireBytes)
        #expect(world.allowance.usage.spent == ClassTotals(serving: ByteCount(response.byteCount)))
        await world.stop()
    }
}

@Suite("Limits of the public door")
struct LimitTests {
    @Test
    func `one connection too many, where all others are served, is closed at once`() async throws {
        let world = try await EdgeWorld(length: 20_000_000, settings: { $0.connectionLimit = 2 })
        let readers = try (0..<2).map { _ in try world.client(receiveBuffer: 8192) }
        for reader in readers { try await reader.send(world.get()) }
        #expect(try await world.settled { $0.allowance.usage.reserved.serving > .megabytes(20) })
        let three = try world.client()
        #expect(try await three.rest() == [])
        #expect(world.server.counts[.connections] == 1)
        #expect(world.server.counts.connections == 2)
        await world.stop()
    }

    @Test(arguments: ["/f/a%2fb", "/f/%zz", "/f/..", "/f/a", "/", "/elsewhere", "/peer/v1/%2f"])
    func `a body that nobody reads is not taken for the next request`(path: String) async throws {
        let world = try await EdgeWorld(length: 10)
        let client = try world.client()
        let body = world.get()
        let answer = try await client.exchange(
            "POST \(path) HTTP/1.1\r\nHost: a\r\nContent-Length: \(body.utf8.count)\r\n\r\n" + body)
        #expect((400..<500).contains(answer.status))
        #expect(answer["Connection"] == "close")
        #expect(try await client.rest() == [])
        #expect(world.log.map(\.status) == [answer.status])
        await world.stop()
    }

    @Test
    func `an expectation that is not met ends the connection`() async throws {
        let world = try await EdgeWorld(length: 10)
        let client = try world.client()
        let body = world.get()
        let answer = try await client.exchange(
            "POST /peer/v1/lookup HTTP/1.1\r\nHost: a\r\nExpect: something\r\n"
                + "Content-Length: \(body.utf8.count)\r\n\r\n" + body)
        #expect(answer.status == 417)
        #expect(answer["Connection"] == "close")
        #expect(try await client.rest() == [])
        await world.stop()
    }

    /// Announces a request body but does not send it. Returns the connection and the response's status.
    private func begin(
        _ path: String, _ body: [UInt8], by signer: Identity, at world: EdgeWorld
    ) async throws -> (RawClient, Int) {
        let client = try world.client()
        try await client.send(world.signed("POST", path, "Expect: 100-continue", body: body, by: signer))
        return (client, try await client.response(hasBody: false).status)
    }

    @Test
    func `strangers who knock slowly keep each other waiting, and no member`() async throws {
        let world = try await EdgeWorld(
            length: 10,
            settings: {
                $0.bodyLimit = 16
                $0.joinTimeLimit = .seconds(60)
            })
        let (path, body) = (PeerRequestKind.join.path, Array("let me in".utf8))
        var joinBodies: [RawClient] = []
        for _ in 0..<16 {
            let (client, status) = try await begin(path, body, by: .generate(), at: world)
            #expect(status == 100)
            joinBodies.append(client)
        }
        func ask(_ path: String, _ body: [UInt8], by signer: Identity) async throws -> RawClient.Response {
            try await world.client().exchange(world.signed("POST", path, body: body, by: signer), body)
        }
        let late = try await ask(path, body, by: .generate())
        #expect(late.status == 503)
        #expect(late["Retry-After"] == "2")
        let request = PeerRequest.catalogue(.lookUp(world.file))
        #expect(try await ask(PeerProtocol.path(of: request), request.wireBytes, by: world.member).status == 200)
        try await joinBodies[7].send(body)
        #expect(try await joinBodies[7].response().status == 200)
        #expect(try await ask(path, body, by: .generate()).status == 200)
        await world.stop()
    }

    @Test
    func `a member that never ends its requests keeps no other waiting; strangers keep no member from knocking`()
        async throws
    {
        let world = try await EdgeWorld(length: 10)
        let (founder, other) = (world.member, Identity.generate())
        let certificate = MembershipCertificate(
            subject: other.nodeID, issuer: founder.nodeID, network: founder.nodeID,
            issuedAt: WallTime(milliseconds: 0))
        world.statementVerifier.learn([founder.sign(certificate).value])
        let request = PeerRequest.catalogue(.lookUp(world.file))
        let (path, body) = (PeerProtocol.path(of: request), request.wireBytes)
        func begin(_ path: String, by signer: Identity) async throws -> (RawClient, Int) {
            try await self.begin(path, body, by: signer, at: world)
        }
        var open: [RawClient] = []
        for _ in 0..<16 {
            let (client, status) = try await begin(path, by: other)
            #expect(status == 100)
            open.append(client)
        }
        #expect(try await begin(path, by: other).1 == 503)
        for _ in 0..<16 { open.append(try await begin(PeerRequestKind.join.path, by: .generate()).0) }
        #expect(try await begin(PeerRequestKind.join.path, by: .generate()).1 == 503)
        for name in [path, PeerRequestKind.introduce.path] {
            #expect(try await begin(name, by: founder).1 == 100)
        }
        #expect(open.count == 32)
        await world.stop()
    }

    @Test(.tags(.timingSensitive))
    func
        `a stranger who does not finish its knock loses its place soon, and is answered as others are that are refused`()
        async throws
    {
        let world = try await EdgeWorld(
            length: 10,
            settings: {
                $0.joinBodyLimit = 1
                $0.joinTimeLimit = .milliseconds(150)
            })
        let (path, body) = (PeerRequestKind.join.path, Array("let me in".utf8))
        var sent = ByteCount.zero
        for _ in 0..<2 {
            let client = try world.client()
            try await client.send(world.signed("POST", path, body: body, by: .generate()))
            let answer = try await client.response()
            #expect(answer.status == 408)
            #expect(answer[PeerProtocol.refusalField] == "1")
            #expect(answer["Connection"] == "close")
            #expect(try await client.rest() == [])
            sent += ByteCount(answer.byteCount)
        }
        #expect(world.allowance.usage.spent == ClassTotals(answers: sent))
        #expect(world.log.map(\.status) == [408, 408])
        #expect(world.log.reduce(.zero) { $0 + $1.sent } == sent)
        #expect(world.server.counts[.late] == 2)
        await world.stop()
    }

    @Test(.tags(.timingSensitive))
    func `an idle connection ends silently, one that sends half a head is told why`() async throws {
        let world = try await EdgeWorld(length: 10, settings: { $0.idleLimit = .milliseconds(150) })
        let silent = try world.client()
        #expect(try await silent.rest() == [])
        #expect(world.allowance.usage.spent == .zero)
        let half = try world.client()
        try await half.send("GET / HTTP/1.1\r\nHost: ")
        let answer = try await half.response()
        #expect(answer.status == 408)
        #expect(try await half.rest() == [])
        #expect(world.allowance.usage.spent == ClassTotals(answers: ByteCount(answer.byteCount)))
        await world.stop()
    }

    @Test(.tags(.timingSensitive))
    func `a client that takes nothing for too long is let go, and its reservation with it`() async throws {
        let world = try await EdgeWorld(
            length: 30_000_000, settings: { ($0.stallLimit, $0.leastPace) = (.milliseconds(200), 1 << 30) })
        let client = try world.client(receiveBuffer: 32_768)
        try await client.send(world.get())
        #expect(try await world.settled { $0.log.count == 1 })
        #expect(world.allowance.usage.reserved == .zero)
        #expect(world.log.map(\.isComplete) == [false])
        await world.stop()
    }

    @Test(.tags(.timingSensitive))
    func `a server that stops lets responses end, and cuts those that do not in time`() async throws {
        let world = try await EdgeWorld(length: 30_000_000)
        let (reader, sleeper, idle) = (
            try world.client(receiveBuffer: 65_536), try world.client(receiveBuffer: 32_768), try world.client()
        )
        #expect(try await idle.exchange(world.get(nil, "Range: bytes=0-0")).status == 206)
        try await reader.send(world.get())
        try await sleeper.send(world.get())
        #expect(try await world.settled { $0.allowance.usage.reserved.serving > .megabytes(30) })
        async let report = world.server.shutDown(grace: .seconds(5))
        #expect(try await reader.response().body == world.content)
        #expect(try await idle.rest() == [])
        #expect(await report == ShutdownReport(cut: 1))
        #expect(throws: (any Error).self) { try world.client() }
        #expect(world.allowance.usage.reserved == .zero)
        await world.stop()
    }
}
