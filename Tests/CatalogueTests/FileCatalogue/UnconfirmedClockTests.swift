import Catalogue
import Primitives
import Testing

/// The clock is 40 days ahead when the node starts, and the files expire in 10 days.
@Suite("By a clock that nobody has confirmed")
struct UnconfirmedClockTests {
    let own = Sample.node(1)
    let publisher = Sample.node(50)
    let ahead = Sample.wall + .seconds(40 * 86_400)
    let end = Sample.wall + .seconds(10 * 86_400)

    func holding(by publisher: NodeID, seed: UInt64) -> Holding {
        let manifest = Sample.manifest(length: .mebibytes(1), publisher: publisher, replicas: 0, seed: seed)
        return Manifest(posting: manifest.posting.altered(expires: end), pieces: manifest.pieces)
            .holding(isOwn: publisher == own)
    }

    var posted: Holding { holding(by: own, seed: 1) }
    var held: Holding { holding(by: publisher, seed: 2) }
    /// To be remembered until a day after the file expires.
    var withdrawal: Withdrawal { holding(by: publisher, seed: 3).manifest.value.posting.withdrawal }
    var gone: [StoredCatalogueChange] {
        [.removed(posted.file), .removed(held.file), .withdrawalForgotten(withdrawal.file, publisher)]
    }

    /// A node that was started and has run for an hour without other events.
    func started() -> (bench: CatalogueHarness, records: [StoredCatalogueChange]) {
        var bench = CatalogueHarness(own: own, holdings: [posted, held], withdrawals: [withdrawal.remembered])
        bench.tell(.capacity(replication: .gigabytes(4), freeDisk: .gigabytes(4)))
        var actions = bench.tell(.start(ahead, isConfirmed: false))
        for second in 1...60 {
            actions += bench.wait(.seconds(60))
            actions += bench.tell(.wallClock(ahead + .seconds(60 * second), isConfirmed: false))
        }
        return (bench, actions.records)
    }

    func isKept(_ bench: CatalogueHarness) -> Bool {
        bench.catalogue.holds(posted.file) && bench.catalogue.holds(held.file)
            && bench.catalogue.withdrawn.map(\.value) == [withdrawal]
    }

    @Test
    func `nothing is deleted, and nothing offered that would be over`() {
        let (bench, records) = started()
        #expect(isKept(bench) && !records.contains { gone.contains($0) })
        for file in [posted.file, held.file] {
            #expect(bench.catalogue.route(of: file) == nil && bench.catalogue.ending(of: file) == .expired)
        }
    }

    @Test
    func `what seemed to be over is offered again once another time is confirmed, and ends when it should`() {
        var (bench, _) = started()
        let told = bench.tell(.wallClock(Sample.wall, isConfirmed: true))
        #expect(isKept(bench) && !told.records.contains { gone.contains($0) })
        for file in [posted.file, held.file] { #expect(bench.catalogue.route(of: file)?.own == .complete) }
        var late = bench.wait(.seconds(1))
        late += bench.tell(.wallClock(end + .seconds(-30)))
        #expect(isKept(bench))
        late += bench.wait(.seconds(60))
        #expect(late.records.contains(.removed(posted.file)) && late.records.contains(.removed(held.file)))
        #expect(bench.catalogue.withdrawn.map(\.value) == [withdrawal])
    }

    @Test
    func `everything is deleted as soon as it is confirmed`() {
        var (bench, _) = started()
        var told = bench.tell(.wallClock(ahead + .seconds(3600), isConfirmed: true))
        told += bench.wait(.seconds(1))
        #expect(gone.allSatisfy { told.records.contains($0) })
        #expect(!bench.catalogue.holds(posted.file) && !bench.catalogue.holds(held.file))
        #expect(bench.catalogue.withdrawn.isEmpty && bench.catalogue.ending(of: held.file) == .expired)
    }

    @Test
    func `an expired file is kept while a confirmed clock may still be ahead`() {
        var (bench, _) = started()
        var told: [FileCatalogue.Action] = []
        for second in [-2, 48, 98] {
            told += bench.tell(.wallClock(end + .seconds(second), lead: .seconds(150)))
            told += bench.wait(.seconds(50))
        }
        #expect(isKept(bench) && !told.records.contains { gone.contains($0) })
        #expect(bench.catalogue.route(of: posted.file) == nil && bench.catalogue.ending(of: posted.file) == .expired)
        told = bench.wait(.seconds(3))
        #expect(told.records.contains(.removed(posted.file)) && told.records.contains(.removed(held.file)))
    }

    @Test
    func `what is taken back, or denied, is deleted all the same`() {
        var (bench, _) = started()
        let told = bench.ask(.announce([], [], [held.manifest.value.posting.withdrawal]), from: publisher)
        #expect(told.records.contains(.removed(held.file)))
        #expect(bench.catalogue.holds(posted.file))
        bench = started().bench
        #expect(bench.tell(.deny(.publisher(publisher))).records.contains(.removed(held.file)))
    }
}
