import Primitives

/// How much of a file may wait in memory for one connection. Large buffers save processor time, but a slow reader only
/// fills them. So the first few connections get them at once, and others when they have shown that they are fast. They stay
/// until the connection ends, since the TLS handler never shrinks its buffer.
struct SendBuffers {
    /// A connection that takes so many bytes within a second is fast. A new client's kernel takes a third of this unread.
    private static let fastBytes: Int64 = 512 << 10

    var areLarge = false
    private var taken: Int64 = 0
    private var since = Instant.zero

    /// The most bytes that are copied at once. With a response head and the overhead of TLS, they fit into 128 or 32 KiB.
    var mostCopied: Int64 { areLarge ? 124 << 10 : 30 << 10 }
    /// The most unsent bytes in the kernel. A response counts as sent when the kernel has it all. With the 4 MiB that the
    /// kernel allows by itself, that would be true of many that nobody reads.
    var mostUnsent: Int { areLarge ? 256 << 10 : 32 << 10 }
    var isFast: Bool { taken >= Self.fastBytes }

    /// Counts bytes as they are handed to the channel.
    mutating func count(_ bytes: Int64) { taken += bytes }

    /// Call this when the socket has taken all counted bytes, and before `isFast`.
    mutating func advance(to now: Instant) {
        if now - since > .seconds(1) { (taken, since) = (0, now) }
    }
}
