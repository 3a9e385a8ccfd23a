import Membership
import Primitives
import Testing

@testable import Transport

@Suite struct CertificateStoreTests {
    private static func node(_ number: UInt64) -> NodeID { NodeID(Bytes32(number, 0, 0, 0)) }

    /// Node 0 is the founder.
    private struct Bench {
        var store = CertificateStore(founder: node(0), limits: CertificateStore.Limits(total: 160, perIssuer: 20))

        @discardableResult
        mutating func admit(_ subject: UInt64, by issuer: UInt64, isMember: Bool = false) -> Bool {
            if isMember { store.members.insert(node(subject)) }
            let certificate = MembershipCertificate(
                subject: node(subject), issuer: node(issuer), network: node(0), issuedAt: present)
            return store.isAdmitted(node(issuer)) && store.admit(certificate) != nil
        }

        func has(_ numbers: some Sequence<UInt64>) -> Bool { numbers.allSatisfy { store.isAdmitted(node($0)) } }

        /// Whether the store is within its limit, and each certificate leads to the founder.
        var isSound: Bool {
            store.certificates.count <= 160 && store.names.count == store.certificates.count + 1
                && store.certificates.values.allSatisfy { store.isAdmitted($0.issuer) }
        }
    }

    @Test(arguments: [false, true], [1, 15] as [UInt64])
    func `a member with countless identities displaces only its own`(areMembers: Bool, width: UInt64) throws {
        var bench = Bench()
        bench.admit(1, by: 0, isMember: true)
        for number in 2...9 as ClosedRange<UInt64> { bench.admit(number, by: 1, isMember: number < 6) }
        bench.admit(1000, by: 1, isMember: true)
        var admitted: [UInt64] = [1000]
        for number in 1001..<1400 as Range<UInt64> {
            admitted.removeAll { !bench.has([$0]) }
            let issuer = admitted[(admitted.count - 1) / Int(width)]
            if bench.admit(number, by: issuer, isMember: areMembers) { admitted.append(number) }
            let isSound = bench.isSound
            try #require(isSound, "after \(number)")
        }
        for number in 10...19 as ClosedRange<UInt64> { bench.admit(number, by: number % 2, isMember: true) }
        #expect(bench.has(1...19) && bench.isSound)
    }

    @Test func `the oldest former members make room for newcomers`() {
        var bench = Bench()
        for number in 1...161 as ClosedRange<UInt64> { bench.admit(number, by: 0, isMember: number <= 5) }
        #expect((1...161).filter { !bench.has([$0]) } == Array(6...15))
    }

    @Test func `an issuer at its limit admits another node only after a member is gone`() {
        var bench = Bench()
        bench.admit(1, by: 0, isMember: true)
        let admitted = (100..<130).count { bench.admit($0, by: 1, isMember: true) }
        #expect(admitted == 20 && !bench.store.hasRoom(forInviteeOf: Self.node(1)))
        bench.store.members.remove(Self.node(107))
        #expect(bench.store.hasRoom(forInviteeOf: Self.node(1)))
        bench.admit(200, by: 1)
        #expect(bench.has([200]) && !bench.has([107]) && bench.isSound)
    }
}
