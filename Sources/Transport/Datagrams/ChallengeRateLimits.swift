internal import Primitives

/// Limits the rate of challenges to each address. A challenge (`DatagramPayload.challenge`) asks a member to show that
/// it receives datagrams at an endpoint. The limit does not depend on how many contact cards name the address.
/// Otherwise many cards with the address of an uninvolved host could cause a flood of challenges to that host.
struct ChallengeRateLimits {
    static let rate = TokenRate(burst: 60, every: .seconds(1))
    /// The maximum number of addresses to remember. An address can be forgotten once its bucket is full again, at most
    /// a minute after its last challenge. While the table is full, new addresses get no challenges.
    static let limit = 4_096

    private var budgets: [IPAddress: TokenBucket] = [:]

    mutating func spend(on target: IPAddress, at now: Instant) -> Bool {
        let host = Self.host(target)
        if budgets[host] == nil, budgets.count >= Self.limit {
            budgets = budgets.filter { !$0.value.isFull(at: now) }
            guard budgets.count < Self.limit else { return false }
        }
        return budgets[host, default: TokenBucket()].spend(Self.rate, at: now)
    }

    /// A host with an IPv6 address usually has the whole /64, so a /64 counts as one host.
    private static func host(_ address: IPAddress) -> IPAddress {
        switch address {
        case .v4: address
        case .v6(let high, _): .v6(high: high, low: 0)
        }
    }
}
