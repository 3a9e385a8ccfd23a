import Primitives
import Routing

/// What this node has learned about one member's line, and when it learns more.
struct MemberLine: Sendable {
    private(set) var report: LineReport?
    /// Nil if `report` is from before this node's start.
    private(set) var reportedAt: Instant?
    private(set) var sampled: LineSpeed?
    /// A file that the member has, and that this node may fetch for a sample.
    var file: (id: FileID, length: ByteCount)?
    /// The downloads that this node's router last supposed to be running there.
    var running = (count: 0, at: Instant.zero)
    var answers = TokenBucket()
    /// Limit the samples that this node takes on its own accord, and those that the member asks for.
    var ownSamples = TokenBucket()
    var wantedSamples = TokenBucket()
    /// Limits those that missing readers cause.
    var trials = TokenBucket()
    /// See `Member.sampledShare`.
    var share = ByteCount.zero
    var path: SlowPath?
    var sent = SentReaders()
    var received = ReceivedReaders()

    private var askedAt: Instant?
    private var unanswered = 0
    private var sampledAt: Instant?
    private var samplePause = SamplePause()
    private var outages = (count: 0.0, at: Instant.zero)

    /// A member that has not answered this many questions is asked only after `silentPause`.
    private static let unansweredLimit = 4
    private static let silentPause = Duration.seconds(600)

    init(reported: LineSpeed? = nil, sampled: LineSpeed? = nil) {
        report = reported.map { LineReport(speed: $0) }
        self.sampled = sampled
    }

    var known: KnownLine {
        var known = KnownLine(
            report ?? LineReport(speed: sampled ?? .unknown), at: reportedAt ?? .zero,
            sampled: sampled?.isMeasured == true ? sampled?.expected : nil,
            // A single outage says nothing about the next.
            outagesPerDay: max(0, outages.count - 1))
        (known.path, known.standing) = (path, sent.standing)
        return known
    }

    /// Whether anybody is known to have measured the line, or it has proven not to be slow.
    var isKnown: Bool {
        sampled != nil || report.map { $0.speed.isMeasured || $0.speed.rate >= .megabits(50) } ?? false
    }

    mutating func take(_ new: LineReport, at now: Instant) {
        if let report, SamplePause.differ(report.speed, new.speed) { samplePause = SamplePause() }
        (report, reportedAt, unanswered) = (new, now, 0)
    }

    /// Whether the member should be asked for a report, because the last one is older than `age`.
    func needsQuestion(age: Duration, at now: Instant) -> Bool {
        let pause = unanswered >= Self.unansweredLimit ? max(age, Self.silentPause) : age
        return reportedAt.map { now - $0 >= age } ?? true && askedAt.map { now - $0 >= pause } ?? true
    }

    mutating func noteQuestion(at now: Instant) { (askedAt, unanswered) = (now, unanswered + 1) }

    var wasSampleTried: Bool { sampledAt != nil }

    func isSampleDue(at now: Instant) -> Bool { sampledAt.map { now - $0 >= samplePause.length } ?? true }

    /// The downloads with which a sample would share the line.
    func rivals(at now: Instant) -> Int {
        let reported = reportedAt.map { now - $0 < .seconds(2) } == true ? report?.load.downloads ?? 0 : 0
        return max(reported, now - running.at < .seconds(2) ? running.count : 0)
    }

    /// - Parameter speed: nil if the sample has failed.
    mutating func noteSample(_ speed: LineSpeed?, beside rivals: Int, at now: Instant) {
        sampledAt = now
        let before = sampled
        if var speed {
            // The rivals have taken anything from nothing to an equal part. What was believed stays if it fits.
            let believed = report.map(\.speed.expected) ?? sampled?.expected ?? .fastest
            if speed.isMeasured {
                speed.rate = min(max(speed.rate, believed), speed.rate * Double(min(rivals, 64) + 1))
            }
            sampled = speed
        }
        samplePause.note(from: before ?? .unknown, to: sampled ?? .unknown)
    }

    mutating func noteOutage(at now: Instant) {
        fadeOutages(at: now)
        outages.count += 1
        sent.noteOutage()
    }

    /// Outages fade within about a day, so that their count is the daily rate.
    mutating func fadeOutages(at now: Instant) {
        guard outages.count > 0 else { return outages.at = now }
        outages = (outages.count * DeterministicMath.exp(-min(50, (now - outages.at).inSeconds / 86_400)), now)
    }
}

/// The time between two samples of a line. It doubles while they find nothing new.
struct SamplePause: Sendable {
    private(set) var length = Duration.seconds(5)

    private static let longest = Duration.seconds(3_600)

    static func differ(_ one: LineSpeed, _ other: LineSpeed) -> Bool {
        (one.isMeasured || other.isMeasured)
            && max(one.expected, other.expected) > min(one.expected, other.expected) * 1.3
    }

    mutating func note(from before: LineSpeed, to after: LineSpeed) {
        if Self.differ(before, after) { self = SamplePause() } else { lengthen() }
    }

    mutating func lengthen() { length = min(length * 2, Self.longest) }
}
