import Primitives

/// Decides how many bytes each traffic class leases at once: about as many as it sends in a second. Leased bytes are
/// recorded on disk as spent before they are sent.
///
/// The rate is a moving average: the weight of sent bytes halves every second, however often `learn` is called. So
/// after a burst, a lease is at most as large as the burst, and leases soon shrink again. If the process is killed, the
/// leased bytes that were not sent are lost. The loss is usually at most what the node sent in the last second.
///
/// Gossip never ends, and would keep an idle node's disk awake. So its lease grows with what it has sent in this run.
struct LeaseSizer: Sendable {
    /// The time over which sending is averaged. A lease lasts for about this time.
    static let memory = Duration.seconds(1)
    /// Half of it pays for a day's pulses.
    private static let longGossipLease = ByteCount.megabytes(4)

    /// The size of each class's next lease, in addition to the bytes already spent.
    private(set) var lease = ClassTotals(
        serving: Ledger.smallestLease, replication: Ledger.smallestLease, overlay: Ledger.smallestLease,
        answers: Ledger.smallestLease)
    /// Bytes sent within about the last `memory`.
    private var recent = ClassTotals.zero
    /// The bytes that each class had spent at the last call of `learn`. The caller has to set this value after a
    /// restart and when a new period begins.
    var spent = ClassTotals.zero
    private var gossip = ByteCount.zero
    private var since: Instant?

    mutating func learn(from usage: AllowanceSnapshot, at now: Instant) {
        let elapsed = since.map { Double(max(.zero, now - $0).wholeMilliseconds) } ?? 0
        let memory = Double(Self.memory.wholeMilliseconds)
        let kept = Self.kept(after: elapsed / memory)
        // At a steady rate, `recent` settles at the bytes sent within `memory`, however often `learn` is called.
        let counted = elapsed > 0 ? (1 - kept) * memory / elapsed : 1
        for kind in TrafficClass.allCases {
            let sent = min(max(.zero, usage.spent[kind] - spent[kind]), AllowanceLimits.largestShare)
            let recently = Double(recent[kind].bytes) * kept + Double(sent.bytes) * counted
            recent[kind] = min(ByteCount(Int64(recently)), AllowanceLimits.largestShare)
            // If sending had to wait until a lease was on disk, the measured rate is lower than the demand. So leases
            // grow as long as sending has to wait: they double about once a second, and at most once per call.
            let growth = 1 + min(elapsed / memory, 1)
            let grown =
                usage.wanted[kind] > .zero
                ? min(ByteCount(Int64(Double(lease[kind].bytes) * growth)), AllowanceLimits.largestShare) : .zero
            lease[kind] = max(recent[kind], grown, Ledger.smallestLease)
        }
        gossip = min(gossip + max(.zero, usage.spent.overlay - spent.overlay), Self.longGossipLease)
        lease.overlay = max(lease.overlay, gossip)
        since = now
        spent = usage.spent
    }

    /// The fraction of the moving average that remains after `lengths` half-lives. One half-life is `memory`. It is
    /// about 0.5 to the power of `lengths`: exact for whole numbers, and nearly linear between them.
    private static func kept(after lengths: Double) -> Double {
        let whole = min(lengths.rounded(.down), 100)
        return Double(sign: .plus, exponent: -Int(whole), significand: 1) / (1 + min(lengths - whole, 1))
    }
}
