import Primitives
import Routing
import Testing

@Suite("Nodes that keep allowance") struct LendingTests {
    private let query = Table.query(from: Table.berlin)

    @Test func `get the readers of their own files if no holder lends enough, unless they have nothing at all`() {
        func chosen(publisher: ByteCount, other: ByteCount) -> NodeID? {
            Table.router([
                Table.node(1, Table.berlin, remaining: publisher), Table.node(2, Table.tokyo, remaining: other),
            ])
            .explain(query, at: Table.now).chosen
        }
        #expect(chosen(publisher: LendingSignal.ownFilesOnly, other: .gigabytes(1)) == Table.id(2))
        #expect(chosen(publisher: LendingSignal.ownFilesOnly, other: LendingSignal.someBorrowers) == Table.id(1))
        #expect(chosen(publisher: .zero, other: LendingSignal.someBorrowers) == Table.id(2))
        #expect(chosen(publisher: .zero, other: LendingSignal.ownFilesOnly) == nil)
    }

    @Test func `are waited for while they do not answer, although they lend nothing`() {
        let router = Table.router([
            Table.node(1, Table.berlin, remaining: LendingSignal.ownFilesOnly, isPassedOver: true)
        ])
        #expect(router.explain(query, at: Table.now).choice == .nobody(.passedOver))
    }

    @Test func `serve their own readers rather than send them to a holder that is nearly exhausted`() {
        func choice(other: ByteCount) -> Choice {
            let holder = Table.node(2, Table.berlin, remaining: other)
            let file = Table.file(
                holders: [RoutingHolder(id: holder.id, isComplete: true)], own: .complete, publisher: 0)
            var router = Table.router([holder], file: file)
            router.apply(.node(Table.node(0, Table.frankfurt, remaining: LendingSignal.ownFilesOnly)))
            router.apply(.withheld(WithheldAllowance(kept: .gigabytes(1))))
            return router.explain(query, at: Table.now).choice
        }
        #expect(choice(other: .megabytes(15)) == .here)
        #expect(choice(other: .megabytes(300)) == .here)
        #expect(choice(other: .gigabytes(1)) == .redirect(Table.node(2, Table.berlin)))
    }

    @Test func `hand their readers to a large friend as soon as their share will not last`() {
        func chosen(needed: ByteCount, partLeft: Double = 1) -> NodeID? {
            let friend = Table.node(2, Table.frankfurt, remaining: .gigabytes(9000), share: .gigabytes(9000))
            let file = Table.file(
                holders: [RoutingHolder(id: friend.id, isComplete: true)], own: .complete, publisher: 0)
            var (router, withheld) = (Table.router([friend], file: file), WithheldAllowance())
            (withheld.needed, withheld.partOfPeriodLeft) = (needed, partLeft)
            router.apply(.node(Table.node(0, Table.berlin)))
            router.apply(.withheld(withheld))
            return router.choice(Table.query(from: Table.berlin, ownRemaining: .gigabytes(1)))
        }
        #expect([chosen(needed: .zero), chosen(needed: .megabytes(900))] == [Table.own, Table.id(2)])
        #expect(chosen(needed: .megabytes(700), partLeft: 0.25) == Table.own)
    }

    @Test func `tell no reader to wait for a copy that they cannot pay`() {
        func pause(longestCopy: ByteCount) -> Duration? {
            let file = Table.file(holders: [], own: .complete, publisher: 0)
            var (router, withheld) = (Table.router([Table.node(2, Table.berlin)], file: file), WithheldAllowance())
            withheld.longestCopy = longestCopy
            router.apply(.withheld(withheld))
            return router.untilServed(Table.query(from: Table.berlin, ownRemaining: .zero), at: Table.now)
        }
        #expect(pause(longestCopy: .megabytes(20)) != nil && pause(longestCopy: .megabytes(5)) == nil)
    }

    @Test func `keep some for checksums only while they have holders outside the network`() {
        let files = [("a.zip", 1, 0), ("a.zip.asc", 1, 0), ("Packages", 9, 0), ("b.asc", 1, 1)].map {
            RoutingFile(
                id: Table.file, length: .megabytes(Int64($1)), name: $0, mediaType: "", publisher: Table.id(UInt64($2)),
                permittedServers: .network, holders: [], own: .complete, sha256: nil)
        }
        var router = Table.router([])
        router.apply(.withheld(WithheldAllowance(kept: .megabytes(4), forVouching: .megabytes(50))))
        #expect(files.map(router.withheld(from:)) == [.zero, .zero, .zero, .megabytes(4)])
        router.apply(.supporter(Table.id(2), files: []))
        #expect(router.withheld(from: files[0]) == .zero, "it has no such file")
        var withSource = router
        withSource.hasSources = true
        #expect(withSource.withheld(from: files[0]) == .megabytes(50))
        router.apply(.file(files[1]))
        #expect(files.map(router.withheld(from:)) == [.megabytes(50), .zero, .megabytes(25), .megabytes(50)])
        #expect(files.map(router.withheld(fromCopiesOf:)) == files.map(router.withheld(from:)))
    }

    @Test func `notice a reader who was sent to them for bytes that they hold back from its branch`() {
        func isNoticed(left: ByteCount, tried: [UInt64] = [1]) -> Bool {
            var router = Table.router([Table.node(1, Table.berlin), Table.node(2, Table.tokyo)], ownCopy: .complete)
            let heldBack: [NodeID?: ByteCount] = [nil: .megabytes(200), Table.id(1): .megabytes(200)]
            router.apply(.withheld(WithheldAllowance(kept: .megabytes(100), heldBack: heldBack)))
            return router.preview(Table.query(from: Table.berlin, tried: tried, ownRemaining: left), at: Table.now)
                .isShortageHidden
        }
        #expect([105, 305, 400].map { isNoticed(left: .megabytes($0)) } == [false, true, false])
        #expect(!isNoticed(left: .megabytes(305), tried: []))
    }

    @Test func `will lend more before the period ends, and a refused reader is told about when`() {
        func hours(_ remaining: ByteCount) -> Int64? {
            Table.router([Table.node(2, Table.berlin, remaining: remaining)]).untilLent(query).map {
                $0.components.seconds / 3600
            }
        }
        #expect([hours(LendingSignal.ownFilesOnly), hours(.zero)] == [28, nil])
    }

    @Test func `are spared before they have posted their first file`() {
        let nodes = [Table.node(2, Table.berlin, remaining: .megabytes(70)), Table.node(1, Table.frankfurt)]
        #expect(Table.router(nodes).choice(query) == Table.id(1))
    }

    @Test func `are spared when they run low, if another holder has more and is not too slow`() {
        func chosen(near: ByteCount, far: ByteCount, in place: Place = Table.frankfurt) -> NodeID? {
            Table.router([Table.node(1, Table.berlin, remaining: near), Table.node(2, place, remaining: far)])
                .explain(query, at: Table.now).chosen
        }
        #expect(chosen(near: .megabytes(70), far: .gigabytes(1)) == Table.id(2))
        #expect(chosen(near: .megabytes(70), far: .gigabytes(1), in: Table.tokyo) == Table.id(1))
        #expect(chosen(near: .megabytes(70), far: .megabytes(75)) == Table.id(1))
        #expect(chosen(near: .megabytes(200), far: .gigabytes(1)) == Table.id(2))
        #expect(chosen(near: .megabytes(700), far: .gigabytes(1)) == Table.id(1))
    }
}
