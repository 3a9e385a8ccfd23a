import Allowance
import Primitives
import Testing

@testable import Edge

@Suite("Redirects and errors") struct AnswerQuotasTests {
    private let quotas = AnswerQuotas()

    /// How many answers of 30 kB an address of this /24 gets from a share of 100 MB.
    private func answers(to network: UInt32, _ kind: AnswerQuotas.Kind = .answer, day: Int = 0, period: UInt32 = 0)
        -> Int
    {
        let client = (UInt64(network), ~UInt64(network))
        let usage = AllowanceSnapshot(
            limits: AllowanceLimits(share: .megabytes(100)), spent: .zero, reserved: .zero, durable: .zero,
            wanted: .zero, periodNumber: period)
        return (0..<200).count { _ in
            quotas.admit(
                ByteCount(30_001), kind, to: client, usage, at: .zero + .seconds(day * 86_400))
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
            let client = (UInt64(network), ~UInt64(network))
            return (0..<200).count { _ in
                quotas.admitDocument(ByteCount(30_001), to: client, usage, at: .zero)
                    && quotas.admit(ByteCount(30_001), .answer, to: client, usage, at: .zero)
            }
        }
        #expect(documents == [66, 66, 34, 0] && answers(to: 4) == 66)
    }

    @Test func `rejections of wasters leave the refusals that tell people to come back`() {
        #expect([answers(to: 1, .rejection), answers(to: 2, .rejection), answers(to: 3, .refusal)] == [33, 0, 16])
    }

    @Test func `refusals end sooner, also those of many addresses together, and redirects go on`() {
        #expect((1...8).map { answers(to: $0, .refusal) } == [16, 16, 16, 16, 16, 16, 3, 0])
        #expect(answers(to: 8) == 66)
    }
}
