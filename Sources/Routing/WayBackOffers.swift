import Primitives

/// The bytes of the readers whom this node has lately offered a `WayBack`. Such a reader has no redirect left when it returns,
/// so these bytes must not go to readers whom another holder could serve.
struct WayBackOffers: Sendable {
    /// An offer needs room for so many downloads, since other threads may have admitted readers whose bytes are not reserved yet.
    static let margin: Int64 = 4
    /// An offer counts for at least this time, and for less than twice as long.
    private static let lifetime = Duration.seconds(5)

    private var (current, previous) = (ByteCount.zero, ByteCount.zero)
    private var ends = Instant.zero

    func open(at now: Instant) -> ByteCount {
        now < ends ? current + previous : now < ends + Self.lifetime ? current : .zero
    }

    mutating func add(_ size: ByteCount, at now: Instant) {
        if now >= ends {
            (current, previous) = (.zero, open(at: now))
            ends = (previous > .zero ? ends : now) + Self.lifetime
        }
        current += size
    }
}
