import Allowance
import Indexes
import Operations
import Overlay
import Primitives
import Storage

/// The owner's correction of what the node counts as sent. A running meter cannot go back, so it waits in the database for a start.
struct UsedCorrection: Codable {
    /// In milliseconds since 1970.
    private let periodEnds: Int64
    /// In bytes. What the node sends until that start still counts.
    private let difference: Int64

    init(to used: ByteCount, from spent: ClassTotals, in period: Period) {
        (periodEnds, difference) = (period.ends.milliseconds, used.bytes - spent.sum.bytes)
    }

    /// The node cannot have sent more than its provider shows. Nil unless a restore has estimated more.
    init?(shown: ByteCount?, from spent: ClassTotals, in period: Period, _ database: Database) throws {
        guard let shown, shown < spent.sum,
            try VaultState(in: database).spending?.isEstimate(inPeriodUntil: period.ends) == true
        else { return nil }
        self.init(to: shown, from: spent, in: period)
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
            ledger.leased[.serving] = max(.zero, ledger.leased[.serving] + ByteCount(correction.difference))
            let settled = (ledger.settled?.serving ?? .zero) + ByteCount(correction.difference)
            ledger.settled?[.serving] = max(.zero, settled)
            if let day = ledger.day {
                var before = day.before
                before[.serving] = min(before[.serving], ledger.leased[.serving])
                ledger.day = LedgerDay(day.period, before: before)
            }
            try database.write([.ledger(ledger)])
            try VaultState.change(in: database) {
                ($0.correctedAt, $0.spending) = (SystemClock.wallTime.milliseconds, nil)
            }
        }
        try database.set(nil, for: .usedCorrection)
    }
}

extension UsedRequest {
    func amount() throws(AdminError) -> ByteCount {
        try OwnersFigures.amount(used, of: "--used", examples: "3.2GB or 0")
    }
}
