public import Primitives

/// What a node remembers of one playlist of a live stream (RFC 8216). See Sources/Design/Copies.md#live-streams.
public struct LivePlaylist: Sendable {
    /// Each address once, the latest last.
    private var viewers: [(address: IPAddress, at: Instant)] = []
    /// Nil before the first version.
    private var listed: Set<String>?

    /// How long a playlist from another machine is sent without asking for it again.
    public static let lifetime = Duration.milliseconds(500)
    /// Copies cost one more download, so they pay from this many viewers on.
    private static let audience = 3
    /// Players ask again once for each segment.
    private static let viewerMemory = Duration.seconds(15)
    /// Players begin this many segments before the end.
    private static let newest = 3

    public init() {}

    public static func isPlaylist(_ path: some StringProtocol) -> Bool {
        path.prefix { $0 != "?" }.lowercased().hasSuffix(".m3u8")
    }

    /// Whether a playlist has segments, and may get more.
    public static func isLive(_ text: String) -> Bool {
        !segments(in: text).isEmpty && !text.contains("#EXT-X-ENDLIST")
    }

    public mutating func note(viewer: IPAddress, at now: Instant) {
        viewers = viewers.filter { $0.address != viewer }.suffix(Self.audience - 1) + [(viewer, now)]
    }

    public func hasAudience(at now: Instant) -> Bool {
        viewers.count { now - $0.at < Self.viewerMemory } == Self.audience
    }

    /// Takes the playlist's next version.
    /// - Returns: the addresses of the segments that it has added, as it writes them.
    public mutating func take(_ text: String) -> [String] {
        let segments = Self.segments(in: text)
        guard let before = exchange(&listed, with: Set(segments)) else { return [] }
        return segments.suffix(Self.newest).filter { !before.contains($0) }
    }

    private static func segments(in text: String) -> [String] {
        guard text.contains("#EXTINF") else { return [] }
        return text.split(whereSeparator: \.isNewline).filter { !$0.hasPrefix("#") }.map(String.init)
    }
}
