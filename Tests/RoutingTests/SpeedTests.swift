import Primitives
import Routing
import Testing

/// The choice if the lines decide. Readers are in Berlin, and the file has 10 MB.
struct SpeedTests {
    private let reader = Table.query(from: Table.berlin)

    private func line(_ megabits: Int64, downloads: Int = 0, used: Int64? = nil, at: Instant = Table.now) -> KnownLine {
        let load = LineLoad(downloads: downloads, backlog: .megabytes(10 * Int64(downloads)))
        let used = BitRate.megabits(used ?? (downloads > 0 ? megabits : 0))
        return KnownLine(LineReport(speed: .measured(.megabits(megabits)), used: used, load: load), at: at)
    }

    /// Node 2 is nearer than node 3. Neither is the publisher.
    private func router(near: KnownLine, far: KnownLine) -> Router {
        Table.router([Table.node(2, Table.berlin, line: near), Table.node(3, Table.frankfurt, line: far)])
    }

    @Test(
        arguments: [(8, 100, 3), (70, 100, 3), (92, 100, 2), (100, 100, 2), (250, 10_000, 2)]
            as [(Int64, Int64, UInt64)])
    func `the faster holder serves, and the nearer of two that are about as fast`(
        near: Int64, far: Int64, chosen: UInt64
    ) {
        #expect(router(near: line(near), far: line(far)).choice(reader) == Table.id(chosen))
    }

    @Test func `a slow holder serves when the fast one is full or has no allowance`() {
        #expect(router(near: line(20), far: line(100, downloads: 2)).choice(reader) == Table.id(3))
        #expect(router(near: line(20), far: line(100, downloads: 9)).choice(reader) == Table.id(2))
        let nodes = [
            Table.node(2, Table.berlin, line: line(8)), Table.node(3, Table.berlin, remaining: .zero, line: line(100)),
        ]
        #expect(Table.router(nodes).choice(reader) == Table.id(2))
    }

    @Test func `many slow readers do not make a line full`() {
        #expect(router(near: line(1000, downloads: 50, used: 300), far: line(1000)).choice(reader) == Table.id(2))
    }

    @Test func `a crowd between two reports is divided like the lines`() {
        var router = router(near: line(20), far: line(60))
        let near = (0..<40).count { _ in router.decide(reader, at: Table.now).chosen == Table.id(2) }
        #expect((10...12).contains(near))
        #expect(router.takeLineDemand(at: Table.now).crowded == [Table.file])
        #expect(router.takeLineDemand(at: Table.now).isEmpty)
    }

    @Test func `a reader counts until its download has ended, or a report includes it`() {
        var router = router(near: line(20), far: line(20))
        #expect(router.decide(reader, at: Table.now).chosen == Table.id(2))
        #expect(router.explain(reader, at: Table.now + .seconds(1)).chosen == Table.id(3))
        #expect(router.explain(reader, at: Table.now + .seconds(4)).chosen == Table.id(2))
        for (age, chosen) in [(100, 3), (1_000, 2)] as [(Int, UInt64)] {
            var told = router
            told.apply(.node(Table.node(2, Table.berlin, line: line(20, at: Table.now + .milliseconds(age)))))
            #expect(told.explain(reader, at: Table.now + .seconds(1)).chosen == Table.id(chosen))
        }
    }

    @Test func `requests that never become downloads stop counting, until a report shows readers again`() {
        var router = router(near: line(100), far: line(100))
        func sentFar(in second: Int, reporting downloads: Int) -> Int {
            let now = Table.now + .seconds(second)
            router.apply(.node(Table.node(2, Table.berlin, line: line(100, downloads: downloads, at: now))))
            return (0..<20).count { router.decide(reader, at: now + .milliseconds(50 * $0)).chosen == Table.id(3) }
        }
        let far = (1...4).map { sentFar(in: $0, reporting: 0) }
        #expect(far[0] >= 8 && far[1] > 0 && far[3] == 0, "\(far)")
        #expect(sentFar(in: 5, reporting: 1) > 0)
    }

    @Test func `a small transfer at the holder does not make a flood of requests count again`() {
        var router = router(near: line(100), far: line(100))
        let far = (1...12).map { second in
            let now = Table.now + .seconds(second)
            let copy = second < 6 ? LineLoad.idle : LineLoad(downloads: 1, backlog: .kibibytes(100))
            let report = LineReport(speed: .measured(.megabits(100)), load: copy)
            // Each new status shows that the holder still has its allowance.
            router.apply(.node(Table.node(2, Table.berlin, line: KnownLine(report, at: now), version: UInt64(second))))
            return (0..<20).count { router.decide(reader, at: now + .milliseconds(50 * $0)).chosen == Table.id(3) }
        }
        #expect(far[0] > 0 && far[4...].allSatisfy { $0 == 0 }, "\(far)")
    }

