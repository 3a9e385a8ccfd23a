import Library
import Testing

@Suite("A callback") struct CallbackTests {
    @Test func `needs no more stack after a million readings`() {
        let callback = Callback<@Sendable () -> Int>({ 0 })
        callback.value = { 7 }
        for _ in 0..<1_000_000 { _ = callback.value }
        #expect(callback.value() == 7)
    }
}
