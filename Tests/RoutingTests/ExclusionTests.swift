import Primitives
import Routing
import Testing

/// Nodes that cannot serve a request, and the answer if none can.
struct ExclusionTests {
    private func decision(
        _ node: RoutingNode, permittedServers: RoutingFile.PermittedServers = .network, isComplete: Bool = true,
        tried: [UInt64] = [],
        family: AddressFamilies = .v4
    ) -> Decision {
        let file = Table.file(
            permittedServers: permittedServers, holders: [RoutingHolder(id: node.id, isComplete: isComplete)])
        return Table.router([node], file: file)
            .explain(Table.query(from: Table.berlin, family: family, tried: tried), at: Table.now)
    }

    private func nobody(_ shortage: Unavailability, _ reason: Exclusion.Reason, _ number: UInt64 = 2) -> Decision {
        Decision(
            choice: .nobody(shortage), candidates: [], exclusions: [Exclusion(node: Table.id(number), reason: reason)])
    }

    @Test func `a file nobody has told of is unknown`() {
        let router = Router(own: Table.own, generator: SeededGenerator(seed: 1))
        #expect(
            router.explain(Table.query(from: nil), at: Table.now)
                == Decision(choice: .unknown, candidates: [], exclusions: []))
    }

    @Test func `a file without holders is served by nobody`() {
        let router = Table.router([], file: Table.file(holders: []))
        #expect(
            router.explain(Table.query(from: nil), at: Table.now)
                == Decision(choice: .nobody(.unreachable), candidates: [], exclusions: []))
    }

    @Test func `every exclusion has its reason`() {
        #expect(decision(Table.node(2, nil, isAlive: false)) == nobody(.unreachable, .dead))
        #expect(
            decision(Table.node(2, nil), permittedServers: .named([Table.id(5)])) == nobody(.unreachable, .notPermitted)
        )
        #expect(decision(Table.node(2, nil), isComplete: false) == nobody(.filling, .incomplete))
        #expect(decision(Table.node(2, nil, isProven: false)) == nobody(.unproven, .unproven))
        #expect(decision(Table.node(2, nil, isProven: false, isUnreached: true)) == nobody(.unreachable, .unreached))
        #expect(decision(Table.node(2, nil, isPassedOver: true)) == nobody(.passedOver, .passedOver))
        #expect(
            decision(Table.node(2, nil, remaining: .megabytes(9)))
                == nobody(.exhausted, .cannotAfford(remaining: .megabytes(9))))
        #expect(decision(Table.node(2, nil), tried: [2]) == nobody(.unreachable, .alreadyTried))
        #expect(decision(Table.node(2, nil), tried: [5, 0]) == nobody(.redirectedEnough, .redirectedEnough))
    }

    @Test func `a client that uses HTTPS is only sent to holders with HTTPS`() {
        var router = Table.router([Table.node(2, Table.berlin), Table.node(3, Table.tokyo)])
        var query = Table.query(from: Table.berlin)
        query.isSecure = true
        #expect(router.explain(query, at: Table.now).choice == .nobody(.withoutHTTPS))
        router.apply(.secureURL(Table.id(3), "https://three.example"))
        let decision = router.explain(query, at: Table.now)
        #expect(decision.candidates.map(\.node.url) == ["https://three.example"])
        #expect(decision.exclusions == [Exclusion(node: Table.id(2), reason: .withoutHTTPS)])
        query.isSecure = false
        #expect(router.explain(query, at: Table.now).candidates.count == 2)
        // A node that leaves and comes back has to be checked again.
        router.apply(.nodeGone(Table.id(3)))
        router.apply(.node(Table.node(3, Table.tokyo)))
        query.isSecure = true
        #expect(router.explain(query, at: Table.now).choice == .nobody(.withoutHTTPS))
    }

    @Test func `a holder that left the table is no member`() {
        var router = Table.router([Table.node(2, Table.berlin)])
        router.apply(.nodeGone(Table.id(2)))
        #expect(router.explain(Table.query(from: nil), at: Table.now) == nobody(.unreachable, .notMember))
    }

    @Test func `a file that is gone is unknown`() {
        var router = Table.router([Table.node(2, Table.berlin)])
        router.apply(.fileGone(Table.file))
        #expect(router.explain(Table.query(from: nil), at: Table.now).choice == .unknown)
        #expect(router[Table.file] == nil)
    }

    @Test func `the publisher and those it names may serve`() {
        let permittedServers = RoutingFile.PermittedServers.named([Table.id(3)])
        let holders = (1...3).map { RoutingHolder(id: Table.id($0), isComplete: true) }
        let nodes = (1...3).map { Table.node($0, Table.berlin) }
        let file = Table.file(permittedServers: permittedServers, holders: holders, own: .complete)
        let decision = Table.router(nodes, file: file).explain(Table.query(from: nil), at: Table.now)
        #expect(Set(decision.candidates.map(\.node.id)) == [Table.id(1), Table.id(3)])
        #expect(
            decision.exclusions == [
                Exclusion(node: Table.own, reason: .notPermitted), Exclusion(node: Table.id(2), reason: .notPermitted),
            ])
    }

    /// If holders have different reasons, the client is told the one that ends soonest.
    @Test func `what is over soonest counts`() {
        var nodes = [Table.node(1, nil, isProven: false, isUnreached: true)]
        func shortage(adding node: RoutingNode, filling: Set<Int> = []) -> Choice {
            nodes.append(node)
            let holders = nodes.indices.map {
                RoutingHolder(id: nodes[$0].id, isComplete: !filling.contains($0 + 1))
            }
            let router = Table.router(nodes, file: Table.file(holders: holders))
            return router.explain(Table.query(from: nil), at: Table.now).choice
        }
        #expect(shortage(adding: Table.node(2, nil, remaining: .zero)) == .nobody(.exhausted))
        #expect(shortage(adding: Table.node(3, nil), filling: [3]) == .nobody(.filling))
        #expect(shortage(adding: Table.node(4, nil, isPassedOver: true), filling: [3]) == .nobody(.passedOver))
        #expect(shortage(adding: Table.node(5, nil, isProven: false), filling: [3]) == .nobody(.unproven))
    }

    @Test func `nobody waits for who could not serve then`() {
        let spent = Table.node(2, nil, remaining: .zero, isPassedOver: true, isProven: false)
        #expect(decision(spent) == nobody(.exhausted, .cannotAfford(remaining: .zero)))
        for node in [Table.node(2, nil, isPassedOver: true), Table.node(2, nil, isProven: false)] {
            #expect(decision(node, tried: [5, 0]) == nobody(.redirectedEnough, .redirectedEnough))
        }
    }

    @Test func `a client whose second redirect led to a former holder is told to retry in a moment`() {
        let query = Table.query(from: Table.berlin, tried: [1, 0])
        let decision = Table.router([Table.node(1, nil), Table.node(2, nil)]).preview(query, at: Table.now)
        #expect(decision.choice == .nobody(.redirectedEnough))
    }

    @Test func `only the bytes asked for must be affordable`() {
        let router = Table.router([Table.node(2, Table.berlin, remaining: .megabytes(1))])
        #expect(router.choice(Table.query(from: Table.berlin)) == nil)
        #expect(router.choice(Table.query(from: Table.berlin, bytes: 0..<1_000_000)) == Table.id(2))
        #expect(router.choice(Table.query(from: Table.berlin, bytes: 9_500_000..<Int64.max)) == Table.id(2))
        #expect(router.choice(Table.query(from: Table.berlin, bytes: Int64.min..<Int64.max)) == nil)
    }

    @Test func `an own copy that is filling serves the ranges it has`() {
        let own = RoutingFile.OwnCopy.filling(pieceSize: .mebibytes(1), has: [0..<1_000_000, 5_000_000..<7_000_000])
        let router = Table.router([], ownCopy: own)
        func choice(_ bytes: Range<Int64>?) -> Choice {
            router.explain(Table.query(from: nil, bytes: bytes), at: Table.now).choice
        }
        #expect(choice(0..<1_000_000) == .here)
        #expect(choice(5_500_000..<7_000_000) == .here)
        #expect(choice(0..<1_000_001) == .nobody(.filling))
        #expect(choice(999_999..<5_000_001) == .nobody(.filling))
        #expect(choice(4_999_999..<5_500_000) == .nobody(.filling))
        #expect(choice(8_000_000..<9_000_000) == .nobody(.filling))
        #expect(choice(nil) == .nobody(.filling))
    }

    @Test func `own budget is the allowance's, not the status's`() {
        let router = Table.router([], ownCopy: .complete)
        #expect(router.choice(Table.query(from: nil, ownRemaining: .megabytes(10))) == Table.own)
        let decision = router.explain(
            Table.query(from: nil, ownRemaining: ByteCount(9_999_999 as Int64)), at: Table.now)
        #expect(decision == nobody(.exhausted, .cannotAfford(remaining: ByteCount(9_999_999 as Int64)), 0))
    }

    @Test func `small responses stay where they are asked`() {
        let near = Table.node(1, Table.berlin)
        let router = Table.router([near], ownCopy: .complete)
        #expect(router.choice(Table.query(from: Table.berlin, bytes: 0..<65_535)) == Table.own)
        #expect(router.choice(Table.query(from: Table.berlin, bytes: 0..<65_536)) == Table.id(1))
        #expect(
            Table.router([near]).choice(Table.query(from: Table.berlin, bytes: 0..<10)) == Table.id(1),
            "unless they are not here")
        #expect(
            router.choice(Table.query(from: Table.berlin, bytes: 0..<10, ownRemaining: .zero)) == Table.id(1),
            "or cannot be afforded")
    }

    @Test func `an empty file is served even by the spent`() {
        let file = Table.file(length: .zero, holders: [], own: .complete)
        #expect(Table.router([], file: file).choice(Table.query(from: nil, ownRemaining: .zero)) == Table.own)
    }

    @Test func `who was sent here is served here`() {
        let router = Table.router([Table.node(1, Table.berlin)], ownCopy: .complete)
        #expect(router.choice(Table.query(from: Table.berlin)) == Table.id(1))
        #expect(router.choice(Table.query(from: Table.berlin, tried: [0])) == Table.own)
        #expect(router.choice(Table.query(from: Table.berlin, tried: [2, 0])) == Table.own)
    }

    @Test func `who was sent here in vain is sent once more`() {
        let nodes = [Table.node(1, Table.berlin), Table.node(2, Table.dallas)]
        let router = Table.router(nodes, ownCopy: .complete)
        #expect(router.choice(Table.query(from: Table.berlin, tried: [0], ownRemaining: .zero)) == Table.id(1))
        let last = router.explain(Table.query(from: Table.berlin, tried: [1, 0], ownRemaining: .zero), at: Table.now)
        #expect(last.choice == .nobody(.exhausted))
        #expect(last.exclusions.map(\.reason) == [.cannotAfford(remaining: .zero), .alreadyTried, .redirectedEnough])
    }
}
