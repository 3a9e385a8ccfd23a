import Catalogue
import Primitives
import Testing

@Suite("When the trackers of a file change")
struct ChangingTrackersTests {
    let own = Sample.node(1)
    let publisher = Sample.node(2)
    let members = (2...12).map { Sample.facts(Sample.node($0)) }

    @Test(arguments: 1...12 as ClosedRange<UInt64>)
    func `a withdrawal goes to the trackers of the posting, even if its list names the publisher`(seed: UInt64) {
        let list = PermittedHolders.named((1...6).map(Sample.node))
        let posting = Sample.manifest(length: .mebibytes(1), publisher: publisher, seed: seed, audience: list).posting
        var bench = CatalogueHarness(own: own, members: [Sample.facts(own)] + members)
        bench.announce(posting, by: publisher)
        let trackers = bench.catalogue.trackers(of: posting.file)
        bench.ask(.announce([], [], [posting.withdrawal]), from: publisher)
        #expect(bench.catalogue.isWithdrawn(posting.file))
        #expect(bench.catalogue.trackers(of: posting.file) == trackers && trackers.count == 3)
    }

    @Test(arguments: [false, true])
    func `a new tracker asks the others once if no known holder can serve the file`(isUnproven: Bool) {
        let holder = Sample.node(3)
        let posting = Sample.manifest(
            length: .mebibytes(1), publisher: publisher, postedAt: Sample.wall + .seconds(-3_600)
        ).posting
        var bench = CatalogueHarness(
            own: own,
            members: [Sample.facts(own), Sample.facts(publisher), Sample.facts(holder, isUnproven: isUnproven)])
        var actions = bench.announce(posting, by: holder)
        let lookUps = actions.calls.filter { $0.request == .lookUp(posting.file) }
        #expect(lookUps.count == (isUnproven ? 1 : 0))
        for call in lookUps { bench.tell(.answered(call.id, .believed(.found([posting], [], [])))) }
        actions = bench.announce(posting, by: holder)
        #expect(!actions.calls.contains { $0.request == .lookUp(posting.file) })
    }

    @Test(arguments: [false, true])
    func `a holder repeats its announcement if members may learn of a tracker's death late`(isFlat: Bool) throws {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: own, replicas: 0)
        var bench = CatalogueHarness(own: own, members: members)
        var tree = InviteTree(founder: Sample.node(2))
        if !isFlat { tree.note(inviter: Sample.node(11), of: Sample.node(12)) }
        bench.tell(.invitations(tree))
        func announces(in actions: [FileCatalogue.Action]) -> Bool {
            for call in actions.calls { bench.tell(.answered(call.id, .believed(.noted))) }
            return !actions.calls.isEmpty
        }
        let posted = bench.tell(.posted(.believed(manifest), sha256: manifest.posting.sha256))
        for case .persist(_, let then) in posted {
            for case .sign(let draft) in then { #expect(announces(in: bench.tell(.signed(.believed(draft))))) }
        }
        let before = bench.catalogue.trackers(of: manifest.file)
        let dead = try #require(before.first { $0 != own })
        let actions = bench.tell(.member(Sample.facts(dead, isAlive: false)))
        let new = bench.catalogue.trackers(of: manifest.file).filter { !before.contains($0) }
        #expect(new.count == 1 && actions.calls.map(\.to) == new.filter { $0 != own })
        _ = announces(in: actions)
        let repeated = (1...40).filter { _ in announces(in: bench.wait(FileCatalogue.Constants.repetitionPause)) }
        #expect(repeated == (isFlat ? [] : [1, 2, 4, 8, 16]))
    }
}
