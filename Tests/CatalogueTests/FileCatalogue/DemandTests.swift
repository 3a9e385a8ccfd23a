import Catalogue
import Primitives
import Testing

/// Tests the first tracker of a file that is held by its publisher and two other members, all in Berlin.
@Suite("Copies for readers")
struct DemandTests {
    static let origin = Sample.node(50)
    static let berlin = Place(latitude: 52.5, longitude: 13.4)
    static let tokyo = Place(latitude: 35.7, longitude: 139.7)
    let manifest = Sample.manifest(length: .megabytes(100), publisher: origin, replicas: 2)

    /// - Parameter remaining: the holders' remaining allowance.
    func tracker(remaining: ByteCount = .gigabytes(1), limits: FileCatalogue.Limits = FileCatalogue.Limits())
        -> (bench: CatalogueHarness, holders: [NodeID], others: [NodeID])
    {
        let order = ranked(0..<12, for: manifest)
        let (holders, others) = (Array(order[1...2]), Array(order.dropFirst(3)))
        let members = (order + [Self.origin]).map { id in
            Sample.facts(
                id, place: others.suffix(3).contains(id) ? Self.tokyo : Self.berlin,
                remaining: holders.contains(id) || id == Self.origin ? remaining : .gigabytes(8))
        }
        var bench = CatalogueHarness(own: order[0], members: members, limits: limits)
        bench.tell(.capacity(replication: .zero, freeDisk: .zero))
        // All in one message, so that there are enough copies from the start.
        let announcements = ([Self.origin] + holders).map { HolderAnnouncement(file: manifest.file, holder: $0) }
        bench.ask(.announce(announcements, [manifest.posting]), from: Self.origin)
        return (bench, holders, others)
    }

    func report(taken: ByteCount, remaining: ByteCount, from place: Place? = berlin) -> CatalogueRequest {
        let parts = place.map { [DemandReport.Part(region: ReaderRegion($0), weight: 255)] } ?? []
        return .demand([DemandReport(file: manifest.file, taken: taken, remaining: remaining, parts: parts)])
    }

    @Test
    func `are made once less is left at the holders than a crowd has taken`() {
        var (bench, holders, others) = tracker()
        #expect(bench.ask(report(taken: .megabytes(800), remaining: .gigabytes(1)), from: holders[0]).offers.isEmpty)
        let crowd = report(taken: .gigabytes(4), remaining: .megabytes(100))
        let chosen = bench.ask(crowd, from: holders[1]).offers.map(\.to)
        #expect(!chosen.isEmpty && chosen.allSatisfy { others.contains($0) }, "\(chosen)")
    }

    @Test
    func `are made for somebody who waits, whether or not the file was wanted before, while no holder can pay`() {
        func ask(_ remaining: ByteCount, isHolder: Bool = true) -> [NodeID] {
            var (bench, holders, others) = tracker(remaining: remaining)
            let reporter = isHolder ? holders[0] : others[0]
            let report = DemandReport(
                file: manifest.file, taken: .zero, remaining: remaining, parts: [], areReadersWaiting: true)
            let chosen = bench.ask(.demand([report]), from: reporter).offers.map(\.to)
            #expect(bench.ask(.demand([report]), from: reporter).offers.isEmpty, "one is on its way")
            return chosen
        }
        #expect(ask(.megabytes(50)).count == 1)
        #expect(ask(.gigabytes(1)).isEmpty)
        #expect(ask(.megabytes(50), isHolder: false).isEmpty, "it has no copy to speak of")
    }

