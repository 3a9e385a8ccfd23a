import Membership
import Primitives

/// Records which members have proven their URLs, and holds the actions that wait for a proof.
///
/// A member proves its URL by answering there with a signed `URLProof`. This node asks for the proof when the URL first
/// matters: when this node wants to call the member or fetch from it, or when the member holds a file that is offered
/// here. The member's card could name the URL of a third party that has nothing to do with Potluck. So this node sends
/// no clients to the URL until the member has proven it. Meanwhile this node only asks for a proof, and waits longer
/// after each failure. A card with another URL needs a new proof.
///
/// A proven URL may stop answering later, while the member's datagrams still arrive: see `check`. A proof also
/// shows whether the member is outdated: see `isOutdated`.
struct URLProofs: Sendable {
    /// The most requests for a proof ("questions") under way at once; further ones wait. The wait is rarely long,
    /// because a question usually takes one or two round trips. The limit is a guess.
    static let underWayLimit = 16
    /// The pause after a failure. It doubles with each further failure.
    static let firstPause = Duration.seconds(5)
    static let longestPause = Duration.seconds(900)
    /// A member is asked at most this often in a minute, however many cards it signs. If its old URL has taken all these questions,
    /// a new one gets one more.
    static let askedPerMinute = 4
    /// The shortest pause after a failure.
    static let leastPause = Duration.seconds(1)
    /// How long a proof is valid. One question a day costs only about 3 kB. If a host name later points to another
    /// server's address, this is noticed within a day.
    static let lifetime = Duration.seconds(86_400)
    /// How long a proof is valid while the server at the URL is too busy to give a new one.
    static let longestLifetime = lifetime * 2
    /// The pause after a question that was not sent, or that a busy server declined. It doubles each time, up to
    /// `longestPause`. The pauses have to grow long, because a node that has spent its allowance must wait for its next
    /// period.
    static let patientPause = Duration.seconds(60)
    /// After a member has failed this many times to prove its URL, clients, calls and fetches stop waiting for the
    /// proof.
    static let patience = 3
    /// After this many failures in a row, a proven URL counts as unproven. That takes 76 seconds. Until then, the
    /// member's copies are not replaced.
    static let longPatience = 6
    /// A question counts as failed when the runtime reports no result within this time.
    static let answerLimit = Duration.seconds(60)
    /// The most calls and fetches that may wait for one member. Any further one fails.
    static let heldLimit = 64
    /// The most holders in `expected`: as many as a network can have members.
    static let expectedLimit = 10_000

    struct Entry: Sendable {
        var url: String
        var version: UInt64
        var proven: Instant?
        /// When the member last answered at this URL; nil until the URL is first proven.
        var heard: Instant?
        /// When the URL stopped answering, or another server began to answer there.
        var silentSince: Instant?
        /// Whether the last answer came from another server.
        var leadsElsewhere = false
        /// Whether the last answer was that the server is busy.
        var isBusy = false
        /// The time until which clients are sent to the member without asking it again.
        var trustedUntil = Instant(nanoseconds: .min)
        var failures = 0
        /// The number of consecutive questions that were not sent, or that a busy server declined.
        var postponements = 0
        /// The URL to which the last question was sent, and when.
        var asked: (url: String, at: Instant)?
        /// The number of questions to the member within a minute, and when that minute began. The minute is counted
        /// from the first of these questions, which went to `url`.
        var minute: (from: Instant, count: Int, url: String)?
        var isUnderWay = false
        /// Whether the server has accepted the connection for the last question.
        var isConnected = false
        var isQueued = false
        /// The version of the member's card when it was last asked for the version of its software.
        var questionedCard: UInt64?
        var notBefore = Instant(nanoseconds: .min)
        /// Whether the URL was needed since it was last proven.
        var isWanted = true
        /// Calls and fetches that wait for the proof.
        var held: [OverlayNode.Action] = []

        init(_ card: ContactCard) {
            url = card.url
            version = card.version
        }

