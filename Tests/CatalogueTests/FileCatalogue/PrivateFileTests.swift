import Catalogue
import Primitives
import Testing

/// Nodes of the first versions refuse a whole request with status 400 if it has the posting of a private file.
@Suite("A private file, in a network with older nodes,")
struct PrivateFileTests {
    static let own = Sample.node(50)
    let secret = Sample.manifest(length: .mebibytes(1), publisher: own, replicas: 0, key: Sample.key(1))
    let open = (2...40 as ClosedRange<UInt64>).map {
        Sample.manifest(length: .mebibytes(1), publisher: own, replicas: 0, seed: $0)
    }

    /// The publisher among ten members, and the one of them that is older: the first tracker of the private file.
    func publisher() throws -> (bench: CatalogueHarness, older: NodeID) {
        let bench = CatalogueHarness(own: Self.own, members: (0..<10).map { Sample.facts(Sample.node($0)) })
        return (bench, try #require(bench.catalogue.trackers(of: secret.file).first { $0 != Self.own }))
    }

    /// Posts the files at the same time, and answers all calls that follow. Returns the calls.
    func post(_ manifests: [Manifest], at bench: inout CatalogueHarness, older: NodeID) -> [(
        files: [FileID], to: NodeID
    )] {
        var drafts: [HolderAnnouncement] = []
        for manifest in manifests {
            for case .persist(_, let then) in bench.tell(
                .posted(.believed(manifest), sha256: manifest.posting.sha256))
            {
                drafts += then.compactMap { if case .sign(let draft) = $0 { draft } else { nil } }
            }
        }
        var actions: [FileCatalogue.Action] = []
        for draft in drafts { actions += bench.tell(.signed(.believed(draft))) }
        return settle(actions, &bench, older: older)
    }

    func settle(_ actions: [FileCatalogue.Action], _ bench: inout CatalogueHarness, older: NodeID) -> [(
        files: [FileID], to: NodeID
    )] {
        var calls = actions.calls
        var made: [(files: [FileID], to: NodeID)] = []
        while !calls.isEmpty {
            let call = calls.removeFirst()
            guard case .announce(_, let postings, _) = call.request else { continue }
            made.append((postings.map(\.file), call.to))
            let isRefused = call.to == older && postings.contains { $0.keyHash != nil }
            let event: FileCatalogue.Event =
                isRefused ? .failed(call.id, .olderNode) : .answered(call.id, .believed(.noted))
            calls += bench.tell(event).calls
        }
        return made
    }

    @Test
    func `is announced in requests of its own, so that older nodes learn of all other files`() throws {
        var (bench, older) = try publisher()
        let others = open.filter { bench.catalogue.trackers(of: $0.file).contains(older) }
        try #require(others.count > 2)
        let told = post([others[0], secret] + others.dropFirst(), at: &bench, older: older).filter { $0.to == older }
        #expect(told.filter { $0.files.contains(secret.file) }.map(\.files) == [[secret.file]])
        #expect(Set(told.flatMap(\.files)) == Set(others.map(\.file) + [secret.file]))
    }

    @Test
    func `is tracked by the members that follow an older one, which is asked once only`() throws {
        var (bench, older) = try publisher()
        let before = bench.catalogue.trackers(of: secret.file)
        let told = post([secret], at: &bench, older: older)
        let after = bench.catalogue.trackers(of: secret.file)
        #expect(Array(after.prefix(2)) == before.filter { $0 != older })
        #expect(after.count == 3 && !after.contains(older))
        #expect(Set(told.map(\.to)) == Set(before + after).subtracting([Self.own]))
        let later = settle(bench.wait(.seconds(2 * 86_400)), &bench, older: older)
        #expect(!later.isEmpty && !later.contains { $0.to == older })
    }

    @Test
    func `is announced to an older node again when it has restarted, perhaps with a newer version`() throws {
        var (bench, older) = try publisher()
        _ = post([secret], at: &bench, older: older)
        bench.wait(.seconds(60))
        let told = settle(bench.tell(.member(Sample.facts(older, since: bench.now))), &bench, older: Self.own)
        #expect(told.map(\.to) == [older] && told.map(\.files) == [[secret.file]])
        #expect(bench.catalogue.trackers(of: secret.file).contains(older))
    }

    @Test
    func `is offered to each older node only once`() throws {
        let wanted = Sample.manifest(length: .mebibytes(1), publisher: Self.own, replicas: 1, key: Sample.key(1))
        let order = ranked(0..<3, for: wanted)
        // The tracker itself has no room for a copy.
        let members = (order + [Self.own]).map { Sample.facts($0, remaining: $0 == order[0] ? .zero : .gigabytes(8)) }
        var bench = CatalogueHarness(own: order[0], members: members)
        var offers = bench.announce(wanted.posting, by: Self.own).offers
        var asked: [NodeID] = []
        for _ in 0..<2000 {
            asked += offers.map(\.to)
            var next: [(id: CallID, request: CatalogueRequest, to: NodeID)] = []
            for offer in offers { next += bench.tell(.failed(offer.id, .olderNode)).offers }
            offers = next + bench.wait(.seconds(1)).offers
        }
        #expect(asked.sorted() == order.dropFirst().sorted())
    }
}
