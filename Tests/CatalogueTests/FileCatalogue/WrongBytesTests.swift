import Catalogue
import Primitives
import Testing

@Suite struct WrongBytesTests {
    private let own = Sample.node(1)
    private let liar = Sample.node(2)
    private let honest = Sample.node(3)
    private let posted = Sample.manifest(length: .mebibytes(1), publisher: Sample.node(1), replicas: 0)

    /// A node whose file both other members hold.
    private func bench(_ misbehaviour: [NodeID: MisbehaviourCounts] = [:]) -> CatalogueHarness {
        var bench = CatalogueHarness(own: own)
        bench.catalogue = FileCatalogue(
            own: own, holdings: [posted.holding(isOwn: true)], misbehaviour: misbehaviour, policy: HoldingPolicy(),
            generator: SeededGenerator(seed: 1))
        for member in [liar, honest] { bench.tell(.member(Sample.facts(member))) }
        bench.tell(.capacity(replication: .gigabytes(4), freeDisk: .gigabytes(4)))
        bench.tell(.start(Sample.wall))
        for member in [liar, honest] { bench.announce(posted.posting, by: member) }
        return bench
    }

    /// The holders in the last route of the posted file.
    private func routed(_ actions: [FileCatalogue.Action]) -> Set<NodeID>? {
        var holders: Set<NodeID>?
        for case .route(let route) in actions where route.posting.file == posted.file {
            holders = Set(route.holders.map(\.id))
        }
        return holders
    }

    @Test func `a member that sent a wrong piece gets no readers for any file, also after a restart, for a week`()
        throws
    {
        var bench = bench()
        let other = Sample.manifest(length: .mebibytes(1), publisher: honest, seed: 2)
        let question = try #require(bench.offer(other.posting, heldBy: liar, from: honest).calls.first)
        bench.tell(.answered(question.id, .believed(.manifest(other))))
        let fetch = try #require(bench.tell(.prepared(other.file)).fetches.first)
        let caught = bench.tell(.fetchEnded(fetch.id, .corrupt(piece: 0)))
        let counts = MisbehaviourCounts(wrongPieces: 1, last: Sample.wall)
        #expect(routed(caught) == [honest])
        #expect(caught.records == [.misbehaviour(liar, counts)])

        bench = self.bench([liar: counts])
        #expect(bench.catalogue.route(of: posted.file)?.holders.map(\.id) == [honest])
        #expect(bench.tell(.wallClock(Sample.wall + .seconds(6 * 86_400))) == [])
        let later = Sample.wall + .seconds(7 * 86_400)
        #expect(bench.tell(.wallClock(later, isConfirmed: false)) == [])
        let forgiven = bench.tell(.wallClock(later))
        #expect(routed(forgiven) == [liar, honest])
        #expect(forgiven.records == [.misbehaviour(liar, nil)])
    }

    @Test func `three liars exclude their inviter and all its invitees, unless it has also invited this node`() {
        let (inviter, liars) = (Sample.node(9), [liar, Sample.node(4), Sample.node(5)])
        for isOwnInviter in [false, true] {
            var bench = bench()
            var tree = InviteTree(founder: Sample.node(10))
            for node in liars + [honest] + (isOwnInviter ? [own] : []) { tree.note(inviter: inviter, of: node) }
            bench.tell(.invitations(tree))
            for node in liars.prefix(2) {
                bench.tell(.wrongBytes(from: node, Sample.manifest(length: .zero, publisher: own).file))
            }
            #expect(!bench.catalogue.isExcluded(honest) && !bench.catalogue.isExcluded(inviter))
            let third = bench.tell(.wrongBytes(from: liars[2], posted.file))
            #expect(third.contains(.invitedLiars(inviter)) == !isOwnInviter)
            #expect(bench.catalogue.isExcluded(inviter) == !isOwnInviter)
            #expect(bench.catalogue.route(of: posted.file)?.holders.map(\.id) == (isOwnInviter ? [honest] : []))
            #expect(routed(bench.tell(.wallClock(Sample.wall + .seconds(7 * 86_400)))) == [liar, honest])
        }
    }

    @Test func `false postings under many identities do not end an exclusion`() {
        var bench = bench([liar: MisbehaviourCounts(wrongPieces: 1, last: Sample.wall)])
        for identity in (100..<400).map(Sample.node) {
            bench.ask(.announce([], [posted.posting.altered(by: identity, length: .mebibytes(2))]), from: identity)
        }
        #expect(bench.catalogue.liars.count == FileCatalogue.Limits().caught)
        #expect(bench.catalogue.route(of: posted.file)?.holders.map(\.id) == [honest])
    }
}
