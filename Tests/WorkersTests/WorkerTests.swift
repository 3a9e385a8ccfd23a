import Primitives
import Testing

@testable import Library
@testable import Workers

@Suite(.timeLimit(.minutes(5))) struct WorkerTests {
    /// Sleeping moves the time on at once.
    private struct JumpingClock: WorkerClock {
        let time = Watched(Instant.zero)

        var now: Instant { time.value }
        func sleep(until instant: Instant) { time.withLock { $0 = max($0, instant) } }
    }

    private let clock = JumpingClock()

    @Test func `rests as long as each step says, or only for its spacing if it is woken`() async {
        let worker = Worker(spacing: .seconds(2), clock: clock)
        var times: [Duration] = []
        await worker.run(after: .seconds(5)) {
            times.append(clock.now - .zero)
            worker.wake(ifChanged: [times.count < 2 ? "a" : "b"])
            return times.count < 4 ? .seconds(100) : nil
        }
        #expect(times == [5, 105, 107, 207].map { .seconds($0) })
    }

    @Test func `repeats a failed step after growing pauses, and shows its error meanwhile`() async {
        struct Full: Error {}
        let shown = Watched<[String?]>([])
        let background = BackgroundWork { sentence in shown.withLock { $0.append(sentence) } }
        let times = await Task {
            var times: [Duration] = []
            await Worker(clock: clock).run("save", in: background, retryingWithin: .seconds(5)) {
                times.append(clock.now - .zero)
                guard times.count == 6 else { throw Full() }
                withUnsafeCurrentTask { $0?.cancel() }
                return .zero
            }
            return times
        }.value
        #expect(times == [0, 1, 3, 7, 12, 17].map { .seconds($0) })
        #expect(shown.value == ["This node cannot save, and keeps trying: Full()", nil])
    }

    @Test func `lets others wait for a step, unless that may not begin in time`() async {
        let (worker, steps) = (Worker(spacing: .seconds(7200)), Watched(0))
        let task = Task {
            await worker.run(after: .seconds(7200)) {
                steps.withLock { $0 += 1 }
                return .seconds(7200)
            }
        }
        for _ in 0..<2 {
            await worker.hasten(within: .seconds(3600))
            #expect(steps.value == 1)
        }
        task.cancel()
        await task.value
        #expect(steps.value == 1)
    }
}
