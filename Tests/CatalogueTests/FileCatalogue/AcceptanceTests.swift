import Catalogue
import Primitives
import Testing

@Suite("A member that is offered a file")
struct AcceptanceTests {
    let own = Sample.node(1)
    let origin = Sample.node(50)

    func answer(
        _ manifest: Manifest, policy: HoldingPolicy = HoldingPolicy(), capacity: ByteCount = .gigabytes(1),
        limits: FileCatalogue.Limits = FileCatalogue.Limits(), group: [NodeID]? = nil
    ) -> CatalogueAnswer? {
        var bench = CatalogueHarness(own: own, members: [Sample.facts(origin)], policy: policy, limits: limits)
        bench.tell(.capacity(replication: capacity, freeDisk: capacity))
        return bench.answer(
            .offer(FileOffer(posting: manifest.posting, holders: [origin], group: group ?? [own])), from: origin)
    }

    @Test
    func `accepts or says why not`() {
        let manifest = Sample.manifest(length: .mebibytes(10), publisher: origin)
        #expect(answer(manifest) == .accepted)
        #expect(answer(manifest, policy: HoldingPolicy(longestFile: .mebibytes(9))) == .declined(.policy))
        #expect(answer(manifest, policy: HoldingPolicy(mediaTypes: ["audio/"])) == .declined(.policy))
        #expect(answer(manifest, policy: HoldingPolicy(mediaTypes: ["audio/", "video/"])) == .accepted)
        #expect(answer(manifest, policy: HoldingPolicy(publishers: [own])) == .declined(.policy))
        #expect(answer(manifest, policy: HoldingPolicy(publishers: [origin])) == .accepted)
        #expect(answer(manifest, policy: HoldingPolicy(denied: [origin])) == .declined(.policy))
        #expect(answer(manifest, capacity: .mebibytes(9)) == .declined(.noDisk))
        #expect(answer(manifest, group: [origin]) == .declined(.malformed))
        var limits = FileCatalogue.Limits()
        limits.downloads = 0
        #expect(answer(manifest, limits: limits) == .declined(.busy))
        let forOthers = Sample.manifest(length: .mebibytes(10), publisher: origin, audience: .named([origin]))
        #expect(answer(forOthers) == .declined(.notPermitted))
        let forThis = Sample.manifest(length: .mebibytes(10), publisher: origin, audience: .named([own]))
        #expect(answer(forThis) == .accepted)
    }

    @Test
    func `does not promise the same disk or allowance twice`() {
        var bench = CatalogueHarness(own: own, members: [Sample.facts(origin)])
        bench.tell(.capacity(replication: .mebibytes(25), freeDisk: .gigabytes(1)))
        let answers = (UInt64(1)...3).map { seed in
            let manifest = Sample.manifest(length: .mebibytes(10), publisher: origin, seed: seed)
            return bench.answer(
                .offer(FileOffer(posting: manifest.posting, holders: [origin], group: [own])), from: origin)
        }
        #expect(answers == [.accepted, .accepted, .declined(.noAllowance)])
    }

    @Test func `does not wait a second time for a member that has not taken its part of a copy`() throws {
        // This node fetches the only run of a file if it has the lowest ID in the group.
        let absent = try #require((2...40).map(Sample.node).first { $0 < own && $0 != origin })
        var bench = CatalogueHarness(own: own, members: [Sample.facts(origin), Sample.facts(absent)])
        func fetches(in actions: [FileCatalogue.Action]) -> [PieceFetchID] {
            actions.compactMap { if case .fetch(let id, _, _, _) = $0 { id } else { nil } }
        }
        func prepare(seed: UInt64) -> [FileCatalogue.Action] {
            let manifest = Sample.manifest(length: .kibibytes(256), publisher: origin, seed: seed)
            let offer = FileOffer(posting: manifest.posting, holders: [origin], group: [own, absent])
            let asked = bench.ask(.offer(offer), from: origin).calls.filter { $0.request == .manifest(manifest.file) }
            for call in asked { bench.tell(.answered(call.id, .believed(.manifest(manifest)))) }
            return bench.tell(.prepared(manifest.file))
        }
        #expect(fetches(in: prepare(seed: 1)).isEmpty)
        let fetch = try #require(fetches(in: bench.wait(.seconds(3))).first)
        bench.tell(.stored(fetch, 0..<1))
        bench.tell(.fetchEnded(fetch, .finished))
        #expect(fetches(in: prepare(seed: 2)).count == 1)
    }

