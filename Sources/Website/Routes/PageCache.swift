import Edge
import Library
import Synchronization

/// Keeps the pages of visitors for a moment, and makes each only once for all who ask at the same time. So a crowd costs
/// little processor time.
final class PageCache: Sendable {
    /// Beyond this many pages, the one that expires first is dropped. Most pages have 10 kB.
    private static let limit = 32
    /// A page is kept at least this many times as long as it took to make.
    private static let lifetimeFactor = 10

    private struct Key: Hashable {
        let name: String
        let version: Int
    }

    private struct State {
        var pages: [String: (response: WebResponse, version: Int, expires: ContinuousClock.Instant)] = [:]
        /// The visitors who wait for each page that is being made.
        var waiting: [Key: [CheckedContinuation<WebResponse?, any Error>]] = [:]
    }

    private let state = Mutex(State())

    /// - Parameter version: the version of the records that the page shows.
    func response(for name: String, version: Int, make: () async throws -> WebResponse) async throws -> WebResponse {
        let key = Key(name: name, version: version)
        if let known = try await known(key) { return known }
        let began = ContinuousClock.now
        let result: Result<WebResponse, any Error>
        do { result = .success(try await make()) } catch { result = .failure(error) }
        let expires = ContinuousClock.now + max(NodeConnection.longestAge, (.now - began) * Self.lifetimeFactor)
        state.withLock { [now = ContinuousClock.now] state in
            // The list of a large folder takes megabytes.
            for (name, page) in state.pages where page.expires < now { state.pages[name] = nil }
            if state.pages.count >= Self.limit, let first = state.pages.min(by: { $0.value.expires < $1.value.expires })
            {
                state.pages[first.key] = nil
            }
            state.pages[name] = try? (result.get(), version, expires)
            for visitor in state.waiting.removeValue(forKey: key) ?? [] {
                visitor.resume(with: result.map(Optional.some))
            }
        }
        return try result.get()
    }

    /// Nil if the caller has to make the page.
    private func known(_ key: Key) async throws -> WebResponse? {
        try await withCheckedThrowingContinuation { visitor in
            state.withLock { state in
                if let page = state.pages[key.name], page.version >= key.version, .now < page.expires {
                    visitor.resume(returning: page.response)
                } else if state.waiting[key]?.append(visitor) == nil {
                    state.waiting[key] = []
                    visitor.resume(returning: nil)
                }
            }
        }
    }
}
