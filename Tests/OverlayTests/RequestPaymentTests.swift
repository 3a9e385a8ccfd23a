import Allowance
import Catalogue
import Overlay
import Primitives
import Testing

@Suite("Paying for requests") struct RequestPaymentTests {
    @Test func `a node that has nothing left for requests still looks up files for readers, within a limit`() {
        let file = FileID(.zero)
        let classes = [(0, 0), (10, 0), (10, 30)].map { (overlay: Int64, answers: Int64) in
            let spent = ClassTotals(overlay: .megabytes(overlay), answers: .megabytes(answers))
            var meter = AllowanceMeter(limits: AllowanceLimits(share: .gigabytes(1)), spent: spent, durable: spent)
            return [CatalogueRequest.lookUp(file), .demand([])].map {
                meter.trafficClass(of: .catalogue($0), size: .kibibytes(1))
            }
        }
        #expect(classes == [[.overlay, .overlay], [.answers, nil], [nil, nil]])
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
