import Allowance
import Primitives
import Testing

struct AllowanceMeterTests {
    private let limits = AllowanceLimits(share: .megabytes(40))

    /// An allowance with a lease of this size in every class.
    private func allowance(leased: ByteCount, share: ByteCount = .megabytes(40)) -> MeteredLedger {
        let meter = MeteredLedger(AllowanceMeter(limits: AllowanceLimits(share: share), spent: .zero, durable: .zero))
        #expect(meter.takeRenewal() != nil)
        meter.extend(to: ClassTotals(serving: leased, replication: leased, overlay: leased, answers: leased))
        return meter
    }

    @Test func `a response is reserved then debited and the rest given back`() {
        let meter = allowance(leased: .megabytes(1))
        #expect(meter.reserve(.megabytes(10), for: .serving))
        #expect(meter.debit(ByteCount(600_000), from: .serving))
        meter.release(ByteCount(9_400_000), of: .serving)
        meter.credit(ByteCount(100_000), to: .serving, debitedIn: meter.periodNumber)
        #expect(meter.usage.spent == ClassTotals(serving: ByteCount(500_000)))
        #expect(meter.usage.reserved == .zero)
        #expect(meter.usage.remaining == limits.ceiling(.serving) - ByteCount(500_000))
    }

    @Test func `a reservation that does not fit changes nothing`() {
        let meter = allowance(leased: .zero)
        #expect(meter.reserve(.megabytes(31), for: .serving))
        let before = meter.usage
        #expect(!meter.reserve(.megabytes(1), for: .serving))
        #expect(!meter.reserve(.max, for: .serving))
        #expect(meter.usage == before)
        #expect(meter.usage.remaining == ByteCount(800_000))
    }

    @Test func `after handing over only what responses had reserved is spent and it counts in advance`() {
        let meter = allowance(leased: .megabytes(1))
        #expect(meter.reserve(.megabytes(10), for: .serving) && meter.debit(.megabytes(1), from: .serving))
        let next = meter.handOver()
        #expect(next.spent.serving >= .megabytes(10) && next.spent.serving <= ByteCount(10_500_000))
        #expect(next.reserved == .zero && next.durable == next.spent)
        #expect(!meter.reserve(ByteCount(1), for: .serving) && !meter.spend(ByteCount(1), for: .overlay))
        #expect(meter.debit(.megabytes(9), from: .serving))
        #expect(meter.usage.spent.serving <= next.spent.serving && meter.takeRenewal() == nil)
    }

    @Test(arguments: [ByteCount.megabytes(2), .gigabytes(1)])
    func `after handing over responses still pay for their fetches, and that counts in advance`(fetches: ByteCount) {
        var meter = AllowanceMeter(limits: limits, spent: .zero, durable: .zero)
        let isReserved = meter.reserve(.megabytes(10), for: .serving)
        let next = meter.handOver(fetches: fetches)
        var fetched = ByteCount.zero
        while meter.reserve(.kibibytes(64), for: .serving), meter.debit(.kibibytes(64), from: .serving) {
            fetched += .kibibytes(64)
        }
        let ahead = meter.record(.zero, likely: .mebibytes(1), for: .serving, in: meter.periodNumber)
        let (isCopying, isSent) = (
            meter.reserve(ByteCount(1), for: .replication), meter.debit(.megabytes(10), from: .serving)
        )
        #expect(isReserved && isSent && !isCopying && ahead == .zero)
        #expect(fetched >= .megabytes(2) && meter.usage.spent.serving <= next.spent.serving)
        #expect(next.spent.serving <= limits.room(for: .serving, beside: .zero))
    }

    @Test func `questions leave half of what there is to datagrams in each run`() {
        let whole = limits.guaranteed(.overlay)
        var before = ByteCount.zero
        for _ in 0..<8 {
            // After a crash, the new run counts everything that was spent before.
            let spent = ClassTotals(overlay: before)
            let meter = MeteredLedger(AllowanceMeter(limits: limits, spent: spent, durable: spent))
            _ = meter.takeRenewal()
            meter.extend(to: ClassTotals(overlay: whole))
            #expect(meter.spendOnDatagram(ByteCount(1000)))
            while meter.canSendRequests, meter.spend(ByteCount(1000), for: .overlay) {}
            let left = whole - meter.usage.spent[.overlay]
            #expect(left >= (whole - before) / 2 - ByteCount(2000) && left < whole - before)
            #expect(!meter.canSendRequests && meter.spendOnDatagram(ByteCount(1000)))
            before = meter.usage.spent[.overlay]
        }
    }

