public import Primitives

/// Decides for one path of a source whether a reader gets the known file, waits for the origin, or is refused. All readers
/// share one question to the origin. See Sources/Design/Sources.md#origins.
public struct PathPhase: Equatable, Sendable {
    /// What differs between kinds of origins.
    public struct Timing: Sendable {
        /// How long a reader waits if the known file may be sent instead; nil if only a failure allows that.
        public var patienceWithFile: Duration?
        /// How long the origin is not asked again after it has failed, or has had no such file.
        public var pause: Duration

        public init(patienceWithFile: Duration?, pause: Duration) {
            (self.patienceWithFile, self.pause) = (patienceWithFile, pause)
        }
    }

    /// What an origin says about keeping a file (RFC 9111, section 4.2).
    public struct Terms: Equatable, Sendable {
        /// What is left of the stated lifetime; nil if none is stated.
        public var lifetime: Duration?
        /// Whether each reader needs a question of its own.
        public var isAlwaysChecked = false
        /// Whether the file may be sent after its lifetime while the origin fails.
        public var allowsStale = true
        /// Without a validator, checking the file means fetching it again.
        public var hasValidator = true
        public var unchangedFor: Duration?
        fileprivate var isExact = false

        /// For a playlist of a live stream, whatever its origin says.
        public static var live: Terms {
            var terms = Terms(lifetime: LivePlaylist.lifetime)
            (terms.allowsStale, terms.isExact) = (false, true)
            return terms
        }

        public init(lifetime: Duration? = nil) { self.lifetime = lifetime }
    }

    public enum Answer: Equatable, Sendable {
        case found(Terms)
        /// The file must not be sent. Its copies end if that lasts for `grace`.
        case absent(grace: Duration)
        /// - Parameter pause: what the origin has asked for.
        case failed(pause: Duration?)
    }

    public enum Step: Equatable, Sendable {
        /// - Parameter isCurrent: false if the reader must not keep the file, since it has not been checked for it.
        case send(isCurrent: Bool)
        /// With the last answer of the origin.
        case refuse
        /// The caller must ask the origin, and pass its answer to `answered`. The reader waits meanwhile.
        case ask(until: Instant)
        /// For that answer. At the given time, the caller calls `giveUp`.
        case wait(until: Instant)
    }

    /// How long a reader waits if nothing else can be sent.
    public static let patience = Duration.seconds(25)
    /// The shortest lets a crowd share one question, and bounds those that readers can force.
    static let lifetimes = Duration.seconds(1)...Duration.seconds(3600)
    private static let usualLifetime = Duration.seconds(60)
    private static let longestPause = Duration.seconds(300)
    private static let rememberedQueries = 8

    private struct Question: Equatable {
        let began: Instant
        let query: Int?
        /// Its answer may be from before a purge or a change.
        var isOutdated = false
    }

    private var hasFile: Bool
    private var allowsStale = true
    private var freshUntil = Instant.zero
    private var pausedUntil = Instant.zero
    private var question: Question?
    private var changedAt: Instant?
    private var firstFoundAt: Instant?
    private var absentSince: Instant?
    private var grace = Duration.zero
    private var queries: [Int] = []
    private var wrongContents = 0
    /// When the origin was last asked.
    public private(set) var askedAt: Instant?

    /// - Parameter hasFile: whether a file is known from an earlier run.
    public init(hasFile: Bool = false, allowsStale: Bool = true) {
        (self.hasFile, self.allowsStale) = (hasFile, allowsStale)
    }

    public var isAsking: Bool { question != nil }
    public var isAbsent: Bool { absentSince != nil }

    /// - Parameters:
    ///   - query: stands for the query of the reader's link. One that is new has the file checked.
    ///   - wantsCheck: has the same effect.
    public mutating func request(query: Int? = nil, wantsCheck: Bool = false, _ timing: Timing, at now: Instant) -> Step
    {
        let isNew = wantsCheck || query.map { !queries.contains($0) } == true
        if canSend, now < freshUntil {
            guard isNew else { return .send(isCurrent: true) }
            if question == nil, let askedAt, now - askedAt < Self.lifetimes.lowerBound {
                return .send(isCurrent: false)
            }
        }
        if let question { return .wait(until: deadline(since: question.began, timing, at: now)) }
        guard now >= pausedUntil else { return fallback(at: now) }
        (question, askedAt) = (Question(began: now, query: query), now)
        return .ask(until: deadline(since: now, timing, at: now))
    }

