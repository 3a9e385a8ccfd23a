public import Allowance
internal import Overlay
public import Primitives
internal import Synchronization

/// The node's traffic allowance, which all its servers and clients share. The bytes of a response are reserved before
/// it begins, and debited (spent) in parts while it is sent. A debit needs a lease: a number of bytes that are recorded
/// on disk as spent before they are sent. This class protects the leases with a lock, and keeps a list of the callers
/// that wait for the next lease.
///
/// Callbacks run outside the lock. `onLow` is called once for each lease, when the lease has to be renewed. The waiting
/// callers are called back after the lease was extended or a new period began, and then try again.
public final class LockedAllowance: Sendable {
    private struct State {
        var meter: AllowanceMeter
        /// The callbacks that wait for the next lease, oldest first, so that each gets its turn. Each response has at
        /// most one callback, so their number is bounded by the servers' connection limits.
        var waiters: [@Sendable () -> Void] = []
        /// Returns whether the period has ended. Nil while the end of the period is not known.
        var isOver: (@Sendable () -> Bool)?
        /// The bytes of copies and uploads since `takeReceived`.
        var received = ByteCount.zero
    }

    private let state: Mutex<State>
    private let sideUses = Mutex(SideUses())
    private let onLow: @Sendable (AllowanceSnapshot) -> Void

    public init(_ meter: AllowanceMeter, onLow: @escaping @Sendable (AllowanceSnapshot) -> Void) {
        state = Mutex(State(meter: meter))
        self.onLow = onLow
    }

    public var usage: AllowanceSnapshot { state.withLock { $0.meter.usage } }

    /// How many bytes may still be promised to clients. While serving is suspended, this is zero. While leases cannot
    /// be written to disk, it is at most what the last lease covers.
    public var remaining: ByteCount { state.withLock { $0.meter.usage.promise } }

    /// Whether leases cannot be written to disk at the moment.
    public var cannotLease: Bool { state.withLock { $0.meter.cannotLease } }

    /// Records that writing leases to disk has begun to fail, or works again. During such a failure, a response begins
    /// only if the last lease covers it. All callers that wait for a lease are called back, so that they can try again
    /// or give up.
    public func setCannotLease(_ cannotLease: Bool) {
        guard cannotLease != self.cannotLease else { return }
        resuming { $0.meter.cannotLease = cannotLease }
    }

    public func set(_ delay: DiskDelay) { renewing { $0.meter.diskDelay = delay } }

    /// Whether sending to clients is suspended, because another process runs with this node's identity.
    public var isSuspended: Bool { state.withLock { $0.meter.isSuspended } }

    /// Suspends or resumes sending to clients. While suspended, no response to a client begins, and those in progress
    /// stop. All callers that wait for a lease are called back, so that they can try again or give up. The ledger,
    /// which grants the leases, learns of the change from the next renewal. This renewal is requested at once, or after
    /// the one in progress.
    public func suspend(_ isSuspended: Bool) {
        guard isSuspended != self.isSuspended else { return }
        resuming { $0.meter.isSuspended = isSuspended }
    }

    /// The number of the current period (a month or day of the allowance), counted since the node started. Read the
    /// number when a response begins, since `credit` needs the number of the period in which the bytes were debited.
    public var periodNumber: UInt32 { state.withLock { $0.meter.periodNumber } }

    // MARK: Spending

    /// Whether the overlay's part of the allowance, which is for traffic between nodes, still covers HTTP requests to
    /// other nodes.
    public var canSendRequests: Bool { state.withLock(\.meter.canSendRequests) }

    /// The class that pays for a request to another node; nil if this node cannot afford it.
    func trafficClass(of request: PeerRequest, size: ByteCount) -> TrafficClass? {
        state.withLock { $0.meter.trafficClass(of: request, size: size) }
    }

