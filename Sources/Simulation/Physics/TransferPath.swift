internal import Primitives

/// How the path between two machines slows a TCP connection.
struct TransferPath {
    let roundTrip: Duration
    /// The most bytes a second for one connection; nil if only the sender's uplink limits it.
    let cap: ByteCount?
    /// The most bytes in flight.
    let window: ByteCount

    private static let lossyRoundTrip = Duration.milliseconds(120)
    /// Linux's largest send buffer by default (`tcp_wmem`).
    private static let window = ByteCount.mebibytes(4)
    /// Ten segments (RFC 6928).
    private static let initialWindow = 14_600.0

    /// - Parameters:
    ///   - loss: the part of all packets that a path of `lossyRoundTrip` or more loses. Shorter ones lose far fewer.
    ///   - limits: the rates of the lines on the path, in bytes a second.
    init(roundTrip: Duration, loss: Double = 0, limits: ByteCount?...) {
        self.roundTrip = roundTrip
        let nanoseconds = roundTrip.wholeNanoseconds
        // Mathis et al., “The macroscopic behavior of the TCP congestion avoidance algorithm”, 1997.
        let byLoss = 1.22 * 1460 / (loss.squareRoot() * min(1, roundTrip / Self.lossyRoundTrip))
        window = ByteCount(Int64(min(byLoss, Double(Self.window.bytes))))
        let byWindow = nanoseconds > 0 ? ByteCount(window.bytes * 1_000_000_000 / nanoseconds) : nil
        cap = (limits + [byWindow]).compactMap(\.self).min()
    }

    /// The time that a new connection waits for acknowledgements, while its window doubles until it fills the path.
    func slowStart(for size: ByteCount, uplink: ByteCount) -> Duration {
        let rate = Double(min(cap ?? uplink, uplink).bytes)
        var (window, left, seconds) = (Self.initialWindow, Double(size.bytes), 0.0)
        while window < left, window < rate * roundTrip.inSeconds {
            seconds += roundTrip.inSeconds - window / rate
            left -= window
            window *= 2
        }
        return .nanoseconds(Int64((seconds * 1e9).rounded()))
    }
}
