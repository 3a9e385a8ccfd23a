import Allowance
public import NodeSettings
import Operations
import Workers

extension Settings {
    /// Repeats the limits as the node has understood them.
    public var summary: String {
        let (kind, limit) = (self.allowance.period.rawValue, self.allowance.limit)
        var clauses = [
            limit == BillingTerms.unlimited
                ? "The allowance is unlimited" : "The allowance is \(limit.asLimit) per \(kind)"
        ]
        if self.counts != .out {
            clauses.append(self.counts == .both ? "for both directions together" : "for each direction")
        }
        if self.accrues { clauses.append("granted hour by hour") }
        if self.share != BillingTerms.unlimited { clauses.append("of which Potluck may use \(self.share.asLimit)") }
        if let daily = self.daily { clauses.append("at most \(daily.asLimit) a day") }
        if let rate = self.rate { clauses.append("at up to \(rate)") }
        let ends = HumanReadable.time(period(containing: SystemClock.wallTime).ends, in: periodZone)
        let machine = self.interface.map { setting in
            let now = SystemClock.wallTime
            var bill = Bill(periodStarts: now)
            bill.update(
                own: .zero, reading: NetworkInterfaces().read(at: now), metering: MeteredCards(setting), at: now)
            let sentence = bill.doubt?.sentence(isMetering: !bill.cards.isEmpty)
            return " " + (sentence ?? "All traffic on \(bill.cards.inSentence) counts.")
        }
        return "\(clauses.joined(separator: ", ")). This \(kind) ends on \(ends).\(machine ?? "")"
    }
}
