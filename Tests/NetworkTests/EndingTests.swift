import Allowance
import Foundation
import Glibc
import IOTestSupport
import Primitives
import Testing

@testable import Edge
@testable import NodeSettings
@testable import Runtime

extension NetworkTests {
    @Suite("Ending") struct Ending {
        /// A node that waited for the end of this grace would be killed, and so fail its test.
        private static let plan = [NodePlan(name: "alone", country: "ZA").with(.shutdown, .seconds(3600))]
        private static let readers = 12
        /// The cost of bytes for clients on loopback. Nodes take these for proxies, which add headers.
        private static let cost = {
            var cost = PacketOverhead.usual
            cost.frame += PacketOverhead.proxyHeaders
            cost.isLocal = true
            return cost
        }()

        /// Clients that have requested a file but read nothing, so that all buffers are full.
        private static func stalled(at node: TestNode, _ link: String) async throws -> [RawSocket] {
            let target = link.replacing(node.url, with: "")
            let clients = try (0..<readers).map { _ in try RawSocket(port: node.port) }
            for client in clients { client.say("GET \(target) HTTP/1.1\r\nHost: node\r\n\r\n") }
            for client in clients { client.waitForData() }
            var sent: Int64 = -1
            try await eventually("all buffers are full", within: .seconds(30)) {
                let before = sent
                try await Task.sleep(for: .seconds(1))
                sent = try await node.allowance().spent(on: "serving")
                return sent == before
            }
            return clients
        }

        /// Reads until all connections are closed, and returns the total number of bytes received.
        private static func drained(_ clients: [RawSocket]) async -> Int64 {
            await withTaskGroup { group in
                for client in clients { group.addTask { client.drain() } }
            }
            return clients.reduce(0) { $0 + $1.received }
        }

        private static func serving(after node: TestNode) async throws -> Int64 {
            try node.start()
            try await node.isUp()
            return try await node.allowance().spent(on: "serving")
        }

        /// The most that a crash can waste: for each response, what was recorded for its head and current slice before
        /// the kernel took them; the reserve for headers and repeated packets, which was not needed; and a lease that
        /// was small enough not to be reduced.
        private static func mostWasted(_ sent: Int64) -> Int64 {
            let paid = cost.ahead(longestHead) + cost.ahead(ResponseBudget.slice)
            return Int64(readers) * paid + cost.ahead(sent) - sent + 2 * Ledger.smallestLease.bytes
        }

        /// How much more than the received bytes the allowance may show after everything is settled: the headers of each
        /// connection's packets, and what a proxy adds to those that open and close it. The kernel's next window probe fills a
        /// window that is not full, so nothing may be sent between the last check of a stuck connection and its reset.
        private static func headers(of clients: [RawSocket]) -> Int64 {
            let around = ConnectionUsage.framesAround * PacketOverhead.proxyHeaders
            return clients.reduce(0) { $0 + cost.of($1.received) - $1.received + around }
        }

        private static let longestHead: Int64 = 1024

        @Test
        func `by kill -9 with full buffers: what the kernel goes on sending is on the books`() async throws {
            // A node whose disk is slow keeps larger leases on purpose. The file and its copy fit into a container's 64 MB.
            try await TestNetwork.with(Self.plan, isInMemory: true) { network in
                let node = network.founder
                let link = try await node.post(try network.makeFile("film.bin", .mebibytes(16)), replicas: 0)
                let clients = try await Self.stalled(at: node, link)
                // The lease halves each second. It also looks small while a larger one is being written, and a smaller
                // one reaches the disk later, so it has to stay small for a while.
                try await eventually("the lease is no more than is needed now", within: .seconds(20)) {
                    for _ in 0..<4 {
                        try await Task.sleep(for: .seconds(1))
                        let lease = try await node.allowance().leased(ahead: "serving")
                        guard lease <= 2 * Ledger.smallestLease.bytes else { return false }
                    }
                    return true
                }
                await node.kill()
                let sent = await Self.drained(clients)
                let allowance = try await Self.serving(after: node)
                figure("sent before and after the kill:", ByteCount(sent))
                figure("  the allowance says more by", ByteCount(allowance - sent))
                #expect(sent > 1_000_000)
                #expect(allowance >= sent)
                figure("  of at most", ByteCount(Self.mostWasted(sent)))
                #expect(allowance - sent <= Self.mostWasted(sent))
            }
        }

