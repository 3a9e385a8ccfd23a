import Allowance
public import Primitives

/// Checks whether members with a proven URL still answer there. Datagrams do not show this, because a firewall may
/// block HTTP and let datagrams pass.
///
/// A member is asked in two cases. First, clients are about to be sent to it, and it has not answered recently. Second,
/// there is a sign of trouble: a call to the member has failed, or a client that was redirected there has come back. An
/// idle holder therefore costs nothing. As soon as a member does not answer, no more clients are sent to it. The member
/// is asked again after growing pauses. For the first quarter of an hour, these pauses last at most a minute.
extension URLProofs {
    /// After an answer, clients are sent to a member for this long without asking it again.
    static let trust = Duration.seconds(10)
    /// A member that answered within this time is not asked, even if there is a sign of trouble.
    static let spacing = Duration.seconds(2)
    /// An answer is late after this time. The limit is longer than a second, because a lost first packet is sent again
    /// after a second.
    static let answerPatience = Duration.seconds(2)
    /// The approximate cost of a check in bytes.
    private static let checkBytes: Int64 = 3_000
    /// The highest rate of checks. At this rate, they cost 26 MB a month. With a share of 8 GB, that is a third of the
    /// allowance for gossip.
    static let highestRate = TokenRate(burst: 30, every: .seconds(300))
    /// Whenever redirected clients have requested this many bytes, one more check is allowed. The check costs less than
    /// a thousandth of these bytes.
    static let bytesPerCheck = ByteCount.mebibytes(8)
    /// If a silent member last answered within this time, it is asked again after at most `shortPause`.
    static let memory = Duration.seconds(900)
    static let shortPause = Duration.seconds(60)

    /// Whether the member's URL does not answer, or another server answers there.
    func isSilent(_ id: NodeID) -> Bool { entries[id]?.silentSince != nil }

    /// Whether the member's server has accepted the question under way, and has not failed the one before. A machine
    /// that is down accepts no connection, so this one is probably just busy.
    func isAboutToAnswer(_ id: NodeID) -> Bool {
        entries[id].map { $0.isUnderWay && $0.isConnected && $0.failures == 0 } ?? false
    }

    mutating func noteConnection(to id: NodeID) { entries[id]?.isConnected = true }

    func silence(of id: NodeID) -> UnansweredURL? {
        entries[id].flatMap { entry in
            entry.silentSince.map { UnansweredURL(since: $0, leadsElsewhere: entry.leadsElsewhere) }
        }
    }

    /// Whether clients may be sent to the member without asking it first.
    func isTrusted(_ id: NodeID, at now: Instant) -> Bool { trustedUntil(id).map { now < $0 } ?? false }

    /// The time until which `isTrusted` is true; nil while the member's URL is unproven or does not answer.
    func trustedUntil(_ id: NodeID) -> Instant? {
        guard let entry = entries[id], entry.proven != nil, entry.silentSince == nil else { return nil }
        return entry.trustedUntil
    }

    /// Limits the cost of the checks to a third of `gossip`, the monthly allowance for gossip.
    mutating func budget(for gossip: ByteCount) {
        rate.every = max(Self.highestRate.every, .month / Int(max(1, gossip.bytes / 3 / Self.checkBytes)))
    }

    /// The monthly budget for the extra checks that `bytesPerCheck` allows. It is a quarter of the allowance for
    /// messages between nodes. At most half of the budget can be spent at once. The budget limits the cost for a small
    /// node that redirects very many clients.
    private static func earnings(of share: ByteCount) -> TokenRate {
        TokenRate(monthly: max(share.bytes / 100, AllowanceLimits.smallestOverlay.bytes) / 4 / checkBytes)
    }

    /// Counts the bytes that redirected clients request. Every `bytesPerCheck` of these bytes allow one extra check.
    /// - Parameter share: this node's monthly share.
    mutating func countRedirected(_ size: ByteCount, of share: ByteCount, at now: Instant) {
        // Counts no more bytes than would refill an empty budget for checks.
        let most = ByteCount(Self.bytesPerCheck.bytes * Int64(rate.burst))
        earned = min(most, earned + min(most, max(.zero, size)))
        while earned >= Self.bytesPerCheck {
            earned -= Self.bytesPerCheck
            if !checks.isFull(at: now), earnings.spend(Self.earnings(of: share), at: now) { checks.giveBack(rate) }
        }
    }

    /// Asks a member whether it still answers. Does nothing if the member has answered since `moment`, or is being
    /// asked already, or if the pause after its last failure has not ended.
    /// - Parameter isDoubted: whether there is a sign of trouble. Half of the budget is reserved for this case.
    mutating func check(_ id: NodeID, unlessHeardSince moment: Instant, isDoubted: Bool, at now: Instant) {
        guard let entry = entries[id], entry.proven != nil, !entry.isUnderWay, !entry.isQueued else { return }
        if let heard = entry.heard, heard >= moment { return }
        guard entry.notBefore <= now, isDoubted || !checks.isLow(rate, at: now), checks.spend(rate, at: now)
        else {
            // No check is possible now, so clients are still sent to the member unless its URL is known to be silent.
            if entry.silentSince == nil, entry.trustedUntil <= now { entries[id]?.trustedUntil = now + Self.trust }
            return
        }
        entries[id]?.isWanted = true
        enqueue(id, at: now)
    }

    /// Called when the member has answered a call. If its URL counts as silent, the member is asked at once. The answer
    /// to the call does not show that new connections work, because the call may have used an open connection.
    mutating func noteAnsweredCall(_ id: NodeID, at now: Instant) {
        guard let entry = entries[id], entry.silentSince != nil, !entry.isUnderWay, !entry.isQueued else { return }
        entries[id]?.notBefore = min(entry.notBefore, entry.earliest(at: now))
        enqueue(id, at: now)
    }

    /// Returns the members whose answers have just become late. They count as silent until they answer.
    mutating func takeLate(at now: Instant) -> [NodeID] {
        var late: [NodeID] = []
        while let first = pending.first, first.lateAt <= now {
            pending.removeFirst()
            guard let entry = entries[first.id], entry.isUnderWay, entry.silentSince == nil else { continue }
            entries[first.id]?.silentSince = entry.asked?.at ?? now
            late.append(first.id)
        }
        return late
    }
}

extension URLProofs.Entry {
    /// The pause after the member's last failure. If the member has answered recently, the pause after its first
    /// failure is only `leastPause`, because one failure may be chance.
    func pause(at now: Instant) -> Duration {
        guard let heard, now - heard < URLProofs.memory else {
            return min(URLProofs.firstPause * (1 << min(failures - 1, 12)), URLProofs.longestPause)
        }
        guard failures > 1 else { return URLProofs.leastPause }
        return min(URLProofs.firstPause * (1 << min(failures - 2, 12)), URLProofs.shortPause)
    }
}

/// A member's URL that does not answer, or at which another server answers.
public struct UnansweredURL: Equatable, Sendable {
    public let since: Instant
    /// Whether another server answers there.
    public let leadsElsewhere: Bool
}
