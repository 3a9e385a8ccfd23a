import Primitives

/// How long the disk takes to record a lease. Sending waits when a lease ends before the next one is recorded, so a slow disk needs
/// larger ones, which are ready before a download begins.
public struct DiskDelay: Hashable, Sendable {
    /// Readers do not notice less.
    private static let least = Duration.milliseconds(50)
    /// A lease is renewed at its half, and its write may have to wait for another one.
    private static let writesInLease = 4.0
    /// In a second: a line of 1 Gbit/s, and 1,300 redirects.
    private static let expected = ClassTotals(serving: .megabytes(125), answers: .megabytes(1))

    /// Zero for a fast disk. Otherwise it is rounded up to a power of two of `least`, and so changes rarely.
    public let duration: Duration

    public static let none = DiskDelay(.zero)

    public init(_ measured: Duration) {
        duration =
            measured < Self.least
            ? .zero : (1...10).lazy.map { Self.least * (1 << $0) }.first { $0 >= measured } ?? Self.least * 1024
    }

    /// - Parameter usual: what the class sends in a second.
    func lease(insteadOf usual: ByteCount, for kind: TrafficClass) -> ByteCount {
        guard duration > .zero, kind != .overlay else { return usual }
        let needed = Double(max(usual, Self.expected[kind]).bytes) * duration.inSeconds * Self.writesInLease
        return max(usual, min(ByteCount(clamping: needed), AllowanceLimits.largestShare))
    }
}
