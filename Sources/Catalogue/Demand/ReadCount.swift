public import Primitives

/// How often a file was downloaded lately. A download counts half after a week, since most files of an archive are read
/// too rarely to be compared by `RecentBytes`.
public struct ReadCount: Sendable {
    private var count = 0.0
    private var at = Instant.zero

    private static let rate = 0.693_147_180_559_945_3 / (7 * 86_400e9)

    public init() {}

    public func count(at now: Instant) -> Double {
        count * DeterministicMath.exp(-Self.rate * Double(max(0, now.nanoseconds - at.nanoseconds)))
    }

    public mutating func add(_ downloads: Double, at now: Instant) {
        count = count(at: now) + downloads
        at = now
    }
}