    @Test
    func `asks for the manifest, makes it durable, makes room, announces, fetches, checks, announces again`() {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: origin)
        let file = manifest.file
        var bench = CatalogueHarness(own: own, members: [Sample.facts(origin)])
        let asked = bench.offer(manifest.posting, heldBy: origin)
        #expect(asked.calls.map(\.request) == [.manifest(file)])
        #expect(asked.contains(.answer(IncomingRequestID(1), .accepted)))

        var holding = Holding(
            manifest: .believed(manifest), pieces: Bitfield(count: 4), sha256: nil, isOwn: false)
        let described = bench.tell(.answered(asked.calls[0].id, .believed(.manifest(manifest))))
        #expect(described.first == .persist([.holding(holding)], then: [.prepare(manifest)]))

        let prepared = bench.tell(.prepared(file))
        let version = UInt64(Sample.wall.milliseconds)
        #expect(
            prepared.contains(.sign(HolderAnnouncement(file: file, holder: own, version: version, state: .filling))))
        guard case .fetch(let fetch, file, pieces: 0..<4, from: origin)? = prepared.dropLast().last,
            case .route(let growing)? = prepared.last
        else {
            Issue.record("no fetch in \(prepared)")
            return
        }
        #expect(growing.isGrowing)
        bench.tell(.stored(fetch, 0..<3))
        holding.pieces.insert(0..<3)
        #expect(bench.wait(.seconds(1)).contains(.persist([.pieces(file, holding.pieces)], then: [])))
        bench.tell(.stored(fetch, 3..<4))
        #expect(bench.tell(.fetchEnded(fetch, .finished)).contains(.complete(file)))

        holding.pieces.insert(3..<4)
        let completed = bench.tell(.completed(file, sha256: manifest.posting.sha256))
        let draft = HolderAnnouncement(file: file, holder: own, version: version + 1000, state: .complete)
        // No tracker has named the holders yet, and readers whom this node cannot afford need one.
        let holders = [FileRoute.Holder(id: origin, isComplete: true)]
        let route = FileRoute(
            posting: manifest.posting, holders: holders, own: .complete, sha256: manifest.posting.sha256)
        #expect(
            completed == [
                .persist(
                    [.pieces(file, holding.pieces), .complete(file, sha256: manifest.posting.sha256)],
                    then: [.sign(draft)]),
                .route(route),
            ])
    }

    @Test
    func `takes no manifest that does not prove the file, and asks the next holder`() {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: origin)
        let second = Sample.node(51)
        var bench = CatalogueHarness(own: own, members: [Sample.facts(origin), Sample.facts(second)])
        let offer = FileOffer(posting: manifest.posting, holders: [origin, second], group: [own])
        let asked = bench.ask(.offer(offer), from: origin).calls
        let wrong = Manifest(posting: manifest.posting, pieces: manifest.pieces.reversed())
        #expect(!wrong.isConsistent)
        let next = bench.tell(.answered(asked[0].id, .believed(.manifest(wrong)))).calls
        #expect(next.map(\.request) == [.manifest(manifest.file)])
        #expect(Set([asked[0].to, next[0].to]) == [origin, second])
    }

    @Test
    func `forgets a file whose holders all fail before it has the manifest, and looks it up when it is wanted`() {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: origin)
        let tracker = Sample.node(51)
        var bench = CatalogueHarness(own: own, members: [Sample.facts(origin), Sample.facts(tracker)])
        let asked = bench.offer(manifest.posting, heldBy: origin, from: tracker)
        bench.tell(.member(Sample.facts(origin, isAlive: false)))
        bench.tell(.failed(asked.calls[0].id, .unreachable))
        #expect(bench.wait(.seconds(70)).contains(.unroute(manifest.file)))
        #expect(bench.tell(.wanted(manifest.file)).calls.map(\.to) == [tracker])
    }

    @Test
    func `asks for the manifest again as soon as its only holder is back`() {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: origin)
        var bench = CatalogueHarness(own: own, members: [Sample.facts(origin)])
        let asked = bench.offer(manifest.posting, heldBy: origin)
        bench.tell(.member(Sample.facts(origin, isAlive: false)))
        bench.tell(.failed(asked.calls[0].id, .unreachable))
        #expect(bench.wait(.seconds(5)).calls.isEmpty)
        let again = bench.tell(.member(Sample.facts(origin))).calls.filter { $0.request == .manifest(manifest.file) }
        #expect(again.map(\.to) == [origin])
    }

    @Test
    func `declines for a while what nobody could describe, and takes it again afterwards`() {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: origin)
        let tracker = Sample.node(51)
        var bench = CatalogueHarness(own: own, members: [Sample.facts(origin), Sample.facts(tracker)])
        let offer = CatalogueRequest.offer(FileOffer(posting: manifest.posting, holders: [origin], group: [own]))
        let asked = bench.ask(offer, from: tracker)
        bench.tell(.member(Sample.facts(origin, isAlive: false)))
        bench.tell(.failed(asked.calls[0].id, .unreachable))
        bench.wait(FileCatalogue.Constants.manifestPatience)
        bench.tell(.member(Sample.facts(origin)))
        #expect(bench.answer(offer, from: tracker) == .declined(.unable))
        let other = Sample.manifest(length: .mebibytes(1), publisher: origin, seed: 2)
        let another = FileOffer(posting: other.posting, holders: [origin], group: [own])
        #expect(bench.answer(.offer(another), from: tracker) == .accepted)
        bench.wait(FileCatalogue.Constants.missingManifestRest)
        #expect(bench.answer(offer, from: tracker) == .accepted)
    }

    @Test
    func `lets go of a file for which there is no room after all`() {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: origin)
        var bench = CatalogueHarness(own: own, members: [Sample.facts(origin)])
        let asked = bench.offer(manifest.posting, heldBy: origin).calls
        bench.tell(.answered(asked[0].id, .believed(.manifest(manifest))))
        let actions = bench.tell(.noRoom(manifest.file))
        #expect(actions.contains(.persist([.removed(manifest.file)], then: [.discard(manifest.file)])))
        #expect(bench.answer(.pieces(manifest.file), from: origin) == .unknown)
    }

    @Test
    func `fetches a file that it gave up again only after the old bytes are deleted`() {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: origin)
        var bench = CatalogueHarness(own: own, members: [Sample.facts(origin)])
        let asked = bench.offer(manifest.posting, heldBy: origin).calls
        bench.tell(.answered(asked[0].id, .believed(.manifest(manifest))))
        bench.tell(.noRoom(manifest.file))
        let again = bench.offer(manifest.posting, heldBy: origin)
        #expect(again.contains(.answer(IncomingRequestID(1), .accepted)))
        #expect(!again.calls.contains { $0.request == .manifest(manifest.file) })
        #expect(bench.tell(.discarded(manifest.file)).calls.map(\.request) == [.manifest(manifest.file)])
    }

    @Test(arguments: [ByteCount.mebibytes(2), ByteCount(1_048_577), ByteCount(1_048_575), .kibibytes(256), .zero])
    func `abandons a file whose manifest proves another length than was offered`(length: ByteCount) throws {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: origin)
        let (file, proven) = (manifest.file, manifest.posting)
        let claim = try #require(
            Posting(
                file: file, publisher: origin, length: length, name: proven.name, mediaType: proven.mediaType,
                sha256: proven.sha256, audience: proven.audience, replicas: proven.replicas,
                postedAt: proven.postedAt, expires: nil, sequence: proven.sequence))
        var bench = CatalogueHarness(own: own, members: [Sample.facts(origin)])
        let asked = bench.offer(claim, heldBy: origin)
        #expect(asked.contains(.answer(IncomingRequestID(1), .accepted)))
        let call = try #require(asked.calls.first { $0.request == .manifest(file) })
        #expect(
            bench.tell(.answered(call.id, .believed(.manifest(manifest))))
                == [.caught(origin, .falseLength, file, times: 1), .unroute(file)])
        #expect(bench.tell(.prepared(file)) == [])
        #expect(bench.tell(.completed(file, sha256: proven.sha256)) == [])
        #expect(bench.wait(.seconds(120)) == [])
        #expect(bench.catalogue.route(of: file) == nil)
        #expect(bench.answer(.pieces(file), from: origin) == .unknown)
    }

    @Test
    func `keeps a file that was posted here while room was being made, though there was none`() throws {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: origin)
        let file = manifest.file
        var bench = CatalogueHarness(own: own, members: [Sample.facts(origin)])
        let asked = bench.offer(manifest.posting, heldBy: origin).calls
        bench.tell(.answered(asked[0].id, .believed(.manifest(manifest))))
        bench.tell(.posted(.believed(manifest), sha256: Bytes32(1, 2, 3, 4)))
        let route = try #require(bench.catalogue.route(of: file))
        #expect(route.own == .complete)
        #expect(bench.tell(.noRoom(file)) == [])
        #expect(bench.catalogue.route(of: file) == route)
        #expect(bench.answer(.pieces(file), from: origin) == .pieces(Bitfield(count: 4, full: true)))
    }
}
