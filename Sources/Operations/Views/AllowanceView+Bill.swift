public import Allowance
public import Primitives

/// The provider's side of the allowance.
public struct BillingFacts: Equatable, Sendable {
    let bill: Bill
    let terms: BillingTerms
    let period: String
    let utcOffsetSeconds: Int

    /// See `AllowanceOutlook` for `period` and `utcOffsetSeconds`.
    public init(_ bill: Bill, _ terms: BillingTerms, period: String = "month", utcOffsetSeconds: Int = 0) {
        self.bill = bill
        self.terms = terms
        self.period = period
        self.utcOffsetSeconds = utcOffsetSeconds
    }
}

extension AllowanceView {
    public var isUnlimited: Bool { share >= BillingTerms.unlimited }

    mutating func add(_ billing: BillingFacts, _ usage: AllowanceSnapshot) {
        guard var outlook else { return }
        let (bill, terms, used) = (billing.bill, billing.terms, usage.spent + usage.reserved)
        (counts, accrues) = (terms.counts.rawValue, terms.accrues)
        if !bill.cards.isEmpty { interface = bill.cards.joined(separator: ",") }
        if bill.isEstimate { outlook.isEstimate = true }
        outlook.providerShowedAt = bill.shown?.at
        let notLent = min(usage.limits.roomForOthers(beside: used), usage.remaining)
        if notLent > .zero { outlook.notLent = notLent }
        outlook.lendsAgainAt = usage.limits.bill.lendsAgainAt
        (outlook.period, outlook.utcOffsetSeconds) = (billing.period, billing.utcOffsetSeconds)
        outlook.usedUpAt = bill.usedUpAt(usage, terms, at: now)
        outlook.isTooEarly = bill.isTooEarly(terms)
        outlook.expected = bill.forecast(terms).bytes(within: periodEnds - now)
        if allowance < BillingTerms.unlimited { outlook.parts = parts(billing, usage) }
        if usage.limits.isBoundByBill(beside: used) {
            let isAccruing = terms.granted(terms.share, at: now) < terms.share
            outlook.limitedBy = isAccruing ? .accrual : bill.isMetering ? .machine : .spentBefore
            outlook.isSilent = usage.limits.roomInPeriod(for: .answers, beside: used) < Ledger.finalLease
        }
        self.outlook = outlook
    }

    private func parts(_ billing: BillingFacts, _ usage: AllowanceSnapshot) -> AllowanceParts {
        let (limits, used) = (usage.limits, usage.spent + usage.reserved)
        let others = billing.bill.usedByOthers(billing.terms.counts)
        // After a crash, the ledger has more than has left the machine.
        let own = used.sum - billing.bill.overcounted(billing.terms.counts)
        var rest = max(.zero, allowance - max(.zero, own) - others)
        func take(_ size: ByteCount) -> ByteCount {
            let taken = min(rest, max(.zero, size))
            rest -= taken
            return taken
        }
        let forReaders = take(limits.roomInPeriod(for: .serving, beside: used))
        // Caps set aside about a twentieth. The rest below them is for the machine's other programs.
        let reserves = limits.isBoundByBill(beside: used) ? (limits.bill.caps?.overlay ?? share) / 20 : share
        let unused = min(share, limits.bill.caps?.overlay ?? share) - used.sum - forReaders
        let forNodes = take(min(unused, reserves))
        let notGranted = take(allowance - billing.terms.granted(allowance, at: now))
        return AllowanceParts(
            usedByNode: max(.zero, own), usedByOthers: others, forReaders: forReaders, forNodes: forNodes,
            forOthers: rest,
            notGranted: notGranted)
    }
}

extension NodeSnapshot {
    /// The longest upload that the disks take. While a file is being posted, it is there twice.
    /// - Parameter promised: what unfinished uploads will still bring.
    public func roomForUpload(beside promised: ByteCount = .zero) -> ByteCount {
        min((facts.freeDisk - promised) / 2, facts.freeForUploads - promised)
    }

    /// The most that may still be uploaded; nil if the provider does not bill it.
    public var receivable: ByteCount? {
        (usage.limits.bill.counts == .both ? usage.remaining : usage.limits.bill.receivable)?.percent(90)
    }
}