    @Test func `who has answered all that it may can still ask`() {
        let meter = allowance(leased: .megabytes(3))
        while meter.canAnswerRequests, meter.spend(ByteCount(1000), for: .overlay) {}
        let answers = meter.usage.spent[.overlay]
        while meter.canSendRequests, meter.spend(ByteCount(1000), for: .overlay) {}
        let kept = meter.usage.spent[.overlay] - answers
        #expect(kept >= limits.guaranteed(.overlay) / 8 - ByteCount(2000) && !meter.canAnswerRequests)
    }

    @Test func `who has asked all that it may can still announce`() {
        let meter = allowance(leased: .megabytes(3))
        while meter.canSendRequests, meter.spend(ByteCount(1000), for: .overlay) {}
        let questions = meter.usage.spent[.overlay]
        while meter.canAnnounce, meter.spend(ByteCount(1000), for: .overlay) {}
        let kept = meter.usage.spent[.overlay] - questions
        #expect(kept >= limits.guaranteed(.overlay) / 8 - ByteCount(2000) && !meter.canSendRequests)
        // Datagrams have the rest.
        #expect(!meter.canAnnounce && meter.spendOnDatagram(limits.guaranteed(.overlay) / 4))
    }

    @Test func `when the overlay's class is spent, datagrams and then withdrawals take a limited part of the answers`()
    {
        let (overlay, answers) = (limits.guaranteed(.overlay), limits.guaranteed(.answers))
        // Redirects have taken all that is guaranteed to them.
        let spent = ClassTotals(overlay: overlay, answers: answers)
        var meter = AllowanceMeter(limits: limits, spent: spent, durable: spent)
        let size = answers / 600
        let unleased = (0..<1000).compactMap { _ in meter.spendOnDatagram(size) }
        meter.extend(to: ClassTotals(overlay: overlay, answers: answers * 3))
        let datagrams = (0..<1000).compactMap { _ in meter.spendOnDatagram(size) }
        let withdrawals = (0..<1000).count { _ in meter.admitAsAnswer(size, isWithdrawal: true) }
        #expect(unleased == [] && datagrams == Array(repeating: .answers, count: 200) && withdrawals == 100)
        #expect(meter.usage.spent == ClassTotals(overlay: overlay, answers: answers + size * 200))
    }

    @Test func `a datagram that never left gives questions nothing`() {
        let meter = allowance(leased: .megabytes(3))
        #expect(meter.spend(ByteCount(1_400_000), for: .overlay))
        #expect(meter.spendOnDatagram(.megabytes(1)))
        meter.creditDatagram(.megabytes(1), debitedIn: meter.periodNumber)
        #expect(meter.canSendRequests && meter.usage.spent[.overlay] == ByteCount(1_400_000))
        #expect(meter.spend(ByteCount(200_000), for: .overlay))
        #expect(!meter.canSendRequests)
        meter.begin(limits: limits, durable: .zero)
        #expect(meter.canAnswerRequests)
    }

    @Test func `nothing is debited before it is leased`() {
        let meter = allowance(leased: .zero)
        #expect(meter.reserve(.megabytes(2), for: .serving))
        #expect(!meter.debit(.megabytes(1), from: .serving))
        let asked = meter.takeRenewal()
        #expect(asked?.wanted == ClassTotals(serving: .megabytes(1)))
        meter.extend(to: ClassTotals(serving: .megabytes(1)))
        #expect(meter.debit(.megabytes(1), from: .serving))
        #expect(!meter.debit(.megabytes(1), from: .serving))
        #expect(meter.usage.reserved == ClassTotals(serving: .megabytes(1)))
    }

