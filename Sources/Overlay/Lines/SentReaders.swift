public import Primitives
public import Routing

/// What has become of the readers whom this node has sent to one holder. See Sources/Design/Routing.md#reach.
///
/// Counts only raise a suspicion, since any client can ignore a redirect or cancel. The proof is that this node's own downloads
/// fail there, or that real readers come back.
public struct SentReaders: Sendable {
    enum Need: Equatable {
        /// Ask the holder for its counts.
        case counts
        /// Download a sample. A first one is worth it only within a budget.
        case trial(isFirst: Bool)
    }

    private enum Verdict: Equatable {
        case sound
        case suspected(witnesses: Set<UInt64>)
        case failing
    }

    /// The readers since the last review.
    private struct Round {
        var sent = 0
        var cameBack = 0
        var counts = ReaderCounts()
        var hasAsked = false
    }

    /// Since this node's start.
    public private(set) var sent = 0
    private(set) var reviewAt: Instant?
    private var totals = ReaderCounts()
    private var lastReport: ReaderCounts?
    private var round = Round()
    private var verdict = Verdict.sound
    private var hasBrokenTrial = false
    private var trials = Backoff(from: .seconds(20))
    private var rest = Backoff(from: .seconds(30))

    /// How long readers have to arrive, and the holder to answer.
    private static let patience = (readers: Duration.seconds(5), holder: Duration.seconds(2))
    private static let longestTrialPause = Duration.seconds(40)
    private static let longestRest = Duration.seconds(900)

    /// Nil if the holder has reported none.
    public var counts: ReaderCounts? {
        let arrived = min(totals.arrived, sent)
        return lastReport.map { _ in
            ReaderCounts(arrived: arrived, finished: min(totals.finished, arrived), broken: min(totals.broken, arrived))
        }
    }

    public var standing: HolderStanding {
        switch verdict {
        case .sound: totals.arrived >= sent ? .complete : .sound
        case .suspected: .suspected
        case .failing: .failing
        }
    }

    mutating func take(_ news: ReaderNews, at now: Instant) {
        sent += news.sent
        (round.sent, round.cameBack) = (round.sent + news.sent, round.cameBack + news.cameBack)
        if round.sent + round.cameBack >= 2 { reviewAt = reviewAt ?? now + Self.patience.readers }
        guard case .suspected(var witnesses) = verdict else { return }
        witnesses.formUnion(news.witnesses)
        if witnesses.count >= ReaderNews.enoughWitnesses {
            fail(at: now)
        } else {
            verdict = .suspected(witnesses: witnesses)
        }
    }

    mutating func take(_ report: ReaderCounts) {
        // A first report may include the readers of this node's earlier runs.
        let earlier = lastReport ?? (report.arrived > 2 * sent + 8 ? report : ReaderCounts())
        let more = report.since(earlier)
        lastReport = report
        totals += more
        round.counts += more
        if more.finished > 0, case .suspected = verdict { verdict = .sound }
    }

    /// Call this at `reviewAt`.
    /// - Parameter isSending: whether the holder's line carries anything, so that downloads that have not ended are running.
    mutating func review(isSending: Bool, at now: Instant) -> Need? {
        let counts = round.counts
        let served = max(counts.finished, isSending ? counts.arrived - counts.broken : 0)
        let isSound = 3 * (served - round.cameBack) >= round.sent
        guard isSound || exchange(&round.hasAsked, with: true) else {
            reviewAt = now + Self.patience.holder
            return .counts
        }
        (round, reviewAt) = (Round(), nil)
        guard verdict != .failing else { return nil }
        guard !isSound else {
            verdict = .sound
            rest.reset()
            return nil
        }
        if verdict == .sound, served == 0, lastReport != nil { verdict = .suspected(witnesses: []) }
        return trials.takeTurn(atLeastEvery: Self.longestTrialPause, at: now) ? .trial(isFirst: true) : nil
    }

    /// Call this while a file of the holder is being read.
    /// - Parameter canSample: without that, only readers can try the holder.
    mutating func retry(canSample: Bool, at now: Instant) -> Need? {
        guard verdict == .failing, rest.isOver(at: now) else { return nil }
        guard canSample else { return take(.refused, at: now) }
        return .trial(isFirst: false)
    }

    /// Any sample is a trial. A single one can break by chance.
    mutating func take(_ outcome: SampleTiming.Outcome, at now: Instant) -> Need? {
        let wasBroken = exchange(&hasBrokenTrial, with: outcome == .broken)
        guard verdict != .failing || rest.isOver(at: now) else { return nil }
        guard outcome == .broken else {
            if verdict == .failing { verdict = .sound }
            return nil
        }
        guard wasBroken else { return .trial(isFirst: false) }
        fail(at: now)
        return .counts
    }

    /// The checks of its health take care of a holder that is gone.
    mutating func noteOutage() { (verdict, hasBrokenTrial, round, reviewAt) = (.sound, false, Round(), nil) }

    private mutating func fail(at now: Instant) {
        verdict = .failing
        rest.begin(upTo: Self.longestRest, at: now)
    }
}

/// The readers whom one member has sent to this node.
struct ReceivedReaders: Sendable {
    var counts = ReaderCounts()
    var reportAt: Instant?
    /// When the member has last said that they fail here.
    var failingAt: Instant?
}
