public import Primitives

/// Decides when to request a certificate. A new one is requested some time before the present one expires. After
/// failures, the pauses between requests are long enough to stay within the authority's rate limits.
public struct RenewalSchedule: Equatable, Sendable {
    /// The first pause after a failure. Each further failure doubles it.
    static let firstPause = Duration.seconds(5 * 60)
    static let longestPause = Duration.seconds(86_400)
    /// A name that leads to several machines is tried this often at first: if one of the machines is off, some checks
    /// fail, but the next may succeed. Later the pause grows, since Let's Encrypt pauses names that keep failing.
    static let earlyAttemptsOfSeveral = (count: 12, longestPause: Duration.seconds(1_800))
    /// The pause before the first attempt after a start, which slows down a node that restarts in a loop.
    static let pauseAfterStart = Duration.seconds(10)
    /// The authority's checks of a host may fail at most `count` times in `period`. This is Let's Encrypt's limit.
    static let checkLimit = (count: 5, period: Duration.seconds(3600))
    /// A certificate that is valid for less than this is renewed when half of its validity is left. Any other
    /// certificate is renewed when a third is left.
    static let shortValidity = Duration.seconds(10 * 86_400)

    /// A random number from 0 to 1 that delays this node's renewals. Without it, nodes that were started on the same
    /// day would always send their requests at the same time.
    private let spread: Double
    private var failures = 0
    /// Whether the host's name leads to several machines. The authority may then check any of them.
    public var hasSeveralMachines = false
    /// Whether no request has failed since the node started. The operator may have fixed the cause of earlier failures.
    public var hasJustStarted = false
    /// When the authority wants the present certificate to be renewed; nil if it has not said.
    public var suggestedWindow: Range<WallTime>?
    private var lastFailure: WallTime?
    /// How long the authority wants this node to wait after the last failure.
    private var retryAfter = Duration.zero
    /// The times of the latest checks in which the authority did not find this machine; at most `checkLimit.count` of
    /// them.
    private var failedChecks: [WallTime] = []
    /// Why the last request failed, for the operator; nil after a success.
    public private(set) var explanation: String?

    public init() {
        var generator = SystemRandomNumberGenerator()
        self.init(using: &generator)
    }

    public init(using generator: inout some RandomNumberGenerator) {
        spread = .random(in: 0..<1, using: &generator)
    }

    // MARK: As text

    /// The failures so far, as text. The text is saved, so that the node knows them after a restart. The first line
    /// contains the time of the last failure in milliseconds, the number of failures, `retryAfter` in seconds, and the
    /// times of the failed checks in milliseconds. The second line contains the explanation.
    var text: String {
        guard let lastFailure else { return "" }
        let numbers = [lastFailure.milliseconds, Int64(failures), retryAfter.components.seconds]
        let line = (numbers + failedChecks.map(\.milliseconds)).map(String.init).joined(separator: " ")
        return line + (explanation.map { "\n" + $0.replacing("\n", with: " ") } ?? "")
    }

    /// Reads the failures from `text`. If the text is not valid, the schedule has no failures.
    init(text: String) {
        self.init()
        let lines = text.split(separator: "\n", maxSplits: 1)
        let numbers = lines.first?.split(separator: " ").compactMap { Int64($0) } ?? []
        guard numbers.count >= 3, numbers.allSatisfy({ (0...WallTime.latest.milliseconds).contains($0) }) else {
            return
        }
        lastFailure = WallTime(milliseconds: numbers[0])
        failures = Int(min(max(1, numbers[1]), 1_000))
        retryAfter = min(.seconds(numbers[2]), ACMEResponse.longestWait)
        if lines.count > 1 { explanation = String(lines[1]) }
        failedChecks = numbers.dropFirst(3).suffix(Self.checkLimit.count).map { WallTime(milliseconds: $0) }
    }

    // MARK: Changes

    /// Call this when there is a new certificate.
    public mutating func succeeded() {
        (failures, lastFailure, retryAfter, failedChecks, explanation) = (0, nil, .zero, [], nil)
        suggestedWindow = nil
    }

    /// Call this when a request for a certificate has failed.
    /// - Parameter explanation: the text for the operator; by default, the description of the error.
    public mutating func failed(because error: CertificateError, at now: WallTime, explanation: String? = nil) {
        self.explanation = explanation ?? "\(error)"
        failures += 1
        hasJustStarted = false
        lastFailure = now
        retryAfter = error.retryAfter ?? .zero
        if case .checkFailed = error { failedChecks = failedChecks.suffix(Self.checkLimit.count - 1) + [now] }
    }

    /// Whether to request a certificate now.
    /// - Parameter certificate: the present one; nil if there is none for the wanted hosts.
    public func isDue(_ certificate: IssuedCertificate?, at now: WallTime) -> Bool {
        next(certificate, at: now) <= now
    }

    /// When to request a certificate next; not before `now`.
    public func next(_ certificate: IssuedCertificate?, at now: WallTime) -> WallTime {
        let renewal = certificate.map(renewalTime(of:)) ?? now
        // Ignores a failure whose time is in the future: the clock was wrong then.
        guard let lastFailure, lastFailure <= now else { return max(renewal, now) }
        var next = lastFailure + max(pause(before: certificate?.notAfter, from: lastFailure), retryAfter)
        if failedChecks.count == Self.checkLimit.count { next = max(next, failedChecks[0] + Self.checkLimit.period) }
        return max(renewal, next, now)
    }

    private func renewalTime(of certificate: IssuedCertificate) -> WallTime {
        let validity = certificate.notAfter - certificate.notBefore
        let left = validity / (validity < Self.shortValidity ? 2 : 3)
        let usual = certificate.notAfter + (validity / 20 * spread - left)
        return suggestedWindow.map { min(usual, $0.lowerBound + ($0.upperBound - $0.lowerBound) * spread) } ?? usual
    }

    /// The pause after the last failure. It is short around the time when the present certificate expires, since a new
    /// certificate is most urgent then. Later the pause grows again, since the authority may refuse a node that keeps
    /// retrying often.
    private func pause(before end: WallTime?, from failure: WallTime) -> Duration {
        guard !hasJustStarted else { return Self.pauseAfterStart }
        // After ten doublings, the pause is longer than a day, so more are not needed.
        var doubled = min(Self.firstPause * (1 << min(failures - 1, 10)), Self.longestPause)
        if hasSeveralMachines {
            let early = Self.earlyAttemptsOfSeveral
            doubled = min(doubled, early.longestPause * (1 << min(max(0, failures - early.count), 10)))
        }
        guard let end else { return doubled }
        let distance = end > failure ? end - failure : failure - end
        return min(doubled, max(distance / 4, Self.firstPause))
    }
}
