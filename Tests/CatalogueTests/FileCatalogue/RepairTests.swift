import Catalogue
import Primitives
import Testing

@Suite("A holder whose disk has changed a piece")
struct RepairTests {
    let manifest = Sample.manifest(length: .mebibytes(1), publisher: Sample.node(50))

    /// - Parameter others: the other nodes that have the file.
    private func bench(own: UInt64 = 50, others: [UInt64] = [1], limits: FileCatalogue.Limits = FileCatalogue.Limits())
        -> CatalogueHarness
    {
        var bench = CatalogueHarness(
            own: Sample.node(own), members: others.map { Sample.facts(Sample.node($0)) },
            holdings: [manifest.holding(isOwn: own == 50)],
            limits: limits)
        for other in others {
            bench.announce(manifest.posting, by: Sample.node(other))
        }
        return bench
    }

    private var without2: Bitfield {
        var pieces = Bitfield(count: 4, full: true)
        pieces[2] = false
        return pieces
    }

    @Test
    func `offers the others, fetches that one from another holder, and has the file again without reading all of it`()
        throws
    {
        var bench = bench()
        var actions = bench.tell(.checked(manifest.file, 2..<3, isSound: false))
        #expect(routes(actions) == [.filling(without2)])
        #expect(actions.contains(.persist([.pieces(manifest.file, without2)], then: [])))
        #expect(actions.contains(.reopen(manifest.file)))
        actions = bench.tell(.prepared(manifest.file))
        let fetches = actions.fetches
        #expect(fetches.map(\.pieces) == [2..<3])
        #expect(fetches.map(\.from) == [Sample.node(1)])
        let fetch = try #require(fetches.first?.id)
        #expect(routes(bench.tell(.stored(fetch, 2..<3))) == [.complete])
        actions = bench.tell(.fetchEnded(fetch, .finished))
        #expect(!actions.contains(.complete(manifest.file)))
        #expect(actions.records.contains(.complete(manifest.file, sha256: manifest.posting.sha256)))
    }

    @Test
    func `fetches nothing when the disk gives it back after all`() {
        var bench = bench()
        bench.tell(.checked(manifest.file, 0..<4, isSound: false))
        #expect(routes(bench.tell(.checked(manifest.file, 0..<4, isSound: true))) == [.complete])
        #expect(bench.tell(.prepared(manifest.file)).fetches.isEmpty)
    }

    @Test
    func `fetches a second one, too, that is found while the first is on its way`() throws {
        var bench = bench()
        bench.tell(.checked(manifest.file, 2..<3, isSound: false))
        let first = try #require(bench.tell(.prepared(manifest.file)).fetches.first)
        let second = bench.tell(.checked(manifest.file, 0..<1, isSound: false)).fetches
        #expect(second.map(\.pieces) == [0..<1])
        bench.tell(.stored(first.id, 2..<3))
        bench.tell(.fetchEnded(first.id, .finished))
        let last = try #require(second.first?.id)
        #expect(routes(bench.tell(.stored(last, 0..<1))) == [.complete])
        #expect(
            bench.tell(.fetchEnded(last, .finished)).records.contains(
                .complete(manifest.file, sha256: manifest.posting.sha256)))
    }

    @Test
    func `gives a copy up when that never ends, but neither one of the last two nor what was posted there`() {
        var limits = FileCatalogue.Limits()
        limits.repairs = 2
        let cases: [(UInt64, [UInt64], Bool)] = [
            (1, [2, 3], false), (1, [2], true), (1, [], true), (50, [1, 2], true),
        ]
        for (own, others, isKept) in cases {
            var bench = bench(own: own, others: others, limits: limits)
            for _ in 0..<3 {
                bench.tell(.checked(manifest.file, 1..<2, isSound: false))
                bench.tell(.checked(manifest.file, 1..<2, isSound: true))
                bench.tell(.prepared(manifest.file))
            }
            #expect(bench.catalogue.holds(manifest.file) == isKept)
        }
    }

    @Test
    func `does not care for pieces that are no file's`() {
        var bench = bench()
        #expect(bench.tell(.checked(manifest.file, 7..<9, isSound: false)).isEmpty)
        #expect(bench.tell(.checked(manifest.file, 0..<4, isSound: true)).isEmpty)
        #expect(
            bench.tell(.checked(Sample.manifest(length: .zero, publisher: Sample.node(1)).file, 0..<1, isSound: false))
                .isEmpty)
    }

    private func routes(_ actions: [FileCatalogue.Action]) -> [FileRoute.OwnCopy] {
        actions.compactMap { if case .route(let route) = $0 { route.own } else { nil } }
    }

    @Test func `leaving keeps a damaged file that was posted here`() {
        let posted = Sample.manifest(length: .mebibytes(1), publisher: Sample.node(0))
        var node = CatalogueHarness(own: Sample.node(0), members: [], holdings: [posted.holding(isOwn: true)])
        node.tell(.checked(posted.file, 0..<1, isSound: false))
        let actions = node.tell(.leave(by: node.now)) + node.wait(.seconds(5))
        #expect(actions.contains(.left) && !actions.records.contains(.removed(posted.file)))
        #expect(node.catalogue.handover?.alone?.ownFiles == [posted.file])
    }
}
