import Allowance
import Catalogue
import Overlay
import Primitives
import Synchronization
import Testing
import Transport

@testable import Edge

@Suite("Nodes that are not members")
struct StrangerTests {
    private let lookUp = PeerRequest.catalogue(.lookUp(FileID(Bytes32(1, 2, 3, 4))))
    private let joinPath = PeerRequestKind.join.path
    private let joinBody = Array("let me in".utf8)

    /// A request to join.
    /// - Parameter isLast: whether the server may close the connection after its answer.
    private func join(_ world: EdgeWorld, isLast: Bool = false) -> [UInt8] {
        let field = "Connection: " + (isLast ? "close" : "keep-alive")
        return Array(world.signed("POST", joinPath, field, body: joinBody, by: .generate()).utf8) + joinBody
    }

    /// A request without a signature, one of an unknown node, one with a wrong signature, or one to join.
    private func request(_ number: Int, to world: EdgeWorld) -> [UInt8] {
        let (path, body) = (PeerProtocol.path(of: lookUp), lookUp.wireBytes)
        let head: String
        switch number % 4 {
        case 0: head = "POST \(path) HTTP/1.1\r\nHost: a\r\nContent-Length: \(body.count)\r\n\r\n"
        case 1: head = world.signed("POST", path, body: body, by: .generate())
        case 2: head = world.signed("POST", path + "?x", body: body).replacing("?x ", with: " ")
        default: return join(world, isLast: true)
        }
        return Array(head.utf8) + body
    }

    /// Refuses requests to join from now on.
    private func closeNetwork(of world: EdgeWorld) {
        world.backend.joinAnswer.withLock { $0 = (403, Array("\(JoinRefusal.inviteNeeded)".utf8)) }
    }

    private func useUpAnswers(of world: EdgeWorld) {
        while world.allowance.admitAnswerToStranger(.megabytes(1)) {}
    }

    /// Ten thousand connections take 1.4 MB. If the kernel acknowledged each request, they would take 2.06 MB.
    @Test(arguments: [1, 1_000])
    func `ten thousand of their requests, on new connections or many on each, keep no member waiting`(onEach: Int)
        async throws
    {
        let share = ByteCount.megabytes(2)
        let world = try await EdgeWorld(length: 10, share: share, settings: { $0.countsPacketOverhead = true })
        closeNetwork(of: world)
        let (path, body) = (PeerProtocol.path(of: lookUp), lookUp.wireBytes)
        let connections = 10_000 / onEach
        // Signing takes longer than answering, so a hundred requests are sent again and again.
        let signed = (0..<100).map { onEach == 1 ? request($0, to: world) : join(world) }
        var (received, packets): (Int, Int64) = (0, 0)
        for number in 0..<connections {
            // Those with wrong signatures have a network of their own, since their number is limited for each network.
            let client = try world.client(network: UInt32(1 + number % 4))
            let requests =
                onEach == 1 ? signed[number % signed.count] : (0..<onEach).flatMap { signed[$0 % signed.count] }
            // The connection may be reset before everything is sent.
            try? await client.send(requests)
            received += try await client.rest().count
            packets += client.packets
            guard number.isMultiple(of: max(1, connections / 100)) else { continue }
            let member = try world.client(network: 9)
            #expect(try await member.exchange(world.signed("POST", path, body: body), body).status == 200)
        }
        #expect(try await world.client(network: 10).exchange(world.get("/nothing")).status == 404, "a reader's request")
        #expect(try await world.settled { $0.server.counts.connections == 0 })
        let spent = world.allowance.usage.spent
        #expect(spent.sum <= share && spent.sum.bytes >= packets * PacketOverhead.usual.frame)
        #expect(world.allowance.strangerShortage?.part == ByteCount(7500))
        #expect(received > 0 && received <= 7500)
        await world.stop()
    }

    @Test
    func `without answers left, their requests are not acknowledged, but those of readers are`() async throws {
        let world = try await EdgeWorld(length: 10)
        closeNetwork(of: world)
        // On a busy machine, the kernel may acknowledge a request before the server has read it.
        func fewestPackets(for request: () -> [UInt8], isAnswered: Bool) async throws -> Int64 {
            var fewest = Int64.max
            for _ in 0..<20 {
                let client = try world.client()
                try await client.send(request())
                if isAnswered { _ = try await client.response() } else { #expect(try await client.rest() == []) }
                fewest = min(fewest, client.packets)
            }
            return fewest
        }
        let frontPage = Array(world.get("/").utf8)
        #expect(try await fewestPackets(for: { frontPage }, isAnswered: true) == 3)
        useUpAnswers(of: world)
        #expect(try await fewestPackets(for: { join(world) }, isAnswered: false) == 2, "the SYN-ACK and the reset")
        #expect(try await fewestPackets(for: { frontPage }, isAnswered: true) == 3)
        await world.stop()
    }

    @Test
    func `a refusal is paid from the answers, and an admission from the traffic between nodes`() async throws {
        let world = try await EdgeWorld(length: 10)
        let client = try world.client()
        try await client.send(join(world))
        let admitted = try await client.response()
        #expect(admitted.status == 200)
        #expect(world.allowance.usage.spent == ClassTotals(overlay: ByteCount(admitted.byteCount)))
        closeNetwork(of: world)
        try await client.send(join(world))
        let refused = try await client.response()
        #expect(refused.status == 403)
        #expect(
            world.allowance.usage.spent
                == ClassTotals(overlay: ByteCount(admitted.byteCount), answers: ByteCount(refused.byteCount)))
        await world.stop()
    }

    @Test
    func `without answers left, they can still join, but are neither refused nor asked to go on`() async throws {
        let world = try await EdgeWorld(length: 10)
        useUpAnswers(of: world)
        let newcomer = try world.client()
        try await newcomer.send(
            world.signed("POST", joinPath, "Expect: 100-continue", body: joinBody, by: .generate()))
        try await Task.sleep(for: .milliseconds(100))
        #expect(newcomer.isSilent)
        try await newcomer.send(joinBody)
        let admitted = try await newcomer.response()
        #expect(admitted.status == 200 && admitted.text == "welcome")
        closeNetwork(of: world)
        for number in 0..<4 {
            let client = try world.client()
            try await client.send(request(number, to: world))
            #expect(try await client.rest() == [])
        }
        #expect(world.allowance.usage.spent == ClassTotals(overlay: ByteCount(admitted.byteCount)))
        await world.stop()
    }

    @Test
    func `without answers left for them, a member learns of a restart, and a duplicate that it is one`() async throws {
        let run = RunID(startedAt: EdgeWorld.wallTime)
        let world = try await EdgeWorld(length: 10, run: run)
        useUpAnswers(of: world)
        let (path, body) = (PeerRequestKind.prove.path, joinBody)
        let member = try await world.client().exchange(world.signed("POST", path, body: body), body)
        #expect(member.status == 401 && member["Potluck-Run"] == run.name)
        let duplicate = try await world.client().exchange(world.signed("POST", path, body: body, by: world.own), body)
        #expect(duplicate.status == 403 && duplicate.text == "\(RequestRefusal.itself)\n")
        let stranger = try world.client()
        try await stranger.send(join(world))
        #expect(try await stranger.rest() == [])
        await world.stop()
    }
}
