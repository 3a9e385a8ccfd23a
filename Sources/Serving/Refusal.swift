public import Allowance
public import Primitives
import Routing

/// What a reader or a member is told of an obstacle.
public struct Refusal: Equatable, Sendable {
    public let obstacle: Obstacle
    public let status: Int
    /// When to ask again; nil if that will not help.
    public let pause: Duration?
    public let sentence: String
    /// The holders that could have served the reader if they had a certificate.
    public internal(set) var holdersWithoutHTTPS: [NodeID] = []

    private init(_ obstacle: Obstacle, _ status: Int = 503, after pause: Duration?, _ sentence: String) {
        (self.obstacle, self.status, self.pause, self.sentence) = (obstacle, status, pause, sentence)
    }

    /// Also states the pause in the sentence.
    fileprivate init(_ obstacle: Obstacle, until pause: Duration, _ reason: String, or remedy: String = "") {
        let pause = max(.seconds(1), pause)
        self.init(obstacle, after: pause, "\(reason); \(remedy)try again in \(Self.text(pause)).")
    }

    fileprivate init(_ obstacle: Obstacle, soon pause: Duration, _ sentence: String) {
        self.init(obstacle, after: pause, sentence)
    }

    /// What can be said without knowing the request; see `Dispatcher.refusal` for more.
    public init(_ obstacle: Obstacle) {
        let (status, pause, sentence): (Int, Duration?, String) =
            switch obstacle {
            case .unknown: (404, nil, "No node of this network knows this file.")
            case .gone(let reason): (reason == .blocked ? 451 : 410, nil, "\(reason)")
            case .blocked: (403, nil, "The publisher has blocked requests like this one.")
            case .budget(let pause):
                (
                    503, pause,
                    "This file has used up the budget that its publisher has set; try again in \(Self.text(pause))."
                )
            case .firstCopy:
                (503, .unreachablePause, "This file is being copied to another node; try again in a moment.")
            case .holders(let reason):
                (503, reason >= .withoutHTTPS ? .unreachablePause : .busyPause, "\(reason.sentence).")
            case .share, .account, .partOfAccount: (503, .busyPause, "This node has no allowance left for copies.")
            case .part(_, until: nil):
                (
                    429, .busyPause,
                    "Your downloads have reached this node's limit for one reader; try again when one ends."
                )
            case .part(let group, let pause): (429, pause, "\(group.sentence); try again later.")
            case .requestsOfPrefix:
                (429, .busyPause, "This node is answering too many requests from your network; try again in a moment.")
            // A crowd that came back every few seconds would spend the allowance on handshakes.
            case .memory:
                (503, .unreachablePause, "This node is serving as many readers as it can; try again in a moment.")
            case .unreadable: (503, .unreachablePause, "This node cannot read the file now.")
            case .noLease: (503, .unreachablePause, "This node cannot save its allowance record now.")
            case .suspended: (503, .unreachablePause, "This node serves no files now. Its operator has been told why.")
            case .samples: (429, .unreachablePause, "This node sends no such sample now.")
            case .copies:
                (
                    429, .unreachablePause,
                    "Your node's branch has already downloaded this file several times; ask another holder."
                )
            }
        self.init(obstacle, status, after: pause, sentence)
    }

    fileprivate static let toCrawler = Refusal(
        .part(of: .crawlers, until: .seconds(86_400)), 429, after: .seconds(86_400),
        "The file's publisher has nothing left for crawlers.")

    /// Formats a pause for people, rounded up: `"13 hours"`.
    fileprivate static func text(_ pause: Duration) -> String {
        let seconds = pause.wholeMilliseconds / 1000
        if seconds == 1 { return "1 second" }
        let units: [(name: String, length: Int64)] = [("days", 86_400), ("hours", 3600), ("minutes", 60)]
        let unit = units.first { seconds > $0.length * 2 } ?? ("seconds", 1)
        return "\((seconds + unit.length - 1) / unit.length) \(unit.name)"
    }
}

/// The costly facts that only a refusal needs.
public struct Diagnosis: Sendable {
    let usage: AllowanceSnapshot
    let untilPeriodEnds: Duration
    let untilAffordable: Duration
    /// What the response would cost besides the file's bytes.
    public var overhead = ByteCount.zero
    /// Whether the file has mirrors, even if none can serve the reader.
    public var hasMirrors = false
    /// Whether the bytes are to come from a source, and have no copies yet.
    public var isUnposted = false

    /// - Parameter untilAffordable: when this node can pay for the response, beside what it keeps from its own file.
    public init(_ usage: AllowanceSnapshot, untilPeriodEnds: Duration, untilAffordable: Duration) {
        (self.usage, self.untilPeriodEnds, self.untilAffordable) = (
            usage, max(.seconds(1), untilPeriodEnds), untilAffordable
        )
    }
}

