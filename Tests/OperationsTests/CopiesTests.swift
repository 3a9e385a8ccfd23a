import Allowance
import Catalogue
import Membership
import Overlay
@_spi(Verification) import Primitives
import Testing

@testable import Operations

@Suite struct CopiesTests {
    /// A node with its own file, which is to have three copies, and other members with the given free allowance and
    /// disk space.
    private func reading(_ others: [(NodeID, remaining: ByteCount, freeDisk: ByteCount)]) throws -> NodeSnapshot {
        let known = others.flatMap { id, remaining, freeDisk in
            let status = ResourceStatus(
                node: id.short, version: 1, remaining: QuantisedByteCount(remaining), load: 0,
                freeDisk: QuantisedByteCount(freeDisk))
            return [
                Sample.card(id, "member").part { MemberNews.card($0) },
                Verified(checked: status).part { MemberNews.status($0) },
            ]
        }
        let overlay = try Sample.overlay(members: known)
        return NodeSnapshot(facts: Sample.facts, overlay: overlay, usage: Sample.usage)
    }

    private func detail(_ reading: NodeSnapshot) throws -> FileDetailView {
        try #require(reading.file(try Sample.manifest().value.file))
    }

    private func outlook(_ reading: NodeSnapshot) throws -> AllowanceOutlook {
        try #require(reading.allowance().outlook)
    }

    @Test func `alone, no copy is possible, and no member lacks one`() throws {
        let detail = try detail(reading([]))
        #expect(detail.file.replicasPossible == 0)
        #expect(detail.withoutCopy == [])
    }

    @Test func `in a small network the members without a copy are told, with what keeps them from taking one`() throws {
        let detail = try detail(
            reading([
                (Sample.founder, .gigabytes(1), .gigabytes(1)), (Sample.other, ByteCount(10), .gigabytes(1)),
                (NodeID(Bytes32(4, 4, 4, 4)), .gigabytes(1), ByteCount(10)),
            ]))
        #expect(detail.file.replicasPossible == 3)
        #expect(detail.withoutCopy?.map(\.state) == [.waiting, .noAllowance, .noDisk])
        #expect(detail.withoutCopy?.map(\.node.id).first == Sample.founder)
    }

    @Test(arguments: [
        (Alert.Kind.portBlocked, MemberWithoutCopyView.Obstacle.sourceUnreached), (.requests, .sourceRequests),
    ])
    func `a node whose own problem holds copies up says so`(
        problem: Alert.Kind, obstacle: MemberWithoutCopyView.Obstacle
    ) throws {
        let much = ByteCount.gigabytes(1)
        let reading = try reading([(Sample.founder, much, much), (Sample.other, ByteCount(10), much)])
        var facts = reading.facts
        facts.troubles = [Alert(kind: problem, sentence: "", since: Sample.noon)]
        let detail = try detail(NodeSnapshot(facts: facts, overlay: reading.overlay, usage: reading.usage))
        // Without requests, it cannot know whether the member that has no allowance has a copy.
        #expect(detail.withoutCopy?.map(\.obstacle) == [obstacle, problem == .requests ? obstacle : nil])
        #expect(detail.withoutCopy?.contains(where: \.canFinish) == false)
    }

    @Test func `where enough members can take the copies, none is named`() throws {
        let much = ByteCount.gigabytes(1)
        let members = (2...6 as ClosedRange<UInt64>).map { number in
            (NodeID(Bytes32(number, 0, 0, 0)), remaining: much, freeDisk: much)
        }
        let detail = try detail(reading(members))
        #expect(detail.file.replicasPossible == 3)
        #expect(detail.withoutCopy == nil)
    }

    @Test func `the end of the allowance is foretold from the time in which the node has run`() throws {
        let base = try reading([])
        func snapshot(hours: Int) -> NodeSnapshot {
            var (facts, bill) = (Sample.facts, Bill(periodStarts: Sample.period.starts))
            bill.update(own: .zero, at: Sample.noon + .seconds(-3600 * hours))
            for hour in 1...hours {
                bill.update(
                    own: ClassTotals(serving: .gigabytes(Int64(hour)) / Int64(hours)),
                    at: Sample.noon + .seconds(3600 * (hour - hours)))
            }
            facts.billing = BillingFacts(
                bill, BillingTerms(allowance: facts.allowance, share: facts.share, period: facts.period))
            return NodeSnapshot(facts: facts, overlay: base.overlay, usage: base.usage)
        }
        // One gigabyte was served in the first of eleven days, and 5.83 GB are left for readers.
        let outlook = try outlook(snapshot(hours: 24))
        #expect((5.83...5.88).contains((try #require(outlook.usedUpAt) - Sample.noon) / .seconds(86_400)))
        #expect(outlook.files == 1 && outlook.unaffordable == 0)
        #expect(snapshot(hours: 24).status().outlook == outlook)
        #expect(try self.outlook(snapshot(hours: 48)).usedUpAt == nil)
        #expect(try self.outlook(snapshot(hours: 1)).isTooEarly == true)
        #expect(outlook.parts?.named.reduce(.zero) { $0 + $1.size } == outlook.allowance)
    }

    @Test func `files that are longer than what is left are counted`() throws {
        let reading = try reading([])
        let spent = AllowanceSnapshot(
            limits: Sample.limits, spent: ClassTotals(serving: .gigabytes(6) + .megabytes(880)), reserved: .zero,
            durable: .zero, wanted: .zero, periodNumber: 0)
        let outlook = try outlook(NodeSnapshot(facts: reading.facts, overlay: reading.overlay, usage: spent))
        #expect(spent.remaining == .zero && outlook.unaffordable == 1 && outlook.usedUpAt == nil)
    }
}
