import Membership
import Primitives
import Testing

@testable import Transport

/// Two `EndpointHandshake` that exchange their datagrams directly, without sockets.
@Suite struct EndpointValidationTests {
    private static let homes = ["192.0.2.1:1", "192.0.2.2:2"].compactMap { Endpoint($0) }
    private static let names = [identity(1).nodeID, identity(2).nodeID]

    private struct Pair {
        var validation = [EndpointHandshake(), EndpointHandshake()]
        var epochs: [UInt64] = [100, 200]
        var counter: UInt32 = 0
        var now = Instant.zero
        var delivered: [[[UInt8]]] = [[], []]
        var dropped: [[DropReason]] = [[], []]
        var probed: [UInt64] = []
        /// All datagrams that were sent to each side.
        var carried: [[(DatagramPayload, epoch: UInt64, counter: UInt32)]] = [[], []]

        mutating func send(_ byte: UInt8, from side: Int, to endpoint: Endpoint? = nil) {
            let to = 1 - side
            perform(
                validation[side].send([byte], to: names[to], at: endpoint ?? homes[to], now: now), of: side)
        }

        mutating func restart(_ side: Int) {
            validation[side] = EndpointHandshake()
            epochs[side] += 1
        }

        mutating func perform(_ steps: [EndpointHandshake.Step], of side: Int) {
            for step in steps {
                switch step {
                case .deliver(let payload): delivered[side].append(payload)
                case .drop(let reason): dropped[side].append(reason)
                case .probed(let nonce): probed.append(nonce)
                case .send(let content, let endpoint):
                    guard endpoint == homes[1 - side] else { continue }
                    counter += 1
                    carried[1 - side].append((content, epochs[side], counter))
                    receive(carried[1 - side].count - 1, at: 1 - side)
                }
            }
        }

        mutating func receive(_ index: Int, at side: Int) {
            let (content, epoch, counter) = carried[side][index]
            let home = homes[1 - side]
            let arrival = EndpointHandshake.DatagramOrigin(
                sender: names[1 - side], epoch: epoch, counter: counter, source: home, reply: home, endpoint: home)
            perform(validation[side].receive(content, arrival, now: now), of: side)
        }
    }

    /// A second answer to the same nonce counts as unasked.
    @Test func `the answer to a probe is told once`() throws {
        var pair = Pair()
        let begun = pair.validation[0].probes.begin(for: Self.names[1])
        let nonce = try #require(begun)
        for _ in 0..<2 {
            pair.perform([.send(.challenge(nonce: nonce, isStale: false), to: Self.homes[1])], of: 0)
        }
        #expect(pair.probed == [nonce])
        #expect(pair.dropped == [[.unasked], []])
    }

    @Test func `three small datagrams open both ways`() {
        var pair = Pair()
        pair.send(1, from: 0)
        pair.send(2, from: 1)
        pair.send(3, from: 0)
        #expect(pair.delivered == [[[2]], [[1], [3]]])
        #expect(pair.dropped == [[], []])
        #expect(pair.carried.map(\.count) == [2, 4])
    }

    @Test func `parcels are read as written and greetings are of one size`() throws {
        let handshakes: [DatagramPayload] = [
            .challenge(nonce: 1, isStale: false), .challenge(nonce: 2, isStale: true),
            .response(nonce: 3, token: 4, challenge: nil), .response(nonce: 3, token: 4, challenge: 5),
        ]
        for content in handshakes + [.data([], token: 6), .data([7, 8], token: 9)] {
            #expect(try DatagramPayload(wireBytes: content.wireBytes) == content)
        }
        #expect(handshakes.allSatisfy { $0.wireBytes.count == DatagramPayload.handshakeLength })
        let challenge = DatagramPayload.challenge(nonce: 1, isStale: false).wireBytes
        let wrong: [[UInt8]] = [
            [], [5], [0], [1], Array(challenge.dropLast()), challenge + [0], Array(challenge.dropLast()) + [1],
        ]
        for bytes in wrong {
            #expect(throws: WireError.self) { try DatagramPayload(wireBytes: bytes) }
        }
    }

    @Test func `either side may restart as often as it likes`() {
        var pair = Pair()
        var expected: [[[UInt8]]] = [[], []]
        for round in 0..<20 as Range<UInt8> {
            // The rounds are far enough apart for the rate limits, and so many that replay windows are forgotten.
            pair.now = pair.now + .seconds(60)
            pair.restart(round % 7 == 0 ? 0 : 1)
            for side in [0, 1] {
                // The first data may arrive with a token that is no longer valid, and cause a new one.
                for byte in [round * 4, round * 4 + 1, round * 4 + 2] { pair.send(byte, from: side) }
                expected[1 - side].append([round * 4 + 2])
            }
        }
        for side in [0, 1] {
            #expect(pair.delivered[side].filter { $0[0] % 4 == 2 } == expected[side])
            #expect(pair.dropped[side].allSatisfy { $0 == .stale || $0 == .unasked })
        }
    }

