import Allowance
import Membership
import Primitives

/// Makes the allowance for gossip last until its period ends. A node that has used up this allowance sends no pulses,
/// and so counts as dead.
extension OverlayNode {
    mutating func paceGossip(at wall: WallTime, _ now: Instant) {
        let (limits, state) = (ledger.limits, ledger.state)
        proofs.budget(for: Self.monthly(limits.guaranteed(.overlay), in: state.period.ends - state.period.starts))
        var pace = Self.monthly(limits.roomInPeriod(for: .overlay, beside: state.leased), in: state.period.ends - wall)
        if let day = limits.day?.period, let today = limits.roomToday(for: .overlay, beside: state.leased) {
            pace = min(pace, Self.monthly(today, in: day.ends - wall))
        }
        membership.handle(.gossipPace(monthly: pace), at: now, into: &membershipActions)
    }

    /// Converts `size` bytes per `time` into bytes per month.
    private static func monthly(_ size: ByteCount, in time: Duration) -> ByteCount {
        let bytes = Double(size.bytes) * (Duration.month / max(time, .seconds(1)))
        return ByteCount(Int64(min(bytes, Double(AllowanceLimits.largestShare.bytes))))
    }
}