        /// When the entry is due for review: when the proof is too old, or when the member may be asked again after a
        /// failure.
        var reviewAt: Instant {
            guard silentSince == nil, let proven else { return notBefore }
            return max(notBefore, proven + URLProofs.lifetime)
        }

        /// The earliest time at which the member may be asked again, even if it signs a new card.
        func earliest(at now: Instant) -> Instant {
            guard let asked, let minute else { return now }
            let end = minute.from + .seconds(60)
            let hasJustMoved = asked.url == minute.url && url != minute.url
            let isFull = minute.count >= URLProofs.askedPerMinute + (hasJustMoved ? 1 : 0) && now < end
            return max(asked.at + URLProofs.leastPause, isFull ? end : now)
        }

        /// Records the result of a question that was sent to the member's current URL.
        mutating func take(_ answer: DialBackResult.Outcome, at now: Instant) {
            if answer != .untried { isBusy = answer == .busy }
            switch answer {
            case .answered:
                proven = now
                heard = now
                silentSince = nil
                leadsElsewhere = false
                trustedUntil = now + URLProofs.trust
                failures = 0
                postponements = 0
                isWanted = false
            case .untried:
                // The question was never sent, so its missing answer does not make the member silent.
                if silentSince == asked?.at { silentSince = nil }
                postpone(at: now)
            case .busy where proven.map { now - $0 < URLProofs.longestLifetime } ?? false:
                silentSince = nil
                postpone(at: now)
            case .busy: fail(at: now)
            case .silent, .someoneElse:
                silentSince = silentSince ?? asked?.at ?? now
                leadsElsewhere = answer == .someoneElse
                fail(at: now)
            }
        }

        /// Delays the next question without counting a failure, because it is unknown whether the member answers at its
        /// URL.
        private mutating func postpone(at now: Instant) {
            let pause = min(URLProofs.patientPause * (1 << min(postponements, 4)), URLProofs.longestPause)
            postponements += 1
            notBefore = max(now + pause, earliest(at: now))
            trustedUntil = notBefore
        }

        private mutating func fail(at now: Instant) {
            failures += 1
            notBefore = max(now + pause(at: now), earliest(at: now))
            if failures >= URLProofs.longPatience { proven = nil }
        }
    }

    enum Outcome: Equatable {
        /// The URL is newly proven; the actions that waited can be performed.
        case proven([OverlayNode.Action])
        /// The URL is not proven; the actions that waited have failed.
        case unproven([OverlayNode.Action])
        case same
    }

    /// Members whose URLs have mattered here: at most one entry for each member.
    var entries: [NodeID: Entry] = [:]
    /// What is known of the members that state no version, and for which card. It outlasts their entries.
    var findings: [NodeID: (card: UInt64, isOutdated: Bool)] = [:]
    /// Holders that were absent, or had no allowance, when their URLs began to matter.
    private var expected: Set<NodeID> = []
    private var queue: [NodeID] = []
    private var underWay = 0
    /// The members to ask now.
    private var asked: [NodeID] = []
    /// The unanswered questions that are not overdue yet, oldest first. A question becomes overdue at `lateAt`.
    var pending: [(id: NodeID, lateAt: Instant)] = []
    /// The budget for checks, and the rate at which it refills.
    var checks = TokenBucket()
    var rate = highestRate
    /// Bytes requested by redirected clients, counted towards the next extra check. Every `bytesPerCheck` of them allow
    /// one check.
    var earned = ByteCount.zero
    /// The monthly budget for these extra checks.
    var earnings = TokenBucket()
    /// When the next review of all entries is due. This time may be a little too early.
    private(set) var reviewDue: Instant?

    /// When the next time limit ends. This time may be a little too early.
    var nextDeadline: Instant? {
        var next = reviewDue
        next.bringForward(to: pending.first?.lateAt)
        return next
    }

    func isProven(_ id: NodeID) -> Bool { entries[id]?.proven != nil }

