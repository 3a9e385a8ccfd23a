internal import OrderedCollections
internal import Primitives

/// A look-up that is under way: this node asks the file's trackers in order of rank.
struct LookUp: Sendable {
    /// Trackers not asked yet, the next one at the end.
    var waiting: [NodeID]
    var underWay = 0
    /// The questions sent for this look-up.
    var calls: [CallID] = []
    let began: Instant
    /// Whether this node is a tracker of the file. If so, this node counts as a tracker that does not know the file.
    let isTracker: Bool
    /// The number of live trackers that did not answer. A tracker that has withdrawn its own posting of the file is not
    /// counted, because it named the other publishers when it sent the withdrawal.
    var silent = 0
    /// Trackers that did not know the file.
    var ignorant: [NodeID] = []
    /// Whether any tracker has answered, even with "unknown". Also true if there is no tracker to ask.
    var wasAnswered: Bool
    /// The withdrawals that trackers sent.
    var withdrawals: [Verified<Withdrawal>] = []
    /// Whether the look-up ends as soon as one tracker does not know the file. This saves allowance when many look-ups
    /// find nothing.
    let isFrugal: Bool
    /// Whether a client waits for the result.
    var isWanted: Bool
    /// Whether a tracker knew the file.
    var isFound = false
    /// The trackers that were asked or wait to be asked.
    var included: [NodeID]
    /// The trackers that must not learn the file's ID.
    let outsiders: [NodeID]

    /// How long a client waits for the third tracker if two trackers do not know the file. The time counts from the
    /// start of the look-up.
    static let trackerPatience = Duration.seconds(1)
    /// If this many trackers do not know the file, a look-up can end without an answer from the third tracker. This
    /// node counts too if it is a tracker.
    private static let quorum = 2

    /// Asks these trackers too, after the others.
    mutating func include(_ trackers: [NodeID]) {
        let new = trackers.filter { !included.contains($0) }
        included += new
        waiting = new.reversed() + waiting
    }

    /// Whether a client's look-up can end: enough trackers do not know the file, and the others are silent or late.
    func isDecided(at now: Instant, isSilent: (NodeID) -> Bool) -> Bool {
        guard isWanted, ignorant.count + (isTracker ? 1 : 0) >= Self.quorum else { return false }
        return waiting.allSatisfy(isSilent) && (underWay == 0 || now >= began + Self.trackerPatience)
    }
}

/// The look-ups under way, and those that did not find their file.
struct TrackerLookUps: Sendable {
    private typealias Constants = FileCatalogue.Constants

    /// Records that look-ups did not find a file. The result is cached until `until`, and `times` counts the
    /// consecutive failures.
    struct Failure: Sendable {
        let until: Instant
        let times: Int
        /// Whether a tracker said that it does not know the file, or there was no tracker to ask. If false, the
        /// trackers did not answer.
        let wasAnswered: Bool
        /// The number of consecutive look-ups in which a withdrawal of the file was known, but a tracker did not
        /// answer.
        let doubts: Int
    }

    let limits: FileCatalogue.Limits
    private var underWay: [FileID: LookUp] = [:]
    /// The failed look-ups by file, the oldest first.
    private var failures: OrderedDictionary<FileID, Failure> = [:]
    /// Until when the cross-check of each file is believed, the oldest first.
    private var crossChecks: OrderedDictionary<FileID, Instant> = [:]
    /// The rate limit for look-ups that find nothing.
    private var budget = TokenBucket()
    /// The questions to trackers for all look-ups of readers, whatever they find.
    private var questions = TokenBucket()
    private var questionRate = TrackerLookUps.questionRate(for: .gigabytes(1000))
    /// Files that clients asked for before this node had started.
    var early: [FileID] = []

    init(limits: FileCatalogue.Limits) {
        self.limits = limits
    }

    /// The look-up of this file that is under way.
    subscript(file: FileID) -> LookUp? {
        get { underWay[file] }
        _modify { yield &underWay[file] }
    }

    var isFull: Bool { underWay.count >= limits.lookUps }

    // MARK: The budget

    /// Charges a new look-up to the budget for look-ups that find nothing, since its result is still unknown.
    /// - Returns: `nil` if the look-up may begin, otherwise how long the client should wait.
    mutating func admit(at now: Instant) -> Duration? {
        guard questions.left(of: questionRate, at: now) > 0 else {
            return questions.untilNext(of: questionRate, at: now)
        }
        return budget.spend(Constants.failedLookUpBudget, at: now)
            ? nil : budget.untilNext(of: Constants.failedLookUpBudget, at: now)
    }

    mutating func noteQuestion(at now: Instant) { _ = questions.spend(questionRate, at: now) }

    mutating func follow(monthlyShare: ByteCount) { questionRate = Self.questionRate(for: monthlyShare) }

    /// Whether less than a hundredth of the burst is left.
    func areQuestionsScarce(at now: Instant) -> Bool {
        questions.left(of: questionRate, at: now) * 100 < questionRate.burst
    }

    private static func questionRate(for share: ByteCount) -> TokenRate {
        let part = min(max(share, .megabytes(100)), .gigabytes(1000)).percent(Constants.lookUpPercent)
        return TokenRate(monthly: part.bytes / Constants.questionCost.bytes)
    }

    /// Undoes `admit` after a look-up that found something.
    mutating func giveBack() { budget.giveBack(Constants.failedLookUpBudget) }

    func isBudgetLow(at now: Instant) -> Bool { budget.isLow(Constants.failedLookUpBudget, at: now) }

    // MARK: Cross-checks

    func isCrossChecked(_ file: FileID, at now: Instant) -> Bool { crossChecks[file].map { now < $0 } ?? false }

    mutating func noteCrossCheck(of file: FileID, until: Instant) {
        crossChecks[file] = nil
        crossChecks[file] = until
        if crossChecks.count > limits.failedLookUps { crossChecks.removeFirst() }
    }

    // MARK: Failures

    func failure(of file: FileID) -> Failure? { failures[file] }

    mutating func forgetFailure(of file: FileID) { failures[file] = nil }

    /// Notes that the file is not offered. Returns the time until which this result is cached. The file may be posted,
    /// or posted again, at any moment. So the result is cached briefly at first, and longer after each further failure.
    @discardableResult
    mutating func noteFailure(of file: FileID, wasAnswered: Bool = true, doubts: Int = 0, at now: Instant) -> Instant {
        let times = failures.removeValue(forKey: file)?.times ?? 0
        // A silent tracker might answer soon, so its silence does not lengthen the caching time.
        let doublings = wasAnswered ? min(times, 20) : 0
        let until = now + min(Constants.negativeLifetime * (1 << doublings), Constants.longestNegativeLifetime)
        failures[file] = Failure(
            until: until, times: wasAnswered ? times + 1 : times, wasAnswered: wasAnswered, doubts: doubts)
        if failures.count > limits.failedLookUps { failures.removeFirst() }
        return until
    }
}
