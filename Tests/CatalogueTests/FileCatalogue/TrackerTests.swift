import Catalogue
import Primitives
import Testing

@Suite("A tracker")
struct TrackerTests {
    static let origin = Sample.node(50)
    let manifest = Sample.manifest(length: .mebibytes(1), publisher: origin, replicas: 2)

    func announced(_ holder: NodeID, _ state: HolderAnnouncement.State, version: UInt64 = 1) -> CatalogueRequest {
        .announce(
            [HolderAnnouncement(file: manifest.file, holder: holder, version: version, state: state)],
            [manifest.posting])
    }

    /// The first tracker among ten members without the publisher, and the nine others.
    func firstTracker(places: Bool = false) -> (bench: CatalogueHarness, others: [NodeID]) {
        let order = ranked(0..<10, for: manifest)
        let members = (order + [Self.origin]).enumerated().map { index, id in
            Sample.facts(id, place: places ? Place(latitude: 0, longitude: Double(index * 30 - 170)) : nil)
        }
        return (CatalogueHarness(own: order[0], members: members), Array(order.dropFirst()))
    }

    @Test
    func `that is the first offers a new file to as many members as are wanted, as one group`() {
        var (bench, _) = firstTracker()
        let actions = bench.announce(manifest.posting, by: Self.origin)
        let requests = actions.calls.compactMap { call -> FileOffer? in
            if case .offer(let offer) = call.request { return offer }
            return nil
        }
        // The tracker may have chosen itself for one of the two copies.
        #expect((1...2).contains(requests.count))
        #expect(requests.allSatisfy { $0.holders == [Self.origin] && $0.group.count == 2 })
        #expect(requests.allSatisfy { $0.group == requests[0].group && !$0.group.contains(Self.origin) })
        #expect(bench.announce(manifest.posting, by: Self.origin).calls.isEmpty, "asks once")
    }

    @Test
    func `that is not the first leaves it to the first, tells it of a shortage, and acts when that is no use`() {
        let order = ranked(0..<10, for: manifest)
        var bench = CatalogueHarness(own: order[1], members: (order + [Self.origin]).map { Sample.facts($0) })
        let actions = bench.announce(manifest.posting, by: Self.origin)
        #expect(actions.calls.isEmpty)
        let later = bench.wait(.seconds(20)).calls
        #expect(later.map(\.request) == [announced(Self.origin, .complete)])
        #expect(later.map(\.to) == [order[0]])
        #expect(!bench.wait(.seconds(20)).offers.isEmpty)
    }

    @Test
    func `gives a holder ten minutes to return while another has the file, and fifteen seconds where none has`() throws
    {
        let order = ranked(0..<10, for: manifest)
        let holders = [order[1], order[2]]
        /// A tracker that has no room itself and knows two holders besides the publisher.
        func settled() -> CatalogueHarness {
            let members = (order + [Self.origin]).map {
                Sample.facts($0, remaining: $0 == order[0] ? .zero : .gigabytes(8))
            }
            var bench = CatalogueHarness(own: order[0], members: members)
            for holder in holders + [Self.origin] { bench.announce(manifest.posting, by: holder) }
            #expect(bench.wait(.seconds(1400)).offers.isEmpty)
            return bench
        }
        var bench = settled()
        // A restart of a holder causes no new copy.
        bench.tell(.member(Sample.facts(holders[0], isAlive: false, since: bench.now)))
        #expect(bench.wait(.seconds(590)).offers.isEmpty)
        bench.tell(.member(Sample.facts(holders[0], since: bench.now)))
        #expect(bench.wait(.seconds(60)).offers.isEmpty)

        bench.tell(.member(Sample.facts(holders[0], isAlive: false, since: bench.now)))
        #expect(bench.wait(.seconds(590)).offers.isEmpty)
        #expect(!bench.wait(.seconds(20)).offers.isEmpty)

        bench = settled()
        bench.tell(.member(Sample.facts(Self.origin, isAlive: false, since: bench.now)))
        #expect(bench.wait(.seconds(60)).offers.isEmpty)
        bench.tell(.member(Sample.facts(holders[0], isAlive: false, since: bench.now)))
        #expect(!bench.wait(.seconds(20)).offers.isEmpty)
    }