    @Test(arguments: [(10, 6), (500, 3)])
    func `readers behind one address count, and a flood of requests does not`(gap: Int, far: Int) {
        var (router, reader) = (router(near: line(1), far: line(1)), reader)
        reader.network = 7
        let chosen = (0...6).map { router.decide(reader, at: Table.now + .milliseconds(gap * $0)).chosen }
        #expect(chosen.count { $0 == Table.id(3) } == far)
    }

    @Test func `a new holder gets no long download while it is being measured`() {
        var new = KnownLine.unknown
        #expect(router(near: new, far: line(20)).choice(reader) == Table.id(2))
        new.doubt = .mayBeSlow
        #expect(router(near: new, far: line(20)).choice(reader) == Table.id(3))
    }

    @Test func `a sample counts before a claim`() {
        var boasting = line(1000)
        boasting.sampled = .megabits(8)
        #expect(router(near: boasting, far: line(50)).choice(reader) == Table.id(3))
    }

    @Test func `a holder that often vanishes gets only short downloads`() {
        var flaky = line(2)
        flaky.outagesPerDay = 10
        let router = router(near: flaky, far: line(2))
        #expect(router.choice(reader) == Table.id(3))
        #expect(router.choice(Table.query(from: Table.berlin, bytes: 0..<500_000)) == Table.id(2))
    }

    @Test(arguments: [(16, 2), (4, 3)] as [(Int64, UInt64)])
    func `a player takes the nearest holder that is fast enough to play`(near: Int64, chosen: UInt64) {
        var player = reader
        player.isPlayer = true
        #expect(router(near: line(near), far: line(400)).choice(player) == Table.id(chosen))
    }

    @Test func `mirrors are listed by the time of the whole file`() {
        var parts = Table.query(from: Table.berlin, bytes: 0..<100_000)
        let router = router(near: line(40), far: line(100))
        #expect(router.choice(parts) == Table.id(2))
        parts.wantsAllParts = true
        #expect(router.explain(parts, at: Table.now).candidates.map(\.node.id) == [Table.id(3), Table.id(2)])
    }

    @Test(arguments: [(0, 4, 0), (9, 4, 1), (9, nil, 0)] as [(Int, Int?, UInt64)])
    func `a full holder returns a reader only to a node that has offered it`(
        downloads: Int, offer: Int?, chosen: UInt64
    ) {
        var router = Table.router([Table.node(1, Table.frankfurt)], ownCopy: .complete)
        router.apply(.node(Table.node(0, Table.berlin, line: line(20, downloads: downloads))))
        var redirected = Table.query(from: Table.berlin, tried: [0])
        redirected.wayBack = offer.map { WayBack(node: Table.id(1).short, milliseconds: UInt32($0) * 1000) }
        #expect(router.choice(redirected) == Table.id(chosen))
    }

    @Test func `a node keeps the allowance for each reader whom it has offered to take back`() {
        var router = Table.router([Table.node(1, Table.frankfurt)], ownCopy: .complete)
        let left = ByteCount.megabytes(55)
        let (far, near) = (
            Table.query(from: Table.berlin, ownRemaining: left), Table.query(from: Table.sydney, ownRemaining: left)
        )
        #expect(router.choice(near) == Table.own)
        #expect(
            router.decide(Table.query(from: Table.berlin, ownRemaining: .megabytes(11)), at: Table.now).wayBack == nil)
        #expect((0..<3).map { _ in router.decide(far, at: Table.now).wayBack != nil } == [true, true, false])
        #expect(router.choice(Table.query(from: Table.berlin, tried: [0, 1], ownRemaining: left)) == Table.own)
        let later = [0, 4, 10].map { router.explain(near, at: Table.now + .seconds($0)).chosen }
        #expect(later == [Table.id(1), Table.id(1), Table.own])
        router.apply(.node(Table.node(1, Table.frankfurt, isAlive: false)))
        #expect(router.choice(near) == Table.own, "an offer is no reason to refuse a reader")
    }

    @Test(arguments: [BitRate.zero, .fastest], [ByteCount.zero, .max])
    func `no report makes an estimate endless`(rate: BitRate, backlog: ByteCount) {
        let load = LineLoad(downloads: 65_535, backlog: backlog)
        let odd = KnownLine(LineReport(speed: .measured(rate), used: rate, load: load, ownLoad: load), at: Table.now)
        var router = router(near: odd, far: odd)
        #expect(router.decide(reader, at: Table.now).chosen != nil)
        #expect(router.explain(reader, at: Table.now).candidates.map(\.seconds.isFinite) == [true, true])
        #expect(router.takeLineDemand(at: Table.now).holders.count == 2)
    }
}
