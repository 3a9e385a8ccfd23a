import Edge
import Synchronization

/// Keeps the pages of visitors for a moment, so that a crowd costs little processor time.
final class PageCache: Sendable {
    /// Beyond this many pages, all are dropped. The longest feed has 3 MB; most pages have 10 kB.
    private static let limit = 32

    private struct State {
        var version = 0
        var since = ContinuousClock.now
        var responses: [String: WebResponse] = [:]
    }

    private let state = Mutex(State())

    /// - Parameter version: the version of the records that the page shows.
    func response(for key: String, version: Int, make: () async throws -> WebResponse) async rethrows -> WebResponse {
        let known = state.withLock { state in
            if version > state.version || .now - state.since > NodeConnection.longestAge
                || state.responses.count >= Self.limit
            {
                state = State(version: max(version, state.version))
            }
            return state.responses[key]
        }
        if let known { return known }
        let response = try await make()
        state.withLock { if $0.version == version { $0.responses[key] = response } }
        return response
    }
}
