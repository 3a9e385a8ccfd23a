import Primitives
import Routing
import Testing

/// What clients are told if no holder can afford to serve them.
struct RetryAfterEstimateTests {
    private static func router(other: ByteCount, permittedServers: RoutingFile.PermittedServers = .network) -> Router {
        let holder = Table.node(1, Table.berlin, remaining: .megabytes(3))
        let file = Table.file(
            permittedServers: permittedServers, holders: [RoutingHolder(id: holder.id, isComplete: true)], publisher: 9)
        var router = Table.router([holder], file: file)
        router.apply(.node(Table.node(0, Table.sydney, remaining: .megabytes(15), version: 2)))
        router.apply(.node(Table.node(2, Table.tokyo, remaining: other)))
        return router
    }

    private func pauses(_ router: Router, _ times: [Int64]) -> [Duration?] {
        var router = router
        let query = Table.query(from: Table.berlin)
        #expect(router.decide(query, at: Table.now).choice == .nobody(.exhausted))
        return times.map { router.untilServed(query, at: Table.now + .seconds($0)) }
    }

    @Test func `is told to come back in a moment while others could hold copies`() {
        #expect(pauses(Self.router(other: .gigabytes(1)), [0, 2, 4]) == [.seconds(3), .seconds(3), .seconds(3)])
    }

    @Test func `waits longer where no copy comes`() {
        let told = pauses(Self.router(other: .gigabytes(1)), [0, 60, 400, 700])
        #expect(told == [.seconds(3), .seconds(30), .seconds(200), nil])
    }

    @Test func `is told to come back where holders were just sent others`() {
        var router = Table.router([Table.node(2, Table.berlin, remaining: .megabytes(25))])
        router.apply(.node(Table.node(0, Table.sydney, remaining: .zero, version: 2)))
        let query = Table.query(from: Table.berlin)
        for _ in 0..<2 { #expect(router.decide(query, at: Table.now).chosen == Table.id(2)) }
        #expect(router.decide(query, at: Table.now).choice == .nobody(.exhausted))
        #expect(router.untilServed(query, at: Table.now) == .seconds(3))
    }

    @Test func `is not put off for a publisher that has just said that it cannot serve`() {
        var router = Table.router(
            [Table.node(2, Table.berlin, remaining: LendingSignal.ownFilesOnly)],
            file: Table.file(holders: [RoutingHolder(id: Table.id(2), isComplete: true)], own: .complete, publisher: 2))
        router.apply(.node(Table.node(0, Table.sydney, remaining: .zero, version: 2)))
        var query = Table.query(from: Table.berlin, ownRemaining: .zero)
        #expect(router.untilServed(query, at: Table.now) == .seconds(3))
        query.sender = .init(Table.id(2).short, canServe: false)
        #expect(router.untilServed(query, at: Table.now) == nil)
    }

    @Test func `is not put off where nobody has allowance left`() {
        #expect(pauses(Self.router(other: .megabytes(15)), [0]) == [nil])
        #expect(pauses(Self.router(other: .gigabytes(1), permittedServers: .named([Table.id(1)])), [0]) == [nil])
    }
}
