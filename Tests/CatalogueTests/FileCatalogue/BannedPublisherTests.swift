import Catalogue
import Primitives
import Testing

@Suite("Files of nodes that are banned from the network")
struct BannedPublisherTests {
    let own = Sample.node(1)
    let banned = Sample.node(2)
    let other = Sample.node(3)

    @Test func `are neither held nor offered until the ban is lifted`() {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: banned)
        var bench = CatalogueHarness(own: own, members: [], holdings: [manifest.holding()])
        #expect(bench.catalogue.route(of: manifest.file)?.own == .complete)
        #expect(bench.tell(.ban([banned])).records.contains(.removed(manifest.file)))
        #expect(bench.want(manifest.file).outcomes == [.settled])
        #expect(bench.catalogue.ending(of: manifest.file) == .banned)
        #expect(!bench.catalogue.holds(manifest.file) && bench.catalogue.ended.isEmpty)
        bench.tell(.ban([]))
        bench.announce(manifest.posting, by: banned)
        #expect(bench.catalogue.ending(of: manifest.file) == nil)
        #expect(bench.catalogue.route(of: manifest.file)?.holders.map(\.id) == [banned])
    }

    @Test func `stay if another node posts them too`() {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: banned)
        var bench = CatalogueHarness(own: own, members: [Sample.facts(banned), Sample.facts(other)])
        bench.announce(manifest.posting, by: banned)
        bench.announce(manifest.posting.altered(by: other), by: other)
        bench.tell(.ban([banned]))
        #expect(bench.catalogue.route(of: manifest.file)?.posting.publisher == other)
    }

    @Test(arguments: [false, true])
    func `are looked up before clients are refused, because the trackers may know another publisher`(isPosted: Bool) {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: banned)
        var bench = CatalogueHarness(own: own, members: [Sample.facts(banned), Sample.facts(other)])
        bench.announce(manifest.posting, by: banned)
        bench.tell(.ban([banned]))
        #expect(bench.catalogue.ending(of: manifest.file) == nil)
        let announcement = HolderAnnouncement(file: manifest.file, holder: other)
        let found = CatalogueAnswer.found([manifest.posting.altered(by: other)], [announcement], [])
        #expect(bench.want(manifest.file, isPosted ? found : .unknown).outcomes == [.settled])
        #expect(bench.catalogue.route(of: manifest.file)?.posting.publisher == (isPosted ? other : nil))
        #expect(bench.catalogue.ending(of: manifest.file) == (isPosted ? nil : .banned))
    }

    @Test func `are not taken from members that do not follow the ban, which need not ask again`() {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: banned)
        var bench = CatalogueHarness(own: own, members: [Sample.facts(other)])
        bench.tell(.ban([banned]))
        let announcement = HolderAnnouncement(file: manifest.file, holder: other)
        #expect(bench.answer(.announce([announcement], [manifest.posting]), from: other) == .noted)
        #expect(bench.catalogue.route(of: manifest.file) == nil)
        #expect(
            bench.offer(manifest.posting, heldBy: other).contains(.answer(IncomingRequestID(1), .declined(.policy))))
    }

    @Test func `are announced again by their publisher when it is readmitted`() throws {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: own)
        var bench = CatalogueHarness(own: own, members: [Sample.facts(other)])
        let posted = bench.tell(.posted(.believed(manifest), sha256: manifest.posting.sha256))
        let drafts = posted.flatMap { action -> [HolderAnnouncement] in
            guard case .persist(_, let then) = action else { return [] }
            return then.compactMap { if case .sign(let draft) = $0 { draft } else { nil } }
        }
        let first = try #require(drafts.first)
        for call in bench.tell(.signed(.believed(first))).calls { bench.tell(.answered(call.id, .believed(.noted))) }
        let again = bench.tell(.readmitted).compactMap { if case .sign(let draft) = $0 { draft } else { nil } }
        let second = try #require(again.first)
        #expect(again.count == 1 && second.file == manifest.file && second.version > first.version)
        let told = bench.tell(.signed(.believed(second))).calls.filter { call in
            if case .announce = call.request { true } else { false }
        }
        #expect(told.map(\.to) == [other])
    }
}