    @Test func `a spend is whole or nothing`() {
        let meter = allowance(leased: .megabytes(2))
        #expect(meter.spend(ByteCount(1200), for: .overlay))
        let before = meter.usage
        #expect(!meter.spend(.megabytes(3), for: .overlay))
        #expect(meter.usage == before)
    }

    @Test func `what was sent is recorded beyond lease and class and the others pay`() {
        let meter = allowance(leased: .megabytes(1))
        #expect(meter.record(.megabytes(30), likely: .megabytes(1), for: .serving) == .megabytes(31))
        #expect(meter.record(.megabytes(4), likely: .megabytes(1), for: .serving) == .megabytes(4))
        #expect(meter.usage.spent == ClassTotals(serving: .megabytes(35)))
        #expect(meter.usage.remaining == .zero)
        #expect(meter.usage.remaining(for: .replication) == limits.guaranteed(.replication))
        #expect(meter.record(.megabytes(3), for: .serving) == .megabytes(3))
        #expect(
            meter.usage.remaining(for: .replication) == .megabytes(2) - .kibibytes(256), "the rest is for withdrawals")
        #expect(meter.usage.remaining(for: .overlay) == .megabytes(2))
        #expect(meter.record(.megabytes(3), for: .answers) == .megabytes(3))
        #expect(meter.usage.spent.sum == .megabytes(41), "also beyond the share")
        #expect(!meter.reserve(ByteCount(1), for: .overlay))
        #expect(meter.takeRenewal()?.spent == meter.usage.spent)
        let final = meter.close()
        #expect(final.spent.sum == .megabytes(41))
        #expect(meter.record(.megabytes(1), for: .serving) == .zero)
    }

    @Test func `a renewal is asked for once at half the lease`() {
        let meter = allowance(leased: .megabytes(1))
        #expect(meter.reserve(.megabytes(10), for: .serving))
        #expect(meter.debit(ByteCount(500_000), from: .serving))
        #expect(meter.takeRenewal() == nil)
        #expect(meter.debit(ByteCount(1), from: .serving))
        #expect(meter.takeRenewal() == meter.usage)
        #expect(meter.debit(ByteCount(100_000), from: .serving))
        #expect(meter.takeRenewal() == nil)
        meter.extend(to: ClassTotals(serving: .megabytes(2)))
        #expect(meter.takeRenewal() == nil)
    }

    @Test func `an extension never lowers a lease`() {
        let meter = allowance(leased: .megabytes(2))
        meter.extend(to: ClassTotals(serving: .megabytes(1), answers: .megabytes(3)))
        #expect(meter.usage.durable[.serving] == .megabytes(2))
        #expect(meter.usage.durable[.answers] == .megabytes(3))
    }

    @Test func `a refusal that lasts does not ask again and again`() {
        let meter = allowance(leased: .zero)
        #expect(!meter.spend(ByteCount(1200), for: .overlay))
        #expect(meter.takeRenewal() != nil)
        meter.extend(to: .zero)
        #expect(meter.takeRenewal() == nil)
    }

    @Test func `a large credit is taken off the disk with the next renewal`() {
        let meter = allowance(leased: .megabytes(1))
        #expect(meter.reserve(.megabytes(20), for: .serving))
        for total in 2...11 {
            #expect(meter.debit(.megabytes(1), from: .serving))
            #expect(meter.takeRenewal() != nil)
            meter.extend(to: ClassTotals(serving: .megabytes(Int64(total))))
        }
        meter.credit(.megabytes(8), to: .serving, debitedIn: meter.periodNumber)
        let usage = meter.takeRenewal()
        #expect(usage?.spent[.serving] == .megabytes(2))
        #expect(usage?.durable[.serving] == .megabytes(3))
    }

    @Test func `a new period starts from nothing but keeps reservations`() {
        let meter = allowance(leased: .megabytes(1))
        let periodNumber = meter.periodNumber
        #expect(meter.reserve(.megabytes(10), for: .serving))
        #expect(meter.debit(.megabytes(1), from: .serving))
        meter.begin(limits: limits, durable: .zero)
        #expect(meter.usage.spent == .zero)
        #expect(meter.usage.reserved == ClassTotals(serving: .megabytes(9)))
        #expect(!meter.debit(.megabytes(1), from: .serving))
        meter.credit(.megabytes(1), to: .serving, debitedIn: periodNumber)
        #expect(meter.usage.spent == .zero, "bytes of an ended period are not given back")
        #expect(meter.takeRenewal() != nil)
    }

    @Test func `a closed allowance spends nothing`() {
        let meter = allowance(leased: .megabytes(1))
        #expect(meter.reserve(.megabytes(1), for: .serving))
        #expect(meter.debit(ByteCount(1000), from: .serving))
        let final = meter.close()
        #expect(final.spent == ClassTotals(serving: ByteCount(1000)))
        meter.extend(to: ClassTotals(serving: .megabytes(5)))
        #expect(!meter.debit(ByteCount(1), from: .serving))
        #expect(!meter.reserve(ByteCount(1), for: .serving))
        #expect(!meter.spend(ByteCount(1), for: .overlay))
        #expect(meter.takeRenewal() == nil)
        #expect(meter.usage.durable == meter.usage.spent)
    }

    // MARK: A disk that accepts no leases

    /// The approximate cost of an answer.
    private let answer = ByteCount(700)

    @Test func `the last part of the lease for answers is kept until the disk takes no leases`() {
        for (leased, kept) in [(ByteCount.mebibytes(8), Ledger.errorReserve), (.kibibytes(100), .kibibytes(50))] {
            let meter = allowance(leased: leased, share: .gigabytes(8))
            while meter.spend(answer, for: .answers) {}
            let left = leased - meter.usage.spent.answers
            #expect(left >= kept && left < kept + answer)
            #expect(meter.spend(answer, for: .serving), "only answers have a reserve")
            _ = meter.takeRenewal()
            meter.cannotLease = true
            var count: Int64 = 0
            while meter.spend(answer, for: .answers) { count += 1 }
            #expect(count == left.bytes / answer.bytes)
            #expect(meter.usage.spent.answers <= meter.usage.durable.answers)
        }
    }

    @Test func `the disk that takes leases again makes up for the last words before others are answered`() throws {
        var ledger = Ledger(
            limits: AllowanceLimits(share: .gigabytes(8)),
            period: Period(starts: WallTime(milliseconds: 0), ends: WallTime(milliseconds: 1000)), restored: nil)
        let meter = allowance(leased: .mebibytes(2), share: .gigabytes(8))
        while meter.spend(answer, for: .answers) {}
        let asked = try #require(meter.takeRenewal())
        meter.cannotLease = true
        while meter.spend(answer, for: .answers) {}
        meter.cannotLease = false
        #expect(!meter.spend(answer, for: .answers))
        var actions: [Ledger.Action] = []
        ledger.handle(.usage(asked), at: .zero, into: &actions)
        meter.extend(to: ledger.state.leased)
        #expect(meter.takeRenewal() != nil, "bytes sent since then are leased again")
    }

    @Test func `near the end of the allowance nothing is kept from who waits`() {
        let meter = MeteredLedger(AllowanceMeter(limits: limits, spent: .zero, durable: .zero))
        let ceiling = ClassTotals(answers: limits.ceiling(.answers))
        #expect(meter.takeRenewal() != nil)
        meter.extend(to: ceiling)
        // Every answer fits, at the latest after the renewal that it requested.
        while meter.usage.remaining(for: .answers) >= answer {
            if meter.spend(answer, for: .answers) { continue }
            #expect(meter.takeRenewal() != nil)
            meter.extend(to: ceiling)
            #expect(meter.spend(answer, for: .answers))
        }
    }

    @Test func `while the disk takes no leases nothing is begun that the last ones do not cover`() {
        let meter = allowance(leased: .megabytes(1))
        meter.cannotLease = true
        #expect(!meter.reserve(.megabytes(2), for: .serving))
        #expect(meter.reserve(ByteCount(700_000), for: .serving))
        #expect(!meter.reserve(ByteCount(700_000), for: .serving))
        meter.cannotLease = false
        #expect(meter.reserve(.megabytes(2), for: .serving))
    }
}