    @Test
    func `offers the file under the posting that finds somebody, whatever a greedier one wants`() {
        var (bench, _) = firstTracker()
        let nobodys = Sample.manifest(
            length: .mebibytes(1), publisher: Sample.node(51), replicas: 255, audience: .named([Self.origin]))
        #expect(nobodys.file == manifest.file)
        _ = bench.ask(.announce([], [nobodys.posting]), from: Sample.node(51))
        let actions = bench.announce(manifest.posting, by: Self.origin)
        #expect(!actions.offers.isEmpty)
    }

    @Test
    func `offers to another member when one declines, does not answer, or accepts and stays silent`() {
        var (bench, _) = firstTracker()
        var asked = bench.announce(manifest.posting, by: Self.origin).offers
        var seen = asked.map(\.to)
        let answers: [(CatalogueHarness, CallID) -> FileCatalogue.Event] = [
            { _, id in .answered(id, .believed(.declined(.policy))) }, { _, id in .failed(id, .unreachable) },
        ]
        for answer in answers {
            let next = bench.tell(answer(bench, asked[0].id)).offers
            #expect(next.count == 1 && !seen.contains(next[0].to))
            asked = next
            seen += next.map(\.to)
        }
        // The member may have accepted and its answer may be lost, so it gets time to announce itself.
        #expect(bench.tell(.failed(asked[0].id, .timedOut)).offers.isEmpty)
        asked = bench.wait(.seconds(16)).offers
        #expect(asked.count == 1 && !seen.contains(asked[0].to))
        seen += asked.map(\.to)
        bench.tell(.answered(asked[0].id, .believed(.accepted)))
        let replaced = bench.wait(.seconds(31)).offers.map(\.to)
        #expect(!replaced.isEmpty && !seen.contains(replaced[0]))
    }

    @Test(
        arguments: [
            (.notTracker, .seconds(60)), (.busy, .seconds(5)), (.policy, .seconds(600)), (.noDisk, .seconds(600)),
        ] as [(CatalogueAnswer.Refusal, Duration)])
    func `asks again soon if a member is busy, after a minute if it is no tracker yet, and otherwise after ten`(
        refusal: CatalogueAnswer.Refusal, rest: Duration
    ) throws {
        let own = ranked(0..<2, for: manifest)[0]
        let other = ranked(0..<2, for: manifest)[1]
        let only = Sample.manifest(
            length: .mebibytes(1), publisher: Self.origin, replicas: 1, audience: .named([own, other, Self.origin]))
        var bench = CatalogueHarness(own: own, members: [Sample.facts(other), Sample.facts(Self.origin)])
        // The tracker has no room itself.
        bench.tell(.member(Sample.facts(own, remaining: .zero, freeDisk: .zero)))
        let actions = bench.announce(only.posting, by: Self.origin)
        let call = try #require(actions.offers.first)
        #expect(bench.tell(.answered(call.id, .believed(.declined(refusal)))).offers.isEmpty)
        #expect(bench.wait(rest - .seconds(1)).offers.isEmpty)
        #expect(bench.catalogue.refusal(of: only.file, by: other) == refusal)
        #expect(bench.wait(.seconds(11)).offers.map(\.to) == [other])
        #expect(bench.catalogue.refusal(of: only.file, by: other) == nil)
    }

    @Test
    func `offers nobody a file that only who never proved its URL has, and offers it once that is proven`() {
        var (bench, _) = firstTracker()
        bench.tell(.member(Sample.facts(Self.origin, isUnproven: true)))
        #expect(bench.announce(manifest.posting, by: Self.origin).offers.isEmpty)
        #expect(bench.wait(.seconds(3600)).offers.isEmpty)
        let actions = bench.tell(.member(Sample.facts(Self.origin)))
        #expect(!(actions + bench.wait(.seconds(1))).offers.isEmpty)
    }

    @Test
    func `replaces copies that are stuck, but not when as many are as are wanted twice over`() {
        var (bench, _) = firstTracker()
        var filling: Set<NodeID> = []
        var actions = bench.announce(manifest.posting, by: Self.origin)
        for _ in 0..<1000 {
            let calls = actions.offers
            actions = []
            for call in calls {
                filling.insert(call.to)
                actions += bench.tell(.answered(call.id, .believed(.accepted)))
                actions += bench.ask(announced(call.to, .filling), from: call.to)
            }
            actions += bench.wait(.seconds(5))
        }
        // The tracker may hold one of the copies itself.
        #expect((3...4).contains(filling.count), "\(filling.count)")
    }

