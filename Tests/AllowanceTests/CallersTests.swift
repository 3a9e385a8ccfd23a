import Allowance
import Primitives
import Testing

@Suite("Who gets a connection") struct CallersTests {
    @Test(arguments: [
        AllowanceLimits(share: .gigabytes(1)), AllowanceLimits(share: .gigabytes(8), daily: .gigabytes(1)),
    ])
    func `resets end before they reach the overlay's part, and members are heard until that is spent`(
        limits: AllowanceLimits
    ) {
        let callers = [(989, 0), (990, 0), (990, 9), (990, 10)].map { (serving: Int64, overlay: Int64) in
            let spent = ClassTotals(serving: .megabytes(serving), overlay: .megabytes(overlay))
            return AllowanceMeter(limits: limits, spent: spent, durable: spent).usage.callers
        }
        #expect(callers == [.everybody, .members, .members, .nobody])
    }
}
