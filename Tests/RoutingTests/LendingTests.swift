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

    @Test func `serve their own readers rather than send them to a holder that is nearly exhausted`() {
        func choice(other: ByteCount) -> Choice {
            let holder = Table.node(2, Table.berlin, remaining: other)
            let file = Table.file(
                holders: [RoutingHolder(id: holder.id, isComplete: true)], own: .complete, publisher: 0)
            var router = Table.router([holder], file: file)
            router.apply(.withheld(WithheldAllowance(kept: .gigabytes(1))))
            return router.explain(query, at: Table.now).choice
        }
        #expect(choice(other: .megabytes(15)) == .here)
        #expect(choice(other: .megabytes(300)) == .redirect(Table.node(2, Table.berlin, remaining: .megabytes(300))))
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
        let nodes = [Table.node(2, Table.berlin, remaining: .megabytes(70)), Table.node(1, Table.tokyo)]
        #expect(Table.router(nodes).choice(query) == Table.id(1))
    }

    @Test func `are spared when they run low, but only while another holder has much more`() {
        func chosen(near: ByteCount, far: ByteCount) -> NodeID? {
            Table.router([Table.node(1, Table.berlin, remaining: near), Table.node(2, Table.tokyo, remaining: far)])
                .explain(query, at: Table.now).chosen
        }
        #expect(chosen(near: .megabytes(70), far: .gigabytes(1)) == Table.id(2))
        #expect(chosen(near: .megabytes(70), far: .megabytes(150)) == Table.id(1))
        #expect(chosen(near: .megabytes(200), far: .gigabytes(1)) == Table.id(1))
        #expect(chosen(near: .megabytes(600), far: .gigabytes(2)) == Table.id(1))
    }
}
