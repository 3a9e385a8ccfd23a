import Catalogue
import Primitives
import Testing

@Suite("What publishers and trackers may not get away with")
struct DisputeTests {
    let own = Sample.node(1)
    let origin = Sample.node(50)
    let liar = Sample.node(51)
    let manifest = Sample.manifest(length: .mebibytes(1), publisher: Sample.node(50))

    func complete(_ holder: NodeID) -> HolderAnnouncement {
        HolderAnnouncement(file: manifest.file, holder: holder)
    }

    @Test(arguments: [true, false], [ByteCount.mebibytes(2), ByteCount(1_048_575), .zero])
    func `a posting with a wrong length is dropped once a holder proved the true one, whoever spoke first`(
        isLiarFirst: Bool, length: ByteCount
    ) throws {
        var bench = CatalogueHarness(own: own, members: [origin, liar].map { Sample.facts($0) })
        let honest = manifest.posting
        let lie = honest.altered(by: liar, length: length, replicas: 255)
        let told = [(origin, honest), (liar, lie)]
        var actions: [FileCatalogue.Action] = []
        for (member, posting) in isLiarFirst ? told.reversed() : told {
            actions += bench.announce(posting, by: member)
        }
        var proofs: [NodeID] = []
        for _ in 0..<60 {
            let calls = actions.calls.filter { $0.request == .manifest(manifest.file) }
            actions = []
            for call in calls {
                proofs.append(call.to)
                let unproven = Manifest(posting: lie, pieces: manifest.pieces)
                let answer = call.to == origin ? manifest : unproven
                actions += bench.tell(.answered(call.id, .believed(.manifest(answer))))
            }
            actions += bench.wait(.seconds(1))
        }
        #expect(proofs.contains(origin))
        #expect(bench.catalogue.route(of: manifest.file)?.posting == honest)
        #expect(bench.found(manifest.file, by: liar).postings == [honest])
        // The false posting is not accepted again, whatever its sequence.
        bench.ask(.announce([], [lie.altered(sequence: 99)]), from: liar)
        #expect(bench.catalogue.route(of: manifest.file)?.posting == honest)
        let found = bench.found(manifest.file, by: liar)
        #expect(found.postings == [honest] && found.withdrawals.isEmpty)
    }

    /// Lets the node fetch the file, up to the check of the whole file.
    func fetching(_ posting: Posting, from holder: NodeID, _ bench: inout CatalogueHarness) throws {
        let asked = bench.offer(posting, heldBy: holder)
        #expect(asked.contains(.answer(IncomingRequestID(1), .accepted)))
        let call = try #require(asked.calls.first { $0.request == .manifest(posting.file) })
        let described = Manifest(posting: posting, pieces: manifest.pieces)
        bench.tell(.answered(call.id, .believed(.manifest(described))))
        try fetch(&bench, bench.tell(.prepared(posting.file)))
    }

    func fetch(_ bench: inout CatalogueHarness, _ prepared: [FileCatalogue.Action]) throws {
        var actions = prepared
        var isWhole = false
        while !isWhole {
            let fetches = actions.fetches
            try #require(!fetches.isEmpty, "\(actions)")
            actions = []
            for fetch in fetches {
                bench.tell(.stored(fetch.id, fetch.pieces))
                actions += bench.tell(.fetchEnded(fetch.id, .finished))
            }
            isWhole = actions.contains(.complete(manifest.file))
        }
    }

    let truth = Bytes32(9, 9, 9, 9)

    @Test
    func `a digest that the content contradicts is refused, but only when the content was fetched twice`() throws {
        var bench = CatalogueHarness(own: own, members: [origin].map { Sample.facts($0) })
        let lie = manifest.posting
        try fetching(lie, from: origin, &bench)
        let first = bench.tell(.completed(manifest.file, sha256: truth))
        #expect(first.records == [.pieces(manifest.file, Bitfield(count: 4))])
        #expect(first.contains(.reopen(manifest.file)))
        bench.ask(.announce([complete(origin)], []), from: origin)
        try fetch(&bench, bench.tell(.prepared(manifest.file)))
        let second = bench.tell(.completed(manifest.file, sha256: truth))
        #expect(second.contains(.persist([.removed(manifest.file)], then: [.discard(manifest.file)])))
        #expect(bench.catalogue.route(of: manifest.file) == nil)
        bench.tell(.discarded(manifest.file))
        let again = CatalogueRequest.offer(FileOffer(posting: lie, holders: [origin], group: [own]))
        #expect(bench.answer(again, from: origin) == .declined(.policy))
        // A corrected posting by the same publisher is accepted.
        try fetching(lie.altered(sha256: truth, sequence: 2), from: origin, &bench)
        #expect(
            bench.tell(.completed(manifest.file, sha256: truth)).records.contains(
                .complete(manifest.file, sha256: truth)))
    }

    @Test
    func `a digest that only this disk contradicted is believed the second time`() throws {
        var bench = CatalogueHarness(own: own, members: [origin].map { Sample.facts($0) })
        try fetching(manifest.posting, from: origin, &bench)
        bench.tell(.completed(manifest.file, sha256: truth))
        bench.ask(.announce([complete(origin)], []), from: origin)
        try fetch(&bench, bench.tell(.prepared(manifest.file)))
        let stated = manifest.posting.sha256
        #expect(
            bench.tell(.completed(manifest.file, sha256: stated)).records.contains(
                .complete(manifest.file, sha256: stated)))
        #expect(bench.catalogue.route(of: manifest.file)?.own == .complete)
    }

    @Test
    func `where one of two publishers states the digest that was found, the other is refused at once`() throws {
        var bench = CatalogueHarness(own: own, members: [origin, liar].map { Sample.facts($0) })
        let lie = manifest.posting.altered(by: liar, sha256: truth)
        bench.ask(.announce([complete(origin)], [manifest.posting, lie]), from: origin)
        try fetching(lie, from: liar, &bench)
        let stated = manifest.posting.sha256
        #expect(
            bench.tell(.completed(manifest.file, sha256: stated)).records.contains(
                .complete(manifest.file, sha256: stated)))
        #expect(bench.catalogue.route(of: manifest.file)?.posting == manifest.posting)
    }

    @Test
    func `only a member that may be the file's tracker can have it copied here`() {
        let members = (2...20).map { Sample.node($0) } + [origin]
        let near = Set(ranked(1..<21, for: manifest).prefix(6))
        for member in members {
            var bench = CatalogueHarness(own: own, members: members.map { Sample.facts($0) })
            let actions = bench.offer(manifest.posting, heldBy: origin, from: member)
            let isNear = bench.catalogue.trackers(of: manifest.file).contains(member)
            if isNear {
                #expect(actions.contains(.answer(IncomingRequestID(1), .accepted)))
            } else if !near.contains(member), member != origin {
                #expect(actions == [.answer(IncomingRequestID(1), .declined(.notTracker))])
            }
        }
    }
}
