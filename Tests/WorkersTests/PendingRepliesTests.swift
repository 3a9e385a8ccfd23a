import Testing

@testable import Workers

@Suite struct PendingRepliesTests {
    @Test func `who waits gets what comes`() async {
        let waiting = PendingReplies<Int, String>()
        let value = await waiting.value(for: 1, within: .seconds(10)) { waiting.fulfil(1, with: "one") }
        #expect(value == "one")
    }

    @Test func `everybody who waits for a thing gets it`() async {
        let waiting = PendingReplies<Int, Int>()
        let values = await withTaskGroup(of: Int?.self) { group in
            let (begun, begin) = AsyncStream.makeStream(of: Void.self)
            for _ in 0..<5 {
                group.addTask { await waiting.value(for: 7, within: .seconds(10)) { begin.yield() } }
            }
            var count = 0
            for await _ in begun {
                count += 1
                if count == 5 { break }
            }
            waiting.fulfil(7, with: 49)
            return await group.reduce(into: []) { $0.append($1) }
        }
        #expect(values == [49, 49, 49, 49, 49])
    }

    @Test func `nothing came in time`() async {
        let waiting = PendingReplies<Int, Int>()
        #expect(await waiting.value(for: 1, within: .milliseconds(20)) {} == nil)
        // A value that comes too late does no harm.
        waiting.fulfil(1, with: 1)
    }

    @Test func `who is cancelled waits no longer`() async {
        let waiting = PendingReplies<Int, Int>()
        let task = Task { await waiting.value(for: 1, within: .seconds(60)) {} }
        task.cancel()
        #expect(await task.value == nil)
    }
}
