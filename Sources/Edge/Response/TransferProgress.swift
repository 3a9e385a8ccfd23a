import NIOCore

/// Tracks how much of a response the client has taken, according to its acknowledgements.
struct TransferProgress {
    /// Bytes taken at the last check.
    private var taken: Int64 = 0
    private var checkedAt = NIODeadline.now()
    /// The last check at which the client had taken something, or was waiting because of the node's sending rate.
    private var movedAt = NIODeadline.now()

    /// Notes how much the client has taken by now.
    /// - Parameters:
    ///   - leastPace: the bytes per second below which a client counts as slow.
    ///   - isQueued: whether the client waits because the node's sending rate is limited.
    ///   - mustBeBrisk: whether a slow client is treated as if it took nothing.
    /// - Returns: the client's pace since the last check, and how long it has taken nothing.
    mutating func update(
        taken: Int64, leastPace: Int, isQueued: Bool, mustBeBrisk: Bool
    ) -> (pace: ConnectionSlot.PaceLevel, silence: Duration) {
        let (now, more) = (NIODeadline.now(), taken - self.taken)
        let milliseconds = (now - checkedAt).nanoseconds / 1_000_000
        let isBrisk = isQueued || more * 1000 >= Int64(leastPace) * milliseconds
        if isQueued || more > 0 && (isBrisk || !mustBeBrisk) { movedAt = now }
        (self.taken, checkedAt) = (taken, now)
        return (isBrisk ? .brisk : more > 0 ? .slow : .still, .nanoseconds((now - movedAt).nanoseconds))
    }
}
