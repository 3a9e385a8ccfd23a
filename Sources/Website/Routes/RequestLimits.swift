import Edge
import Primitives
import Synchronization

/// Limits how often clients may ask, so that none can take much allowance or guess many passwords. The rates are
/// guesses: far above what people do, and far below what a script can do.
final class RequestLimits: Sendable {
    private enum Party: Hashable {
        case household(AddressRange)
        case prefix(AddressRange)
        case account(String)
        case stableNames(AddressRange)
        case guessesFrom(AddressRange)
        case guessesOf(String, from: AddressRange?)
        case registrations(AddressRange)
        case reporter(NodeID)

        var rate: TokenRate {
            switch self {
            // 8 MB at once, and 86 MB a day.
            case .household: TokenRate(burst: 4000, every: .seconds(2))
            case .prefix: TokenRate(burst: 40_000, every: .milliseconds(200))
            case .account: TokenRate(burst: 20_000, every: .milliseconds(5))
            case .stableNames: TokenRate(burst: 2000, every: .milliseconds(20))
            case .guessesFrom: TokenRate(burst: 30, every: .seconds(30))
            case .guessesOf(_, from: .some): TokenRate(burst: 5, every: .seconds(60))
            case .guessesOf(_, from: nil): TokenRate(burst: 100, every: .seconds(10))
            case .registrations: TokenRate(burst: 5, every: .seconds(3600))
            // A token is one count in a report.
            case .reporter: TokenRate(burst: 20_000, every: .seconds(5))
            }
        }
    }

    /// A response costs one token, and one more for each of this many bytes.
    private static let bytesPerToken = 2000
    /// The most parties that are remembered. Beyond this, those that have used least are forgotten.
    private static let partyLimit = 50_000

    private let buckets = Mutex<[Party: TokenBucket]>([:])
    private let origin = ContinuousClock.now

    var now: Instant { .zero + origin.duration(to: .now) }

    /// - Parameter account: nil for a visitor who has not signed in.
    func admit(_ request: WebRequest, by account: String?) throws(HTTPError) {
        try spend(1, of: parties(of: request, account), "You have asked for too many pages")
    }

    func admit(_ response: WebResponse, to request: WebRequest, by account: String?) throws(HTTPError) {
        let count = response.body.count / Self.bytesPerToken
        if count > 0 { try spend(count, of: parties(of: request, account), "You have asked for too many pages") }
    }

    /// Stable names are links to files. Their limit is higher than that of pages, and separate from it, since a whole
    /// campus may download an episode from one address.
    func admitStableName(from household: AddressRange) throws(HTTPError) {
        try spend(1, of: [.stableNames(household)], "You have opened too many links")
    }

    private func parties(of request: WebRequest, _ account: String?) -> [Party] {
        account.map { [.account($0)] } ?? [.household(request.household), .prefix(request.prefix)]
    }

    /// Counts an attempt to sign in. Guesses from all over the world slow an account down too, but cannot lock its
    /// owner out on the node's own machine.
    /// - Returns: a closure to call if the password was right, since only failures count.
    func admitGuess(of account: String, _ request: WebRequest) throws(HTTPError) -> () -> Void {
        let parties: [Party] =
            [.guessesFrom(request.household), .guessesOf(account, from: request.household)]
            + (request.protection == .loopback ? [] : [.guessesOf(account, from: nil)])
        try spend(1, of: parties, "There were too many wrong passwords")
        return { self.buckets.withLock { for party in parties { $0[party]?.giveBack(party.rate) } } }
    }

    func admitRegistration(_ request: WebRequest) throws(HTTPError) {
        try spend(1, of: [.registrations(request.prefix)], "Too many accounts were created from your network")
    }

    func admitCounts(_ count: Int, from member: NodeID) throws(HTTPError) {
        try spend(max(count, 50), of: [.reporter(member)], "Your node has sent too many counts")
    }

    /// Spends tokens of all parties, or of none.
    private func spend(_ count: Int, of parties: [Party], _ reason: String) throws(HTTPError) {
        let now = now
        let pause: Duration? = buckets.withLock { buckets in
            if buckets.count >= Self.partyLimit {
                buckets = buckets.filter { $0.value.isLow($0.key.rate, at: now) }
                if buckets.count >= Self.partyLimit / 2 { buckets = [:] }
            }
            for party in parties {
                let left = buckets[party, default: TokenBucket()].left(of: party.rate, at: now)
                let missing = min(count, party.rate.burst) - left
                if missing > 0 { return party.rate.every * missing }
            }
            for party in parties {
                _ = buckets[party, default: TokenBucket()].spend(
                    party.rate, count: min(count, party.rate.burst), at: now)
            }
            return nil
        }
        guard let pause = pause.map({ max($0, .seconds(1)) }) else { return }
        throw HTTPError(.tooManyRequests, "\(reason); try again in \(pause.inWords).", pause: pause)
    }
}
