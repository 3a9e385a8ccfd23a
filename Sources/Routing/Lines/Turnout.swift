/// How much a reader counts whom this node sends to a holder. Crawlers and scripts often do not follow a redirect. If
/// they counted fully, the holder's line would seem full, and real readers would go to worse holders or to the publisher.
struct Turnout: Sendable {
    /// Between 0 and 1.
    private(set) var weight = 1.0
    /// Whether the last report has shown far less than was expected.
    private var wasMissed = false

    /// The weight falls by this factor at a time, and a report must fall short by as much.
    private static let step = 8.0
    private static let lowestWeight = 1.0 / 512
    /// Fewer downloads can all have ended by chance.
    private static let fewestDownloads = 4.0
    /// The part of a second's requests that a report has to show before they count fully again.
    private static let leastShown = 1.0 / 64

    /// Learns from a new report. A single one proves nothing, since a crowd may still be on its way.
    /// - Parameter requested: the bytes a second that the readers who were sent since the last report have asked for.
    mutating func compare(_ reported: LineModel.Load, with expected: LineModel.Load, requested: Double) {
        let isMissed =
            expected.downloads >= Self.fewestDownloads * weight && reported.backlog < expected.backlog / Self.step
        if isMissed, wasMissed { weight = max(Self.lowestWeight, weight / Self.step) }
        // Hardly anything is expected at a low weight, so any small transfer, such as a copy, would exceed that.
        if reported.backlog > max(expected.backlog / 2, requested * Self.leastShown) { weight = 1 }
        wasMissed = isMissed
    }
}