    /// Whether the member has failed to prove its URL `patience` times.
    func isGivenUp(_ id: NodeID) -> Bool {
        entries[id].map { $0.proven == nil && $0.failures >= Self.patience } ?? false
    }

    /// Whether the member is being asked, or waits to be asked.
    func isAwaited(_ id: NodeID) -> Bool { entries[id].map { $0.isUnderWay || $0.isQueued } ?? false }

    /// Called when the member's URL matters now.
    mutating func want(_ card: ContactCard, at now: Instant) {
        let id = card.nodeID
        if entries[id] == nil { entries[id] = Entry(card) }
        entries[id]?.isWanted = true
        guard entries[id]?.proven == nil else { return }
        enqueue(id, at: now)
    }

    /// Called when the member's URL will matter once the member is present and has allowance.
    mutating func expect(_ id: NodeID) {
        if expected.count < Self.expectedLimit { expected.insert(id) }
    }

    /// Removes the member from `expected`; false if it was not listed.
    mutating func endExpectation(of id: NodeID) -> Bool { expected.remove(id) != nil }

    /// Keeps an action until the member has proven its URL. Returns false if the member is not being asked, or if too
    /// many actions wait for it.
    mutating func hold(_ action: OverlayNode.Action, for id: NodeID) -> Bool {
        guard isAwaited(id), entries[id]?.held.count ?? 0 < Self.heldLimit else { return false }
        entries[id]?.held.append(action)
        return true
    }

    /// Called when the member has a newer card.
    mutating func changed(_ card: ContactCard, at now: Instant) {
        let wasOutdated = isOutdated(card.nodeID)
        if let finding = findings[card.nodeID], finding.card < card.version {
            findings[card.nodeID] = nil
            if wasOutdated { expect(card.nodeID) }
        }
        guard var entry = entries[card.nodeID], entry.version < card.version else { return }
        entry.version = card.version
        // An outdated member may have been updated. It gets no readers until a new proof has shown that.
        if entry.url != card.url || wasOutdated {
            entry.url = card.url
            entry.proven = nil
            entry.heard = nil
            entry.silentSince = nil
            entry.notBefore = min(entry.notBefore, entry.earliest(at: now))
        }
        if entry.failures > 0 { entry.notBefore = entry.earliest(at: now) }
        entry.failures = 0
        entry.postponements = 0
        entries[card.nodeID] = entry
        if entry.proven == nil { remind(at: max(now, entry.notBefore)) }
    }

    /// Records the result of a question (the action `.prove`).
    mutating func ended(_ id: NodeID, _ answer: DialBackResult.Outcome, at now: Instant) -> Outcome {
        guard var entry = entries[id], entry.isUnderWay else { return .same }
        underWay -= 1
        entry.isUnderWay = false
        pending.removeAll { $0.id == id }
        defer { pump(at: now) }
        let wasProven = entry.proven != nil
        let isCurrent = entry.asked?.url == entry.url
        if isCurrent {
            entry.take(answer, at: now)
        } else {
            // The member's URL has changed since the question was sent, so the answer does not apply to the new URL.
            entry.notBefore = entry.earliest(at: now)
            entry.silentSince = nil
        }
        entries[id] = entry
        remind(at: isCurrent && answer == .answered ? now + Self.lifetime : entry.notBefore)
        guard entry.proven != nil else { return .unproven(release(id)) }
        return wasProven ? .same : .proven(release(id))
    }

    /// Forgets the member, and returns the actions that waited for it.
    mutating func forget(_ id: NodeID, at now: Instant) -> [OverlayNode.Action] {
        findings[id] = nil
        guard let entry = entries.removeValue(forKey: id) else { return [] }
        if entry.isUnderWay { underWay -= 1 }
        pending.removeAll { $0.id == id }
        if entry.isQueued { queue.removeAll { $0 == id } }
        pump(at: now)
        return entry.held
    }

