public import Primitives

/// What this node knows about a member's line, or about its own.
public struct KnownLine: Equatable, Sendable {
    /// The member's last report. For a member that sends none, it has only the speed that this node has sampled.
    public var report: LineReport
    public var reportedAt: Instant
    /// The speed at which this node has found the line's limit. No download is expected to be faster, whatever the
    /// member reports.
    public var sampled: BitRate?
    /// How often the member has vanished lately.
    public var outagesPerDay: Double
    public var doubt: Doubt?
    /// Set if the path between the member and this node has held the last sample back.
    public var path: SlowPath?
    public var standing = HolderStanding.complete

    public enum Doubt: Sendable {
        /// The line may well be faster than `report` says. It wins against lines of the same speed, so that readers find
        /// out.
        case mayBeFaster
        /// Its first sample is being taken. For these few seconds, it counts as the line of a home server.
        case mayBeSlow
    }

    public static let unknown = KnownLine(LineReport(speed: .unknown))

    public init(
        _ report: LineReport, at reportedAt: Instant = .zero, sampled: BitRate? = nil, outagesPerDay: Double = 0
    ) {
        self.report = report
        self.reportedAt = reportedAt
        self.sampled = sampled
        self.outagesPerDay = outagesPerDay
    }

    /// The speed of a single download on the idle line.
    public var speed: LineSpeed { report.speed.limited(to: sampled) }
}
