import Membership
public import Primitives
import Routing

/// Finds the speed of this node's own line.
///
/// Whatever the node sends can only raise the speed, since a slow transfer may be due to its reader. Slow transfers
/// make the node ask a member for a sample, and only that can lower the speed.
public struct LineGauge: Sendable {
    /// The speed without regard to `bound`.
    private(set) var found: LineSpeed
    /// The lower of the settings `rate` and `uplink`.
    var bound: BitRate?
    private var reading = LineReading.idle
    private var readAt = Instant.zero
    /// The highest rate of the last few seconds.
    private var peak = (rate: BitRate.zero, at: Instant.zero)
    /// The readings since the line last reached its speed, in which transfers wanted more than they got.
    private var slowReadings = 0
    /// A sample may have shown the speed of its receiver's line. For this many readings, or until a transfer is as fast,
    /// the node takes readers that a holder of the same speed would get.
    private var trialReadings = 0
    private var fullSince: Instant?
    /// When readers last had to share the full line for a while.
    public private(set) var heldReadersBackAt: Instant?

    private static let peakMemory = Duration.seconds(4)
    private static let readingsForDoubt = 3
    private static let readingsOfTrial = 60
    /// The part of its speed from which a line counts as full.
    private static let full = 0.7
    /// The fewest downloads that count as a crowd, and how long it has to fill the line until the owner is told.
    private static let crowd = 3
    private static let crowdTime = Duration.seconds(10)

    init(_ speed: LineSpeed = .unknown) { found = speed }

    public var speed: LineSpeed { found.limited(to: bound) }

    public var report: LineReport {
        LineReport(speed: speed, used: reading.rate, load: reading.load, ownLoad: reading.ownLoad)
    }

    /// For a member, which takes it as fresh: without what has been sent since the last reading.
    func report(at now: Instant) -> LineReport {
        let sent = ByteCount(Int64(reading.rate.bytesPerSecond * min(now - readAt, LineReading.interval).inSeconds))
        var report = report
        report.load.backlog = max(.zero, report.load.backlog - sent)
        report.ownLoad.backlog = min(report.ownLoad.backlog, report.load.backlog)
        return report
    }

    var known: KnownLine {
        var known = KnownLine(report, at: readAt)
        if trialReadings > 0, bound ?? .fastest > found.rate * 1.5 { known.doubt = .mayBeFaster }
        return known
    }

    /// Whether a member should take a sample.
    var isInDoubt: Bool { slowReadings >= (speed.isMeasured ? Self.readingsForDoubt : 1) }

    /// The load for the status, which is only shown to people: 0 for fewer than 8 downloads, and one more each time their
    /// number doubles. A full line has the highest class.
    var loadClass: UInt8 {
        let doublings = UInt8(Int.bitWidth - (reading.load.downloads / 8).leadingZeroBitCount)
        return fullSince != nil ? ResourceStatus.heaviestLoad : min(ResourceStatus.heaviestLoad, doublings)
    }

    mutating func read(_ new: LineReading, at now: Instant) {
        (reading, readAt) = (new, now)
        if new.rate >= peak.rate || now - peak.at > Self.peakMemory { peak = (new.rate, now) }
        // A line that is much faster than it was measured has changed, and may be faster still.
        if new.rate > found.rate * 1.5 { (found.isMeasured, trialReadings) = (false, 0) }
        found.rate = max(found.rate, new.rate)
        let isFull = new.rate >= speed.expected * Self.full
        if new.load.downloads > 0 {
            slowReadings = isFull ? 0 : slowReadings + 1
            trialReadings = isFull ? 0 : max(0, trialReadings - 1)
        }
        fullSince =
            new.load.downloads >= Self.crowd && (isFull || fullSince != nil && !isInDoubt) ? fullSince ?? now : nil
        if let fullSince, now - fullSince >= Self.crowdTime, new.rate < .megabits(25) * Double(new.load.downloads) {
            heldReadersBackAt = now
        }
    }

    /// - Parameter wasWanted: whether this node has asked for the sample. No member can make it slow on its own accord.
    mutating func take(_ sample: LineSample, wasWanted: Bool, at now: Instant) {
        slowReadings = 0
        // The sample has shared the line with whatever else was sent.
        let rate = max(sample.rate, now - peak.at <= Self.peakMemory ? peak.rate : .zero)
        if sample.limit == .length {
            found = rate > found.rate * 1.5 ? .atLeast(rate) : found
        } else if rate >= found.rate * Self.full {
            let isNews = !found.isMeasured || rate > found.rate * 1.5
            if isNews, sample.limit == .eitherLine { trialReadings = Self.readingsOfTrial }
            found = .measured(max(rate, (wasWanted ? found.rate * 0.9 : found.rate)))
        } else if wasWanted, sample.limit == .sendersLine {
            found = .measured(rate)
        }
    }
}
