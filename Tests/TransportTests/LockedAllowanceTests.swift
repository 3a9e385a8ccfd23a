import Allowance
import Primitives
import Synchronization
import Testing

@testable import Transport

@Suite struct SharedAllowanceTests {
    @Test func `a low lease is reported once outside the lock`() {
        let reports = Mutex<[AllowanceSnapshot]>([])
        let box = Box()
        let limits = AllowanceLimits(share: .gigabytes(1))
        let allowance = LockedAllowance(AllowanceMeter(limits: limits, spent: .zero, durable: .zero)) { usage in
            // This would hang if the lock were still held.
            _ = box.allowance.withLock { $0?.usage }
            reports.withLock { $0.append(usage) }
        }
        box.allowance.withLock { $0 = allowance }
        for _ in 0..<5 { #expect(!allowance.spend(.kibibytes(1), for: .overlay)) }
        #expect(reports.withLock(\.count) == 1)
        box.allowance.withLock { $0 = nil }
    }

    @Test func `waiters are called after the extension in their order`() {
        let allowance = allowance(leased: false)
        let calls = Mutex<[Int]>([])
        #expect(allowance.reserve(.kibibytes(8), for: .serving))
        for number in 0..<3 {
            #expect(!allowance.debit(.kibibytes(1), from: .serving) { calls.withLock { $0.append(number) } })
        }
        #expect(calls.withLock { $0 } == [])
        var durable = ClassTotals.zero
        durable[.serving] = .kibibytes(8)
        allowance.extend(to: durable)
        #expect(calls.withLock { $0 } == [0, 1, 2])
        #expect(allowance.debit(.kibibytes(8), from: .serving) {})
        allowance.extend(to: durable)
        #expect(calls.withLock { $0 } == [0, 1, 2])
    }

    @Test func `while suspended clients get nothing and all else goes on`() {
        let allowance = allowance(leased: true)
        let calls = Mutex(0)
        #expect(allowance.reserve(.kibibytes(8), for: .serving))
        allowance.suspend(true)
        #expect(allowance.remaining == .zero)
        #expect(!allowance.reserve(.kibibytes(1), for: .serving) && !allowance.spend(.kibibytes(1), for: .serving))
        #expect(!allowance.debit(.kibibytes(1), from: .serving) { calls.withLock { $0 += 1 } })
        for traffic in [TrafficClass.replication, .overlay, .answers] {
            #expect(allowance.spend(.kibibytes(1), for: traffic))
        }
        #expect(calls.withLock { $0 } == 0 && allowance.usage.spent.serving == .zero)
        allowance.suspend(true)
        #expect(calls.withLock { $0 } == 0)
        allowance.suspend(false)
        #expect(calls.withLock { $0 } == 1)
        #expect(allowance.debit(.kibibytes(8), from: .serving) {} && allowance.remaining > .zero)
    }

    @Test func `the ledger hears of a suspension at once and of its end`() {
        let reports = Mutex<[Bool]>([])
        let limits = AllowanceLimits(share: .gigabytes(1))
        let allowance = LockedAllowance(AllowanceMeter(limits: limits, spent: .zero, durable: .zero)) { usage in
            #expect((usage.promise == .zero) == usage.isSuspended)
            reports.withLock { $0.append(usage.isSuspended) }
        }
        allowance.renew()
        allowance.extend(to: allowance.usage.durable)
        allowance.suspend(true)
        #expect(reports.withLock { $0 } == [false, true])
        // A repetition is not reported separately. An end during a renewal is reported after it.
        allowance.suspend(true)
        allowance.suspend(false)
        #expect(reports.withLock { $0 } == [false, true])
        allowance.extend(to: allowance.usage.durable)
        #expect(reports.withLock { $0 } == [false, true, false])
    }

    @Test(.timeLimit(.minutes(1))) func `paying waits for the lease`() async {
        let allowance = allowance(leased: false)
        async let paid = allowance.pay(.kibibytes(4), for: .replication)
        while allowance.usage.reserved[.replication] == .zero { await Task.yield() }
        #expect(allowance.usage.spent[.replication] == .zero)
        var durable = ClassTotals.zero
        durable[.replication] = .kibibytes(4)
        allowance.extend(to: durable)
        #expect(await paid)
        #expect(allowance.usage.spent[.replication] == .kibibytes(4))
        #expect(allowance.usage.reserved[.replication] == .zero)
    }

    @Test(.timeLimit(.minutes(1))) func `paying ends with its task and gives back`() async {
        let allowance = allowance(leased: false)
        let task = Task { await allowance.pay(.kibibytes(4), for: .replication) }
        while allowance.usage.reserved[.replication] == .zero { await Task.yield() }
        task.cancel()
        #expect(await task.value == false)
        #expect(allowance.usage.reserved[.replication] == .zero)
    }

    @Test(.timeLimit(.minutes(1))) func `closing ends those who wait`() async {
        let allowance = allowance(leased: false)
        async let paid = allowance.pay(.kibibytes(4), for: .replication)
        while allowance.usage.reserved[.replication] == .zero { await Task.yield() }
        _ = allowance.close()
        #expect(await paid == false)
        #expect(!allowance.spend(.kibibytes(1), for: .overlay))
    }

    @Test func `what does not fit is not paid`() async {
        let allowance = allowance(share: .megabytes(10))
        #expect(await allowance.pay(.megabytes(11), for: .replication) == false)
        #expect(allowance.usage.spent == .zero)
    }

    @Test func `who waits is called when the disk takes no leases and when it does again`() {
        let allowance = allowance(leased: false)
        let calls = Atomic(0)
        #expect(allowance.reserve(.kibibytes(8), for: .serving))
        for cannotLease in [true, true, false] {
            #expect(!allowance.debit(.kibibytes(1), from: .serving) { calls.wrappingAdd(1, ordering: .relaxed) })
            allowance.setCannotLease(cannotLease)
        }
        #expect(calls.load(ordering: .relaxed) == 3)
    }

    @Test func `after the period's end nothing is spent until the next begins however late its ledger hears`() {
        let allowance = allowance(leased: true)
        let isOver = Atomic(false)
        allowance.end { isOver.load(ordering: .relaxed) }
        #expect(allowance.spend(.kibibytes(1), for: .overlay))
        isOver.store(true, ordering: .relaxed)
        #expect(!allowance.spend(.kibibytes(1), for: .overlay))
        #expect(allowance.reserve(.kibibytes(8), for: .serving))
        let calls = Atomic(0)
        #expect(!allowance.debit(.kibibytes(1), from: .serving) { calls.wrappingAdd(1, ordering: .relaxed) })
        let all = allowance.usage.durable
        allowance.extend(to: all)
        #expect(!allowance.spend(.kibibytes(1), for: .overlay), "a lease of the old period opens nothing")
        // If the process were killed here, the old period's record would be correct, and the new period would have
        // none.
        #expect(allowance.usage.spent.sum == .kibibytes(1))
        allowance.end()
        allowance.begin(limits: allowance.usage.limits, durable: .zero)
        allowance.extend(to: all)
        #expect(allowance.spend(.kibibytes(1), for: .overlay))
        #expect(calls.load(ordering: .relaxed) > 0)
        #expect(allowance.debit(.kibibytes(8), from: .serving) {})
    }

    @Test func `a clock that is set back opens the period again`() {
        let allowance = allowance(leased: true)
        allowance.end { true }
        #expect(!allowance.spend(.kibibytes(1), for: .overlay))
        allowance.end { false }
        #expect(allowance.spend(.kibibytes(1), for: .overlay))
        allowance.end { true }
        allowance.end(when: nil)
        #expect(allowance.spend(.kibibytes(1), for: .overlay))
    }

    @Test func `questions have half of the overlay whatever datagrams take`() {
        let allowance = allowance(share: .gigabytes(1))
        let whole = AllowanceLimits(share: .gigabytes(1)).guaranteed(.overlay)
        #expect(allowance.spendOnDatagram(ByteCount(whole.bytes * 3 / 4)) == .overlay)
        #expect(allowance.canAnswerRequests)
        #expect(allowance.spend(ByteCount(whole.bytes / 8), for: .overlay))
        #expect(allowance.canAnswerRequests)
        #expect(allowance.spendOnDatagram(ByteCount(whole.bytes / 8)) == .overlay)
        #expect(!allowance.canAnswerRequests)
        let periodNumber = allowance.periodNumber
        allowance.creditDatagram(ByteCount(whole.bytes / 8), to: .overlay, debitedIn: periodNumber)
        #expect(allowance.canAnswerRequests)
    }

    @Test func `questions leave half of the overlay to datagrams`() {
        let allowance = allowance(share: .gigabytes(1))
        let half = ByteCount(AllowanceLimits(share: .gigabytes(1)).guaranteed(.overlay).bytes / 2)
        #expect(allowance.spend(half, for: .overlay))
        #expect(!allowance.canSendRequests && !allowance.canAnswerRequests)
        #expect(allowance.spendOnDatagram(half) == .overlay)
    }

    private final class Box: Sendable {
        let allowance = Mutex<LockedAllowance?>(nil)
    }
}
