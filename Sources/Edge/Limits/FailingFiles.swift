public import Primitives
internal import Synchronization

/// This node's own files for which a reader has lately found no holder, so that `status` can name them.
public final class FailingFiles: Sendable {
    private let latest = Mutex<[FileID: Instant]>([:])
    /// Further files are not remembered until others are forgotten.
    private static let limit = 256
    private static let memory = Duration.seconds(120)

    func note(_ file: FileID, at now: Instant) {
        latest.withLock { if $0.count < Self.limit || $0[file] != nil { $0[file] = now } }
    }

    /// Call this regularly, since it also forgets the older ones.
    public func current(at now: Instant) -> Set<FileID> {
        latest.withLock { latest in
            latest = latest.filter { now - $0.value < Self.memory }
            return Set(latest.keys)
        }
    }
}
