import Allowance
import Indexes
import NodeSettings
import Overlay
import Primitives
import Storage
import Workers

// Corrects the allowance record of a database that does not know all that the node has sent.
extension Database {
    /// Counts as spent what a vault says may have been.
    /// - Parameter isEstimate: false to count only what the vault proves.
    func raiseSpent(to bound: SpendingBound, isEstimate: Bool = true, _ limits: Settings) throws {
        var now = SystemClock.wallTime
        let stored = try load(withHoldings: false).ledger
        if !SystemClock.isSynchronised {
            // After a power cut, the clock may show anything. Only `TrustedClock` begins a period then.
            let last = max(stored?.period.ends ?? bound.periodEnds, bound.periodEnds) + .milliseconds(-1)
            now = min(max(now, limits.period(containing: last).starts), last)
        }
        let (ends, ledger) = (limits.period(containing: now).ends, Ledger(limits, stored, at: now, lead: .zero).state)
        let proof = bound.proof(inPeriodUntil: ends)
        let most = min(isEstimate ? bound.spent(inPeriodUntil: ends, of: limits.strictestLimit) : proof, limits.share)
        if ledger.leased.sum < most {
            _ = try recordSpent(
                most, proof: proof, isEstimate: true, beforeToday: bound.spent(beforeDayOf: now), limits, at: now)
        } else if let stored, stored.period.ends == ends {
            try write(stored, assumingAllBeyond: stored.leased.sum, proof: proof, isEstimate: true)
        }
    }

    /// Leaves the rest of the ledger as it is, since this happens after each crash.
    func raiseSpent(to mark: SpendingMark, _ limits: Settings) throws {
        guard var ledger = try load(withHoldings: false).ledger else { return }
        let missing = min(mark.spent(inPeriodUntil: ledger.period.ends), limits.share) - ledger.leased.sum
        guard missing > .zero else { return }
        ledger.leased[.serving] += missing
        try write(ledger, assumingAllBeyond: ledger.leased.sum - missing, isEstimate: true)
    }

    /// What the database has of the current period.
    func recordedSpending(_ limits: Settings, at now: WallTime) throws -> LedgerState {
        let (current, stored) = (limits.period(containing: now), try load(withHoldings: false).ledger)
        let last = Ledger(limits, stored, at: now, lead: .zero).state
        return last.period.ends == current.ends ? last : LedgerState(period: current, leased: .zero, day: nil)
    }

    /// Records how much was sent in the current period.
    func recordSpent(
        _ used: ByteCount?, proof: ByteCount, isEstimate: Bool, beforeToday: ByteCount,
        _ limits: Settings, at now: WallTime = SystemClock.wallTime
    ) throws -> LedgerState {
        let last = try recordedSpending(limits, at: now)
        let most = limits.share == BillingTerms.unlimited ? limits.daily ?? .zero : limits.share
        var leased = last.leased
        leased[.serving] += max(.zero, (used ?? most) - last.leased.sum)
        // Bytes whose day is not known count for today.
        let before = ClassTotals(serving: min(beforeToday, leased[.serving]))
        var state = LedgerState(
            period: last.period, leased: leased, day: LedgerDay(limits.day(containing: now), before: before))
        state.settled = last.settled
        try write(state, assumingAllBeyond: last.leased.sum, proof: proof, isEstimate: isEstimate)
        return state
    }
}