        @Test
        func `by SIGTERM with clients that do not read: within the grace, and settled`() async throws {
            let grace = Duration.seconds(3)
            try await TestNetwork.with([Self.plan[0].with(.shutdown, grace)]) { network in
                let node = network.founder
                let link = try await node.post(try network.makeFile("film.bin", .mebibytes(32)), replicas: 0)
                let clients = try await Self.stalled(at: node, link)
                // An upload is stuck, too.
                let poster = try RawSocket(
                    path: node.directory.appending(path: "node.sock").path(percentEncoded: false))
                poster.say("POST /v1/posts?name=half.bin HTTP/1.1\r\nHost: node\r\nContent-Length: 9000000\r\n\r\n")
                poster.say([UInt8](repeating: 1, count: 50_000))
                let clock = ContinuousClock()
                let began = clock.now
                #expect(await node.stop() == 0)
                reportTiming("stopping with stuck clients, beyond the grace", clock.now - began - grace)
                let sent = await Self.drained(clients)
                let allowance = try await Self.serving(after: node)
                figure("sent:", ByteCount(sent))
                figure("  the allowance says more by", ByteCount(allowance - sent))
                figure("  of at most", ByteCount(Self.headers(of: clients)))
                #expect(allowance >= sent)
                #expect(allowance - sent <= Self.headers(of: clients))
                let incoming = node.directory.appending(path: "files/incoming").path(percentEncoded: false)
                #expect(try FileManager.default.contentsOfDirectory(atPath: incoming).isEmpty)
            }
        }

        @Test
        func `by a second SIGTERM: at once, and nothing is forgotten`() async throws {
            try await TestNetwork.with(Self.plan) { network in
                let node = network.founder
                let link = try await node.post(try network.makeFile("film.bin", .mebibytes(32)), replicas: 0)
                let clients = try await Self.stalled(at: node, link)
                node.signal(SIGTERM)
                try await eventually("its port closes", within: .seconds(10)) {
                    (try? RawSocket(port: node.port)) == nil
                }
                let clock = ContinuousClock()
                let began = clock.now
                #expect(await node.stop(expecting: [128 + SIGTERM]) != nil)
                reportTiming("stopping at a second signal", clock.now - began)
                let sent = await Self.drained(clients)
                #expect(try await Self.serving(after: node) >= sent)
            }
        }

        @Test
        func `by SIGTERM while it joins somebody who never answers`() async throws {
            let silent = try RawSocket(port: 0)
            try await TestNetwork.with(Self.plan) { network in
                let guest = try network.guest("guest")
                try guest.start(["join", "127.0.0.1:\(silent.port)"] + guest.settings)
                try await guest.isUp()
                let clock = ContinuousClock()
                let began = clock.now
                #expect(await guest.stop() == 0)
                reportTiming("stopping while joining", clock.now - began)
            }
        }

        @Test
        func `by SIGTERM at any moment of a start`() async throws {
            try await TestNetwork.with(Self.plan) { network in
                let node = network.founder
                #expect(await node.stop() == 0)
                for delay in 0..<12 {
                    try node.start()
                    try await Task.sleep(for: .milliseconds(delay * 25))
                    let clock = ContinuousClock()
                    let began = clock.now
                    // Before the node has installed its signal handler, the system ends it.
                    #expect(await node.stop(expecting: [0, -SIGTERM]) != nil)
                    reportTiming("stopping while starting", clock.now - began)
                }
                try node.start()
                try await node.isUp()
            }
        }
    }
}
