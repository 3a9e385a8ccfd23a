import Allowance
import Primitives
import Synchronization
import Testing

@testable import Edge

@Suite("The bytes for the owner's pages") struct OwnersReserveTests {
    private let limits = AllowanceLimits(share: .megabytes(100))

    private func usage(serving: ByteCount, reserved: ByteCount = .zero) -> AllowanceSnapshot {
        AllowanceSnapshot(
            limits: limits, spent: ClassTotals(serving: serving, answers: .megabytes(3)),
            reserved: ClassTotals(serving: reserved), durable: .zero, wanted: .zero, periodNumber: 0)
    }

    @Test func `are kept from others once an owner has come`() {
        let reserve = OwnersReserve()
        func admitted(after serving: Int64) -> [Bool] {
            [1, 2, nil].map { reserve.admits(.kibibytes(4), to: $0, usage(serving: ByteCount(serving))) }
        }
        #expect(admitted(after: 93_900_000) == [true, true, true])
        reserve.noteOwner(at: 1)
        #expect(admitted(after: 93_000_000) == [true, true, true])
        #expect(admitted(after: 93_900_000) == [true, false, false])
    }

    @Test func `are kept for the same addresses after a restart`() {
        let saved = Mutex<[[UInt64]]>([])
        let reserve = OwnersReserve { addresses in saved.withLock { $0.append(addresses) } }
        for address in [1, 2, 1] as [UInt64] { reserve.noteOwner(at: address) }
        #expect(saved.withLock(\.self) == [[1], [1, 2]])
        let (next, usage) = (OwnersReserve(addresses: [1, 2]), usage(serving: ByteCount(93_900_000)))
        #expect([1, 2, 3].map { next.admits(.kibibytes(4), to: $0, usage) } == [true, true, false])
    }

    @Test func `pay for few handshakes of a crowd, and for that of an owner who comes after it`() {
        let reserve = OwnersReserve(addresses: [1])
        func isAdmitted(at second: Int, after serving: Int64 = 93_850_000) -> Bool {
            reserve.admitsTrial(.kibibytes(6), usage(serving: ByteCount(serving)), at: .zero + .seconds(second))
        }
        #expect((0..<20).filter { isAdmitted(at: $0) } == [0, 1, 3, 7, 15])
        #expect(!isAdmitted(at: 40, after: 93_960_000) && isAdmitted(at: 40))
        #expect(!isAdmitted(at: 41) && isAdmitted(at: 41, after: 93_800_000))
    }

    @Test func `are missing under limits that are spent, or that downloads will use up`() {
        func isKept(daily: Int64, reserved: Int64 = 0) -> Bool {
            let limits = AllowanceLimits(share: .gigabytes(80), daily: .megabytes(daily))
            let usage = usage(serving: .megabytes(40), reserved: .megabytes(reserved))
            return OwnersReserve.room(under: limits, after: usage) >= OwnersReserve.size
        }
        #expect([40, 45, 50, 5000].map { isKept(daily: $0) } == [false, false, true, true])
        #expect(!isKept(daily: 50, reserved: 20))
    }
}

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

    @Test func `begin anew for an address from which the owner has come`() {
        #expect([answers(to: 1), answers(to: 2)] == [66, 66])
        quotas.forget((1, ~1))
        #expect([answers(to: 1), answers(to: 2)] == [66, 0])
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