    /// Nil if this payer cannot spare the bytes.
    public func trafficClass(of payer: PeerRequestRules.Payer, for body: [UInt8]) -> TrafficClass? {
        switch payer {
        case .overlay: .overlay
        case .answers: .answers
        case .spareAnswers: usage.spareForAnswers > .zero ? .answers : nil
        case .copies: trafficClass(ofIndex: ByteCount(body.count))
        }
    }

    /// The class that pays for the answer to a request about copies.
    public func trafficClass(ofAnswerAboutCopies size: ByteCount) -> TrafficClass {
        state.withLock { $0.meter.admitAsReplication(PeerClient.headSize + size) } ? .replication : .overlay
    }

    /// Counts bytes towards the limit of their use, if they fit. They have to be paid as well.
    public func admits(_ size: ByteCount, for use: SideUse, at now: Instant) -> Bool {
        let limits = usage.limits
        return sideUses.withLock { $0.take(size, for: use, of: limits.share, atOnce: limits.most, at: now) }
    }

    /// The class that pays for a message about an index: that of copies, or else what redirects can spare. Accounts cause
    /// these messages, so they never take of what keeps the node in its network.
    public func trafficClass(ofIndex size: ByteCount) -> TrafficClass? {
        let (usage, size) = (usage, PeerClient.headSize * 4 + size.withPackets)
        return usage.remaining(for: .replication) >= size
            ? .replication : usage.spareForAnswers >= size ? .answers : nil
    }

    /// Whether the overlay's part of the allowance still covers answers to other nodes' requests. Answers have a lower
    /// limit than this node's own requests.
    public var canAnswerRequests: Bool { state.withLock(\.meter.canAnswerRequests) }

    public var canPayForWithdrawal: Bool { state.withLock(\.meter.canPayForWithdrawal) }

    /// Counts a refusal to a non-member, before the refusal is paid for and sent. Returns false if non-members have
    /// used up their part of the allowance.
    public func admitAnswerToStranger(_ size: ByteCount) -> Bool {
        state.withLock { $0.meter.admitAnswerToStranger(size) }
    }

    /// Nil unless non-members have used up their part of the allowance and get no answers.
    public var strangerShortage: StrangerShortage? { state.withLock(\.meter.strangerShortage) }

    /// Reserves `size` for one response, if the limits allow it. Nothing is spent yet.
    /// - Parameter withheld: the bytes for readers that this response must not touch.
    public func reserve(_ size: ByteCount, for traffic: TrafficClass, leaving withheld: ByteCount = .zero) -> Bool {
        state.withLock { $0.meter.reserve(size, for: traffic, leaving: withheld) }
    }

    public func canReserve(_ size: ByteCount, for traffic: TrafficClass, leaving withheld: ByteCount) -> Bool {
        state.withLock { $0.meter.canReserve(size, for: traffic, leaving: withheld) }
    }

    /// Releases reserved bytes that will not be sent.
    public func release(_ unsent: ByteCount, of traffic: TrafficClass) {
        state.withLock { $0.meter.release(unsent, of: traffic) }
    }

    /// Spends reserved bytes. Returns false if they cannot be spent now, usually because the lease on disk does not
    /// cover them yet. In this case `resume` is called once, on another thread, when the caller should try again. If
    /// the allowance is already closed, `resume` is never called.
    /// - Parameter least: the lease has to cover so many bytes, even if `size` is smaller.
    public func debit(
        _ size: ByteCount, from traffic: TrafficClass, ifLeased least: ByteCount = .zero,
        orResume resume: @escaping @Sendable () -> Void
    ) -> Bool {
        renewing { state in
            if state.meter.debit(size, from: traffic, ifLeased: least) { return true }
            if !state.meter.isClosed { state.waiters.append(resume) }
            return false
        }
    }

    /// Whether the limits were lowered so far that they forbid sending these reserved bytes. A new lease does not
    /// change that, so the response has to end.
    public func exceedsLimits(_ size: ByteCount, of traffic: TrafficClass) -> Bool {
        state.withLock { $0.meter.exceedsLimits(size, of: traffic) }
    }

