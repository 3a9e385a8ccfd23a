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

    func perform<Value: Sendable>(
        for file: FileID, _ work: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        let task = lines.withLock { lines in
            let before = lines[file]?.end
            let task = Task {
                await before?.value
                return try await work()
            }
            lines[file, default: Line()].count += 1
            lines[file]?.end = Task { _ = await task.result }
            return task
        }
        defer {
            lines.withLock { lines in
                lines[file]?.count -= 1
                if lines[file]?.count == 0 { lines[file] = nil }
            }
        }
        return try await task.value
    }
}
