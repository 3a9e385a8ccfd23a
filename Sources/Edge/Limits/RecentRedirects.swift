import Primitives
import Routing
import Synchronization

/// Remembers for a short time the holders to which each client was redirected. A client that requests the same bytes
/// again has perhaps not reached the holder, although other clients do. So the client is redirected to another holder.
///
/// A client is identified by its address, its `User-Agent` and the requested bytes, so that a player or download
/// manager that opens several ranges does not count as repeating its request. Many readers behind one address may still
/// look like one client. So after a few requests (`crowd`), the client is redirected to the best holder again.
final class RecentRedirects: Sendable {
    /// The number of clients remembered: enough for 27 redirected clients per second within `memory`. They use 0.2 MB.
    static let size = 4096
    /// How long a client is remembered: as long as a browser or the system waits for a connection before it gives up.
    static let memory = Duration.seconds(150)
    /// Requests that follow each other within this time count as parallel connections of one client, since no client
    /// gives up on a holder so soon.
    static let together = Duration.milliseconds(500)
    /// After this many requests, no holder is avoided any more: the client is probably many readers behind one address,
    /// or has tried all holders.
    static let crowd = 6

    /// A client and the bytes it requests.
    struct Reader: Sendable {
        fileprivate let hash: UInt64

        init(file: FileID, bytes: Range<Int64>, by client: KnownReaders.Reader) {
            let first = SeededGenerator.mix(client.key(for: file) ^ UInt64(bitPattern: bytes.lowerBound))
            hash = SeededGenerator.mix(first ^ UInt64(bitPattern: bytes.upperBound))
        }
    }

    private struct Entry {
        var last = Instant.zero
        var requests = 0
        /// The holders that the client was redirected to, the latest at the end.
        var holders: [3 of ShortID?] = [nil, nil, nil]
    }

    private let entries = Mutex(FixedSizeTable<Entry>(size: size))

    /// Holders that this client has apparently not reached.
    func avoided(by reader: Reader, at now: Instant) -> [ShortID] {
        guard let entry = entries.withLock({ $0[reader.hash] }), now - entry.last <= Self.memory,
            entry.requests < Self.crowd
        else { return [] }
        return entry.holders.indices.dropLast(now - entry.last < Self.together ? 1 : 0).compactMap { entry.holders[$0] }
    }

    func redirected(_ reader: Reader, to holder: ShortID, at now: Instant) {
        entries.withLock { entries in
            var entry = entries[reader.hash] ?? Entry()
            if now - entry.last > Self.memory { entry = Entry() }
            entry.last = now
            entry.requests = min(entry.requests + 1, Self.crowd)
            let (dropped, last) = (
                entry.holders.indices.first { entry.holders[$0] == holder } ?? 0, entry.holders.count - 1
            )
            for index in dropped..<last { entry.holders[index] = entry.holders[index + 1] }
            entry.holders[last] = holder
            entries.set(entry, for: reader.hash, rank: now.nanoseconds)
        }
    }
}
