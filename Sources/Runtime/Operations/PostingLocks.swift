import Primitives
import Synchronization

/// Lets only one request at a time post the same content, since each request depends on the changes made by the one
/// before it.
final class PostingLocks: Sendable {
    private struct Line {
        /// The number of requests that are waiting or running.
        var count = 0
        /// A task that ends when the last of these requests ends.
        var end: Task<Void, Never>?
    }

    private let lines = Mutex<[FileID: Line]>([:])

    func isLocked(_ file: FileID) -> Bool { lines.withLock { $0[file] != nil } }

    func perform<Value: Sendable>(
        for files: Set<FileID>, _ work: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        let task = lines.withLock { lines in
            let before = files.compactMap { lines[$0]?.end }
            let task = Task {
                for earlier in before { await earlier.value }
                return try await work()
            }
            let end = Task { _ = await task.result }
            for file in files { lines[file] = Line(count: (lines[file]?.count ?? 0) + 1, end: end) }
            return task
        }
        defer {
            lines.withLock { lines in
                for file in files {
                    lines[file]?.count -= 1
                    if lines[file]?.count == 0 { lines[file] = nil }
                }
            }
        }
        return try await task.value
    }
}
