import Testing

@testable import Runtime

/// A test that waits for the limit of `hasten` exceeds its own.
@Suite(.timeLimit(.minutes(1))) struct CheckTimerTests {
    @Test func `an operator who looks does not wait for the next check until its turn`() async {
        let timer = CheckTimer(shortest: .milliseconds(50))
        let checking = Task {
            defer { timer.checked() }
            return await timer.next(after: .seconds(3_600))
        }
        await timer.hasten(within: .seconds(600))
        #expect(await checking.value == true)
    }

    @Test func `checks are not made closer together than is allowed, and nobody waits for one that is not due`() async {
        let timer = CheckTimer(shortest: .seconds(3_600))
        timer.checked()
        let checking = Task { await timer.next(after: .seconds(7_200)) }
        await timer.hasten(within: .seconds(600))
        checking.cancel()
        #expect(await checking.value == nil)
    }

    @Test func `a pause that nobody ends lasts its time`() async {
        #expect(await CheckTimer(shortest: .zero).next(after: .milliseconds(1)) == false)
    }
}
