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
            let meter = AllowanceMeter(limits: AllowanceLimits(share: .gigabytes(1)), spent: spent, durable: spent)
            return [CatalogueRequest.lookUp(file), .demand([])].map {
                PeerRequest.catalogue($0).trafficClass(within: meter)
            }
        }
        #expect(classes == [[.overlay, .overlay], [.answers, nil], [nil, nil]])
    }
}
