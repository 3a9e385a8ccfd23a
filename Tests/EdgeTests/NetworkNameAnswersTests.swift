import Primitives
import Testing
import Transport

@testable import Edge

struct NetworkNameAnswersTests {
    private static let now = WallTime(milliseconds: 1_700_000_000_000)
    private static let own = NodeID(Bytes32(9, 9, 9, 9))
    private static let anna = NodeID(Bytes32(1, 1, 1, 1))
    private static let ben = NodeID(Bytes32(2, 2, 2, 2))

    private static func answer(_ token: String, _ host: String = "cdn.friends.example") throws -> ACMEChallengeResponse
    {
        try #require(ACMEChallengeResponse(host: host, token: token, text: "\(token).fingerprint"))
    }

    @Test func `are only given to requests for the network's name`() throws {
        let answers = NetworkNameAnswers(name: "cdn.friends.example", own: Self.own)
        #expect(try answers.accept(Self.answer("token"), from: Self.anna, at: Self.now))
        for host in ["cdn.friends.example", "CDN.Friends.example:80"] {
            #expect(answers.answer(to: "token", at: host) == "token.fingerprint")
            #expect(answers.answer(to: NetworkNameAnswers.nodeToken, at: host) == "\(Self.own)")
        }
        // With an answer at this host, the member would get a certificate for it.
        for host in ["ben.example", "192.0.2.1", "", "cdn.friends.example.org", "127.0.0.1:8080"] {
            #expect(answers.answer(to: "token", at: host) == nil)
            #expect(answers.answer(to: NetworkNameAnswers.nodeToken, at: host) == nil)
        }
    }

    @Test func `of one member neither replace nor displace those of another`() throws {
        let answers = NetworkNameAnswers(name: "cdn.friends.example", own: Self.own)
        #expect(try answers.accept(Self.answer("first"), from: Self.anna, at: Self.now))
        #expect(try !answers.accept(Self.answer("first"), from: Self.ben, at: Self.now))
        #expect(try !answers.accept(Self.answer("other", "ben.example"), from: Self.ben, at: Self.now))
        for number in 0..<10 {
            #expect(try answers.accept(Self.answer("\(number)"), from: Self.ben, at: Self.now + .seconds(number)))
        }
        let kept = (0..<10).filter { answers.answer(to: "\($0)", at: "cdn.friends.example") != nil }
        #expect(kept == [6, 7, 8, 9])
        #expect(answers.answer(to: "first", at: "cdn.friends.example") != nil)

        let later = Self.now + NetworkNameAnswers.lifetime + .seconds(20)
        #expect(try answers.accept(Self.answer("late"), from: Self.ben, at: later))
        #expect(answers.answer(to: "first", at: "cdn.friends.example") == nil)
    }

    @Test func `are limited in number`() throws {
        let answers = NetworkNameAnswers(name: "cdn.friends.example", own: Self.own)
        let taken = try (0...NetworkNameAnswers.limit).map { number in
            try answers.accept(
                Self.answer("\(number)"), from: NodeID(Bytes32(7, 7, 7, UInt64(number))), at: Self.now)
        }
        #expect(taken.count { $0 } == NetworkNameAnswers.limit && taken.last == false)
    }

    @Test func `are taken from members, and given to the authority`() async throws {
        let world = try await EdgeWorld(networkName: "cdn.friends.example")
        let path = PeerRequestKind.certificateCheck.path
        let body = try Self.answer("token").wireBytes
        let check = "GET /.well-known/acme-challenge/token HTTP/1.1\r\nHost: cdn.friends.example\r\n\r\n"
        #expect(try await world.client().exchange(check).status == 404)
        let stranger = world.signed("POST", path, body: body, by: .generate())
        #expect(try await world.client().exchange(stranger, body).status == 403)
        #expect(try await world.client().exchange(check).status == 404)
        #expect(try await world.client().exchange(world.signed("POST", path, body: body), body).status == 200)
        #expect(try await world.client().exchange(check).text == "token.fingerprint")
        #expect(try await world.client().exchange(world.get("/.well-known/acme-challenge/token")).status == 404)
        let other = try Self.answer("token", "ben.example").wireBytes
        let refused = try await world.client().exchange(world.signed("POST", path, body: other), other)
        #expect(refused.status == 403 && refused.text.contains("networkName"))
        await world.stop()
    }
}
