import Allowance
import Primitives
import Testing

@testable import Runtime

@Suite struct ClockSentenceTests {
    private let now = WallTime(milliseconds: 1_790_000_000_000)

    @Test func `an allowance from the future is told with its dates`() {
        let period = Period(
            starts: WallTime(milliseconds: 1_793_491_200_000), ends: WallTime(milliseconds: 1_796_083_200_000))
        #expect(
            period.warning(at: now)
                == """
                The allowance record is for a period that begins on 2026-11-01. By this computer's clock, that is in \
                the future, so no new allowance is granted before 2026-12-01; correct the clock if it is wrong, or \
                wait for that date if it was wrong before.
                """)
    }

    @Test(arguments: [-86_400, 0, 60])
    func `an allowance of now is none of them`(offset: Int64) {
        let starts = now + .seconds(offset)
        #expect(Period(starts: starts, ends: starts + .seconds(2_592_000)).warning(at: now) == nil)
    }
}
