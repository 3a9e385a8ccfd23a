import Allowance
import Catalogue
import Membership
import Overlay
import Primitives
import Testing

@testable import Simulation

@Suite("Lending") struct LendingTests {
    private func world(_ yaml: String, hours: Int) throws -> World {
        var world = World(try Topology(yaml: yaml, file: "lending.yaml", seed: 1) { _ in nil })
        world.run(for: .seconds(hours * 3600))
        #expect(world.report().violations == [])
        return world
    }

    @Test(arguments: [("auto", "publisher"), ("auto", "anybody"), ("0", "publisher")])
    func `a crowd costs a quiet publisher no readers, since that can borrow back`(keep: String, entry: String) throws {
        var world = try world(
            """
            nodes: [{name: quiet, count: 3, share: 1GB, keep: \(keep)}, {name: studio, share: 1GB}]
            clients: [Berlin]
            files:
              - {name: post, length: 8MB, publisher: quiet-1, posted: 10min}
              - {name: film, length: 10MB, publisher: studio, posted: 10min}
            demand:
              ask: \(entry)
              crowds:
                - {file: post, at: 20min, for: 20min, requests: 4}
                - {file: film, at: 1h, for: 2h, requests: 500}
                - {file: post, at: 4h, for: 1h, requests: 16}
            """, hours: 6)
        let service = world.report().service
        #expect(service.publishers.map(\.servedAlone) == [20, 86])
        #expect(service.lostByJoining == 0)
        // The shares pay for 344. Some of the rest is held back for the lender, if others have seen its readers.
        #expect((entry == "anybody" || keep == "0" ? 260..<300 : 300..<320).contains(service.publishers[1].served))
        #expect(world.network.nodes[3].process?.overlay.refusedFiles().count == 1)
    }

    @Test(arguments: ["0", "auto"])
    func `a publisher that keeps nothing borrows back for its first readers`(keptByFriends: String) throws {
        var world = try world(
            """
            nodes:
              - {name: quiet, share: 1GB, keep: 0}
              - {name: friend, count: 2, share: 1GB, keep: \(keptByFriends)}
              - {name: studio, share: 1GB}
            clients: [Berlin]
            files:
              - {name: post, length: 8MB, publisher: quiet, posted: 10min}
              - {name: other, count: 2, length: 1MB, publisher: friend, posted: 10min}
              - {name: film, length: 10MB, publisher: studio, posted: 10min}
            demand:
              crowds: [{file: film, at: 1h, for: 2h, requests: 500}, {file: post, at: 4h, for: 1h, requests: 20}]
            """, hours: 6)
        #expect(world.report().service.lostByJoining == 0)
    }