    @Test
    func `are asked for at once where readers are turned away, and no more often than a copy takes`() {
        let tracker = ranked(0..<12, for: manifest)[0]
        let members = (0..<12).map { Sample.facts(Sample.node($0)) }
        var bench = CatalogueHarness(own: Self.origin, members: members, holdings: [manifest.holding(isOwn: true)])
        func turnAway() -> [DemandReport] {
            let traffic = ReaderTraffic(file: manifest.file, region: nil, size: .zero)
            return bench.tell(.sent([traffic], remaining: .zero)).calls.flatMap { call in
                guard case .demand(let reports) = call.request, call.to == tracker else { return [DemandReport]() }
                return reports
            }
        }
        #expect(turnAway().map(\.areReadersWaiting) == [true])
        bench.wait(.seconds(5))
        #expect(turnAway().isEmpty)
        bench.wait(.seconds(6))
        #expect(turnAway().map(\.areReadersWaiting) == [true])
    }

    @Test(arguments: [true, false])
    func `are made while a few downloads are left, if a member has plenty`(hasPlenty: Bool) {
        var (bench, holders, others) = tracker(remaining: .megabytes(200))
        var member = Sample.facts(others[0], place: Self.berlin, remaining: .gigabytes(8))
        member.hasPlenty = hasPlenty
        bench.tell(.member(member))
        let offers = bench.ask(report(taken: .megabytes(100), remaining: .megabytes(200)), from: holders[0]).offers
        #expect(offers.map(\.to) == (hasPlenty ? [member.id] : []))
    }

    @Test
    func `are made near the readers`() throws {
        var (bench, holders, others) = tracker(remaining: .gigabytes(8))
        // A copy that costs a tenth of what readers took is too expensive, one that costs a fiftieth is not.
        let small = report(taken: .gigabytes(1), remaining: .gigabytes(8), from: Self.tokyo)
        #expect(bench.ask(small, from: holders[0]).offers.isEmpty)
        let large = report(taken: .gigabytes(5), remaining: .gigabytes(8), from: Self.tokyo)
        let chosen = bench.ask(large, from: holders[0]).offers.map(\.to)
        let first = try #require(chosen.first)
        #expect(chosen.count == 1 && others.suffix(3).contains(first), "\(chosen)")
    }

    @Test
    func `take at most a quarter of what readers took`() {
        var (bench, holders, _) = tracker(remaining: .megabytes(100))
        var copies: Set<NodeID> = []
        for times in 1...20 as ClosedRange<Int64> {
            let actions = bench.ask(report(taken: .megabytes(100 * times), remaining: .zero), from: holders[0])
            for call in actions.offers {
                copies.insert(call.to)
                bench.tell(.answered(call.id, .believed(.accepted)))
                bench.ask(.announce([HolderAnnouncement(file: manifest.file, holder: call.to)], []), from: call.to)
                // The new holder has no allowance left either.
                bench.tell(.member(Sample.facts(call.to, remaining: .zero)))
            }
        }
        #expect((1...6).contains(copies.count), "\(copies.count) for 20 downloads")
    }

    @Test
    func `are bounded whatever number of bytes all holders claim`() {
        let tiny = Sample.manifest(length: ByteCount(1), publisher: Self.origin, replicas: 8, seed: 3)
        let order = ranked(0..<12, for: tiny)
        var bench = CatalogueHarness(own: order[0], members: (order + [Self.origin]).map { Sample.facts($0) })
        let holders = [Self.origin] + order[1...8]
        let announcements = holders.map { HolderAnnouncement(file: tiny.file, holder: $0) }
        bench.ask(.announce(announcements, [tiny.posting]), from: Self.origin)
        var offered: [NodeID] = []
        for holder in holders {
            let claim = DemandReport(file: tiny.file, taken: .max, remaining: .zero, parts: [])
            offered += bench.ask(.demand([claim]), from: holder).offers.map(\.to)
        }
        #expect(!offered.isEmpty && Set(offered).isSubset(of: Set(order.dropFirst(9))), "\(offered)")
    }

    @Test
    func `are not made for members that hold nothing of the file, whatever they say`() {
        var (bench, _, others) = tracker()
        let claim = report(taken: .gigabytes(900), remaining: .zero)
        #expect(bench.ask(claim, from: others[0]).offers.isEmpty)
        #expect(bench.wait(.seconds(3600)).offers.isEmpty)
    }

