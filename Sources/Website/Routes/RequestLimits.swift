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
        case guessesFromPrefix(AddressRange)
        /// While strangers all over the world guess an account's password.
        case rareGuessesOf(String, fromPrefix: AddressRange)
        /// Somebody who is on this machine, has signed in, or has a link: nobody else can use up these attempts.
        case trustedGuesser(String)
        case beyondAllowance(String)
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
            case .guessesFromPrefix: TokenRate(burst: 60, every: .seconds(15))
            case .rareGuessesOf: TokenRate(burst: 3, every: .seconds(600))
            case .trustedGuesser: TokenRate(burst: 5, every: .seconds(60))
            // 400 kB at once, and 48 kB a day.
            case .beyondAllowance: TokenRate(burst: 200, every: .seconds(3600))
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
    /// How many forms with files each account is sending. Each takes up to half a megabyte of memory.
    private let forms = Mutex<[String: Int]>([:])
    private static let formLimit = 8

    var now: Instant { .zero + origin.duration(to: .now) }

    /// - Parameter account: nil for a visitor who has not signed in.
    /// - Returns: a closure that takes the request back.
    @discardableResult
    func admit(_ request: WebRequest, by account: String?) throws(HTTPError) -> @Sendable () -> Void {
        try spend(1, of: parties(of: request, account), "You have asked for too many pages")
    }

    func admit(_ response: WebResponse, to request: WebRequest, by account: String?) throws(HTTPError) {
        // The request itself has cost a token, so even the longest feed must not need all of them.
        let count =
            request.head.method == .head
            ? 0 : min(response.body.count / Self.bytesPerToken, parties(of: request, account)[0].rate.burst - 50)
        if count > 0 { try spend(count, of: parties(of: request, account), "You have asked for too many pages") }
    }

    /// A bucket's listing costs traffic even if the page is not sent. A short one counts like a look-up of a file, and a long one
    /// like pages.
    func admitListing<Entry>(for request: WebRequest, _ list: () async throws -> [Entry]?) async throws -> [Entry]? {
        try admit(request, by: nil)()
        try admitStableName(from: request.household)
        let entries = try await list()
        for _ in 0..<(entries?.count ?? 0) / 50 { _ = try? spend(1, of: parties(of: request, nil), "") }
        return entries
    }

    /// Stable names are links to files. Their limit is higher than that of pages, and separate from it, since a whole
    /// campus may download an episode from one address.
    func admitStableName(from household: AddressRange) throws(HTTPError) {
        try spend(1, of: [.stableNames(household)], "You have opened too many links")
    }

    private func parties(of request: WebRequest, _ account: String?) -> [Party] {
        account.map { [.account($0)] } ?? [.household(request.household), .prefix(request.prefix)]
    }

    /// Counts an attempt to sign in. Guesses from all over the world slow each network down, but lock nobody out.
    /// - Parameter proof: what sets this person apart from strangers, if anything does.
    /// - Returns: a closure to call if the password was right, since only failures count.
    func admitGuess(of account: String, _ request: WebRequest, proof: String? = nil) throws(HTTPError) -> () -> Void {
        let isUnderAttack = buckets.withLock { buckets in
            let all = Party.guessesOf(account, from: nil)
            return buckets[all, default: TokenBucket()].left(of: all.rate, at: now) < all.rate.burst / 4
        }
        let parties: [Party] =
            (proof ?? (request.protection == .loopback ? "local \(account)" : nil)).map { [.trustedGuesser($0)] }
            ?? [
                .guessesFrom(request.household), .guessesFromPrefix(request.prefix),
                .guessesOf(account, from: request.household),
                isUnderAttack ? .rareGuessesOf(account, fromPrefix: request.prefix) : .guessesOf(account, from: nil),
            ]
        return try spend(1, of: parties, "There were too many wrong passwords")
    }

    /// - Returns: a closure to call when the form is done.
    func admitForm(of account: String) throws(HTTPError) -> () -> Void {
        try forms.withLock { forms throws(HTTPError) in
            guard forms[account, default: 0] < Self.formLimit else {
                throw HTTPError(
                    .tooManyRequests, "You are sending too many forms or files at once; wait for them.",
                    pause: .seconds(10))
            }
            forms[account, default: 0] += 1
        }
        return { self.forms.withLock { $0[account, default: 1] -= 1 } }
    }

    func admitBeyondAllowance(_ size: ByteCount, by account: String) throws(HTTPError) {
        try spend(
            1 + Int(size.bytes) / Self.bytesPerToken, of: [.beyondAllowance(account)],
            "Your account has used up its allowance")
    }

    func admitRegistration(_ request: WebRequest) throws(HTTPError) {
        try spend(1, of: [.registrations(request.prefix)], "Too many accounts were created from your network")
    }

    func admitCounts(_ count: Int, from member: NodeID) throws(HTTPError) {
        try spend(max(count, 50), of: [.reporter(member)], "Your node has sent too many counts")
    }

    /// Spends tokens of all parties, or of none.
    /// - Returns: a closure that gives each party one back.
    @discardableResult
    private func spend(_ count: Int, of parties: [Party], _ reason: String) throws(HTTPError) -> @Sendable () -> Void {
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
        guard let pause = pause.map({ max($0, .seconds(1)) }) else {
            return { self.buckets.withLock { for party in parties { $0[party]?.giveBack(party.rate) } } }
        }
        throw HTTPError(.tooManyRequests, "\(reason); try again in \(pause.inWords).", pause: pause)
    }
}
