import Primitives
import Synchronization

/// Files that were not found a moment ago: further requests for them are answered without asking other nodes.
final class NegativeCache: Sendable {
    /// The number of files remembered: enough for the look-ups of a few seconds, even at a rate far above any real one.
    /// They use half a megabyte.
    static let size = 8192
    /// How long a file counts as not found. The catalogue remembers a failed look-up for at least 5 s. If the lifetime
    /// were longer than that, this node would take longer to find a newly posted file.
    static let lifetime = Duration.seconds(5)

    /// The time from which each file may be looked up again.
    private let ends = Mutex(FixedSizeTable<FileID, Instant>(size: size))

    func contains(_ file: FileID, at now: Instant) -> Bool { ends.withLock { $0[file].map { now < $0 } ?? false } }

    func insert(_ file: FileID, at now: Instant) {
        let end = now + Self.lifetime
        ends.withLock { $0.set(end, for: file, rank: end.nanoseconds) }
    }
}
