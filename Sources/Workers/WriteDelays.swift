import Primitives

/// How long the last small writes have taken.
struct WriteDelays: Sendable {
    /// No disk falls asleep within this time.
    private static let awakeTime = Duration.seconds(60)
    private static let memory = Duration.seconds(3600)

    private var delays = [Duration](repeating: .zero, count: 5)
    private var lastEnd: Instant?
    /// When a write was last slow although it did not have to wake the disk.
    private var slowAt: Instant?

    var usual: Duration { delays.sorted()[delays.count / 2] }

    /// Readers would wait too long for several writes of a very slow disk, so one of those decides.
    mutating func note(from began: Instant, to end: Instant) {
        let weight = end - began >= .milliseconds(400) ? 3 : 1
        delays = Array(delays.dropFirst(weight)) + repeatElement(end - began, count: weight)
        if let lastEnd, began - lastEnd < Self.awakeTime, delays.suffix(4).allSatisfy({ $0 >= .milliseconds(200) }) {
            slowAt = end
        }
        if usual < .milliseconds(100) { slowAt = nil }
        lastEnd = end
    }

    /// Whether the operator should know. A single stall is not enough for that.
    func isSlow(at now: Instant) -> Bool { slowAt.map { now - $0 < Self.memory } ?? false }
}
