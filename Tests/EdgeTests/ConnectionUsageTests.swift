import Allowance
import CLinux
import Primitives
import Testing
import Transport

@testable import Edge

@Suite struct ConnectionUsageTests {
    @Test(arguments: [TrafficClass.serving, .replication], [TrafficClass.overlay, .answers])
    func `the lost packets of a file are not charged to a later message`(file: TrafficClass, message: TrafficClass) {
        let allowance = LockedAllowance(
            AllowanceMeter(limits: AllowanceLimits(share: .gigabytes(1)), spent: .zero, durable: .zero), onLow: { _ in }
        )
        var usage = ConnectionUsage(with: .v4(0xC000_0201), allowance)
        var expected = allowance.usage.spent
        usage.pay(1_500_000, for: file)
        usage.pay(200, for: message)
        var facts = clinux_tcp_info()
        facts.bytes_sent = 2_500_200
        usage.settle(facts, unhanded: 0, isReset: false, allowance, SendingRateLimiter(nil))
        expected[file] += ByteCount(usage.cost.of(2_500_200) - 1_500_200)
        #expect(allowance.usage.spent == expected)
    }
}
