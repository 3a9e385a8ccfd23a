import Catalogue
import Primitives
import Testing

/// Node 0 is the founder. Node 10 has invited its own identities 11 to 19.
@Suite struct BranchTests {
    private let identities = (10...19).map(Sample.node)

    private func bench(own: UInt64, members: [UInt64], withTree: Bool = true) -> CatalogueHarness {
        var bench = CatalogueHarness(
            own: Sample.node(own), members: members.map { Sample.facts(Sample.node($0)) },
            policy: HoldingPolicy(publisherPercent: 10))
        var tree = InviteTree(founder: Sample.node(0))
        for identity in identities.dropFirst() { tree.note(inviter: identities[0], of: identity) }
        if withTree { bench.tell(.invitations(tree)) }
        return bench
    }

    @Test func `one member never runs all trackers of a file, and the three that rank highest stay`() {
        let members: [UInt64] = [0, 2] + Array(10...19)
        let (bench, flat) = (bench(own: 1, members: members), bench(own: 1, members: members, withTree: false))
        var captured = 0
        for seed in 1...200 as ClosedRange<UInt64> {
            let file = Sample.manifest(length: .mebibytes(1), publisher: Sample.node(2), seed: seed).file
            let (trackers, before) = (bench.catalogue.trackers(of: file), flat.catalogue.trackers(of: file))
            let wasCaptured = before.allSatisfy(identities.contains)
            if wasCaptured { captured += 1 }
            #expect(trackers.starts(with: before) && trackers.count == (wasCaptured ? 4 : 3))
            #expect(!trackers.allSatisfy(identities.contains))
        }
        #expect(captured > 50)
    }

    @Test func `the publishers of a branch have one share of the disk, and so have all unknown publishers`() {
        var bench = bench(own: 1, members: [0, 2, 10])
        func isAccepted(by publisher: UInt64) -> Bool {
            let posting = Sample.manifest(length: .megabytes(150), publisher: Sample.node(publisher), seed: publisher)
                .posting
            let offer = FileOffer(posting: posting, holders: [Sample.node(2)], group: [Sample.node(1)])
            return bench.answer(.offer(offer), from: Sample.node(2)) == .accepted
        }
        // A share is 400 MB.
        #expect((10...19).filter(isAccepted) == [10, 11])
        #expect((30...39).filter(isAccepted) == [30, 31])
        #expect([0, 2].filter(isAccepted) == [0, 2])
    }
}
