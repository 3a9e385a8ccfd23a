import Allowance
import Catalogue
import Overlay
import Primitives
import Testing

@Suite("Paying for requests") struct RequestPaymentTests {
    private static var withdrawal: PeerRequest {
        let withdrawal = Withdrawal(
            file: FileID(.zero), publisher: NodeID(.zero), sequence: 1, at: WallTime(milliseconds: 0), keptUntil: nil)
        return .catalogue(.announce([], [], [withdrawal]))
    }

    @Test(arguments: [0, 100]) func `look-ups have a part of their own, however many redirects there were`(
        redirects: Int64
    ) {
        let spent = ClassTotals(answers: .megabytes(redirects))
        var meter = AllowanceMeter(
            limits: AllowanceLimits(share: .gigabytes(1)), spent: spent,
            durable: ClassTotals(overlay: .megabytes(10), answers: .megabytes(200)))
        var classes: [TrafficClass] = []
        while let kind = meter.trafficClass(of: .catalogue(.lookUp(FileID(.zero))), size: .megabytes(1)),
            meter.spend(.megabytes(1), for: kind)
        {
            classes.append(kind)
        }
        #expect(classes == Array(repeating: .answers, count: 30) + Array(repeating: .overlay, count: 5))
    }

    @Test func `a withdrawal leaves a node whose readers and requests have taken all that they may`() {
        let limits = AllowanceLimits(share: .megabytes(30))
        let spent = ClassTotals(
            serving: ByteCount(21_000_000), replication: .megabytes(3), overlay: ByteCount(2_100_000),
            answers: .megabytes(3))
        var meter = AllowanceMeter(limits: limits, spent: spent, durable: spent)
        meter.partOfPeriodLeft = 1
        #expect(meter.trafficClass(of: .catalogue(.announce([], [])), size: ByteCount(1000)) == nil)
        #expect(meter.trafficClass(of: Self.withdrawal, size: ByteCount(1000)) == .overlay)
        #expect(meter.trafficClass(ofUrgentRequest: ByteCount(1000), isWithdrawal: false) == .overlay)
    }

    @Test(arguments: [(200_000, true), (0, false)]) func `what a crash has left of the share is for withdrawals`(
        left: Int64, isPaid: Bool
    ) {
        let spent = ClassTotals(serving: ByteCount(28_000_000 - left), overlay: .megabytes(1), answers: .megabytes(1))
        let small = ClassTotals(
            serving: spent.serving + ByteCount(900_000), overlay: .megabytes(1), answers: ByteCount(100_000))
        for spent in [spent, small] {
            var meter = AllowanceMeter(limits: AllowanceLimits(share: .megabytes(30)), spent: spent, durable: spent)
            meter.partOfPeriodLeft = 0.5
            #expect(meter.usage.remaining(for: .answers) == .zero && !meter.canAnnounce)
            #expect(meter.canPayForWithdrawal == isPaid)
            #expect(meter.trafficClass(of: Self.withdrawal, size: ByteCount(1000)) == (isPaid ? .overlay : nil))
        }
    }

    @Test func `messages about copies are paid like copies when they grow many, up to a twentieth of the share`() {
        let (limits, announcement) = (AllowanceLimits(share: .gigabytes(1)), PeerRequest.catalogue(.announce([], [])))
        var meter = AllowanceMeter(
            limits: limits, spent: .zero, durable: ClassTotals(replication: .megabytes(100), overlay: .megabytes(10)))
        var classes: [TrafficClass] = []
        while let kind = meter.trafficClass(of: announcement, size: .megabytes(1)),
            meter.spend(.megabytes(1), for: kind)
        {
            classes.append(kind)
        }
        #expect(
            classes
                == [(TrafficClass.overlay, 2), (.replication, 50), (.overlay, 5)].flatMap {
                    Array(repeating: $0, count: $1)
                })
    }
}
