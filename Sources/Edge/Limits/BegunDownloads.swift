import Primitives
import Synchronization

/// Remembers which version of a path each reader has begun to download.
final class BegunDownloads: Sendable {
    struct Download {
        fileprivate let key: UInt64

        /// - Parameter reader: see `Reader.identity`.
        init(of path: [UInt8], query: String?, by reader: UInt64) {
            var hasher = Hasher()
            path.withUnsafeBytes { hasher.combine(bytes: $0) }
            hasher.combine(query)
            key = reader ^ UInt64(truncatingIfNeeded: hasher.finalize())
        }
    }

    struct Version: Equatable {
        let tag: FileID
        let length: ByteCount
        /// See `PathFile.lastWrite`.
        var lastWrite: Int?

        func hasSameBytes(as other: Version) -> Bool {
            tag == other.tag || lastWrite != nil && lastWrite == other.lastWrite
        }
    }

    /// Several people can share an address and a program, and one of them may have the new version's beginning from elsewhere.
    private static let memory = Duration.seconds(3600)

    /// The oldest entries make room. The table takes 0.4 MB.
    private let entries = Mutex(FixedSizeTable<(version: Version, seenAt: Instant)>(size: 4096))

    func begin(_ download: Download, of version: Version, at now: Instant) {
        entries.withLock { $0.set((version, now), for: download.key, rank: now.nanoseconds) }
    }

    /// The hour counts from now, since the download itself may have taken longer.
    func breakOff(_ download: Download, of version: Version, at now: Instant) {
        entries.withLock {
            if $0[download.key]?.version == version { $0.set((version, now), for: download.key, rank: now.nanoseconds) }
        }
    }

    func end(_ download: Download, of version: Version) {
        entries.withLock {
            if $0[download.key]?.version == version { $0.remove(download.key) }
        }
    }

    func forget(_ download: Download) {
        entries.withLock { $0.remove(download.key) }
    }

    func version(of download: Download, at now: Instant) -> Version? {
        guard let entry = entries.withLock({ $0[download.key] }), now - entry.seenAt < Self.memory else {
            return nil
        }
        return entry.version
    }
}
