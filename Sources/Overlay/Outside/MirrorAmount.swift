public import Primitives

/// What a mirror may send in a period, and what it has been asked for. It reports nothing, so each reader counts in full.
public struct MirrorAmount: Sendable {
    /// Stands for the share of a mirror without a limit.
    public static let plenty = ByteCount(1 << 50)

    public var limit: ByteCount?
    public private(set) var used: ByteCount
    /// Whether it may have sent any amount since a backup. If so, nothing remains.
    public var isUnknown = false
    private var byReader = HeaviestEntries<UInt64, ByteCount>(limit: 4_096)

    public init(limit: ByteCount?, used: ByteCount = .zero) { (self.limit, self.used) = (limit, used) }

    var share: ByteCount { limit ?? Self.plenty }
    public var remaining: ByteCount { limit.map { isUnknown ? .zero : max(.zero, $0 - used) } ?? Self.plenty }

    /// A redirect costs its reader nothing, so a script in a loop would use up the amount within seconds.
    func suffices(for reader: UInt64?, ofFileWith length: ByteCount) -> Bool {
        remaining >= length && reader.flatMap { byReader.values[$0] } ?? .zero < max(share / 10, length * 3)
    }

    /// Returns false, and counts nothing, if less is left.
    public mutating func take(_ size: ByteCount, for reader: UInt64? = nil) -> Bool {
        guard size <= remaining else { return false }
        used = min(used + size, .max / 2)
        guard limit != nil, let reader else { return true }
        byReader.change(reader, new: .zero) { $0 += size }
        return true
    }

    mutating func giveBack(_ size: ByteCount) { used = max(.zero, used - size) }
}
