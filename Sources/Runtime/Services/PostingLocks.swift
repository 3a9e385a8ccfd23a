import Primitives
import Synchronization

/// Runs posts of the same content one after another, since each post depends on the changes made by the post before it.
final class PostingLocks: Sendable {
    private struct Line {
        /// The number of posts that are waiting or running.
        var count = 0
        /// Ends when the last of these posts ends.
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
