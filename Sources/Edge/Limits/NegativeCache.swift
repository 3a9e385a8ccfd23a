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
    private let ends = Mutex(FixedSizeTable<Instant>(size: size))

    func contains(_ file: FileID, at now: Instant) -> Bool {
        ends.withLock { $0[Self.key(of: file)].map { now < $0 } ?? false }
    }

    func insert(_ file: FileID, at now: Instant) {
        let end = now + Self.lifetime
        ends.withLock { $0.set(end, for: Self.key(of: file), rank: end.nanoseconds) }
    }

    /// Anybody can ask for an ID that begins like that of a real file, so all of it is hashed.
    private static func key(of file: FileID) -> UInt64 {
        var hasher = Hasher()
        file.bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
        return UInt64(truncatingIfNeeded: hasher.finalize())
    }
}
