import Allowance
import GRDB
import Primitives

extension GRDB.Database {
    func write(_ demand: OwnDemand) throws {
        let numbers = [
            demand.taken.bytes, demand.observed.wholeMilliseconds, demand.served.bytes,
            demand.periodStarts.milliseconds,
        ]
        try set(numbers.map { String($0) }.joined(separator: " "), for: .ownDemand)
    }

    /// Without a readable record, the node learns its demand anew.
    func ownDemand() throws -> OwnDemand {
        let numbers = try setting(.ownDemand)?.split(separator: " ").compactMap { Int64($0) } ?? []
        guard numbers.count == 4 else { return OwnDemand() }
        return OwnDemand(
            taken: ByteCount(numbers[0]), observed: .milliseconds(numbers[1]), served: ByteCount(numbers[2]),
            periodStarts: WallTime(milliseconds: numbers[3]))
    }
}
