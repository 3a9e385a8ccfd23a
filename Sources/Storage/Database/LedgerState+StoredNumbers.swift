import Allowance
import Primitives

// The allowance record is stored twice: in the database, and in the file beside it (`LedgerBackup`). Both copies store
// six numbers for the allowance's period: its start, its end, and the leased bytes of each of the four classes of
// traffic. For the current day, they store its start, its end, and the bytes that each class had already spent when the
// day began.
extension LedgerState {
    static let columns = ["starts", "ends", "serving", "replication", "overlay", "answers"]

    var ledgerNumbers: [Int64] { Self.numbers(of: period, leased) }
    var dayNumbers: [Int64]? { day.map { Self.numbers(of: $0.period, $0.before) } }

    /// Like `ledgerNumbers`. If they are damaged, nothing is settled.
    var settledNumbers: [Int64]? {
        get { settled.map { Self.numbers(of: period, $0) } }
        set {
            settled = newValue.map {
                ($0.count == Self.columns.count ? Self.totals(from: $0)?.1.max(.zero) : nil) ?? .zero
            }
        }
    }

    /// Returns nil if the numbers are invalid: the period or the day does not end after it starts, or a number of
    /// leased bytes is negative.
    init?(ledger: [Int64], day: [Int64]?) {
        guard ledger[2...].allSatisfy({ $0 >= 0 }), let (period, leased) = Self.totals(from: ledger) else {
            return nil
        }
        self.init(period: period, leased: leased)
        guard let day else { return }
        guard let (today, before) = Self.totals(from: day) else { return nil }
        self.day = LedgerDay(today, before: before)
    }

    private static func numbers(of period: Period, _ totals: ClassTotals) -> [Int64] {
        [
            period.starts.milliseconds, period.ends.milliseconds, totals.serving.bytes, totals.replication.bytes,
            totals.overlay.bytes, totals.answers.bytes,
        ]
    }

    private static func totals(from numbers: [Int64]) -> (Period, ClassTotals)? {
        guard numbers[0] < numbers[1] else { return nil }
        return (
            Period(starts: WallTime(milliseconds: numbers[0]), ends: WallTime(milliseconds: numbers[1])),
            ClassTotals(
                serving: ByteCount(numbers[2]), replication: ByteCount(numbers[3]), overlay: ByteCount(numbers[4]),
                answers: ByteCount(numbers[5]))
        )
    }
}
