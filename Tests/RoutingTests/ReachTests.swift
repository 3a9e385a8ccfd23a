import Primitives
import Routing
import Testing

/// This node is in Sydney. A friend in Berlin has an IPv4 address and port 8080, and the reader is next door.
@Suite("A holder that the reader may not reach") struct ReachTests {
    private var router = Table.router([Table.node(2, Table.berlin)], ownCopy: .complete)
    private var query = Table.query(from: Table.potsdam)
    private let friend = Table.id(2)

    private var url: String? {
        if case .redirect(let node) = router.explain(query, at: Table.now).choice { node.url } else { nil }
    }

    @Test(arguments: [false, true]) mutating func `gets readers only when the sure one's allowance ends`(
        isByFamily: Bool
    ) {
        #expect(router.choice(query) == friend)
        if isByFamily { query.family = .v6 } else { query.port = .standard }
        #expect(router.choice(query) == Table.own)
        query.ownRemaining = .megabytes(120)
        #expect(router.choice(query) == friend)
        query.needsSureHolder = true
        #expect(router.choice(query) == Table.own, "the rest is for those who come back")
        query.ownRemaining = .zero
        #expect(router.choice(query) == friend, "nobody is refused")
    }

    @Test(arguments: [(UInt64(0), true, UInt64(0)), (0, false, 2), (1, true, 2)])
    mutating func `gets none from a publisher that has lent most, and kept enough`(
        publisher: UInt64, lasts: Bool, wanted: UInt64
    ) {
        var withheld = WithheldAllowance()
        withheld.lastsForOwnReaders = lasts
        router.apply(.withheld(withheld))
        router.apply(
            .file(
                Table.file(holders: [RoutingHolder(id: friend, isComplete: true)], own: .complete, publisher: publisher)
            ))
        (query.port, query.ownRemaining) = (.standard, .megabytes(120))
        #expect(router.choice(query) == Table.id(wanted))
    }

    @Test mutating func `gets readers when the sure one's line is full`() {
        query.port = .standard
        router.apply(.node(Table.node(0, Table.sydney, line: KnownLine(LineReport(speed: .measured(.megabits(20)))))))
        let chosen = (0..<6).map { _ in router.decide(query, at: Table.now).chosen }
        #expect(chosen.prefix(2) == [Table.own, Table.own] && chosen.contains(friend))
    }

    @Test mutating func `becomes sure by a further URL, but never with http for https`() {
        (query.port, query.family) = (.standard, .v6)
        router.apply(.furtherURLs(friend, ["http://192.0.2.2", "http://[2001:db8::2]:8080", "http://[2001:db8::2]"]))
        #expect(url == "http://[2001:db8::2]" && router.gaps[friend] == [.https])
        (query.isSecure, query.ownRemaining) = (true, .zero)
        #expect(url == nil)
        router.apply(.secureURL(friend, "https://192.0.2.2:8080"))
        #expect(url == "https://192.0.2.2:8080" && router.gaps[friend] == [.standardPorts, .ipv6])
    }

    @Test mutating func `is the last resort while downloads fail there`() {
        var line = KnownLine.unknown
        line.standing = .suspected
        router.apply(.node(Table.node(2, Table.berlin, line: line)))
        #expect(router.choice(query) == friend)
        line.standing = .failing
        router.apply(.node(Table.node(2, Table.berlin, line: line)))
        (query.staysAt, query.ownRemaining) = (friend.short, .megabytes(20))
        #expect(router.choice(query) == Table.own)
        query.ownRemaining = .zero
        #expect(router.choice(query) == friend)
    }

    @Test mutating func `is tried by a witness while it is suspected, and no other holder counts that reader`() {
        var line = KnownLine.unknown
        line.standing = .suspected
        router = Table.router(
            [Table.node(2, Table.berlin, line: line), Table.node(3, Table.berlin)], ownCopy: .complete)
        (query.avoided, query.comesBackFrom) = ([friend.short], friend.short)
        let decision = router.decide(query, at: Table.now)
        #expect(decision.chosen == Table.own && !decision.isCounted)
        #expect(decision.callsWitness)
        router.apply(.node(Table.node(2, Table.berlin)))
        #expect(router.choice(query) == Table.id(3))
    }

    @Test mutating func `keeps a reader's small ranges while it can serve`() {
        query.bytes = 5000..<6000
        #expect(router.choice(query) == Table.own)
        query.staysAt = friend.short
        #expect(router.choice(query) == friend)
        router.apply(.node(Table.node(2, Table.berlin, isAlive: false)))
        #expect(router.choice(query) == Table.own)
    }
}