    @Test func `what was sent before is never taken again`() {
        var pair = Pair()
        for round in 0..<8 as Range<UInt8> {
            pair.now = pair.now + .seconds(60)
            pair.send(round, from: 0)
            pair.send(round, from: 0)
            pair.restart(round % 2 == 0 ? 0 : 1)
        }
        let heard = pair.delivered
        for index in pair.carried[1].indices {
            pair.now = pair.now + .seconds(60)
            if case .data = pair.carried[1][index].0 { pair.receive(index, at: 1) }
        }
        #expect(pair.delivered == heard)
    }

    @Test func `recordings played without end make nobody chatter`() {
        var pair = Pair()
        for _ in 0..<6 {
            pair.now = pair.now + .seconds(60)
            for side in [0, 1] { pair.send(1, from: side) }
            pair.restart(0)
            pair.restart(1)
        }
        pair.now = pair.now + .seconds(600)
        let recorded = pair.carried.map(\.count)
        for second in 0..<600 {
            pair.now = pair.now + .seconds(1)
            for side in [0, 1] { pair.receive(second % recorded[side], at: side) }
        }
        // In ten minutes: at most as many responses as the rates allow, an answer to each, and notices.
        let sent = (pair.carried[0].count - recorded[0]) + (pair.carried[1].count - recorded[1])
        #expect(sent < 2 * 2 * (8 + 120 + 2 + 40))
        // The two can still exchange data.
        pair.now = pair.now + .seconds(60)
        let heard = pair.delivered[1].count
        pair.send(9, from: 0)
        pair.send(9, from: 0)
        #expect(pair.delivered[1].count > heard)
    }

    @Test func `an endpoint that is silent has to prove itself again`() {
        var pair = Pair()
        pair.send(1, from: 0)
        #expect(pair.carried[1].count == 3)
        pair.now = .zero + EndpointHandshake.silenceLimit - .seconds(1)
        pair.send(2, from: 0)
        #expect(pair.carried[1].count == 4)
        pair.now = pair.now + .seconds(1)
        pair.send(3, from: 0)
        #expect(pair.carried[1].count == 6)
        // Data from the peer prove its endpoint for longer.
        pair.now = pair.now + .seconds(1_000)
        pair.send(1, from: 1)
        let before = pair.carried[1].count
        pair.now = pair.now + .seconds(1_000)
        pair.send(4, from: 0)
        #expect(pair.carried[1].count == before + 1)
        #expect(pair.delivered[1] == [[1], [2], [3], [4]])
    }

    @Test func `who is not there gets few challenges and nothing else`() {
        var validation = EndpointHandshake()
        var (sent, dropped) = (0, 0)
        for second in 0..<600 {
            let steps = validation.send([1], to: Self.names[1], at: Self.homes[1], now: .zero + .seconds(second))
            for step in steps {
                switch step {
                case .send(.challenge, to: Self.homes[1]): sent += 1
                case .drop(.unproven): dropped += 1
                default: Issue.record("\(step)")
                }
            }
        }
        #expect(sent <= 4 + 600 / 15)
        #expect(dropped == 600 - EndpointHandshake.waitingLimit)
    }

    @Test func `many members cannot point at one address`() {
        var validation = EndpointHandshake()
        var sent = 0
        for member in 0..<500 as Range<UInt64> {
            let endpoint = Endpoint(address: .v4(0xC000_0203), port: UInt16(member + 1))
            let steps = validation.send([1], to: NodeID(Bytes32(member, 7, 7, 7)), at: endpoint, now: .zero)
            sent += steps.count { if case .send = $0 { true } else { false } }
        }
        #expect(sent == ChallengeRateLimits.rate.burst)
    }

    @Test func `envelopes that wait are bounded in all`() {
        var validation = EndpointHandshake()
        var dropped = 0
        for member in 0..<500 as Range<UInt64> {
            let endpoint = Endpoint(address: .v4(0xC000_0200 + UInt32(member)), port: 1)
            let steps = validation.send([1], to: NodeID(Bytes32(member, 7, 7, 7)), at: endpoint, now: .zero)
            dropped += steps.count { $0 == .drop(.unproven) }
        }
        #expect(dropped == 500 - EndpointHandshake.waitingLimitInAll)
    }
}