extension Dispatcher {
    /// The true reason, and the time after which another request can succeed.
    public func refusal(for obstacle: Obstacle, to request: ReaderRequest, _ facts: Diagnosis, at now: Instant)
        -> Refusal
    {
        if obstacle == .unreadable, facts.isUnposted {
            return Refusal(
                obstacle, soon: .busyPause, "This file has just changed at its source, or has not arrived from there.")
        }
        guard obstacle.isScarcity || obstacle == .holders(.unreachable) else { return Refusal(obstacle) }
        let exclusions = router.explain(request.query, at: now).exclusions
        if request.binding != .hereOnly, exclusions.contains(where: { $0.reason == .onlyHTTPS }) {
            return Refusal(
                obstacle, until: min(.seconds(3600), facts.untilPeriodEnds),
                "The nodes that could send this file need https, to which your program follows no redirect",
                or: "begin the link with https, or ")
        }
        guard obstacle.isScarcity else { return Refusal(obstacle) }
        if facts.usage.cannotLease { return Refusal(.noLease) }
        if facts.usage.isSuspended { return Refusal(.suspended) }
        guard request.binding != .hereOnly else {
            // A reader who comes back has the file copied.
            let pause = max(.seconds(1), untilEnd(of: obstacle, facts))
            return Refusal(
                obstacle, soon: facts.isUnposted ? min(pause, .unreachablePause) : pause,
                "Only this node can send this file now, and \(obstacle.lack ?? "it has no allowance left for it").")
        }
        if request.query.isCrawler { return .toCrawler }
        return refusal(forScarcity: obstacle, to: request, exclusions, facts, at: now)
    }

    private func refusal(
        forScarcity obstacle: Obstacle, to request: ReaderRequest, _ exclusions: [Exclusion], _ facts: Diagnosis,
        at now: Instant
    ) -> Refusal {
        let reason =
            obstacle.lack.map { "No other node can send this file now, and \($0)" } ?? Unavailability.exhausted.sentence
        if obstacle.lack == nil, isOnlyReserved(request, facts, at: now) {
            // Another copy of the file may be complete before the downloads in progress end.
            return Refusal(
                obstacle, soon: min(.unreachablePause, facts.untilPeriodEnds, request.untilServed ?? .unreachablePause),
                "The rest of this node's allowance is reserved for downloads in progress; try again when some end.")
        }
        if let untilServed = request.untilServed {
            let reason = obstacle.lack == nil ? "The nodes that have this file are busy with other readers" : reason
            return Refusal(obstacle, soon: min(untilServed, facts.untilPeriodEnds), "\(reason); try again in a moment.")
        }
        if case let holders = exclusions.filter({ $0.reason == .withoutHTTPS }).map(\.node), !holders.isEmpty {
            var refusal = Refusal(
                obstacle, until: min(.seconds(3600), facts.untilPeriodEnds),
                "The nodes that could still send this file have no certificate for https", or: "tell its publisher, or "
            )
            refusal.holdersWithoutHTTPS = holders
            return refusal
        }
        if facts.hasMirrors {
            return Refusal(
                obstacle, until: min(.seconds(300), facts.untilPeriodEnds),
                "\(reason), and no mirror can send it to you now")
        }
        let untilRenewed = untilEnd(of: obstacle, facts)
        guard let untilLent = router.untilLent(request.query), untilLent < untilRenewed else {
            return Refusal(obstacle, until: untilRenewed, reason)
        }
        // A status does not say whether its node keeps allowance for now, or by its owner's choice.
        let lack = obstacle.lack == nil ? "No node that has this file can spare allowance for it now" : reason
        return Refusal(obstacle, soon: untilLent, "\(lack); that may change in \(Refusal.text(untilLent)).")
    }

    private func untilEnd(of obstacle: Obstacle, _ facts: Diagnosis) -> Duration {
        switch obstacle {
        case .account, .partOfAccount: facts.untilPeriodEnds
        case .part(_, let pause): pause ?? .busyPause
        default: facts.untilAffordable
        }
    }

    /// Whether this node could serve the request if no allowance were reserved for other downloads, which may end early.
    private func isOnlyReserved(_ request: ReaderRequest, _ facts: Diagnosis, at now: Instant) -> Bool {
        guard facts.usage.reserved != .zero else { return false }
        var query = request.query
        query.ownRemaining = max(
            .zero, facts.usage.limits.room(for: .serving, beside: facts.usage.spent) - facts.overhead)
        return router.preview(query, at: now).choice == .here
    }
}

extension Obstacle {
    /// What is lacking at this node, if it is not the allowance itself.
    fileprivate var lack: String? {
        switch self {
        case .account: "its publisher's account here has reached its limit"
        case .partOfAccount: "you have had your part of what its publisher's account may send here"
        case .part(_, until: nil): "its part of this node's allowance is reserved for downloads in progress"
        case .part(.site, _): "the readers from your site have had their part of this node's allowance"
        case .part: "it has had its part of this node's allowance"
        default: nil
        }
    }
}

extension ReaderGroup {
    fileprivate var sentence: String {
        switch self {
        case .crawlers: "Crawlers have reached their limit at this node"
        case .block: "Your network has reached its limit at this node"
        case .address, .site, .file: "You have reached this node's limit for one reader"
        }
    }
}

extension Unavailability {
    fileprivate var sentence: String {
        switch self {
        case .exhausted: "Every node that has this file has used up its allowance"
        case .redirectedEnough: "The nodes that you were sent to cannot send this file; open the original link again"
        case .filling: "No node that could send this file now has all of it"
        case .unproven: "The nodes that have this file have not proven their addresses yet"
        case .passedOver: "The nodes that have this file do not answer now"
        case .withoutHTTPS: "No node that has this file, and can send it now, can be reached over https"
        case .unreachable: "No node that has this file can be reached now"
        }
    }

    /// Whether it is worth a wait.
    var endsSoon: Bool { self <= .filling }
}
