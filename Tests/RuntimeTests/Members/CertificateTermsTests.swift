import Primitives
import Testing

@testable import Runtime

@Suite struct CertificateTermsTests {
    private let staying = NodeID(Bytes32(1, 0, 0, 0))
    private let away = NodeID(Bytes32(2, 0, 0, 0))
    private let newcomer = NodeID(Bytes32(3, 0, 0, 0))

    private func day(_ number: Int) -> WallTime { WallTime(milliseconds: Int64(20_000 + number) * 86_400_000) }

    private func heard(_ node: NodeID) -> CertificateTerms.Sighting {
        CertificateTerms.Sighting(node: node, isHeard: true, signedAt: day(0))
    }

    /// Both members are present on day 0, and one of them on the following days. The node restarts each day.
    private func terms(afterDays days: Int) -> CertificateTerms {
        var terms = CertificateTerms(nil)
        #expect(terms.update(with: [heard(staying), heard(away)], at: day(0)).isEmpty)
        for number in 1...days {
            terms = CertificateTerms(terms.text)
            #expect(terms.update(with: [heard(staying)], at: day(number)).isEmpty)
        }
        return terms
    }

    @Test func `a member that comes back within a year has its certificate renewed`() {
        var terms = terms(afterDays: 364)
        #expect(terms.update(with: [heard(away)], at: day(364)).isEmpty)
        #expect(terms.update(with: [heard(away)], at: day(365)).isEmpty)
    }

    @Test func `a member that comes back later is reported once`() {
        var terms = terms(afterDays: 365)
        #expect(terms.update(with: [heard(away)], at: day(365)) == [away: day(365)])
        #expect(terms.update(with: [heard(away)], at: day(366)).isEmpty)
    }

    @Test func `an old card is no return, but a new card or a new invitation is`() {
        let before = terms(afterDays: 400)
        func expired(_ sighting: CertificateTerms.Sighting) -> [NodeID] {
            var terms = before
            return Array(terms.update(with: [sighting], at: day(400)).keys)
        }
        #expect(expired(.init(node: away, signedAt: day(0))) == [])
        #expect(expired(.init(node: newcomer, signedAt: day(400), invitation: (away, day(0)))) == [])
        #expect(expired(.init(node: away, signedAt: day(400))) == [away])
        #expect(expired(.init(node: newcomer, signedAt: day(400), invitation: (away, day(400)))) == [away])
    }

    @Test func `days on which this node is off or alone do not count`() {
        var terms = terms(afterDays: 300)
        for number in 301...700 { #expect(terms.update(with: [], at: day(number)).isEmpty) }
        #expect(terms.update(with: [heard(staying), heard(away)], at: day(5_000)).isEmpty)
    }

    @Test(arguments: [1, 400]) func `a key that is revoked in time never expires`(revokedOn: Int) {
        var terms = terms(afterDays: revokedOn)
        terms.noteExclusion(of: away)
        for number in 2...400 { _ = terms.update(with: [heard(staying)], at: day(number)) }
        let successor = CertificateTerms.Sighting(node: newcomer, signedAt: day(400), invitation: (away, day(400)))
        #expect(terms.update(with: [successor], at: day(400)).isEmpty == (revokedOn == 1))
    }

    @Test func `a member that has left can join again at any time`() {
        var terms = terms(afterDays: 1)
        _ = terms.update(with: [.init(node: away, hasLeft: true, signedAt: day(0))], at: day(1))
        for number in 2...400 { _ = terms.update(with: [heard(staying)], at: day(number)) }
        #expect(terms.update(with: [heard(away)], at: day(400)).isEmpty)
    }
}
