import Primitives
import Routing
import Testing

/// The publisher has 20 Mbit/s, and its friend in the same city 100 Mbit/s and a copy that is still filling.
@Suite("A holder whose copy is filling") struct FillingTests {
    private static let growing = RoutingFile.OwnCopy.filling(pieceSize: .mebibytes(1), has: [0..<1000], isGrowing: true)

    private func node(_ number: UInt64, megabits: Int64, downloads: Int = 0, isAlive: Bool = true) -> RoutingNode {
        let load = LineLoad(downloads: downloads, backlog: .megabytes(10 * Int64(downloads)))
        let used = BitRate.megabits(downloads > 0 ? megabits : 0)
        let report = LineReport(speed: .measured(.megabits(megabits)), used: used, load: load, ownLoad: load)
        var node = Table.node(number, Table.berlin, line: KnownLine(report, at: Table.now), isAlive: isAlive)
        node.servesWhileFilling = true
        return node
    }

    private func publisher(downloads: Int, friend: RoutingNode? = nil) -> Router {
        let file = Table.file(holders: [.init(id: Table.id(2), isComplete: false)], own: .complete, publisher: 0)
        return Table.router(
            [node(0, megabits: 20, downloads: downloads), friend ?? node(2, megabits: 100)], file: file)
    }

    private func friend(with copy: RoutingFile.OwnCopy, isPublisherAlive: Bool = true) -> Router {
        let file = Table.file(holders: [.init(id: Table.id(1), isComplete: true)], own: copy)
        return Table.router([node(0, megabits: 100), node(1, megabits: 20, isAlive: isPublisherAlive)], file: file)
    }

    private func reader(_ bytes: Range<Int64>? = nil, tried: [UInt64] = []) -> RoutingQuery {
        var query = Table.query(from: Table.berlin, bytes: bytes, tried: tried)
        query.takesFillingCopy = true
        return query
    }

    @Test func `gets the readers for whom the publisher's line is too busy`() {
        #expect(publisher(downloads: 0).choice(reader(0..<600_000)) == Table.own)
        #expect(publisher(downloads: 4).choice(reader(0..<600_000)) == Table.id(2))
    }

    @Test func `gets a whole download, which would otherwise share the publisher's line with the copy`() {
        #expect(publisher(downloads: 0).choice(reader()) == Table.id(2))
    }

    @Test(arguments: [(true, false, 2), (false, true, 2), (false, false, 0)] as [(Bool, Bool, UInt64)])
    func `gets the viewers of a live stream, and a crowd, even from an idle publisher`(
        isSegment: Bool, isInCrowd: Bool, chosen: UInt64
    ) {
        let file = RoutingFile(
            id: Table.file, length: .kibibytes(450), name: "1.ts", mediaType: "video/mp2t", publisher: Table.own,
            permittedServers: .network, holders: [.init(id: Table.id(2), isComplete: false)], own: .complete,
            sha256: nil, isSegment: isSegment)
        let router = Table.router([node(0, megabits: 20), node(2, megabits: 100)], file: file)
        var query = reader()
        query.isInCrowd = isInCrowd
        #expect(router.choice(query) == Table.id(chosen))
    }

    @Test func `gets nobody who has no redirect to spare, or only wants a list of holders`() {
        #expect(publisher(downloads: 4).explain(reader(tried: [0]), at: Table.now).candidates.count == 1)
        #expect(publisher(downloads: 4).choice(Table.query(from: Table.berlin)) == Table.own)
    }

    @Test func `gets nobody if its version cannot wait for pieces`() {
        var old = node(2, megabits: 100)
        old.servesWhileFilling = false
        #expect(publisher(downloads: 4, friend: old).choice(reader()) == Table.own)
    }

    @Test func `keeps a redirected reader only while its copy grows`() {
        #expect(friend(with: Self.growing).choice(reader(tried: [0])) == Table.own)
        let stuck = RoutingFile.OwnCopy.filling(pieceSize: .mebibytes(1), has: [0..<1000])
        #expect(friend(with: stuck).choice(reader(tried: [0])) == Table.id(1))
        #expect(friend(with: Self.growing, isPublisherAlive: false).choice(reader(tried: [0])) == nil)
    }

    @Test func `sends no reader back to a source that takes itself for faster`() {
        var query = reader(tried: [0])
        query.wayBack = WayBack(node: Table.id(1).short, milliseconds: 100)
        #expect(friend(with: Self.growing).choice(query) == Table.own)
    }

    @Test func `lets nobody wait for a whole piece who wants a few bytes`() {
        #expect(friend(with: Self.growing).choice(reader(5000..<6000)) == Table.id(1))
        #expect(friend(with: Self.growing).choice(reader(0..<1000)) == Table.own)
    }
}
