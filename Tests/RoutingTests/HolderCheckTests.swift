import Primitives
import Routing
import Testing

struct HolderCheckTests {
    /// Holders, the nearest first, that have to be checked before clients are sent to them, except the last.
    private let nodes = (1...5 as ClosedRange<UInt64>).map { number in
        Table.node(number, Table.place(52.52 - Double(number), 13.40), trustedUntil: number < 5 ? .zero : nil)
    }

    @Test func `a client waits until holders that have not answered lately are checked`() {
        let router = Table.router(nodes)
        var query = Table.query(from: Table.berlin)
        let decision = router.preview(query, at: Table.now)
        #expect(decision.choice == .redirect(nodes[0]))
        #expect(decision.needsCheck)
        #expect(decision.holdersToCheck == (1...3).map { Table.id($0) })
        query.hasWaited = true
        #expect(Table.router(nodes.dropLast()).preview(query, at: Table.now).holdersToCheck.isEmpty)
        let afterwards = router.explain(query, at: Table.now)
        #expect(afterwards.choice == .redirect(nodes[4]))
        #expect(afterwards.candidates.map(\.lacks) == [nil, .answering, .answering, .answering, .answering])
    }

    @Test(arguments: [0, 1])
    func `a client waits for the trackers if this node knows the file only from a list`(holders: Int) {
        func needsCheck(_ permitted: RoutingFile.PermittedServers) -> Bool {
            let holders = nodes.suffix(holders).map { RoutingHolder(id: $0.id, isComplete: true) }
            return Table.router([nodes[4]], file: Table.file(permittedServers: permitted, holders: holders))
                .preview(Table.query(from: Table.berlin), at: Table.now).needsCheck
        }
        #expect(needsCheck(.named([nodes[4].id])) && !needsCheck(.network))
    }

    @Test func `a holder that a client has come back from is checked while the client is sent to another`() {
        let router = Table.router(nodes)
        var query = Table.query(from: Table.berlin)
        query.avoided = nodes.dropLast().map(\.id.short)
        let decision = router.preview(query, at: Table.now)
        #expect(decision.choice == .redirect(nodes[4]) && !decision.needsCheck)
        #expect(decision.holdersToCheck == (1...4).map { Table.id($0) })
    }
}
