public import Primitives
import Routing

/// A short download from the beginning of a file, by which this node measures a holder's line. Holders of every version
/// answer it, as they do a request for a copy.
public struct SampleRequest: Equatable, Sendable {
    public let holder: NodeID
    public let file: FileID
    public let length: ByteCount
    public let size: ByteCount

    public init(holder: NodeID, file: FileID, length: ByteCount, size: ByteCount) {
        (self.holder, self.file, self.length, self.size) = (holder, file, length, size)
    }

    /// The download is ended after this time, and what has arrived is used.
    public static let timeLimit = Duration.seconds(3)
    /// If nothing arrives between the two limits, the download has stalled.
    public static let stallLimit = Duration.seconds(8)
    public static let sizes = ByteCount.kibibytes(256)...ByteCount.mebibytes(2)

    /// The size of the samples of a holder with this share; nil if it cannot afford any.
    public static func size(forShare share: ByteCount) -> ByteCount? {
        share >= .megabytes(100) ? min(max(share / 1000, sizes.lowerBound), sizes.upperBound) : nil
    }
}

/// When the bytes of a sample have arrived.
public struct SampleTiming: Equatable, Sendable {
    private struct Mark: Equatable {
        let received: Double
        let seconds: Double
    }

    public enum Outcome: Sendable {
        case arrived
        /// It says nothing of readers: the holder is away, or has declined.
        case refused
        /// It has stalled or broken off, or something in front of the holder has answered with an error.
        case broken
    }

    public var outcome = Outcome.refused
    private var marks: [Mark] = []
    private var received = 0.0

    /// The fewest bytes between two marks, which bounds their number.
    private static let step = 1_400.0
    /// If a quarter of the sample takes fewer seconds than this, busy processors have as much effect as the line.
    private static let shortestQuarter = 0.02
    /// From a round trip of so many seconds on, a path can be told from a line.
    private static let longPath = 0.05

    public init() {}

    /// - Parameter time: since the request was made.
    public mutating func note(_ size: ByteCount, after time: Duration) {
        received += Double(size.bytes)
        guard marks.last.map({ received - $0.received >= Self.step }) ?? true else { return }
        marks.append(Mark(received: received, seconds: time.inSeconds))
    }

    /// The speed that the sample shows; nil if too little has arrived.
    ///
    /// TCP starts slowly and shapers allow a burst, so the first quarter is left out. Of the others, the median counts,
    /// because a disk or a lost packet can hold up one of them. While TCP is still starting, none takes longer than a
    /// round trip.
    /// - Parameter reported: what the holder says that its line has carried.
    public func speed(roundTrip: Duration?, reported: BitRate = .zero) -> LineSpeed? {
        limit(roundTrip: roundTrip).map {
            slowPath(roundTrip: roundTrip, reported: reported) == nil ? $0 : .atLeast($0.rate)
        }
    }

    /// The same for a web server, which may limit each download by pausing. A path makes few pauses longer than its round trip.
    /// - Parameter roundTrip: that of this very connection.
    public func speed(ofServerAt roundTrip: Duration?) -> LineSpeed? {
        guard let round = roundTrip?.inSeconds else { return speed(roundTrip: nil) }
        let later = marks.drop { $0.received < received / 4 }
        let pauses = zip(later, later.dropFirst()).map { $1.seconds - $0.seconds }.filter { $0 > round / 3 }
        return pauses.count { $0 > round * 1.15 } > pauses.count * 3 / 4
            ? limit(roundTrip: roundTrip) : speed(roundTrip: roundTrip)
    }

    /// Nil unless the path has held the sample back. Behind a full line, bytes arrive without a pause for several round trips.
    /// If lost packets keep TCP's window small, they arrive in one burst for each round trip.
    func slowPath(roundTrip: Duration?, reported: BitRate) -> SlowPath? {
        guard let speed = limit(roundTrip: roundTrip), speed.isMeasured, let first = marks.first,
            case let round = min(first.seconds, roundTrip?.inSeconds ?? first.seconds / 2), round >= Self.longPath
        else { return nil }
        // A sample can fill the line briefly before its first loss, so it takes more to contradict the holder.
        let rounds = speed.rate < reported * 0.7 ? 6.0 : 2
        var flowsSince = first.seconds
        for (before, mark) in zip(marks, marks.dropFirst()) {
            if mark.seconds - before.seconds > round / 3 { flowsSince = mark.seconds }
            if mark.seconds - flowsSince >= rounds * round { return nil }
        }
        return SlowPath(rate: speed.rate, roundTrip: .seconds(round))
    }

    private func limit(roundTrip: Duration?) -> LineSpeed? {
        guard marks.count >= 4, received >= 24_000, let first = marks.first, let last = marks.last else { return nil }
        let quarter = (last.received - first.received) / 4
        let times = (1...4).map { time(of: first.received + quarter * Double($0)) }
        let median = zip(times, times.dropFirst()).map { $1 - $0 }.sorted()[1]
        let seconds = max(1e-5, min(median, (times[3] - times[0]) / 3))
        let rate = BitRate(bytesPerSecond: quarter / seconds)
        // The first bytes take one round trip on an open connection, and about three on a new one, unless the holder
        // was busy. The given round trip may be only a prediction.
        let given = roundTrip?.inSeconds ?? .infinity
        let round = min(first.seconds, max(min(first.seconds / 3, 3 * given + 0.03), given))
        guard seconds <= max(Self.shortestQuarter, round * 1.25) else { return .measured(rate) }
        // Bytes that have waited behind a lost packet arrive all at once, so only the whole proves a speed.
        return .atLeast(min(rate, BitRate(bytesPerSecond: 4 * quarter / max(1e-3, last.seconds - first.seconds))))
    }

    private func time(of received: Double) -> Double {
        let index = max(1, marks.firstIndex { $0.received >= received } ?? marks.count - 1)
        let (before, after) = (marks[index - 1], marks[index])
        let part = (received - before.received) / (after.received - before.received)
        return before.seconds + (after.seconds - before.seconds) * part
    }
}