    @Test func `members see a pause of lending, and its end at once`() throws {
        var network = try world(
            """
            nodes: [{name: home, share: 100MB, keep: 0}, {name: friend, share: 100MB}]
            files: [{name: film, length: 1MB, publisher: friend, posted: 10min}]
            """, hours: 1
        ).network
        var limits = try #require(network.nodes[0].process?.overlay.ledger.limits)
        for end in [WallTime.latest, nil] {
            limits.bill.lendsAgainAt = end
            network.deliver(.limitsChanged(limits), to: network.currentRun(of: 0))
            network.run(for: .seconds(end == nil ? 2 : 7200))
            let seen = try #require(network.nodes[1].process?.overlay.membership[network.nodes[0].id]?.status)
            #expect(
                end == nil
                    ? seen.value.remaining.byteCount > .megabytes(50) : seen.value.remaining.byteCount.bytes == 1)
        }
    }

    @Test func `nothing is held back for friends whose files nobody reads`() throws {
        var world = try world(
            """
            nodes: [{name: quiet, count: 3, share: 1GB}, {name: studio, share: 1GB}]
            clients: [Berlin]
            files:
              - {name: post, count: 9, length: 1MB, publisher: quiet, posted: 10min}
              - {name: film, length: 10MB, publisher: studio, posted: 10min}
            demand: {crowds: [{file: film, at: 1h, for: 2h, requests: 500}]}
            """, hours: 4)
        // The shares pay for 344, and each friend keeps a quarter of its own.
        #expect(world.report().service.publishers.map(\.served).reduce(0, +) >= 265)
        for node in world.network.nodes.prefix(3) {
            let overlay = try #require(node.process?.overlay)
            #expect(overlay.unlent == overlay.kept)
        }
    }

    @Test func `a crowd that returns is served, although near holders hold back their rest for a lender`() throws {
        var world = try world(
            """
            days: 2
            nodes:
              - {name: studio, location: Berlin, share: 500MB}
              - {name: near, count: 3, location: Berlin, share: 1GB}
              - {name: far, location: Sydney, share: 8GB}
            clients: [Berlin]
            files:
              - {name: film, length: 20MB, publisher: studio, posted: 10min, replicas: 4}
              - {name: post, length: 1MB, publisher: far, posted: 10min, replicas: 4}
            demand:
              crowds: [{file: film, at: 1h, for: 2h, requests: 250}, {file: film, at: 44h, for: 2h, requests: 30}]
            """, hours: 48)
        #expect(world.report().service.publishers.map(\.served) == [280])
    }

    @Test func `a node lends its last gigabytes, however large its share is`() throws {
        let network = try world(
            """
            nodes: [{name: home}, {name: server, share: 4TB, keep: 3438GB}]
            files: [{name: show, length: 80MB, publisher: home, posted: 10min}]
            """, hours: 1
        ).network
        #expect(network.replicaHolders(ofFile: 0) == [1])
    }

    @Test func `a slow crowd gets about as much as a fast one`() throws {
        var world = try world(
            """
            nodes: [{name: studio, count: 2, share: 300MB}, {name: friend, count: 3, share: 2GB}]
            clients: [Berlin]
            files:
              - {name: fast, length: 10MB, publisher: studio-1, posted: 10min, replicas: 4}
              - {name: slow, length: 10MB, publisher: studio-2, posted: 10min, replicas: 4}
            demand:
              crowds: [{file: fast, at: 1h, for: 4h, requests: 1600}, {file: slow, at: 1h, for: 4h, requests: 400}]
            """, hours: 6)
        let served = world.report().service.publishers.map(\.served)
        #expect(served[0] + served[1] >= 520 && served[1] >= 230, "\(served)")
    }

    @Test func `a publisher counts the readers that others serve, and remembers them after a crash`() throws {
        var network = try world(
            """
            nodes: [{name: home, location: Tokyo, share: 8GB}, {name: friend, location: Berlin}]
            clients: [Berlin]
            files: [{name: post, length: 5MB, publisher: home, posted: 10min}]
            demand: {crowds: [{file: post, at: 1h, for: 1h, requests: 20}]}
            """, hours: 4
        ).network
        network.crash(0)
        network.start(0)
        let kept = try #require(network.nodes[0].process?.overlay.kept)
        #expect(network.measures.spent[0].serving < .megabytes(1))
        #expect((ByteCount.gigabytes(5) ... .gigabytes(6)).contains(kept))
    }

    @Test func `an archive borrows the whole disk, and gives way to a file that is read and to another publisher`()
        throws
    {
        let network = try world(
            """
            nodes: [{name: station, disk: 1MB}, {name: blog, disk: 1MB}, {name: friend, disk: 105MB}]
            clients: [Berlin]
            files:
              - {name: hit, length: 10MB, publisher: station, posted: 2h}
              - {name: post, length: 10MB, publisher: blog, posted: 4h}
              - {name: old, count: 14, length: 10MB, publisher: station, posted: 10min..1h}
            demand: {crowds: [{file: hit, at: 3h, for: 1h, requests: 6}]}
            """, hours: 6
        ).network
        let isHeld = network.workload.posted.map { $0.map { network.holders(of: $0).contains(2) } }
        #expect(isHeld.prefix(2) == [true, true] && isHeld.count { $0 == true } == 10, "\(isHeld)")
    }

    @Test(arguments: [("300MB", 50...150), ("100GB", 200...500)] as [(String, ClosedRange<Int64>)])
    func `copies of an archive leave its publisher enough for its readers, and a crowd still gets one`(
        share: String, megabytes: ClosedRange<Int64>
    )
        throws
    {
        var world = try world(
            """
            days: 2
            nodes: [{name: station, share: 1GB}, {name: friend, share: \(share)}]
            clients: [Berlin]
            files:
              - {name: old, count: 120, length: 10MB, publisher: station, posted: 10min..1h}
              - {name: hit, length: 10MB, publisher: station, posted: 2h}
            demand: {requests: 20/day, crowds: [{file: hit, at: 3h, for: 1h, requests: 8}]}
            """, hours: 36)
        #expect(world.report().service.lostByJoining == 0)
        #expect(megabytes.contains(world.network.measures.spent[0].replication.bytes / 1_000_000))
        #expect(world.network.replicaHolders(ofFile: 120) == [1])
    }

    @Test func `a file whose readers fail is named, although a holder seems to have allowance`() throws {
        var network = try world(
            """
            nodes: [{name: home, share: 100MB}, {name: friend, share: 8GB}]
            files: [{name: film, length: 50MB, publisher: home, posted: 10min}]
            """, hours: 1
        ).network
        let file = try #require(network.workload.posted[0])
        #expect(network.nodes[0].process?.overlay.catalogue.delay(ofCopying: file) == .unread)
        network.deliver(.file(.copiesWanted([file])), to: network.currentRun(of: 0))
        network.run(for: .seconds(60))
        let overlay = try #require(network.nodes[0].process?.overlay)
        #expect(network.replicaHolders(ofFile: 0) == [1])
        #expect(overlay.refusedFiles().isEmpty && overlay.refusedFiles(failing: [file]).count == 1)
    }
}
