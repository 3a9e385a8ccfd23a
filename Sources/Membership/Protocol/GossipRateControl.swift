internal import Primitives

/// Limits the cost of gossip (Sources/Design/Gossip.md#spreading-news). A member's share (the monthly traffic that it grants the
/// network) determines its pulse interval. The shares of all members determine how often each member may sign a status.
///
/// A quarter of the gossip budget is for pulses, and a quarter for statuses. The other half is for all other traffic:
/// mentions (short identifiers of news), probes, requests over HTTP, and news of members that join or leave. This half
/// is also a reserve for nodes with more neighbours than most: one node in a hundred spends 50 % more than the median.
///
/// In each interval, a node sends one pulse datagram to each neighbour. Each status costs every member about 240 bytes:
/// a member sends the status in full a few times, and mentions it to its other neighbours. So a node may sign only as
/// many statuses as members with small shares can afford.
///
/// Pulses are usually at most ten minutes apart, even if they then take more than their quarter of the budget. They are
/// further apart only if the budget might otherwise not last until the period ends.
struct GossipRateControl: Equatable, Sendable {
    /// This node's share for a month.
    var monthly: ByteCount
    /// The lower quartile of the members' shares for a month.
    var quartile: ByteCount
    /// The highest rate of spending, in bytes a month, at which the remaining gossip budget lasts until the period
    /// ends.
    var pace = ByteCount.max

    /// The gossip budget is `max(share / part, least)`.
    private static let part: Int64 = 100
    private static let least = ByteCount.megabytes(3)
    /// Pulses take no more than this in a month, however large the share is. Holders that get readers are checked
    /// anyway, so more pulses would gain little.
    private static let mostForPulses = ByteCount.megabytes(60)
    /// The size of a pulse on the wire: body, encryption overhead, UDP and IPv4 headers, and the digests of some news.
    private static let pulseBytes: Int64 = 130
    /// The average cost of a status for each member: some ninety bytes, sent about two and a half times.
    private static let statusBytes: Int64 = 240
    private static let intervals: ClosedRange<Duration> = .seconds(1) ... .seconds(600)
    /// When the allowance for gossip runs low, pulses slow down until they cost `pace` divided by this number. The rest
    /// of `pace` is for traffic that this node cannot slow down.
    private static let pacePart: Int64 = 4
    /// A node may sign a sixteenth of a month's statuses in one burst. That number is clamped to this range.
    private static let bursts = 2...8

    /// The monthly budget for pulses in bytes: a quarter of the gossip budget. The budget for statuses is the same.
    private static func budget(_ monthly: ByteCount) -> Int64 { max(monthly.bytes / part, least.bytes) / 4 }

    /// The pulse interval of a node with this many neighbours.
    func interval(links: Int) -> Duration {
        let round = Self.pulseBytes * Int64(max(links, 1))
        func interval(for budget: Int64) -> Duration { .month.divided(by: Int(max(1, budget / round))) }
        let lasting = interval(for: pace.bytes / Self.pacePart)
        guard lasting <= Self.intervals.upperBound else { return min(lasting, Pulse.longestInterval) }
        return min(
            max(interval(for: min(Self.budget(monthly), Self.mostForPulses.bytes)), Self.intervals.lowerBound),
            Self.intervals.upperBound)
    }

    /// How often this node may probe the members to which it redirects clients. Half of the month's probes may be sent
    /// at once, because even a small node may redirect a very large number of clients.
    var watching: TokenRate { TokenRate(monthly: Self.budget(monthly) / HolderHealthCheck.probeSize.bytes) }

    /// How often a node may sign a new status in a network with this many members.
    func statuses(members: Int) -> TokenRate {
        let once = Self.statusBytes * Int64(max(members, 1))
        let count = Int(max(1, Self.budget(quartile) / once))
        let burst = min(max(count / 16, Self.bursts.lowerBound), Self.bursts.upperBound)
        return TokenRate(burst: burst, every: max(Duration.month.divided(by: count), Self.intervals.lowerBound))
    }
}

extension MembershipProtocol {
    /// The pulse interval that this node wants.
    var pulse: Duration { settings.pulse ?? controlledInterval }

    /// Adapts the pulse interval to the number of neighbours.
    mutating func adaptPulseInterval() { controlledInterval = rateControl.interval(links: view.members.count) }

    /// Estimates the lower quartile of the members' shares from a random sample.
    mutating func sampleShares() {
        var shares: [ByteCount] = [rateControl.monthly]
        for _ in 0..<settings.sampleSize where !table.members.isEmpty {
            let index = Int.random(in: table.members.indices, using: &generator)
            if table.members.isPresent(index) { shares.append(table.members.monthlyShare(index)) }
        }
        shares.sort()
        rateControl.quartile = shares[shares.count / 4]
    }
}
