import Primitives
import Routing
import Testing

@testable import Serving

/// A publisher whose line is full, and an idle friend with a copy. The publisher sends a reader's first few bytes itself.
@Suite("A reader of ranges") struct PlayerTests {
    private let own = NodeID(Bytes32(1, 1, 1, 1))
    private let friend = NodeID(Bytes32(2, 2, 2, 2))
    private let now = Instant.zero + .seconds(1000)

    private func node(_ id: NodeID, downloads: Int) -> RoutingNode {
        let load = LineLoad(downloads: downloads, backlog: .megabytes(10 * Int64(downloads)))
        let report = LineReport(speed: .measured(.megabits(20)), used: .megabits(20), load: load, ownLoad: load)
        return RoutingNode(
            id: id, url: "http://\(id).example", place: nil, remaining: .gigabytes(100), share: .gigabytes(100),
            load: 0,
            line: KnownLine(report, at: now), isAlive: true, families: [.v4], statusVersion: 1)
    }

    private func moves(type: String, after first: Range<Int64>, isElement: Bool = false) -> Bool {
        var dispatcher = Dispatcher(Router(own: own, generator: SeededGenerator(seed: 1)))
        let file = RoutingFile(
            id: FileID(Bytes32(1, 2, 3, 4)), length: .megabytes(10), name: "a", mediaType: type, publisher: own,
            permittedServers: .network, holders: [RoutingHolder(id: friend, isComplete: true)], own: .complete,
            sha256: nil)
        for change in [.node(node(own, downloads: 0)), .node(node(friend, downloads: 9)), RoutingChange.file(file)] {
            dispatcher.router.apply(change)
        }
        func ask(_ bytes: Range<Int64>, at time: Instant) -> Verdict {
            var query = RoutingQuery(
                file: file.id, bytes: bytes, client: nil, family: .v4, ownRemaining: .gigabytes(100))
            (query.isPlayer, query.wantsAllParts) = (isElement, bytes == 0..<2)
            var request = ReaderRequest(query, for: file, by: 7, [])
            request.isRange = true
            dispatcher.recall(&request, at: time)
            return dispatcher.resolve(&request, at: time)
        }
        #expect(ask(first, at: now) == .serve)
        for id in [own, friend] {
            dispatcher.router.apply(.nodeGone(id))
            dispatcher.router.apply(.node(node(id, downloads: id == own ? 9 : 0)))
        }
        return ask(2_000_000..<2_600_000, at: now + .seconds(1)) != .serve
    }

    @Test func `moves to the faster node if it is a script that plays a film`() {
        #expect(moves(type: "video/mp4", after: 0..<1300))
    }

    @Test func `stays if it is a media element, which takes all parts from one origin`() {
        #expect(!moves(type: "video/mp4", after: 0..<2))
        #expect(!moves(type: "video/mp4", after: 0..<10_000_000))
        #expect(!moves(type: "video/mp4", after: 0..<1300, isElement: true))
    }

    @Test func `stays for a document`() { #expect(!moves(type: "application/pdf", after: 0..<1300)) }
}
