/// Waits for a condition that no event reports, by checking it repeatedly.
enum Polling {
    /// Checks every 20 milliseconds, for about ten seconds.
    /// - Returns: whether the condition was met in time.
    static func wait(until isMet: () async -> Bool) async throws -> Bool {
        for _ in 0..<500 {
            if await isMet() { return true }
            try await Task.sleep(for: .milliseconds(20))
        }
        return false
    }
}
