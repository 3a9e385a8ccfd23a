import Primitives
import Testing

@testable import Runtime

@Suite struct ReadersFirstTests {
    private func count(_ responses: Int, at second: Int) -> ReadersFirst.Count {
        ReadersFirst.Count(responses: responses, at: .zero + .seconds(second))
    }

    @Test(arguments: [(100, 0), (10_000, 3)])
    func `a post waits only for a crowd`(responses: Int, seconds: Int) {
        #expect(
            ReadersFirst.pause(for: 100, last: nil, before: count(0, at: 0), after: count(responses, at: 1))
                == .seconds(seconds))
    }

    @Test(arguments: [(3, 3), (60, 0)])
    func `a crowd that the post holds up counts, but not an old one`(age: Int, seconds: Int) {
        let pause = ReadersFirst.pause(
            for: 100, last: count(0, at: 0), before: count(1_000_000, at: age), after: count(1_000_000, at: age + 1))
        #expect(pause == .seconds(seconds))
    }
}