    @Test
    func `come from a holder that tells its first tracker what readers took, a few times for a growing crowd`() throws {
        let order = ranked(0..<5, for: manifest)
        var bench = CatalogueHarness(
            own: Self.origin, members: order.map { Sample.facts($0) }, holdings: [manifest.holding(isOwn: true)])
        let region = Self.berlin.map { ReaderRegion($0) }
        var told: [(report: DemandReport, to: NodeID)] = []
        for _ in 0..<2_000 {
            bench.wait(.seconds(1))
            let traffic = ReaderTraffic(file: manifest.file, region: region, size: .megabytes(50))
            for call in bench.tell(.sent([traffic], remaining: .gigabytes(50))).calls {
                guard case .demand(let reports) = call.request else { continue }
                told += reports.map { ($0, call.to) }
                bench.tell(.answered(call.id, .believed(.noted)))
            }
        }
        #expect((10...40).contains(told.count), "\(told.count) reports for 1,000 downloads")
        #expect(told.allSatisfy { $0.to == order[0] })
        let last = try #require(told.last?.report)
        // Rounding to a quarter power of two explains some of the difference, and up to a quarter may not have been
        // reported yet.
        #expect(last.taken > .gigabytes(60) && last.taken <= .gigabytes(100), "\(last.taken)")
        let berlin = try #require(region)
        #expect(last.parts == [DemandReport.Part(region: berlin, weight: 255)])
    }

    @Test
    func `give way where disk is needed, as long as enough others stay`() throws {
        let order = ranked(0..<12, for: manifest)
        let other = Sample.manifest(length: .megabytes(100), publisher: Sample.node(51), replicas: 1, seed: 9)
        for (rank, isIdleCopy) in [(1, false), (2, true), (3, true)] {
            let members = (order + [Self.origin, Sample.node(51)]).map { Sample.facts($0) }
            var bench = CatalogueHarness(own: order[rank], members: members, holdings: [manifest.holding()])
            bench.ask(
                .announce(
                    ([Self.origin] + order[0...3]).filter { $0 != order[rank] }.map {
                        HolderAnnouncement(file: manifest.file, holder: $0)
                    }, [manifest.posting]), from: order[0])
            // The trackers confirm that the file is still offered.
            for _ in 0..<10 {
                for call in bench.wait(.seconds(10)).calls where call.request.name == "confirm" {
                    bench.tell(.answered(call.id, .believed(.confirmed([], [], unknown: []))))
                }
            }
            #expect(bench.catalogue.unconfirmedCount == 0)
            bench.tell(.capacity(replication: .gigabytes(4), freeDisk: .zero))
            #expect(bench.catalogue.reclaimable == (isIdleCopy ? .megabytes(100) : .zero), "rank \(rank)")
            let tracker = try #require(bench.catalogue.trackers(of: other.file).first)
            let offer = FileOffer(posting: other.posting, holders: [Sample.node(51)], group: [order[rank]])
            let answer = bench.answer(.offer(offer), from: tracker)
            #expect(answer == (isIdleCopy ? .accepted : .declined(.noDisk)), "rank \(rank)")
            #expect(bench.catalogue.holds(manifest.file) == !isIdleCopy, "rank \(rank)")
        }
    }

    @Test
    func `are offered in a way that members can read, to several at once`() throws {
        var (bench, holders, _) = tracker(remaining: .gigabytes(1))
        let crowd = report(taken: .gigabytes(40), remaining: .zero)
        let calls = bench.ask(crowd, from: holders[0]).offers
        #expect(!calls.isEmpty)
        for call in calls {
            #expect(try CatalogueRequest(wireBytes: call.request.wireBytes) == call.request)
            guard case .offer(let offer) = call.request else { continue }
            #expect(offer.group.contains(call.to))
        }
    }
}

extension FileCatalogue {
    fileprivate var unconfirmedCount: Int {
        var count = 0
        entries.summarise { if $1.state == .unconfirmed { count += 1 } }
        return count
    }
}
