import Catalogue
@_spi(Verification) import Primitives
import Testing

@Suite("A file that is posted for a list") struct RestrictedFileTests {
    private let publisher = Sample.node(1)
    private let friends = [Sample.node(2), Sample.node(3), Sample.node(4), Sample.node(5)]
    private let others = (10..<40).map { Sample.node(UInt64($0)) }

    private func manifest(audience: PermittedHolders? = nil, sequence: UInt64 = 1) -> Manifest {
        Sample.manifest(
            length: .mebibytes(1), publisher: publisher, audience: audience ?? .named(friends), sequence: sequence)
    }

    private func bench(own: NodeID) -> CatalogueHarness {
        let all = ([publisher] + friends + others).filter { $0 != own }
        return CatalogueHarness(own: own, members: all.map { Sample.facts($0) })
    }

    /// Posts a file at its publisher, and returns the actions after its announcement was signed.
    private func post(_ manifest: Manifest, _ bench: inout CatalogueHarness) -> [FileCatalogue.Action] {
        var drafts: [HolderAnnouncement] = []
        for action in bench.tell(.posted(.believed(manifest), sha256: manifest.posting.sha256)) {
            guard case .persist(_, let then) = action else { continue }
            for case .sign(let draft) in then { drafts.append(draft) }
        }
        return drafts.flatMap { bench.tell(.signed(.believed($0))) }
    }

    /// The calls, including those that wait for the disk.
    private func calls(_ actions: [FileCatalogue.Action]) -> [(id: CallID, request: CatalogueRequest, to: NodeID)] {
        actions.flatMap { action -> [(id: CallID, request: CatalogueRequest, to: NodeID)] in
            if case .persist(_, let then) = action { return then.calls }
            return [action].calls
        }
    }

    @Test func `has its trackers among the members on the list, and its publisher tells nobody else`() {
        let manifest = manifest()
        var bench = bench(own: publisher)
        let told = Set(calls(post(manifest, &bench)).map(\.to))
        let trackers = bench.catalogue.trackers(of: manifest.file)
        #expect(trackers.count == 3 && Set(trackers).isSubset(of: friends + [publisher]))
        #expect(told == Set(trackers).subtracting([publisher]))
        // The members on the list agree about them.
        var friend = self.bench(own: friends[0])
        friend.announce(manifest.posting, by: publisher)
        #expect(friend.catalogue.trackers(of: manifest.file) == trackers)
    }

    @Test func `is unknown to all who are not on the list, whatever they ask`() {
        let manifest = manifest()
        var bench = bench(own: publisher)
        _ = post(manifest, &bench)
        let questions: [CatalogueRequest] = [.lookUp(manifest.file), .manifest(manifest.file), .pieces(manifest.file)]
        for question in questions {
            #expect(bench.answer(question, from: others[0]) == .unknown)
            #expect(bench.answer(question, from: friends[0]) != .unknown)
        }
        #expect(
            bench.answer(.confirm([manifest.file]), from: others[0]) == .confirmed([], [], unknown: [manifest.file]))
        #expect(bench.answer(.confirm([manifest.file]), from: friends[0]) == .confirmed([], [], unknown: []))
    }

    @Test func `is offered to nobody, and soon forgotten, by a member that is told of it by mistake`() {
        let manifest = manifest()
        var bench = bench(own: others[0])
        bench.announce(manifest.posting, by: publisher)
        #expect(bench.wait(.seconds(7_200)).offers.isEmpty)
        #expect(bench.catalogue.route(of: manifest.file) == nil)
    }

    @Test func `does not hide another publisher's posting of the same bytes from a member that is not on the list`()
        throws
    {
        let open = Sample.manifest(length: .mebibytes(1), publisher: friends[0]).posting
        let trackers = bench(own: publisher).catalogue.trackers(of: open.file)
        let own = try #require(others.first { !trackers.contains($0) })
        let first = try #require(bench(own: own).catalogue.trackers(of: open.file).first)
        var bench = bench(own: own)
        bench.announce(manifest(audience: .named([])).posting, by: publisher)
        let asked = bench.tell(.wanted(open.file)).calls
        #expect(asked.map(\.to) == [first] && first != publisher)
        let found = CatalogueAnswer.found([open], [HolderAnnouncement(file: open.file, holder: friends[0])], [])
        for call in asked { bench.tell(.answered(call.id, .believed(found))) }
        #expect(bench.catalogue.route(of: open.file)?.holders.map(\.id).contains(friends[0]) == true)
    }

    @Test func `is taken back from all members when it was posted for all of them before`() throws {
        var bench = bench(own: publisher)
        for call in calls(post(manifest(audience: .network), &bench)) {
            bench.tell(.answered(call.id, .believed(.noted)))
        }
        let former = Set(bench.catalogue.trackers(of: manifest().file))
        let actions = bench.tell(.posted(.believed(manifest(sequence: 2)), sha256: manifest().posting.sha256))
        let draft = try #require(
            actions.lazy.compactMap { if case .signWithdrawal(let draft) = $0 { draft } else { nil } }.first)
        #expect(draft.voids(manifest(audience: .network).posting) && !draft.voids(manifest(sequence: 2).posting))
        var drafts: [HolderAnnouncement] = []
        for case .persist(_, let then) in bench.tell(.withdrawalSigned(.believed(draft))) {
            for case .sign(let draft) in then { drafts.append(draft) }
        }
        let last = try #require(drafts.last)
        let told = calls(bench.tell(.signed(.believed(last))))
        for call in told where !friends.contains(call.to) {
            guard case .announce(let announcements, let postings, let withdrawals) = call.request else { continue }
            #expect(announcements.isEmpty && postings.isEmpty && withdrawals == [draft])
        }
        #expect(former.subtracting([publisher]).isSubset(of: told.map(\.to)))
        // A member that is no longer on the list, and held a copy, learns only that it has to give the copy up.
        #expect(bench.answer(.lookUp(draft.file), from: others[0]) == .withdrawn([draft]))
    }

    @Test func `is taken back from all members, even if its publisher restarts before it has signed that`() {
        let former = manifest(audience: .network).posting
        var bench = CatalogueHarness(
            own: publisher, holdings: [manifest(sequence: 2).holding(isOwn: true)], owed: [former.withdrawal])
        bench.tell(.start(Sample.wall))
        let records = bench.tell(.withdrawalSigned(.believed(former.withdrawal))).records
        let kept = RememberedWithdrawal(.believed(former.withdrawal), isEffective: true, audiences: [.network])
        #expect(records.contains(.withdrawal(kept)))
    }

    @Test func `has a manifest for downloaders that does not show the list`() {
        let hidden = manifest().forDownloaders
        #expect(hidden.posting.audience == .named([]) && hidden.posting.signature == .none)
        #expect(hidden.isConsistent && hidden.posting.name == manifest().posting.name)
        let open = manifest(audience: .network)
        #expect(open.forDownloaders == open)
    }
}
