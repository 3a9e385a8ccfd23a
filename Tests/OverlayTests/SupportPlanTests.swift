import Catalogue
import Primitives
import Testing

@testable import Overlay

/// Sizes are in megabytes, and files with higher numbers are newer.
@Suite struct SupportPlanTests {
    private func id(_ number: UInt64) -> FileID { FileID(Bytes32(number, 0, 0, 0)) }

    private func file(
        _ number: UInt64, _ length: Int64 = 10, reads: Double = 0, isNew: Bool = false, name: String = "a.zip"
    ) throws -> SupportPlan.File {
        var own = OwnFile(
            try #require(
                Posting(
                    file: id(number), publisher: NodeID(.zero), length: .megabytes(length), name: name,
                    mediaType: "text/plain", sha256: .zero,
                    audience: .network, replicas: 3, postedAt: WallTime(milliseconds: Int64(number)), expires: nil,
                    sequence: 1)))
        (own.reads, own.taken) = (reads, reads * Double(length) * 1e6)
        return SupportPlan.File(own: own, isNew: isNew)
    }

    private func supporter(
        _ number: UInt64 = 1, holding files: [UInt64] = [], room: Int64 = 1000, lendable: Int64 = 10_000
    ) -> SupportPlan.Supporter {
        var (report, copies) = (OutsideHolder.Report(), OutsideCopies())
        (report.room, report.lendable, report.files) = (.megabytes(room), .megabytes(lendable), files.map(id))
        copies.endOrder(with: report, after: nil, at: .zero)
        return SupportPlan.Supporter(NodeID(Bytes32(number, 0, 0, 0)), report, copies)
    }

    /// What the first supporter takes, and drops. The publisher's share is 1,000.
    private func plan(
        _ files: [SupportPlan.File], _ supporters: [SupportPlan.Supporter]? = nil, copied: Int64 = 0,
        lendable: Int64 = 500, forCopies: Int64 = 900
    ) -> [[UInt64]] {
        let supporters = supporters ?? [supporter()]
        let means = SupportPlan.Means(
            share: .megabytes(1000), remaining: .megabytes(800), lendable: .megabytes(lendable),
            forCopies: .megabytes(forCopies), copied: .megabytes(copied))
        var plan = SupportPlan(
            for: supporters[0].id, among: supporters, means, at: .zero, permits: { _, _ in true },
            files: { id in files.first { $0.own.posting.file == id } })
        plan.place(files.map(\.own.posting.file))
        return [plan.take.map(\.file), plan.drop].map { $0.map(\.bytes.words.0) }
    }

    @Test func `the most read come first, then the latest as far as the budget goes`() throws {
        let files = try [
            file(1, reads: 3), file(2, reads: 9), file(3), file(4), file(5, 1, reads: 99, name: "SHA256SUMS"),
        ]
        #expect(plan(files) == [[2, 1, 4, 3], []])
        #expect(plan(files, copied: 20) == [[2, 1, 4], []])
        #expect(plan(files, lendable: -5) == [[2, 1], []])
        #expect(plan(files, forCopies: 19) == [[2], []])
        #expect(
            try [0, 2].map { reads in plan(try (1...50).map { try file($0, 1, reads: reads) })[0].count } == [24, 32])
    }

    @Test func `a copy has to be paid for, and to serve two readers`() throws {
        let files = try [file(1, reads: 3), file(2, reads: 7), file(3, reads: 8)]
        #expect(plan(files, [supporter(), supporter(2, holding: [2, 3])], copied: 100) == [[3], []])
        #expect(plan(files, [supporter(lendable: 19)]) == [[], []])
    }

    @Test func `a new release may take a tenth of the share, and a new archive only what readers cannot use`() throws {
        #expect(try [20, 50].map { plan(try (1...$0).map { try file($0, isNew: true) })[0].count } == [10, 5])
        #expect(try [7, 8].map { plan([try file(1, reads: $0)], copied: 100)[0] } == [[], [1]])
    }

    @Test func `a large file gets its first copy before its readers, within a budget of its own`() throws {
        let new = try (1...3).map { try file($0, 200, isNew: true) }
        #expect(plan(new, [supporter(), supporter(2, holding: [3], room: 0)], lendable: 0) == [[2], []])
        let old = try [file(1, 200), file(2, 200)]
        #expect(plan(old) == [[2], []] && plan(old, lendable: 199) == [[], []])
    }

    @Test func `plans that are made at once give a file one copy, from one budget`() throws {
        let (files, both) = (try (1...20).map { try file($0) }, [supporter(), supporter(2)])
        #expect((plan(files, both)[0] + plan(files, both.reversed())[0]).sorted() == Array(16...20))
    }

    @Test func `further copies follow a shortage of the holders or the publisher, and full lines`() throws {
        func others(lendable: Int64) -> [SupportPlan.Supporter] {
            [supporter()] + (2...4).map { supporter($0, holding: [1], lendable: lendable) }
        }
        var file = try file(1, reads: 20)
        #expect(plan([file], others(lendable: 1000)) == [[], []])
        #expect(plan([file], others(lendable: 50)) == [[1], []])
        #expect(plan([file], others(lendable: 1000), lendable: 100) == [[1], []])
        file.areLinesFull = true
        #expect(plan([file], others(lendable: 1000)) == [[1], []])
    }

    @Test func `a full disk gives up a file only for one that is read much more`() throws {
        let (held, full) = (try [file(1, reads: 4), file(2, reads: 2)], [supporter(holding: [1, 2], room: 0)])
        #expect(plan(try held + [file(3, reads: 4), file(4)], full) == [[], []])
        #expect(plan(try held + [file(3, reads: 5), file(4, reads: 6)], full) == [[4], [2]])
    }

    @Test func `redirects count only as far as the supporter has spent`() {
        var demand = OutsideDemand()
        demand.noteRedirects(of: .megabytes(1000), of: id(1), length: .megabytes(10), at: .zero)
        let reads = [0 as Int64, 30, 5000].map {
            demand.note(spent: .megabytes($0), at: .zero)
            return demand.reads(of: id(1), at: .zero).rounded()
        }
        #expect(reads == [0, 3, 100])
    }

    @Test func `a publisher that has filled a disk gives its least read files back, until both have the same`() throws {
        func space(own: Int64) throws -> SupportedSpace {
            SupportedSpace(
                free: .zero, own: DiskUse(files: Int(own), size: .megabytes(10 * own)),
                others: try (1...UInt64(10 - own)).map {
                    ReplaceableCopy(posting: try file($0).own.posting, reads: Double($0))
                })
        }
        #expect(try [0, 1, 4, 5].map { try space(own: $0).room } == [90, 40, 10, 0].map { ByteCount.megabytes($0) })
        #expect(
            try [0, 3, 4].map { try space(own: $0).yielding(to: .megabytes(20)) } == [
                [id(1), id(2)], [id(1), id(2)], nil,
            ])
    }
}
