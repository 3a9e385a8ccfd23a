import Synchronization
import Testing

@testable import Runtime

@Suite struct PeerQuestionsTests {
    /// Stands for a member that does not answer. The test fails unless the question is cancelled.
    private static func staySilent() async {
        await #expect(throws: CancellationError.self) { try await Task.sleep(for: .seconds(30)) }
    }

    /// Runs the body with a limit that it must not wait for. The test fails if it does.
    private static func withoutWaiting(_ body: (_ limit: Duration) async -> Void) async {
        await withDiscardingTaskGroup { group in
            group.addTask { await staySilent() }
            await body(.seconds(40))
            group.cancelAll()
        }
    }

    @Test(.timeLimit(.minutes(1))) func `no look waits for who is silent, and what fell due meanwhile is asked once`()
        async
    {
        let asked = Mutex(0)
        var (looks, silentLooks) = (0, 0)
        // Twenty looks while the second question gets no answer.
        let look: () async -> Bool? = {
            looks += 1
            if asked.withLock({ $0 }) == 2 { silentLooks += 1 }
            return silentLooks <= 20 ? true : nil
        }
        await PeerQueries.asked(after: look, every: .milliseconds(10)) {
            let isFirst = asked.withLock { count in
                count += 1
                return count == 1
            }
            if isFirst { try? await Task.sleep(for: .milliseconds(100)) } else { await Self.staySilent() }
        }
        #expect(looks > silentLooks && silentLooks == 21)
        #expect(asked.withLock { $0 } == 2)
    }

    @Test(.timeLimit(.minutes(1))) func `four that are silent are waited for together, and no longer than the limit`()
        async
    {
        let asked = Mutex<Set<Int>>([])
        let start = ContinuousClock.now
        let answer: Int? = await PeerQueries.first(of: [0, 1, 2, 3], within: .milliseconds(200)) { member in
            asked.withLock { _ = $0.insert(member) }
            await Self.staySilent()
            return nil
        }
        #expect(answer == nil && asked.withLock { $0 } == [0, 1, 2, 3])
        #expect(ContinuousClock.now - start >= .milliseconds(200))
    }

    @Test(.timeLimit(.minutes(1))) func `the first that has something to say is believed, however many are silent`()
        async
    {
        for answering in 0..<4 {
            await Self.withoutWaiting { limit in
                let answer = await PeerQueries.first(of: [0, 1, 2, 3], within: limit) { member -> Int? in
                    guard member != answering else { return member }
                    if member % 2 == 0 { await Self.staySilent() }
                    return nil
                }
                #expect(answer == answering)
            }
        }
    }

    @Test(.timeLimit(.minutes(1)))
    func `where all have nothing to say, or nobody is there, nobody waits for the limit`() async {
        for members in [[], [0], [0, 1, 2, 3]] as [[Int]] {
            let asked = Mutex<[Int]>([])
            await Self.withoutWaiting { limit in
                let answer: Int? = await PeerQueries.first(of: members, within: limit) { member in
                    asked.withLock { $0.append(member) }
                    return nil
                }
                #expect(answer == nil)
            }
            #expect(asked.withLock { $0.sorted() } == members)
        }
    }
}