    /// - Returns: what the waiting readers get.
    public mutating func answered(_ answer: Answer, _ timing: Timing, at now: Instant) -> Step {
        let question = question.take()
        switch answer {
        case .found(let terms):
            (hasFile, allowsStale, absentSince, pausedUntil) = (true, terms.allowsStale, nil, .zero)
            firstFoundAt = firstFoundAt ?? now
            freshUntil = question?.isOutdated == true ? now : now + lifetime(under: terms, at: now)
            if let query = question?.query, !queries.contains(query) {
                queries = queries.suffix(Self.rememberedQueries - 1) + [query]
            }
            return .send(isCurrent: true)
        case .absent(let grace):
            (absentSince, self.grace, pausedUntil) = (absentSince ?? now, grace, now + timing.pause)
        case .failed(let pause):
            pausedUntil = now + min(max(timing.pause, pause ?? .zero), Self.longestPause)
        }
        return fallback(at: now)
    }

    /// What a reader gets whose time to wait is over. Nil if it has to be asked to come back.
    public func giveUp(_ timing: Timing, at now: Instant) -> Step? {
        timing.patienceWithFile != nil && fallback(at: now) != .refuse ? fallback(at: now) : nil
    }

    /// Whether the origin has been without the file for so long that its copies have to end.
    public var hasLostFile: Bool {
        guard let absentSince, let askedAt, question == nil else { return false }
        return grace == .zero || askedAt - absentSince >= grace
    }

    /// Whether another question would settle that.
    public func awaitsConfirmation(at now: Instant) -> Bool { absentSince.map { now - $0 >= grace } ?? false }

    /// A file that has just changed will probably change again, so it is checked soon, and then ever more rarely.
    public mutating func noteChange(at now: Instant) {
        (changedAt, freshUntil) = (now, min(freshUntil, now + Self.lifetimes.lowerBound))
    }

    /// The next reader waits for the origin, and gets nothing else.
    public mutating func forgetFile() {
        (hasFile, freshUntil, pausedUntil) = (false, .zero, .zero)
        question?.isOutdated = true
    }

    /// The next reader has the file checked.
    public mutating func doubtFile() { freshUntil = .zero }

    /// Fetching a file that is wrong each time must not use up the allowance.
    public mutating func noteWrongContent(at now: Instant) {
        wrongContents = min(wrongContents + 1, 10)
        (freshUntil, pausedUntil) = (
            .zero, now + .milliseconds(30) * (0..<wrongContents).reduce(1) { sum, _ in sum * 3 }
        )
    }

    public mutating func noteRightContent() { wrongContents = 0 }

    private var canSend: Bool { hasFile && absentSince == nil }

    private func fallback(at now: Instant) -> Step {
        canSend && (allowsStale || now < freshUntil) ? .send(isCurrent: false) : .refuse
    }

    private func deadline(since began: Instant, _ timing: Timing, at now: Instant) -> Instant {
        guard let patience = timing.patienceWithFile, fallback(at: now) != .refuse else { return now + Self.patience }
        return began + patience
    }

    private func lifetime(under terms: Terms, at now: Instant) -> Duration {
        if terms.isAlwaysChecked, terms.hasValidator { return .zero }
        if terms.isExact, let lifetime = terms.lifetime { return lifetime }
        // RFC 9111, section 4.2.2, suggests a tenth of the time since the last change.
        let assumed =
            terms.hasValidator
            ? min(Self.usualLifetime, terms.unchangedFor.map { $0 / 10 } ?? Self.usualLifetime)
            : Self.lifetimes.upperBound
        // A file that was modified a moment ago may be half uploaded. But some servers date all responses so, and without a
        // validator, each check fetches the file.
        let known = now - (firstFoundAt ?? now)
        let settled = terms.unchangedFor.map { terms.hasValidator ? $0 : max($0, known * 2, .seconds(20)) }
        let time = min(
            terms.lifetime ?? assumed, settled ?? Self.lifetimes.upperBound,
            changedAt.map { now - $0 } ?? Self.lifetimes.upperBound)
        return min(max(time, Self.lifetimes.lowerBound), Self.lifetimes.upperBound)
    }
}
