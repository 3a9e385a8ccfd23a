import NIOCore
import Primitives

/// Checks how fast a client takes responses that were already handed to the channel. The connection stays open as long
/// as the client takes some bytes. While a file is sent, `FileResponseSender` checks the pace instead, and may close
/// the connection even if the client still takes bytes slowly.
struct ResponsePaceCheck {
    /// Succeeds when the socket has taken all bytes of these responses.
    let end: EventLoopFuture<Void>
    /// The number of bytes that the client had not taken at the last check.
    private var left: Int64
    /// The time until the next check. The client has to take some of the bytes within this time.
    private(set) var period: Duration

    init(until end: EventLoopFuture<Void>, _ socket: ClientSocketOptions, _ settings: EdgeSettings) {
        self.end = end
        left = socket.unacknowledged
        period = Self.period(socket, settings)
    }

    /// The client's pace since the last check; nil if the client has taken nothing since then. Also sets the time until
    /// the next check.
    mutating func checkPace(_ socket: ClientSocketOptions, _ settings: EdgeSettings) -> ConnectionSlot.PaceLevel? {
        let now = socket.unacknowledged
        guard now < left else { return nil }
        let least = period.wholeMilliseconds * Int64(settings.leastPace) / 1000
        defer { (left, period) = (now, Self.period(socket, settings)) }
        return left - now >= least ? .brisk : .slow
    }

    private static func period(_ socket: ClientSocketOptions, _ settings: EdgeSettings) -> Duration {
        let slowest = Duration.milliseconds(socket.unwritten * 1000 / Int64(settings.leastPace))
        return max(settings.idleLimit, min(settings.stallLimit, slowest))
    }
}