    /// Members that may be asked for a new proof now.
    func due(at now: Instant) -> Set<NodeID> {
        var due: Set<NodeID> = []
        for (id, entry) in entries where !entry.isUnderWay && !entry.isQueued && entry.reviewAt <= now {
            due.insert(id)
        }
        return due
    }

    /// Asks the members that are due for a new proof, if their URLs still matter.
    /// - Parameters:
    ///   - holders: the members from `due(at:)` that hold a file.
    ///   - present: the members of `holders` to which clients may be sent.
    /// - Returns: In `lost`, the members for which the runtime never reported the result of a question. In `lapsed`,
    ///   the members that were forgotten: they are not needed now, and their proof is too old or they did not answer.
    mutating func wake(
        holders: Set<NodeID>, present: Set<NodeID>, at now: Instant
    ) -> (lost: [NodeID], lapsed: [NodeID]) {
        var (lost, lapsed): ([NodeID], [NodeID]) = ([], [])
        guard let due = reviewDue, due <= now else { return (lost, lapsed) }
        reviewDue = nil
        for id in entries.keys.sorted() {
            guard let entry = entries[id] else { continue }
            if entry.isUnderWay {
                let end = (entry.asked?.at ?? now) + Self.answerLimit
                if end <= now { lost.append(id) } else { remind(at: end) }
            } else if !entry.isQueued {
                review(id, entry, holders: holders, present: present, at: now)
                let wasTold = entry.proven != nil || entry.silentSince != nil
                if wasTold, entries[id] == nil { lapsed.append(id) }
            }
        }
        return (lost, lapsed)
    }

    private mutating func review(
        _ id: NodeID, _ entry: Entry, holders: Set<NodeID>, present: Set<NodeID>, at now: Instant
    ) {
        let next = entry.reviewAt
        guard next <= now else { return remind(at: next) }
        if holders.contains(id), !present.contains(id) { expect(id) }
        if present.contains(id) || (entry.proven != nil && entry.isWanted) {
            enqueue(id, at: now)
        } else if entry.proven != nil || next + Self.longestPause <= now {
            entries[id] = nil
        } else {
            // The entry is kept for a while. Otherwise the pauses would start anew for a member that is called only now
            // and then.
            remind(at: next + Self.longestPause)
        }
    }

    /// Returns the members to ask now, each once.
    mutating func takeAsked() -> [NodeID] {
        defer { asked = [] }
        return asked
    }

    private mutating func release(_ id: NodeID) -> [OverlayNode.Action] {
        defer { entries[id]?.held = [] }
        return entries[id]?.held ?? []
    }

    mutating func enqueue(_ id: NodeID, at now: Instant) {
        guard let entry = entries[id], !entry.isUnderWay, !entry.isQueued else { return }
        guard entry.notBefore <= now else { return remind(at: entry.notBefore) }
        entries[id]?.isQueued = true
        queue.append(id)
        pump(at: now)
    }

    private mutating func pump(at now: Instant) {
        while underWay < Self.underWayLimit, !queue.isEmpty {
            let id = queue.removeFirst()
            guard let entry = entries[id] else { continue }
            entries[id]?.isQueued = false
            entries[id]?.isUnderWay = true
            entries[id]?.isConnected = false
            entries[id]?.asked = (entry.url, now)
            // `askedPerMinute` does not apply to members that answer, because redirects may need frequent checks of
            // them.
            if entry.proven == nil || entry.failures > 0 {
                if let minute = entry.minute, now - minute.from < .seconds(60) {
                    entries[id]?.minute = (minute.from, minute.count + 1, minute.url)
                } else {
                    entries[id]?.minute = (now, 1, entry.url)
                }
            }
            underWay += 1
            asked.append(id)
            pending.append((id, now + Self.answerPatience))
            remind(at: now + Self.answerLimit)
        }
    }

    private mutating func remind(at moment: Instant) { reviewDue.bringForward(to: moment) }
}