    /// Refunds bytes that were debited and never sent.
    public func credit(_ unsent: ByteCount, to traffic: TrafficClass, debitedIn periodNumber: UInt32) {
        state.withLock { $0.meter.credit(unsent, to: traffic, debitedIn: periodNumber) }
    }

    /// Reserves and debits in one step. Returns false and does nothing if that is not possible. Use this for datagrams
    /// and answers that may be dropped.
    public func spend(_ size: ByteCount, for traffic: TrafficClass) -> Bool {
        renewing { $0.meter.spend(size, for: traffic) }
    }

    public enum Payment: Sendable { case paid, unwanted, uncovered }

    /// The same, within a further limit.
    /// - Parameter isWanted: runs under the lock, so it must not use this allowance.
    public func spend(_ size: ByteCount, for traffic: TrafficClass, if isWanted: (borrowing AllowanceSnapshot) -> Bool)
        -> Payment
    {
        renewing { !isWanted($0.meter.usage) ? .unwanted : $0.meter.spend(size, for: traffic) ? .paid : .uncovered }
    }

    /// Counts bytes that were sent before they were paid for, such as retransmissions, even if they exceed the limits.
    /// Also counts the bytes expected soon (`likely`), if the limits allow it. Returns the number of counted bytes.
    public func record(
        _ sent: ByteCount, likely: ByteCount, for traffic: TrafficClass, in periodNumber: UInt32
    ) -> ByteCount {
        renewing { $0.meter.record(sent, likely: likely, for: traffic, in: periodNumber) }
    }

    /// Like `spend`, for a datagram to another node.
    public func spendOnDatagram(_ size: ByteCount) -> TrafficClass? {
        renewing { $0.meter.spendOnDatagram(size) }
    }

    /// Refunds a datagram that was never sent.
    public func creditDatagram(_ size: ByteCount, to traffic: TrafficClass, debitedIn periodNumber: UInt32) {
        state.withLock { $0.meter.creditDatagram(size, to: traffic, debitedIn: periodNumber) }
    }

    /// Spends `size`, and waits for extensions of the lease if necessary. Returns false if the period's allowance does
    /// not cover `size`, or if the task was cancelled.
    public func pay(_ size: ByteCount, for traffic: TrafficClass) async -> Bool {
        guard reserve(size, for: traffic) else { return false }
        while !Task.isCancelled {
            let (extensions, signal) = AsyncStream.makeStream(of: Void.self)
            if debit(size, from: traffic, orResume: { signal.finish() }) { return true }
            // If the allowance was closed before the debit, nothing will resume this task.
            guard !state.withLock(\.meter.isClosed) else { break }
            for await _ in extensions {}
            if exceedsLimits(size, of: traffic) { break }
        }
        release(size, of: traffic)
        return false
    }

    /// Asks for a lease if one is due. Call this at the start, so that the node has a lease even if the disk fails
    /// before the first request.
    public func renew() {
        if let usage = state.withLock({ $0.meter.takeRenewal() }) { onLow(usage) }
    }

    // MARK: Receiving

    /// Whether received bytes are paid like sent ones.
    public var paysForReceiving: Bool { usage.limits.bill.counts == .both }

    /// About what a download takes of the allowance. Acknowledgements are a thirtieth of it.
    public func cost(ofFetching count: Int64) -> Int64 { paysForReceiving ? count : count / 30 }

    /// Counts a received datagram. Anybody can send one, so it never takes from what messages and redirects need.
    func recordReceived(_ size: ByteCount) {
        if paysForReceiving { _ = record(size, likely: .zero, for: .serving, in: periodNumber) }
    }

    /// Counts bytes of a copy or an upload, if these have a limit of their own. Returns false beyond that limit.
    public func admitReceived(_ count: Int) -> Bool {
        state.withLock { state in
            guard let receivable = state.meter.usage.limits.bill.receivable else { return true }
            // Packet headers add a sixteenth.
            state.received += ByteCount(count + count / 16)
            return state.received < receivable
        }
    }

