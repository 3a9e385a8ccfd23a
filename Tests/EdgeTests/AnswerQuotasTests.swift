import Allowance
import Primitives
import Testing

@testable import Edge

@Suite("Redirects and errors") struct AnswerQuotasTests {
    private let quotas = AnswerQuotas()

    /// How many answers of 30 kB an address of this /24 gets from a share of 100 MB.
    private func answers(to network: UInt32, areRefusals: Bool = false, day: Int = 0, period: UInt32 = 0) -> Int {
        let address = IPAddress.v4(0x0B00_0001 + network << 8)
        let client = ClientQuotas.Client(address: address.household, prefix: address.sitePrefix)
        let usage = AllowanceSnapshot(
            limits: AllowanceLimits(share: .megabytes(100)), spent: .zero, reserved: .zero, durable: .zero,
            wanted: .zero, periodNumber: period)
        return (0..<200).count { _ in
            quotas.admit(
                ByteCount(30_001), isRefusal: areRefusals, to: client, usage, at: .zero + .seconds(day * 86_400))
        }
    }

    @Test func `of one address end at a fiftieth of the share, and come back with time and with a new period`() {
        #expect([answers(to: 1), answers(to: 1), answers(to: 2)] == [66, 0, 66])
        #expect([answers(to: 1, day: 3), answers(to: 1, day: 3, period: 1)] == [7, 66])
    }

    @Test func `documents end at a twentieth of the share, which one address cannot use up, and redirects go on`() {
        let usage = AllowanceSnapshot(
            limits: AllowanceLimits(share: .megabytes(100)), spent: .zero, reserved: .zero, durable: .zero,
            wanted: .zero, periodNumber: 0)
        let documents = (1...4 as ClosedRange<UInt32>).map { network in
            let address = IPAddress.v4(0x0B00_0001 + network << 8)
            let client = ClientQuotas.Client(address: address.household, prefix: address.sitePrefix)
            return (0..<200).count { _ in
                quotas.admitDocument(ByteCount(30_001), to: client, usage, at: .zero)
                    && quotas.admit(ByteCount(30_001), isRefusal: false, to: client, usage, at: .zero)
            }
        }
        #expect(documents == [66, 66, 34, 0] && answers(to: 4) == 66)
    }

    @Test func `refusals end sooner, also those of many addresses together, and redirects go on`() {
        #expect((1...8).map { answers(to: $0, areRefusals: true) } == [16, 16, 16, 16, 16, 16, 3, 0])
        #expect(answers(to: 8) == 66)
    }
}
