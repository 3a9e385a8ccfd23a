public import Primitives

// See Sources/Design/Copies.md#live-streams.
extension Posting {
    /// How long a segment of a live stream stays posted. Players need it for about twice the length of its playlist.
    public static let segmentLifetime = Duration.seconds(200)

    /// Whether it is a segment of a live stream. Only its lifetime shows that, since version 0.5.0 could read no further field.
    public var isSegment: Bool { Self.isSegment(postedAt: postedAt, expires: expires) }

    public static func isSegment(postedAt: WallTime, expires: WallTime?) -> Bool {
        expires.map { (segmentLifetime - .seconds(10)...segmentLifetime).contains($0 - postedAt) } ?? false
    }
}