    @Test
    func `asks only who is alive, vouched for, and has allowance and disk to spare`() {
        let order = ranked(0..<6, for: manifest)
        let only = Sample.manifest(
            length: .mebibytes(1), publisher: Self.origin, replicas: 5, audience: .named(Array(order[0..<5])))
        let own = ranked(0..<6, for: only)[0]
        let others = ranked(0..<6, for: only).dropFirst().map { $0 }
        let vouched = others.filter { order[0..<5].contains($0) }
        var facts = others.map { Sample.facts($0) } + [Sample.facts(Self.origin)]
        facts[others.firstIndex(of: vouched[0])!].isAlive = false
        facts[others.firstIndex(of: vouched[1])!].remaining = .kibibytes(512)
        facts[others.firstIndex(of: vouched[2])!].freeDisk = .kibibytes(512)
        var bench = CatalogueHarness(own: own, members: facts)
        let actions = bench.announce(only.posting, by: Self.origin)
        let chosen = actions.offers.map(\.to)
        #expect(chosen.allSatisfy { vouched.dropFirst(3).contains($0) })
        #expect(chosen.count == vouched.dropFirst(3).count)
    }

    @Test
    func `prefers members in regions far apart`() throws {
        let order = ranked(0..<10, for: manifest)
        let berlin = Place(latitude: 52.5, longitude: 13.4)
        let far = [
            order[5]: Place(latitude: 35.7, longitude: 139.7), order[7]: Place(latitude: -33.9, longitude: 151.2),
        ]
        let members = (order + [Self.origin]).map { Sample.facts($0, place: far[$0] ?? berlin) }
        var bench = CatalogueHarness(own: order[0], members: members)
        let chosen = bench.announce(manifest.posting, by: Self.origin).offers.map(\.to)
        #expect(Set(chosen) == Set(far.keys))
    }

    @Test
    func `waits for the holders of an older file to speak up before it offers it`() {
        let old = Sample.manifest(
            length: .mebibytes(1), publisher: Self.origin, replicas: 1,
            postedAt: WallTime(milliseconds: Sample.wall.milliseconds - 3_600_000))
        let order = ranked(0..<5, for: old)
        var bench = CatalogueHarness(own: order[0], members: (order + [Self.origin]).map { Sample.facts($0) })
        #expect(bench.announce(old.posting, by: Self.origin).offers.isEmpty)
        bench.announce(old.posting, by: order[2])
        #expect(bench.wait(.seconds(60)).offers.isEmpty)
    }

    /// The first tracker of a file that was posted a second before the tracker started, and that only the publisher has
    /// announced to it.
    func begunAnew() -> (bench: CatalogueHarness, file: Manifest, order: [NodeID]) {
        let recent = Sample.manifest(
            length: .mebibytes(1), publisher: Self.origin, replicas: 3,
            postedAt: WallTime(milliseconds: Sample.wall.milliseconds - 1000))
        let order = ranked(0..<5, for: recent)
        var bench = CatalogueHarness(own: order[0], members: (order + [Self.origin]).map { Sample.facts($0) })
        #expect(bench.announce(recent.posting, by: Self.origin).offers.isEmpty)
        return (bench, recent, order)
    }

    @Test
    func `that has just begun waits for the holders of a file posted before that, which it may have forgotten`() throws
    {
        var (bench, recent, order) = begunAnew()
        // After the wait, the tracker asks the other trackers.
        let asked = bench.wait(.seconds(11)).calls
        #expect(asked.contains { $0.request == .lookUp(recent.file) })
        let others = order[2...].map { HolderAnnouncement(file: recent.file, holder: $0) }
        let call = try #require(asked.first)
        #expect(bench.tell(.answered(call.id, .believed(.found([recent.posting], others, [])))).offers.isEmpty)
        #expect(bench.wait(.seconds(60)).offers.isEmpty)
    }

    @Test
    func `that has just begun has copies made when the other trackers know of no more than it does`() {
        var bench = begunAnew().bench
        #expect(!bench.wait(.seconds(16)).offers.isEmpty)
    }

    @Test
    func `that is none any more soon forgets the file, and asks when it is wanted again`() {
        let order = ranked(0..<10, for: manifest)
        var members = (order + [Self.origin]).map { Sample.facts($0) }
        members[1].isAlive = false
        var bench = CatalogueHarness(own: order[3], members: members)
        bench.ask(announced(Self.origin, .filling), from: Self.origin)
        bench.wait(.seconds(60))
        #expect(bench.catalogue.route(of: manifest.file) != nil)
        bench.tell(.member(Sample.facts(order[1])))
        let known = bench.answer(.lookUp(manifest.file), from: order[5])
        #expect(known != .unknown, "others may not see yet that it is none")
        #expect(bench.wait(.seconds(11)).contains(.unroute(manifest.file)))
        #expect(bench.answer(.lookUp(manifest.file), from: order[5]) == .unknown)
        #expect(bench.tell(.wanted(manifest.file)).calls.map(\.to) == [order[0]])
    }

