/// Slows a post of many files while a crowd of readers needs the processor.
struct ReadersFirst: Sendable {
    /// How many responses the public server has sent.
    let responses: @Sendable () -> Int

    /// Responses a second. Members that copy files cause fewer.
    private static let crowd = 3_000.0
    /// The most that each file waits: about ten times what posting it and sending a copy take.
    private static let pause = Duration.milliseconds(20)
    private static let step = Duration.milliseconds(100)

    func giveWay<Value>(afterPosting files: Int, _ post: () async throws -> Value) async rethrows -> Value {
        var (counted, since) = (responses(), ContinuousClock.now)
        let value = try await post()
        let end = ContinuousClock.now + Self.pause * files
        while .now < end, !Task.isCancelled, Double(responses() - counted) > Self.crowd * ((.now - since) / .seconds(1))
        {
            (counted, since) = (responses(), .now)
            try? await Task.sleep(for: Self.step)
        }
        return value
    }
}