/// This node has nothing left. The publisher lends nothing, and a third holder's status promises much.
@Suite("A reader with one redirect left") struct SenderTests {
    @Test(arguments: [(true, UInt64(1)), (false, 2)]) func `goes back to a publisher that can serve it`(
        canServe: Bool, wanted: UInt64
    ) {
        let nodes = [Table.node(1, Table.dallas, remaining: LendingSignal.ownFilesOnly), Table.node(2, Table.berlin)]
        var query = Table.query(from: Table.potsdam)
        (query.tried, query.ownRemaining, query.sender) = (
            [Table.own.short], .zero, .init(Table.id(1).short, canServe: canServe)
        )
        #expect(Table.router(nodes, ownCopy: .complete).choice(query) == Table.id(wanted))
    }

    @Test(arguments: [(300_000, 1, true, 1), (300_000, 0, true, 2), (300_000, 1, false, 2), (3_000_000, 1, true, 2)])
    func `from an unnamed node goes to the publisher for a small response`(
        size: Int, status: Int, canServe: Bool, wanted: Int
    ) {
        let nodes = [Table.node(1, Table.dallas, remaining: ByteCount(status)), Table.node(2, Table.berlin)]
        var query = Table.query(from: Table.potsdam, bytes: 0..<Int64(size), tried: [0], ownRemaining: .zero)
        query.sender = .init(nil, canServe: canServe)
        #expect(Table.router(nodes, ownCopy: .complete).choice(query) == Table.id(UInt64(wanted)))
    }

    @Test(arguments: [true, false, nil]) func `is not refused for the publisher's old status`(canServe: Bool?) {
        var query = Table.query(from: Table.potsdam, tried: [0], ownRemaining: .zero)
        query.sender = .init(canServe == nil ? nil : Table.id(1).short, canServe: canServe ?? true)
        let choices = [true, false].map {
            Table.router([Table.node(1, Table.dallas, remaining: .zero, isProven: $0)], ownCopy: .complete)
                .preview(query, at: Table.now).choice
        }
        let back = Choice.redirect(Table.node(1, Table.dallas, remaining: .zero))
        #expect(
            choices == (canServe == false ? [.nobody(.exhausted), .nobody(.exhausted)] : [back, .nobody(.unproven)]))
    }
}

@Suite("A redirected reader") struct BorrowingTests {
    @Test(arguments: [false, true]) func `counts as the publisher's demand, unless it has had its part`(
        hasHadItsPart: Bool
    ) {
        let file = Table.file(holders: [RoutingHolder(id: Table.id(1), isComplete: true)], own: .complete, publisher: 0)
        var router = Table.router([Table.node(1, Table.berlin)], file: file)
        var query = Table.query(from: Table.potsdam, ownRemaining: .zero)
        query.hasHadItsPart = hasHadItsPart
        #expect(router.decide(query, at: Table.now).chosen == Table.id(1))
        #expect(router.takeBorrowed().map(\.size) == (hasHadItsPart ? [] : [file.length]))
    }
}

@Suite("A distant holder") struct DistantHolderTests {
    private func choice(far: KnownLine, near rate: BitRate = .megabits(10)) -> NodeID? {
        let near = Table.node(2, Table.berlin, line: KnownLine(LineReport(speed: .measured(rate))))
        let nodes = [near, Table.node(3, Table.dallas, line: far)]
        let file = Table.file(length: .megabytes(60), holders: nodes.map { RoutingHolder(id: $0.id, isComplete: true) })
        return Table.router(nodes, file: file).choice(Table.query(from: Table.potsdam))
    }

    @Test func `wins only by a speed that it has shown, and not behind a lossy path`() {
        var fast = KnownLine(LineReport(speed: .atLeast(.megabits(200))))
        #expect(choice(far: .unknown) == Table.id(2))
        #expect(choice(far: fast) == Table.id(3))
        #expect(choice(far: fast, near: .megabits(50)) == Table.id(2), "a few seconds are not worth an unknown path")
        fast.path = SlowPath(rate: .megabits(4), roundTrip: .milliseconds(120))
        #expect(choice(far: fast) == Table.id(2))
    }

    @Test(arguments: [Table.dallas, Table.tokyo]) func `shares its readers with one that is hardly farther`(
        reader: Place
    ) {
        let coordinate = { NetworkCoordinate(x: 0, y: 0, z: 0, height: $0, error: 0) }
        let nodes = [Table.node(2, Table.berlin, coordinate(5)), Table.node(3, Table.berlin, coordinate(75))]
        let file = Table.file(length: .megabytes(60), holders: nodes.map { RoutingHolder(id: $0.id, isComplete: true) })
        #expect(Table.router(nodes, file: file).explain(Table.query(from: reader), at: Table.now).equals == 2)
    }
}
