import Primitives
import Routing
import Testing

struct ClientActionTests {
    /// Holders, the nearest first, that have to be checked before clients are sent to them, except the last.
    private let nodes = (1...5 as ClosedRange<UInt64>).map { number in
        Table.node(number, Table.place(52.52 - Double(number), 13.40), trustedUntil: number < 5 ? .zero : nil)
    }

    @Test func `a client waits until holders that have not answered lately are checked, and only once`() {
        let router = Table.router(nodes)
        var query = Table.query(from: Table.berlin)
        let decision = router.preview(query, at: Table.now)
        #expect(decision.choice == .redirect(nodes[0]))
        #expect(decision.action(hasWaited: query.hasWaited) == .wait)
        #expect(decision.holdersToCheck == (1...3).map { Table.id($0) })
        query.hasWaited = true
        #expect(decision.action(hasWaited: query.hasWaited) == .redirect(nodes[0].id, url: nodes[0].url))
        #expect(Table.router(nodes.dropLast()).preview(query, at: Table.now).holdersToCheck.isEmpty)
    }

    @Test func `a holder that a client has come back from is checked while the client is sent to another`() {
        let router = Table.router(nodes)
        var query = Table.query(from: Table.berlin)
        query.avoided = nodes.dropLast().map(\.id.short)
        let decision = router.preview(query, at: Table.now)
        #expect(decision.action(hasWaited: query.hasWaited) == .redirect(nodes[4].id, url: nodes[4].url))
        #expect(decision.holdersToCheck == (1...4).map { Table.id($0) })
    }

    @Test(arguments: [true, false])
    func `a client waits once for a suspected holder if no other can serve it, and never for a dead one`(
        isSuspected: Bool
    ) {
        let away = Table.node(2, Table.berlin, isAlive: false, isSuspected: isSuspected)
        let exhausted = Table.node(3, Table.berlin, remaining: .zero)
        func response(_ nodes: [RoutingNode], hasWaited: Bool) -> ClientAction {
            var query = Table.query(from: Table.berlin)
            query.hasWaited = hasWaited
            return Table.router(nodes).preview(query, at: Table.now).action(hasWaited: query.hasWaited)
        }
        let unreachable = ClientAction.retry(after: .seconds(30), .unreachable)
        for (holders, refusal) in [([away], unreachable), ([away, exhausted], .exhausted)] {
            #expect(response(holders, hasWaited: false) == (isSuspected ? .wait : refusal))
            #expect(response(holders, hasWaited: true) == refusal)
        }
        #expect(response([away, nodes[4]], hasWaited: false) == .redirect(nodes[4].id, url: nodes[4].url))
    }

    @Test func `without a holder, a client waits for a check, and then is told when to retry`() {
        for reason in [Unavailability.unproven, .passedOver, .filling] {
            #expect(ClientAction(.nobody(reason), hasWaited: false) == .wait)
            #expect(ClientAction(.nobody(reason), hasWaited: true) == .retry(after: .seconds(2), reason))
        }
        for hasWaited in [false, true] {
            func response(_ choice: Choice) -> ClientAction { ClientAction(choice, hasWaited: hasWaited) }
            #expect(response(.nobody(.unreachable)) == .retry(after: .seconds(30), .unreachable))
            #expect(response(.nobody(.exhausted)) == .exhausted)
            #expect(response(.here) == .serve)
            #expect(response(.unknown) == .notFound)
            #expect(response(.gone(.withdrawn)) == .gone(.withdrawn))
        }
    }
}
