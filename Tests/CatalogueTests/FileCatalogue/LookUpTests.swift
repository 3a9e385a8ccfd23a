import Catalogue
import Primitives
import Testing

@Suite("A look-up")
struct LookUpTests {
    let origin = Sample.node(50)
    let manifest = Sample.manifest(length: .mebibytes(1), publisher: Sample.node(50), replicas: 0)

    var found: CatalogueAnswer {
        .found([manifest.posting], [HolderAnnouncement(file: manifest.file, holder: origin)])
    }

    func bench(_ limits: FileCatalogue.Limits = FileCatalogue.Limits()) -> CatalogueHarness {
        CatalogueHarness(own: Sample.node(999), members: (0..<5).map { Sample.facts(Sample.node($0)) }, limits: limits)
    }

    @Test
    func `asks the first tracker once for many who want the file, routes it, and remembers it for a while`() {
        var bench = bench()
        let calls = bench.tell(.wanted(manifest.file)).calls
        #expect(calls.map(\.request) == [.lookUp(manifest.file)])
        #expect(bench.tell(.wanted(manifest.file)).isEmpty)
        let route = FileRoute(
            posting: manifest.posting, holders: [FileRoute.Holder(id: origin, isComplete: true)], own: .none,
            sha256: nil)
        #expect(
            bench.tell(.answered(calls[0].id, .believed(found))) == [.route(route), .resolved(manifest.file, .settled)])
        #expect(bench.tell(.wanted(manifest.file)) == [.resolved(manifest.file, .settled)])
        #expect(bench.wait(.seconds(299)).isEmpty)
        #expect(bench.wait(.seconds(2)) == [.unroute(manifest.file)])
        #expect(bench.tell(.wanted(manifest.file)).calls.count == 1)
    }

    @Test
    func `asks the next tracker when one does not know, fails or is slow, and tells the ignorant`() {
        var bench = bench()
        let first = bench.tell(.wanted(manifest.file)).calls
        let second = bench.tell(.answered(first[0].id, .believed(.unknown))).calls
        #expect(second.map(\.request) == [.lookUp(manifest.file)])
        let third = bench.wait(.milliseconds(700)).calls
        #expect(third.map(\.request) == [.lookUp(manifest.file)])
        let end = bench.tell(.answered(third[0].id, .believed(found)))
        #expect(end.contains(.resolved(manifest.file, .settled)))
        #expect(end.calls.map(\.to) == [first[0].to])
        #expect(end.calls.first?.request.name == "announce")
    }

    @Test
    func `that finds nothing is remembered for a short while`() {
        var bench = bench()
        var calls = bench.tell(.wanted(manifest.file)).calls
        for _ in 0..<2 { calls = bench.tell(.answered(calls[0].id, .believed(.unknown))).calls }
        #expect(bench.tell(.failed(calls[0].id, .unreachable)) == [.resolved(manifest.file, .settled)])
        #expect(bench.tell(.wanted(manifest.file)) == [.resolved(manifest.file, .settled)])
        bench.wait(.seconds(6))
        #expect(bench.tell(.wanted(manifest.file)).calls.count == 1)
    }

    @Test
    func `answers at once when nobody else is there, or too many are under way`() {
        var alone = CatalogueHarness(own: Sample.node(999), members: [])
        #expect(alone.tell(.wanted(manifest.file)) == [.resolved(manifest.file, .settled)])
        var limits = FileCatalogue.Limits()
        limits.lookUps = 2
        var busy = bench(limits)
        let files = (1...3).map { Sample.manifest(length: .mebibytes(1), publisher: origin, seed: $0).file }
        #expect(files.prefix(2).map { busy.tell(.wanted($0)).calls.count } == [1, 1])
        #expect(busy.tell(.wanted(files[2])) == [.resolved(files[2], .postponed(FileCatalogue.Constants.lookUpPause))])
    }

    @Test(arguments: [false, true])
    func `is not needed for a file that this node has withdrawn, unless the links of others lead here`(
        sharesLinks: Bool
    ) {
        let withdrawal = RememberedWithdrawal(.believed(manifest.posting.withdrawal), isEffective: true)
        var bench = CatalogueHarness(
            own: origin, members: (0..<5).map { Sample.facts(Sample.node($0)) }, withdrawals: [withdrawal],
            sharesLinks: sharesLinks)
        let told = bench.tell(.wanted(manifest.file))
        #expect(told.calls.map(\.request) == (sharesLinks ? [.lookUp(manifest.file)] : []))
        #expect(sharesLinks || told == [.routeEnding(manifest.file, .withdrawn), .resolved(manifest.file, .settled)])
    }

    @Test
    func `waits when readers have had a hundredth of the share at once, even if all have found their files`() {
        var bench = bench()
        bench.tell(.capacity(replication: .gigabytes(4), freeDisk: .gigabytes(4), monthlyShare: .megabytes(150)))
        func isAsked(_ seed: UInt64) -> Bool {
            let other = Sample.manifest(length: .mebibytes(1), publisher: origin, seed: seed)
            guard let call = bench.tell(.wanted(other.file)).calls.first else { return false }
            bench.tell(.answered(call.id, .believed(.found([other.posting], []))))
            return true
        }
        #expect((1...1100).count(where: isAsked) == 1000)
        #expect(bench.catalogue.lacksLookUps(at: bench.now))
        bench.wait(.seconds(86_400))
        #expect(!bench.catalogue.lacksLookUps(at: bench.now))
        #expect((2001...2100).count(where: isAsked) == 66)
    }

    @Test
    func `takes no statements about other files`() {
        var bench = bench()
        let other = Sample.manifest(length: .mebibytes(1), publisher: origin, seed: 2)
        let calls = bench.tell(.wanted(manifest.file)).calls
        let next = bench.tell(.answered(calls[0].id, .believed(.found([other.posting], [])))).calls
        #expect(next.map(\.request) == [.lookUp(manifest.file)])
        #expect(bench.answer(.lookUp(other.file), from: origin) == .unknown)
    }

    @Test
    func `forgets the one that expires first when it knows too many`() {
        var limits = FileCatalogue.Limits()
        limits.cached = 2
        var bench = bench(limits)
        for seed in UInt64(1)...3 {
            let manifest = Sample.manifest(length: .mebibytes(1), publisher: origin, replicas: 0, seed: seed)
            let calls = bench.tell(.wanted(manifest.file)).calls
            let actions = bench.tell(.answered(calls[0].id, .believed(.found([manifest.posting], []))))
            let forgotten = actions.filter { if case .unroute = $0 { true } else { false } }
            #expect(forgotten.count == (seed == 3 ? 1 : 0))
            bench.wait(.seconds(1))
        }
    }
}