    /// What `admitReceived` has counted since the last call.
    public func takeReceived() -> ByteCount { state.withLock { exchange(&$0.received, with: .zero) } }

    // MARK: End of the period

    /// Sets the function that tells whether the period has ended. After the end of the period, nothing is spent until
    /// the next one has begun, even if the ledger learns of the end late. `isOver` is called before each expense and
    /// must be fast. Call this again when the clock was changed.
    public func end(when isOver: (@Sendable () -> Bool)?) {
        let wasOver = state.withLock { state in
            state.isOver = isOver
            return state.meter.isOver
        }
        guard wasOver else { return }
        resuming { $0.meter.isOver = false }
    }

    /// See `AllowanceMeter.partOfPeriodLeft`.
    public func setPartOfPeriodLeft(_ part: Double) {
        state.withLock { $0.meter.partOfPeriodLeft = part }
    }

    // MARK: Changes from the ledger

    /// Extends the leases. For each class of traffic, `durable` is the total that is now recorded on disk as spent in
    /// this period. Never lowers a lease.
    public func extend(to durable: ClassTotals) {
        resuming { $0.meter.extend(to: durable) }
    }

    /// Ends the period. Debits wait until the next period begins.
    public func end() {
        state.withLock { $0.meter.end() }
    }

    /// Begins a new period.
    public func begin(limits: AllowanceLimits, durable: ClassTotals) {
        resuming { state in
            state.isOver = nil
            state.meter.begin(limits: limits, durable: durable)
        }
    }

    /// Changes the limits within the period, or begins a new day if there is a daily limit.
    public func amend(_ limits: AllowanceLimits) {
        resuming { state in
            let periodNumber = state.meter.periodNumber
            state.meter.amend(limits)
            // If a new day has begun, debits need not wait for it any more.
            guard state.meter.periodNumber != periodNumber else { return }
            (state.isOver, state.meter.isOver) = (nil, false)
        }
    }

    /// Lowers leases that are too high after a burst, since a crash would waste all leased bytes that were not sent.
    /// Call this regularly, even if little is sent.
    /// - Parameter elapsed: the time since the last call.
    public func review(after elapsed: Duration) {
        if let usage = state.withLock({ $0.meter.takeLeaseReduction(after: elapsed) }) { onLow(usage) }
    }

    /// Ends all spending by this process. Returns the final usage.
    public func close() -> AllowanceSnapshot { resuming { $0.meter.close() } }

    /// Leaves the rest of the allowance to another process. This process continues the responses that are in progress.
    /// The bytes reserved for them count as spent in the returned usage.
    /// - Parameter unfetched: the bytes that these responses may still have to fetch, and to pay for.
    public func handOver(unfetched: ByteCount = .zero) -> AllowanceSnapshot {
        let rest = unfetched.bytes
        // Fetches have packet headers too, run ahead of their readers, and are paid in advance.
        let fetches = rest > 0 ? ByteCount(cost(ofFetching: rest + rest / 4 + (8 << 20))) : .zero
        return resuming { $0.meter.handOver(fetches: fetches) }
    }

    // MARK: -

    private func renewing<Outcome>(_ change: (inout State) -> Outcome) -> Outcome {
        let (outcome, low) = state.withLock { state in
            if let isOver = state.isOver { state.meter.isOver = isOver() }
            return (change(&state), state.meter.takeRenewal())
        }
        if let low { onLow(low) }
        return outcome
    }

    private func resuming<Outcome>(_ change: (inout State) -> Outcome) -> Outcome {
        let (outcome, waiters) = state.withLock { state in
            defer { state.waiters = [] }
            return (change(&state), state.waiters)
        }
        for resume in waiters { resume() }
        // Asks for another lease if the waiters have used up the new one already.
        if let low = state.withLock({ $0.meter.takeRenewal() }) { onLow(low) }
        return outcome
    }
}
