import Allowance
import Primitives
import Testing

/// This node has 10 GB of a pool of 50 GB, and a member with 20 GB has offered 12 GB.
@Suite("What is held back for lenders") struct DebtsTests {
    private let lender = NodeID(Bytes32(1, 0, 0, 0))
    private let star = NodeID(Bytes32(2, 0, 0, 0))
    private var debts = Debts()

    init() { offer(12_000) }

    private mutating func offer(_ megabytes: Int64) {
        debts.lenders.note(lender, of: lender, share: .gigabytes(20), offering: .megabytes(megabytes))
    }

    private mutating func lend(_ megabytes: Int64, to branch: NodeID) {
        debts.borrowers.lend(.megabytes(megabytes), ofFileWith: .megabytes(10), to: branch)
        debts.borrowers.age(by: .month * 12)
    }

    private func heldBack(from branch: NodeID, partLeft: Double = 0.9) -> Int64 {
        let division = debts.divide(
            .gigabytes(5), AllowanceLimits(share: .gigabytes(10)), share: .gigabytes(10), in: .gigabytes(50),
            partOfPeriodLeft: partLeft)
        return (division.heldBack[branch] ?? .zero).bytes / 1_000_000
    }

    @Test mutating func `is this node's part of the largest loan, until that is repaid`() throws {
        offer(3_000)
        lend(4_000, to: star)
        #expect(heldBack(from: star) == 3_300 && heldBack(from: lender) == 0)
        debts = try Debts(wireBytes: debts.wireBytes)
        lend(1_000, to: lender)
        #expect(heldBack(from: star) == 2_300 && heldBack(from: lender) == 0)
        lend(2_400, to: lender)
        #expect(heldBack(from: star) == 0)
    }

    @Test mutating func `is for all that the lender offers, while a crowd wants more than is left`() {
        debts.borrowers.lend(.gigabytes(4), ofFileWith: .megabytes(10), to: star)
        #expect(heldBack(from: star) == 4_000)
        debts.borrowers.age(by: .month * 12)
        #expect(heldBack(from: star) == 0)
    }

    @Test mutating func `is not offered to all once a debtor's readers have come back`() {
        func offered() -> Int64 {
            debts.divide(
                .gigabytes(5), AllowanceLimits(share: .gigabytes(10)), share: .gigabytes(10), in: .gigabytes(50),
                partOfPeriodLeft: 0.9
            ).forAll.bytes / 100_000_000
        }
        offer(3_000)
        lend(4_000, to: star)
        debts.borrowers.age(by: .month * 12)
        #expect(offered() == 50)
        debts.borrowers.turnAway(fromFileWith: .megabytes(10), of: star)
        #expect((16...17).contains(offered()))
    }

    @Test mutating func `is not for a member that has only offered`() {
        debts.borrowers.lend(.gigabytes(4), ofFileWith: .megabytes(10), to: star)
        lend(100, to: lender)
        debts.borrowers.lend(.gigabytes(2), ofFileWith: .megabytes(10), to: star)
        #expect(heldBack(from: lender) == 4_300)
        offer(3_000)
        #expect(heldBack(from: lender) == 0)
    }

    @Test mutating func `includes what the node keeps for surprises`() {
        offer(3_000)
        lend(4_000, to: star)
        let division = debts.divide(
            .gigabytes(5), spare: .gigabytes(1), AllowanceLimits(share: .gigabytes(10)), share: .gigabytes(10),
            in: .gigabytes(50), partOfPeriodLeft: 0.9)
        #expect(
            division.released == .gigabytes(1) && division.forAll + (division.heldBack[star] ?? .zero) == .gigabytes(6))
        #expect(division.heldBack.mapValues { $0.bytes / 1_000_000 } == [star: 3_300])
    }

    @Test mutating func `is at most half, and falls as the period ends`() {
        offer(0)
        lend(5_000, to: star)
        #expect([0.9, 0.125, 0].map { heldBack(from: star, partLeft: $0) } == [4_300, 2_150, 0])
    }

    @Test mutating func `is nothing for a member that has never offered anything, or whose period has begun anew`() {
        lend(5_000, to: star)
        offer(0)
        offer(12_000)
        debts.lenders.note(star, of: nil, share: .gigabytes(20), offering: .zero)
        #expect(heldBack(from: star) == 0)
    }
}
