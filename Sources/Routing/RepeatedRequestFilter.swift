import Primitives

/// Recently redirected requests, by file and by the client's network. Link previews, double clicks and download
/// managers request a file several times, but download it once or never. So the router counts only the first request
/// when it estimates how much allowance a holder has left.
///
/// The table has a fixed size: a newer request replaces an older one in the same slot.
struct RepeatedRequestFilter: Sendable {
    private struct Slot {
        var key: UInt64 = 0
        var until = Instant.zero
    }

    private static let size = 4_096
    private var slots: [Slot] = []

    /// Whether this is the first request for the file from this network within `lifetime`.
    mutating func isFirst(_ file: FileID, from network: UInt64, at now: Instant, for lifetime: Duration) -> Bool {
        if slots.isEmpty { slots = Array(repeating: Slot(), count: Self.size) }
        let key = SeededGenerator.mix(file.bytes.words.0 ^ SeededGenerator.mix(network))
        let place = Int(key % UInt64(Self.size))
        if slots[place].key == key, slots[place].until > now { return false }
        slots[place] = Slot(key: key, until: now + lifetime)
        return true
    }
}