    @Test
    func `that is the first tells a holder that was out of reach all that is known`() {
        var (bench, others) = firstTracker()
        for holder in [Self.origin, others[0], others[5]] { bench.announce(manifest.posting, by: holder) }
        bench.wait(.seconds(5))
        bench.tell(.member(Sample.facts(others[5], isAlive: false)))
        let back = bench.tell(.member(Sample.facts(others[5]))).calls.filter { $0.to == others[5] }
        guard case .announce(let announcements, _, _)? = back.first?.request else {
            Issue.record("it is told")
            return
        }
        #expect(Set(announcements.map(\.holder)).isSuperset(of: [Self.origin, others[0], others[5]]))
    }

    @Test
    func `that is one again in time goes on as if nothing had been`() {
        let order = ranked(0..<10, for: manifest)
        var members = (order + [Self.origin]).map { Sample.facts($0) }
        members[1].isAlive = false
        var bench = CatalogueHarness(own: order[3], members: members)
        bench.announce(manifest.posting, by: Self.origin)
        bench.tell(.member(Sample.facts(order[1])))
        bench.wait(.seconds(5))
        bench.tell(.member(Sample.facts(order[1], isAlive: false)))
        bench.wait(.seconds(60))
        #expect(bench.answer(.lookUp(manifest.file), from: order[5]) != .unknown)
    }

    @Test
    func `counts a filling replica while it may still get on, and then replaces it`() {
        let (started, others) = firstTracker()
        var bench = started
        for holder in others.prefix(2) { bench.ask(announced(holder, .filling), from: holder) }
        bench.announce(manifest.posting, by: Self.origin)
        #expect(bench.wait(.seconds(500)).offers.isEmpty)
        let chosen = bench.wait(.seconds(200)).offers.map(\.to)
        #expect(!chosen.isEmpty && !chosen.contains(others[0]) && !chosen.contains(others[1]))
    }

    @Test
    func `believes the later of two announcements, whatever order they come in`() {
        var (bench, others) = firstTracker()
        bench.announce(manifest.posting, by: Self.origin)
        bench.ask(announced(others[0], .complete, version: 3), from: others[0])
        bench.ask(announced(others[0], .gone, version: 2), from: others[1])
        #expect(bench.found(manifest.file, by: others[1]).announcements.map(\.holder).contains(others[0]))
    }

    @Test
    func `keeps the later of two postings of one publisher, and postings of several`() {
        var (bench, others) = firstTracker()
        func posting(_ publisher: NodeID, _ sequence: UInt64) -> Posting {
            Sample.manifest(length: .mebibytes(1), publisher: publisher, replicas: 2, sequence: sequence).posting
        }
        for posting in [posting(Self.origin, 2), posting(Self.origin, 1), posting(others[1], 1)] {
            bench.ask(.announce([], [posting]), from: Self.origin)
        }
        // In the order in which the tracker heard of the publishers.
        let expected = [posting(Self.origin, 2), posting(others[1], 1)]
        #expect(bench.answer(.lookUp(manifest.file), from: others[0]) == .found(expected, []))
    }

    @Test
    func `says that it is busy when it tracks as many files as it may`() {
        var limits = FileCatalogue.Limits()
        limits.files = 3
        var bench = CatalogueHarness(own: Sample.node(1), members: [Sample.facts(Self.origin)], limits: limits)
        let answers = (UInt64(1)...5).map { seed in
            let manifest = Sample.manifest(length: .mebibytes(1), publisher: Self.origin, replicas: 0, seed: seed)
            return bench.answer(.announce([], [manifest.posting]), from: Self.origin)
        }
        #expect(answers == [.noted, .noted, .noted, .declined(.busy), .declined(.busy)])
    }

    @Test
    func `takes no announcement of a file that nobody posted`() {
        var bench = CatalogueHarness(own: Sample.node(1), members: [Sample.facts(Self.origin)])
        bench.ask(.announce([HolderAnnouncement(file: manifest.file, holder: Self.origin)], []), from: Self.origin)
        #expect(bench.answer(.lookUp(manifest.file), from: Self.origin) == .unknown)
    }
}
