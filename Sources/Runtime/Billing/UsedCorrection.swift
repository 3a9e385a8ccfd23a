import Allowance
import Indexes
import Operations
import Overlay
import Primitives
import Storage
import Workers

/// The owner's correction of what the node counts as sent. A running meter cannot go back, so it waits in the database for a start.
struct UsedCorrection: Codable {
    /// In milliseconds since 1970.
    private let periodEnds: Int64
    /// In bytes. What the node sends until that start still counts.
    private let difference: Int64

    /// What is proven goes on counting, even if the figure is a little lower.
    /// - Throws: a sentence for the operator if the figure is too low to be true.
    init(
        to figure: ByteCount, of flag: String = "--used", from spent: ClassTotals, in period: Period,
        _ database: Database
    ) throws {
        let proven = try AssumedSpending(in: database).proven(of: spent.sum, inPeriodUntil: period.ends)
        guard AssumedSpending.admits(figure, after: proven) else {
            throw AdminError(
                .unusable,
                "\(flag): the node's records show that it has sent \(proven) in this period, so \(figure) is too low; "
                    + "check the unit, or wait until your provider's page has caught up.")
        }
        (periodEnds, difference) = (period.ends.milliseconds, max(figure, proven).bytes - spent.sum.bytes)
    }

    /// The node cannot have sent more than its provider shows. Nil unless a restore has estimated more.
    init?(shown: ByteCount?, from spent: ClassTotals, in period: Period, _ database: Database) throws {
        guard let shown, shown < spent.sum,
            try VaultState(in: database).spending?.isEstimate(inPeriodUntil: period.ends) == true
        else { return nil }
        try self.init(to: shown, of: "--provider-shows", from: spent, in: period, database)
    }

    func save(in database: Database) throws { try database.set(encoding: self, for: .usedCorrection) }

    /// Estimates are counted as downloads, so only that figure changes.
    static func apply(in database: Database) throws {
        guard let correction: UsedCorrection = try database.setting(decoding: .usedCorrection) else { return }
        // The ledger has a file of its own. A crash in between must leave it too high rather than too low.
        if correction.difference < 0 { try database.set(nil, for: .usedCorrection) }
        if var ledger = try database.load(withHoldings: false).ledger,
            ledger.period.ends.milliseconds == correction.periodEnds
        {
            let (old, now) = (ledger.leased.sum, SystemClock.wallTime)
            ledger.leased[.serving] = max(.zero, ledger.leased[.serving] + ByteCount(correction.difference))
            let settled = (ledger.settled?.serving ?? .zero) + ByteCount(correction.difference)
            ledger.settled?[.serving] = max(.zero, settled)
            if let day = ledger.day {
                var before = day.before
                before[.serving] = min(before[.serving], ledger.leased[.serving])
                ledger.day = LedgerDay(day.period, before: before)
            }
            try database.write(ledger, assumingAllBeyond: old, isEstimate: false)
            try VaultState.change(in: database) {
                $0.correctedAt = now.milliseconds
                $0.spending = RestoredSpending(figure: ledger.leased.sum, periodEnds: ledger.period.ends, at: now)
            }
        }
        try database.set(nil, for: .usedCorrection)
    }
}

extension AssumedSpending {
    init(in database: Database) throws { self = try database.setting(decoding: .assumedSpending) ?? AssumedSpending() }
}

extension Database {
    /// Writes a ledger whose count has changed without traffic. See `AssumedSpending.note`.
    func write(_ ledger: LedgerState, assumingAllBeyond old: ByteCount, proof: ByteCount = .zero, isEstimate: Bool)
        throws
    {
        var assumed = try AssumedSpending(in: self)
        assumed.note(
            old, becoming: ledger.leased.sum, proof: proof, isEstimate: isEstimate, inPeriodUntil: ledger.period.ends)
        try write([.ledger(ledger)])
        try set(encoding: assumed, for: .assumedSpending)
    }
}

extension UsedRequest {
    func amount() throws(AdminError) -> ByteCount {
        try OwnersFigures.amount(used, of: "--used", examples: "3.2GB or 0")
    }
}
