import Glibc
import Membership
import NIOCore
import NIOPosix
import Overlay
import Primitives
import Synchronization
import Testing

@testable import Transport

@Suite("Datagrams through an outage", .timeLimit(.minutes(1))) struct DatagramOutageTests {
    private static let obstacle = PrivateNetwork.obstacle

    let club = Club()
    let alice = identity(2)
    let bob = identity(3)
    let carol = identity(4)

    /// The reported outages, as system error numbers; 0 for the end of one.
    private final class Outages: Sendable {
        let told = Mutex<[Int32]>([])

        func note(_ outage: DatagramOutage?) {
            let number: Int32 =
                switch outage {
                case .unsendable(let number, _): number
                case .unbound(_, let error): SocketError.number(of: error) ?? -1
                case nil: 0
                }
            told.withLock { if $0.last != number { $0.append(number) } }
        }
    }

    /// Alice and Bob in a separate network, with sockets for IPv4 and IPv6, and the numbers that Bob receives.
    private func exchange(
        _ body: (DatagramTransport, Outages, _ bobHears: @escaping @Sendable () -> [UInt32], any EventLoop) async throws
            ->
            Void
    ) async throws {
        let group = try PrivateNetwork.enter { MultiThreadedEventLoopGroup(numberOfThreads: 1) }
        let (statementVerifier, outages) = (club.statementVerifier(knowing: []), Outages())
        let heard = Mutex<[UInt32]>([])
        func bind(_ own: Identity, _ address: String) async throws -> DatagramTransport {
            try await DatagramTransport.bind(
                to: [#require(Endpoint(address))], on: group, identity: own, statementVerifier: statementVerifier,
                networkKey: club.networkKey, allowance: allowance(),
                received: { envelope, _ in
                    if case .probe(let number) = envelope.value.message { heard.withLock { $0.append(number) } }
                }, onOutage: { outages.note($0) })
        }
        let alices = try await bind(alice, "[::]:4001")
        let bobs = try await bind(bob, "127.0.0.1:4002")
        let cards = [(alice, "127.0.0.1:4001"), (bob, "127.0.0.1:4002"), (carol, "[2001:db8::1]:4003")]
        for (own, endpoint) in cards {
            let card = club.card(own, by: club.founder, endpoint: endpoint)
            for verified in statementVerifier.verifying([.card(card)]) {
                statementVerifier.learn(verified.part { _ in card })
            }
        }
        try await body(alices, outages, { heard.withLock(\.self) }, group.next())
        await alices.close()
        await bobs.close()
        try await group.shutdownGracefully()
    }

    @Test(.enabled(if: obstacle == nil, "\(obstacle ?? "")"))
    func `a member that this machine has no route to takes nothing from the others`() async throws {
        try await exchange { alices, outages, heard, _ in
            for number in 1...4 as ClosedRange<UInt32> {
                alices.send(Envelope(.probe(number: 99)), to: carol.nodeID)
                alices.send(Envelope(.probe(number: number)), to: bob.nodeID)
                try await until { heard().last == number }
            }
            #expect(heard() == [1, 2, 3, 4])
            #expect(alices.counts.dropped[.unsendable, default: 0] > 0)
            #expect(outages.told.withLock(\.self) == [])
        }
    }

    @Test(.enabled(if: obstacle == nil, "\(obstacle ?? "")"))
    func `an interface that was down leaves sockets, sessions and counts, and is named meanwhile`() async throws {
        try await exchange { alices, outages, heard, loop in
            alices.send(Envelope(.probe(number: 1)), to: bob.nodeID)
            try await until { heard() == [1] }
            let before = alices.counts
            try await loop.submit {
                try PrivateNetwork.ip("link", "set", "lo", "down")
                // If the interface kept its address, the kernel would accept datagrams and drop them.
                try PrivateNetwork.ip("address", "flush", "dev", "lo")
            }.get()
            try await until {
                alices.send(Envelope(.probe(number: 2)), to: bob.nodeID)
                return outages.told.withLock(\.self) == [ENETUNREACH]
            }
            try await loop.submit { try PrivateNetwork.ip("link", "set", "lo", "up") }.get()
            alices.send(Envelope(.probe(number: 3)), to: bob.nodeID)
            try await until { heard() == [1, 3] }
            #expect(outages.told.withLock(\.self) == [ENETUNREACH, 0])
            // No new challenge was needed.
            #expect(alices.counts.sent == before.sent + 1)
        }
    }

    @Test
    func `a socket that the system gave up is bound again, and says why as long as it cannot be`() async throws {
        let heard = Mutex<[[UInt8]]>([])
        let shut = Mutex<[Int32]>([])
        let socket = try await DatagramSocket.bind(
            to: #require(Endpoint("127.0.0.1:0")), onlyIPv6: true, on: MultiThreadedEventLoopGroup.singleton,
            receive: { bytes, _ in heard.withLock { $0.append(bytes) } },
            shut: { error in
                shut.withLock { $0.append(error.map { SocketError.number(of: $0) ?? -1 } ?? 0) }
            })
        let endpoint = socket.endpoint
        try await socket.channel?.close()
        let other = try await DatagramSocket.bind(
            to: endpoint, onlyIPv6: true, on: MultiThreadedEventLoopGroup.singleton, receive: { _, _ in })
        try await until { shut.withLock { $0.count } >= 2 }
        await other.close()
        try await until { shut.withLock { $0.last } == 0 }
        let numbers = shut.withLock(\.self)
        #expect(numbers.dropLast().allSatisfy { $0 == EADDRINUSE } && socket.endpoint == endpoint)
        let address = try #require(socket.address(of: endpoint))
        socket.send([7], to: address) { #expect($0 == nil) }
        try await until { heard.withLock(\.self) == [[7]] }
        await socket.close()
        socket.send([8], to: address) { #expect($0 == ENOTCONN) }
    }

    @Test
    func `only when nothing at all leaves for a while is it an outage`() {
        var failures = OutageDetector()
        func note(_ error: Int32?, isIPv6: Bool = false, _ seconds: Int) -> OutageDetector.Verdict {
            failures.note(error, isIPv6: isIPv6, at: .zero + .seconds(seconds))
        }
        let early = [
            note(ENETUNREACH, 0), note(ENETUNREACH, 4), note(nil, 5), note(ENETUNREACH, 6), note(ENETUNREACH, 9),
        ]
        #expect(early == Array(repeating: .unchanged, count: 5))
        #expect([note(ENETUNREACH, 10), note(ENETUNREACH, 11)] == [.unchanged, .failing(ENETUNREACH)])
        #expect([note(nil, 12), note(nil, 13)] == [.over, .unchanged])
        // A missing address family, a broadcast address or a full buffer is no outage.
        let others = [(ENETUNREACH, true), (EACCES, false), (ENOBUFS, false)].flatMap { error, isIPv6 in
            (20..<40).map { note(error, isIPv6: isIPv6, $0) }
        }
        #expect(others.allSatisfy { $0 == .unchanged })
    }
}

/// Waits until other threads make the condition true; fails after a time limit.
private func until(_ condition: () -> Bool) async throws {
    for _ in 0..<1_000 {
        if condition() { return }
        try await Task.sleep(for: .milliseconds(20))
    }
    Issue.record("it does not happen")
}
