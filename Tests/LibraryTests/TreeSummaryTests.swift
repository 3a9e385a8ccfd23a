import Primitives
import Testing

@testable import Library

struct TreeSummaryTests {
    @Test("No length of a replaced file is forgotten, however many there were", arguments: [10, 3000] as [Int64])
    func endedLengths(count: Int64) {
        var summary = TreeSummary(account: "a")
        let lengths = (1...count).map { ByteCount.megabytes(2 * $0) }
        summary.note(ended: lengths)
        #expect(lengths.allSatisfy(summary.mayHaveEnded))
        #expect(!summary.mayHaveEnded(.megabytes(2 * count - 1)))
    }
}
