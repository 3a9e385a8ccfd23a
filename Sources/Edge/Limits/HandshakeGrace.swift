import Primitives

/// Decides whether a full server waits for a new connection's first request, or closes it to make room. In a crowd, the
/// clients would otherwise displace each other during their handshakes, and none would get an answer.
struct HandshakeGrace {
    /// Enough for a handshake that loses two packets, on a machine that is busy.
    static let length = Duration.seconds(10)
    /// When so many connections have sent no request, the server waits for none until the `period` ends. So silent clients
    /// cannot keep others out.
    static let silentLimit = 16
    static let period = Duration.seconds(30)

    private var silent = 0
    private var periodEnd = Instant.zero

    /// If the result is false, the connection counts as silent, and the caller has to close it.
    mutating func spares(openedAt opened: Instant, at now: Instant) -> Bool {
        if now >= periodEnd { silent = 0 }
        if silent < Self.silentLimit, now - opened < Self.length { return true }
        if silent == 0 { periodEnd = now + Self.period }
        silent += 1
        return false
    }
}
