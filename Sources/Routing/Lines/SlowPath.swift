public import Primitives

/// A long path on which lost packets keep a connection slower than the lines at its ends. Readers who are as far from a holder
/// are expected to fare no better.
public struct SlowPath: Equatable, Sendable {
    /// Bytes a second, and seconds.
    let rate: Double
    private let roundTrip: Double

    /// What an unknown long path costs on average: most lose nothing, and some are ten times as slow as this (a guess).
    static let presumed = SlowPath(rate: .megabits(30), roundTrip: .milliseconds(120))

    public init(rate: BitRate, roundTrip: Duration) {
        (self.rate, self.roundTrip) = (max(rate, LineSpeed.slowest).bytesPerSecond, roundTrip.inSeconds)
    }

    /// The seconds for one byte over a path with another round trip. With the same loss, they grow with the round trip (Mathis
    /// et al., 1997). A shorter path probably does not have the lossy part at all.
    func secondsPerByte(at other: Double) -> Double {
        let ratio = other / roundTrip
        return (ratio < 1 ? ratio * ratio : ratio) / rate
    }
}
