import Catalogue
import Primitives
import Testing

@Suite("A holder")
struct HolderTests {
    let manifest = Sample.manifest(length: .mebibytes(1), publisher: Sample.node(50))

    @Test
    func `makes a posting durable before it says anything of it, and then tells three trackers`() {
        var bench = CatalogueHarness(own: Sample.node(50), members: (0..<6).map { Sample.facts(Sample.node($0)) })
        let sha256 = manifest.posting.sha256
        let draft = HolderAnnouncement(
            file: manifest.file, holder: bench.own, version: UInt64(Sample.wall.milliseconds), state: .complete)
        let route = FileRoute(posting: manifest.posting, holders: [], own: .complete, sha256: sha256)
        let posted = bench.tell(.posted(.believed(manifest), sha256: sha256))
        let expected: [FileCatalogue.Action] = [
            .persist([.holding(manifest.holding(isOwn: true))], then: [.sign(draft)]), .route(route),
        ]
        #expect(posted == expected)
        // This node may be one of the three trackers itself.
        let all = ranked(0..<6, for: manifest)
        let told = bench.tell(.signed(.believed(draft))).calls
            .filter { $0.request == .announce([draft], [manifest.posting]) }.map(\.to)
        #expect(told == Array(all.prefix(3)) || told == Array(all.prefix(2)))
    }

    @Test
    func `announces everything anew on start, in one call to each tracker once the first is under way`() {
        let manifests = (1...5).map {
            Sample.manifest(length: .mebibytes(1), publisher: Sample.node(50), replicas: 0, seed: $0)
        }
        var bench = CatalogueHarness(own: Sample.node(50), holdings: manifests.map { $0.holding(isOwn: true) })
        bench.tell(.member(Sample.facts(Sample.node(1))))
        let drafts = bench.tell(.start(Sample.wall)).compactMap { action -> HolderAnnouncement? in
            if case .sign(let draft) = action { return draft }
            return nil
        }
        #expect(drafts.map(\.file) == manifests.map(\.file).sorted())
        #expect(drafts.allSatisfy { $0.state == .complete })
        let calls = drafts.flatMap { bench.tell(.signed(.believed($0))).calls }
        #expect(calls.count == 1)
        let rest = bench.tell(.answered(calls[0].id, .believed(.noted))).calls
        #expect(rest.map(\.to) == [Sample.node(1)])
        let postings = manifests.map(\.posting).sorted { $0.file < $1.file }
        #expect(rest.first?.request == .announce(Array(drafts.dropFirst()), Array(postings.dropFirst())))
    }

    @Test
    func `tells a member that becomes a tracker, and one that fails again later`() {
        var bench = CatalogueHarness(own: Sample.node(50), members: [])
        bench.tell(.posted(.believed(manifest), sha256: .zero))
        let draft = HolderAnnouncement(
            file: manifest.file, holder: bench.own, version: UInt64(Sample.wall.milliseconds), state: .complete)
        #expect(bench.tell(.signed(.believed(draft))).calls.isEmpty)
        let first = bench.tell(.member(Sample.facts(Sample.node(1)))).calls
        #expect(first.map(\.request).contains(.announce([draft], [manifest.posting])))
        guard let call = first.first(where: { $0.request.name == "announce" }) else { return }
        bench.tell(.failed(call.id, .timedOut))
        let again = bench.wait(.seconds(1)).calls.filter { $0.request.name == "announce" }
        #expect(again.map(\.to) == [Sample.node(1)])
        // The tracker is dead, so nothing more is sent to it.
        bench.tell(.failed(again[0].id, .timedOut))
        bench.tell(.member(Sample.facts(Sample.node(1), isAlive: false)))
        #expect(bench.wait(.seconds(600)).calls.isEmpty)
    }

    @Test
    func `answers for what it holds, and for nothing else`() {
        var bench = CatalogueHarness(own: Sample.node(50), members: [])
        bench.tell(.posted(.believed(manifest), sha256: .zero))
        #expect(
            bench.answer(.manifest(manifest.file), from: Sample.node(1))?.withPieceHashes { _ in manifest.pieces }
                == .manifest(manifest))
        #expect(bench.answer(.pieces(manifest.file), from: Sample.node(1)) == .pieces(Bitfield(count: 4, full: true)))
        #expect(bench.answer(.lookUp(manifest.file), from: Sample.node(1)) == .found([manifest.posting], []))
        let other = Sample.manifest(length: .mebibytes(1), publisher: Sample.node(50), seed: 2).file
        for request in [CatalogueRequest.manifest(other), .pieces(other), .lookUp(other)] {
            #expect(bench.answer(request, from: Sample.node(1)) == .unknown)
        }
    }

    @Test
    func `fetches damaged content anew, and gives up the third time what others posted`() {
        var bench = CatalogueHarness(own: Sample.node(1), members: [], holdings: [manifest.holding()])
        for _ in 0..<2 {
            let actions = bench.tell(.damaged(manifest.file))
            #expect(actions.contains(.persist([.pieces(manifest.file, Bitfield(count: 4))], then: [])))
            #expect(actions.contains(.reopen(manifest.file)))
        }
        let last = bench.tell(.damaged(manifest.file))
        #expect(last.contains(.persist([.removed(manifest.file)], then: [.discard(manifest.file)])))
    }

    @Test
    func `never gives up what was posted here, since its bytes may be the only ones`() {
        var bench = CatalogueHarness(own: Sample.node(50), members: [])
        bench.tell(.posted(.believed(manifest), sha256: .zero))
        for _ in 0..<10 { #expect(bench.tell(.damaged(manifest.file)).contains(.reopen(manifest.file))) }
        #expect(bench.catalogue.holds(manifest.file))
    }
}
