import Primitives
import Testing

@testable import Allowance

/// A node whose readers may get 860 MB, in files of 2 MB.
@Suite("Groups of readers") struct ReaderQuotasTests {
    private var quotas = ReaderQuotas()
    private var limits = AllowanceLimits(share: .gigabytes(1))
    private var (spent, length, offered) = (ByteCount.zero, ByteCount.megabytes(2), ByteCount.zero)
    private var now = WallTime(milliseconds: 0)
    private var end = WallTime(milliseconds: 0) + .month

    private var usage: AllowanceSnapshot {
        AllowanceSnapshot(
            limits: limits, spent: ClassTotals(serving: spent), reserved: .zero, durable: .zero, wanted: .zero,
            periodNumber: 0)
    }

    private func ticket(_ keys: [ReaderGroup: UInt64]) -> ReaderQuotas.Ticket {
        var groups = ReaderGroups()
        for (group, key) in keys { groups[group] = key }
        return ReaderQuotas.Ticket(for: groups, length: length)
    }

    private mutating func refusal(_ keys: [ReaderGroup: UInt64]) -> ReaderQuotas.Refusal? {
        quotas.refusal(
            of: length.bytes, to: ticket(keys), ReaderAllowance(usage, offered: offered, until: end, at: now))
    }

    /// How many downloads these groups get.
    private mutating func loop(_ keys: [ReaderGroup: UInt64], atMost most: Int = .max) -> Int {
        var count = 0
        while count < most, usage.remaining >= length, refusal(keys) == nil {
            quotas.settle(ticket(keys), sent: length.bytes)
            (spent, count) = (spent + length, count + 1)
        }
        return count
    }

    @Test(arguments: [(ReaderGroup.address, 86), (.block, 107), (.crawlers, 20), (.file, 397), (.site, 413)])
    mutating func `each takes its part of 430 downloads, and leaves the rest`(group: ReaderGroup, wanted: Int) {
        let (taken, refused, rest) = (loop([group: 1]), refusal([group: 1]), loop([:]))
        #expect(taken == wanted && rest == 430 - wanted)
        #expect(refused?.group == group && refused?.until == end)
    }

    @Test mutating func `what a block takes of others' files leaves it those of the node itself`() {
        let keys = [false, true].map { isAtPublisher -> [ReaderGroup: UInt64] in
            [.block: ReaderGroups(address: 1, block: 2, isAtPublisher: isAtPublisher)[.block] ?? 0]
        }
        let (lent, own) = (loop(keys[0]), loop(keys[1]))
        #expect(lent == 107 && (80...81).contains(own))
    }

    @Test mutating func `a loop is remembered across days and a restart, until the next period`() throws {
        _ = loop([.block: 1])
        quotas = try ReaderQuotas(wireBytes: quotas.wireBytes)
        (now, end) = (now + .seconds(20 * 86_400), end + .seconds(86_400))
        let later = loop([.block: 1])
        (now, end, spent) = (end, end + .month, .zero)
        let next = loop([.block: 1])
        #expect([later, next] == [0, 107])
    }

    @Test mutating func `twenty regular listeners get the whole share`() {
        let served = (0..<500 as Range<UInt64>).reduce(0) {
            $0 + loop([.address: $1 % 20, .block: $1 % 20], atMost: 1)
        }
        #expect(served == 430)
    }

    @Test mutating func `the checksum of a large file can be fetched after it`() {
        length = .megabytes(300)
        let image = loop([.address: 1, .block: 1], atMost: 1)
        length = ByteCount(100)
        let refused = refusal([.address: 1, .block: 1])
        #expect(image == 1 && refused == nil)
    }

    @Test mutating func `a large file can be begun again, but not by a crawler`() {
        length = .megabytes(200)
        let counts = [loop([.crawlers: 0]), loop([.address: 1, .block: 1]), loop([.address: 2, .block: 1])]
        #expect(counts == [0, 2, 1])
    }

