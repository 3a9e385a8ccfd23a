import Primitives
import Synchronization
import Workers

/// Slows a post of many files while a crowd of readers needs the processor.
final class ReadersFirst: Sendable {
    /// How many responses the public server had sent at some time.
    struct Count {
        let responses: Int
        let at: Instant
    }

    /// Responses a second. Members that copy files cause fewer.
    private static let crowd = 3_000.0
    /// How long each file waits: about ten times what posting it and sending a copy take.
    private static let pause = Duration.milliseconds(30)
    /// An older count says nothing about the present readers.
    private static let countLifetime = Duration.seconds(10)

    private let responses: @Sendable () -> Int
    private let clock = SystemClock()
    /// From before the last pause. The post itself slows readers, so its own time alone could hide a crowd.
    private let last = Mutex<Count?>(nil)

    init(responses: @escaping @Sendable () -> Int) {
        self.responses = responses
    }

    func giveWay<Value>(afterPosting files: Int, _ post: () async throws -> Value) async rethrows -> Value {
        let before = Count(responses: responses(), at: clock.now)
        let value = try await post()
        let after = Count(responses: responses(), at: clock.now)
        let pause = Self.pause(
            for: files, last: last.withLock { exchange(&$0, with: after) }, before: before, after: after)
        if pause > .zero { try? await Task.sleep(for: pause) }
        return value
    }

    static func pause(for files: Int, last: Count?, before: Count, after: Count) -> Duration {
        let first = last.flatMap { before.at - $0.at < countLifetime ? $0 : nil } ?? before
        let isCrowded = Double(after.responses - first.responses) > crowd * ((after.at - first.at) / .seconds(1))
        return isCrowded ? pause * files : .zero
    }
}
