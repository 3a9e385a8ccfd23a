import Primitives

/// Estimates when a client should ask again for a file that is unavailable now but might be served soon. There are two
/// such cases. In the first, a holder has allowance left, but this node has just redirected many clients to it. In the
/// second, another member has allowance left and can get a copy.
///
/// A copy usually takes seconds, but might never be made, for example because disks are full or the tracker makes no
/// copies. So the pauses grow: each is half of the time since the first client asked.
struct RetryAfterEstimate: Sendable {
    /// The largest remaining allowance of any member. The value is cached for one second (`memory`).
    var mostLeft: (size: ByteCount, at: Instant)?
    /// For each file, when clients began to wait for a copy, and when the last client asked.
    private var waits: [FileID: (since: Instant, last: Instant)] = [:]

    static let memory = Duration.seconds(1)
    private static let shortest = Duration.seconds(3)
    /// After this wait, no copy is expected any more.
    private static let longest = Duration.seconds(600)
    /// If the last request for a file is older than this, the next one counts as the first.
    private static let waitExpiry = Duration.seconds(1200)
    private static let limit = 1_024

    mutating func pause(of file: FileID, at now: Instant) -> Duration? {
        let known = waits[file].flatMap { now - $0.last < Self.waitExpiry ? $0 : nil }
        if known == nil, waits.count >= Self.limit {
            waits = waits.filter { now - $0.value.last < Self.shortest }
            guard waits.count < Self.limit else { return Self.shortest }
        }
        let since = known?.since ?? now
        waits[file] = (since, now)
        let waited = now - since
        return waited < Self.longest ? max(Self.shortest, waited / 2) : nil
    }

    /// A node can serve the file again, so clients no longer wait for a copy.
    mutating func ended(_ file: FileID) {
        if !waits.isEmpty { waits[file] = nil }
    }
}