    @Test(arguments: [ByteCount.gigabytes(20_000), BillingTerms.unlimited])
    mutating func `a loop gets no terabytes, but a mirror gets all files, and a crowd has no end`(share: ByteCount) {
        (limits, length) = (AllowanceLimits(share: share), .megabytes(100))
        let wasters = [loop([.address: 1]), loop([.block: 1]), loop([.crawlers: 0])]
        offered = .gigabytes(300)
        let others = [loop([.address: 2, .block: 2]), loop([.file: 1, .site: 1], atMost: 30_000)]
        #expect(wasters == [100, 133, 20] && others == [6000, 30_000])
    }

    @Test mutating func `downloads at the same time get no more, and what is not sent is free again`() {
        var tickets: [ReaderQuotas.Ticket] = []
        while refusal([.block: 1]) == nil {
            var next = ticket([.block: 1])
            quotas.reserve(length.bytes, for: &next)
            tickets.append(next)
        }
        let refused = refusal([.block: 1])
        for ticket in tickets { quotas.settle(ticket, sent: 0) }
        let afterwards = loop([.block: 1])
        #expect(tickets.count == 107 && refused?.until == nil && afterwards == 107)
    }

    @Test mutating func `many light readers hide no heavy one, and cost a new one nothing`() {
        _ = loop([.address: 1])
        for key in 10..<40_000 as Range<UInt64> { quotas.settle(ticket([.address: key]), sent: 1_000_000) }
        let counts = [loop([.address: 1]), loop([.address: 2])]
        #expect(counts == [0, 69])
    }

    @Test mutating func `with a daily limit, a loop gets its part of each day`() {
        limits = AllowanceLimits(share: .gigabytes(30), daily: .gigabytes(1))
        for _ in 0..<3 {
            let day = Period(starts: now, ends: now + .seconds(86_400))
            limits.day = LedgerDay(day, before: ClassTotals(serving: spent))
            let (taken, refused) = (loop([.block: 1]), refusal([.block: 1]))
            #expect(taken == 107 && refused?.until == day.ends)
            now = day.ends
        }
    }
}

@Suite("Giving blocks to holders") struct BlockDeliveriesTests {
    private let holder = NodeID(Bytes32(1, 0, 0, 0))
    private let list = BlockList([BlockList.Entry(.site("a.example"), until: .latest)])
    private var deliveries = BlockDeliveries(nil)

    private mutating func isDue(after seconds: Int, isRunning: Bool = true) -> Bool {
        deliveries.takeDue(among: [holder: isRunning], at: .zero + .seconds(seconds)) == [holder]
    }

    @Test mutating func `begins with the first block, and is repeated before the holder forgets`() {
        var due = [isDue(after: 0)]
        deliveries.replace(by: list)
        due += [isDue(after: 0, isRunning: false), isDue(after: 0), isDue(after: 0)]
        deliveries.delivered(list, to: holder, isAccepted: false, at: .zero)
        due += [isDue(after: 1), isDue(after: 10)]
        deliveries.delivered(list, to: holder, isAccepted: true, at: .zero)
        due += [isDue(after: 86_400), isDue(after: 3 * 86_400)]
        #expect(due == [false, false, true, false, false, true, false, true] && deliveries.missingAt == [])
    }

    @Test mutating func `an undoing waits for the block that is under way, and is sent once`() {
        deliveries.replace(by: list)
        var due = [isDue(after: 0)]
        deliveries.replace(by: BlockList())
        due += [isDue(after: 0)]
        deliveries.delivered(list, to: holder, isAccepted: true, at: .zero)
        #expect(deliveries.missingAt == [holder])
        due += [isDue(after: 0)]
        deliveries.delivered(BlockList(), to: holder, isAccepted: true, at: .zero)
        due += [isDue(after: 9 * 86_400)]
        #expect(due == [true, false, true, false])
    }
}
