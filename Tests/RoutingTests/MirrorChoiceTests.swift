import Primitives
import Routing
import Testing

/// This node and the reader are in Sydney, and the mirror is in Melbourne.
@Suite("The choice of a mirror") struct MirrorChoiceTests {
    private var router = Table.router(
        [], file: Table.file(length: .megabytes(2), holders: [], own: .complete, publisher: 0))
    private var query = Table.query(from: Table.sydney)
    private let mirror = Table.id(5)

    init() {
        router.apply(.mirror(Table.node(5, Table.place(-37.8, 145))))
        query.mirrors = [RoutingMirror(mirror, isChecked: true, isReserve: false)]
    }

    @Test mutating func `spares this node a whole crowd, and is owed nothing`() {
        let chosen = (0..<1000).map { _ in router.decide(query, at: Table.now).chosen }
        #expect(Set(chosen) == [mirror] && router.holdersOfOwnFiles.isEmpty)
        #expect(router.takeBorrowed() == [])
    }

    @Test mutating func `falls on a slow one only when the share runs low`() {
        router.apply(.mirror(Table.node(5, Table.sydney, line: KnownLine(LineReport(speed: .measured(.megabits(2)))))))
        #expect(router.choice(query) == Table.own)
        query.ownRemaining = .megabytes(200)
        #expect(router.choice(query) == mirror)
    }

    @Test mutating func `falls on one in reserve only after members and most of the share`() {
        query.mirrors = [RoutingMirror(mirror, isChecked: true, isReserve: true)]
        #expect(router.choice(query) == Table.own)
        query.ownRemaining = .megabytes(200)
        #expect(router.choice(query) == mirror)
        router.apply(.node(Table.node(2, Table.berlin)))
        router.apply(
            .file(Table.file(holders: [RoutingHolder(id: Table.id(2), isComplete: true)], own: .complete, publisher: 0))
        )
        query.ownRemaining = .zero
        #expect(router.choice(query) == Table.id(2))
    }

    @Test mutating func `waits for its check, and never leads from https to http`() {
        (query.mirrors[0].isChecked, query.ownRemaining) = (false, .zero)
        #expect(router.explain(query, at: Table.now).choice == .nobody(.filling))
        (query.mirrors[0].isChecked, query.isSecure) = (true, true)
        #expect(router.choice(query) == nil)
    }
}
