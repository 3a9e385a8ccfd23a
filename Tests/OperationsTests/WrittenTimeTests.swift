import Operations
import Primitives
import Testing

@Suite("A time in JSON") struct WrittenTimeTests {
    @Test(arguments: [0, 1_800_000_000_000, 253_402_300_799_000] as [Int64])
    func `is read back to the millisecond`(start: Int64) {
        let times = (start..<start + 1000).map { WallTime(milliseconds: $0) }
        #expect(times.filter { WallTime(iso8601: $0.iso8601) != $0 } == [])
    }
}
